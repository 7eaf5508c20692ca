//! The provider's decoder of Terraform's values, and the validation that follows it. The first
//! byte of the input selects the schema and the format: MessagePack, or JSON as in a state.

#![no_main]
#![allow(
    clippy::unwrap_used,
    clippy::panic,
    reason = "a panic reports a finding"
)]

mod mutation;

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::LazyLock;

use serde_json::{Value as Json, json};
use test_support::random::Random;
use tf_provider::__private::{
    Block, BlockValue as _, Cty, DynamicValue, Nesting, Type, decode_value, encode_value,
};
use tf_provider::{
    Bound, Diagnostics, Dynamic, GroupBlock, Model, Number, Object, Path, Refinement, Set,
    Timeouts, Value,
};

libfuzzer_sys::fuzz_target!(|input: &[u8]| check(input));

libfuzzer_sys::fuzz_mutator!(|data: &mut [u8], size: usize, max_size: usize, seed: u32| {
    mutation::mutate(data, size, max_size, seed, change_attributes)
});

/// The bit of the first byte that selects JSON.
const JSON: u8 = 0x80;

/// Every kind of attribute and block, also those that no resource has.
#[derive(Model, Clone, PartialEq)]
struct Everything {
    /// A value of any type.
    #[attr(optional)]
    dynamic: Value<Dynamic>,
    /// Nested collections.
    #[attr(optional)]
    collections: Value<BTreeMap<String, Value<Vec<Value<Set<Number>>>>>>,
    /// A single block.
    #[block]
    single: Value<Nested>,
    /// A group block.
    #[block]
    group: Value<GroupBlock<Nested>>,
    /// A list of blocks.
    #[block]
    list: Value<Vec<Nested>>,
    /// A set of blocks.
    #[block]
    set: Value<Set<Nested>>,
    /// A map of blocks.
    #[block]
    map: Value<BTreeMap<String, Nested>>,
    #[block]
    timeouts: Value<Timeouts>,
}

/// A nested block.
#[derive(Model, Clone, PartialEq)]
struct Nested {
    /// A string.
    #[attr(optional)]
    text: Value<String>,
    /// A set of objects.
    #[attr(optional)]
    objects: Value<Set<Primitives>>,
}

/// An object.
#[derive(Object, Clone, PartialEq)]
struct Primitives {
    boolean: Value<bool>,
    small: Value<u8>,
    large: Value<u64>,
    float: Value<f32>,
    address: Value<IpAddr>,
}

struct Schema {
    block: Block,
    validate: Box<dyn Fn(Cty) -> Diagnostics + Send + Sync>,
}

static SCHEMAS: LazyLock<Vec<Schema>> = LazyLock::new(|| {
    let mut schemas = vec![Schema {
        block: Everything::schema(),
        validate: Box::new(convert_to_model),
    }];
    for resource in terraform_provider_inferadb::resources() {
        schemas.push(Schema {
            block: resource.block().clone(),
            validate: Box::new(move |config| resource.validate(config)),
        });
    }
    schemas
});

fn schema_of(selector: u8) -> &'static Schema {
    &SCHEMAS[usize::from(selector & !JSON) % SCHEMAS.len()]
}

fn decode(selector: u8, bytes: &[u8]) -> Result<Cty, Diagnostics> {
    let mut message = DynamicValue::default();
    match selector & JSON {
        JSON => message.json = bytes.to_vec(),
        _ => message.msgpack = bytes.to_vec(),
    }
    decode_value(Some(message), &schema_of(selector).block)
}

fn check(input: &[u8]) {
    let Some((&selector, bytes)) = input.split_first() else {
        return;
    };
    let schema = schema_of(selector);
    let value = match decode(selector, bytes) {
        Ok(value) => value,
        Err(errors) => return assert!(errors.has_errors(), "{errors}"),
    };
    let read = send_and_receive(&value, &schema.block);
    // The encoder may shorten the refinements of unknown values.
    if value.is_wholly_known() {
        assert_eq!(read, value);
    } else {
        assert_eq!(send_and_receive(&read, &schema.block), read);
    }
    for diagnostic in (schema.validate)(value) {
        assert_ne!(diagnostic.summary(), "", "{diagnostic}");
    }
}

fn send_and_receive(value: &Cty, block: &Block) -> Cty {
    let message = encode_value(value, &block.ty()).unwrap();
    decode_value(Some(message), block).unwrap()
}

/// What a model can hold, the provider must be able to send.
fn convert_to_model(value: Cty) -> Diagnostics {
    let model = match Everything::from_cty(value, &Path::root()) {
        Ok(model) => model,
        Err(error) => return error.into(),
    };
    send_and_receive(&model.to_cty(), &SCHEMAS[0].block);
    let mut diagnostics = Diagnostics::new();
    model.validate(&Path::root(), &mut diagnostics);
    diagnostics
}

/// Sets some attributes of an input in JSON. Sometimes converts it to MessagePack, in which values
/// can also be unknown.
fn change_attributes(input: &[u8], random: &mut Random) -> Option<Vec<u8>> {
    let (&selector, bytes) = input.split_first()?;
    let block = &schema_of(selector).block;
    let mut value = match decode(selector, bytes) {
        Ok(value) if selector & JSON == 0 && !value.is_null() => value,
        _ => {
            let mut state = serde_json::from_slice(bytes).unwrap_or_default();
            for _ in 0..=random.below(4) {
                change_block(&mut state, block, random);
            }
            let json = state.to_string().into_bytes();
            if random.chance(80) {
                return Some([vec![selector | JSON], json].concat());
            }
            decode(selector | JSON, &json).ok()?
        }
    };
    make_unknown(&mut value, random);
    let message = encode_value(&value, &block.ty()).ok()?;
    Some([vec![selector & !JSON], message.msgpack].concat())
}

/// Replaces a part of the value with an unknown one.
fn make_unknown(value: &mut Cty, random: &mut Random) {
    let mut parts: Vec<&mut Cty> = match value {
        Cty::List(elements) => elements.iter_mut().collect(),
        Cty::Map(entries) => entries.values_mut().collect(),
        Cty::Dynamic(_, value) => vec![value],
        _ => Vec::new(),
    };
    if !parts.is_empty() && random.chance(90) {
        let index = random.below(parts.len());
        return make_unknown(parts.swap_remove(index), random);
    }
    let bound = Bound {
        value: 1.into(),
        inclusive: random.chance(50),
    };
    *value = Cty::Unknown(Refinement {
        not_null: random.chance(50),
        prefix: random.chance(30).then(|| mutation::vary("a", random)),
        minimum: random.chance(30).then(|| bound.clone()),
        maximum: random.chance(30).then_some(bound),
        minimum_length: random.chance(30).then_some(1),
        maximum_length: random.chance(30).then_some(u64::MAX),
    });
}

fn change_block(value: &mut Json, block: &Block, random: &mut Random) {
    let names: Vec<&String> = block.attributes.keys().chain(block.blocks.keys()).collect();
    let name = random.choose(&names);
    let value = entry(value, name);
    if let Some(attribute) = block.attributes.get(name) {
        // Descriptions have valid values between backticks.
        let mut words: Vec<&str> = attribute
            .description
            .split('`')
            .skip(1)
            .step_by(2)
            .collect();
        words.extend([random.choose(WORDS), random.choose(WORDS)]);
        return change_value(value, &attribute.ty, &words, random);
    }
    let nested = &block.blocks[name];
    let value = match nested.nesting {
        Nesting::Single | Nesting::Group => value,
        Nesting::List | Nesting::Set => element(value, random),
        Nesting::Map => entry(value, random.choose(WORDS)),
    };
    change_block(value, &nested.block, random);
}

/// Valid values that few descriptions have.
const WORDS: &[&str] = &[
    "a",
    "general",
    "v1.13.9",
    "1.35.4",
    "10.0.0.0/16",
    "192.0.2.1",
    "us-east-1a",
    "production/aws/us-east-1/nyc1",
    "https://example.com:6443/path",
    "dedicated=database:NoSchedule",
    "1h30m",
    "machine: {sysctls: {a: b}}",
];

fn change_value(value: &mut Json, ty: &Type, words: &[&str], random: &mut Random) {
    match ty {
        Type::Bool => *value = json!(random.chance(50)),
        Type::Number => {
            let number = random.choose(&[i64::MIN, -1, 0, 1, 3, 50, 65_536, 1 << 32, i64::MAX]);
            *value = json!(mutation::vary(&number.to_string(), random));
        }
        Type::String => {
            let old = value.as_str().filter(|_| random.chance(50));
            *value = json!(mutation::vary(old.unwrap_or(random.choose(words)), random));
        }
        Type::Dynamic => {
            let ty = any_type(random);
            *value = json!({ "type": ty.to_json() });
            change_value(entry(value, "value"), &ty, words, random);
        }
        Type::List(ty) | Type::Set(ty) => {
            for _ in 0..=random.below(3) {
                change_value(element(value, random), ty, words, random);
            }
        }
        Type::Map(ty) => {
            let key = mutation::vary(random.choose(words), random);
            change_value(entry(value, &key), ty, words, random);
        }
        Type::Tuple(types) => {
            *value = json!(vec![Json::Null; types.len()]);
            for (index, ty) in types.iter().enumerate() {
                change_value(&mut value[index], ty, words, random);
            }
        }
        Type::Object(attributes) => {
            for (name, ty) in attributes {
                if random.chance(50) {
                    change_value(entry(value, name), ty, words, random);
                }
            }
        }
    }
}

fn any_type(random: &mut Random) -> Type {
    match random.below(9) {
        0 => Type::Bool,
        1 => Type::Number,
        2 => Type::String,
        3 => Type::Dynamic,
        4 => Type::List(any_type(random).into()),
        5 => Type::Set(any_type(random).into()),
        6 => Type::Map(any_type(random).into()),
        7 => Type::Tuple(vec![any_type(random), any_type(random)]),
        _ => Type::Object([("a".to_owned(), any_type(random))].into()),
    }
}

/// Returns an entry of `value`, which becomes an object if it is something else.
fn entry<'v>(value: &'v mut Json, key: &str) -> &'v mut Json {
    if !value.is_object() {
        *value = json!({});
    }
    &mut value[key]
}

/// Returns an old or a new element of `value`, which becomes a list if it is something else.
fn element<'v>(value: &'v mut Json, random: &mut Random) -> &'v mut Json {
    let mut elements = value.as_array().cloned().unwrap_or_default();
    let index = random.below(elements.len() + 1);
    if index == elements.len() {
        elements.push(Json::Null);
    }
    *value = Json::Array(elements);
    &mut value[index]
}
