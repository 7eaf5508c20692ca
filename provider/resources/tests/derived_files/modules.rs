//! The variables of the modules that wrap a resource. Each argument that `main.tf` does not set by
//! hand gets a variable with its name, its type and its description.
//!
//! Terraform drops an attribute that an `object` type lacks, before any validation sees it. So a
//! block that fits into a `map(string)` becomes one, with a validation of its keys.

use std::collections::BTreeSet;

use hcl_edit::structure::Body;
use tf_provider::__private::{Block, NestedBlock, Nesting, Type};

use crate::{arguments, assert_up_to_date, read, schema_of};

/// The name in the markers for the resource's own arguments.
const TOP_LEVEL: &str = "attributes";

/// The attributes that a variable of an earlier release had, with the variable and the replacement.
/// They stay in its type, so that a validation can refuse them.
const REMOVED: [[&str; 3]; 1] = [[
    "restore_from",
    "expected_bucket_owner",
    "aws.expected_bucket_owner",
]];

#[test]
fn each_variable_matches_its_attribute() {
    let nodes = [
        ("control_plane", "module.nodes.control_plane"),
        (
            "worker_pool",
            "module.nodes.worker_pools[worker_pool.value]",
        ),
    ];
    derive("talos-cluster", "inferadb_cluster", &nodes);
    derive("fdb-backup", "inferadb_fdb_backup", &[]);
    derive("region", "inferadb_region", &[]);
}

/// `blocks` are set partly by hand. Each has the expression for the object with its other values,
/// and its type is in the module `nodes`.
fn derive(module: &str, resource: &str, blocks: &[(&str, &str)]) {
    let paths = ["main", "variables"].map(|file| format!("terraform/modules/{module}/{file}.tf"));
    let [mut main, variables] = paths.each_ref().map(|path| read(path));
    let sections = blocks.iter().map(|(name, _)| *name).chain([TOP_LEVEL]);
    let by_hand = sections.fold(main.clone(), |text, name| with_section(&text, name, ""));
    let by_hand: Body = by_hand.parse().unwrap();
    let by_hand = &by_hand.get_blocks("resource").next().unwrap().body;
    let schema = arguments(schema_of(resource));

    for (name, source) in blocks {
        let (_, body) = nested_bodies(by_hand).find(|(it, _)| it == name).unwrap();
        let rest = without(&schema.blocks[*name].block, body);
        main = with_section(&main, name, &assignments(&rest, source));
        let path = format!("terraform/modules/{module}/nodes/variables.tf");
        let types = with_section(&read(&path), name, &fields(name, &rest));
        assert_up_to_date(&path, &types);
        main = with_section(&main, &format!("{name}_keys"), &key_list(&rest, body));
    }
    let rest = without(&schema, by_hand);
    main = with_section(&main, TOP_LEVEL, &assignments(&rest, "var"));
    let variables = with_section(&variables, TOP_LEVEL, &declarations(&rest));
    assert_up_to_date(&paths[0], &main);
    assert_up_to_date(&paths[1], &variables);
}

/// Returns the keys that a variable takes for a block, as the lines of a list.
fn key_list(rest: &Block, by_hand: &Body) -> String {
    let by_hand = by_hand.attributes().map(|it| it.key.as_str().to_owned());
    // A pool's name is its key in the map, and a write-only value needs a variable of its own.
    let by_hand = by_hand.filter(|key| key != "name" && !key.ends_with("_wo"));
    let mut keys: BTreeSet<String> = by_hand.chain(rest.attributes.keys().cloned()).collect();
    for (name, nested) in &rest.blocks {
        let inner = nested.block.attributes.keys();
        keys.extend(inner.map(|key| format!("{name}.{key}")));
        keys.insert(name.clone());
    }
    keys.iter().map(|key| format!("\"{key}\",\n")).collect()
}

/// Returns the name and the content of each block, also of a dynamic one.
fn nested_bodies(body: &Body) -> impl Iterator<Item = (&str, &Body)> {
    body.blocks()
        .map(|block| match block.body.get_blocks("content").next() {
            Some(content) => (block.labels[0].as_str(), &content.body),
            None => (block.ident.as_str(), &block.body),
        })
}

/// Returns a schema without the arguments that a body sets.
fn without(schema: &Block, body: &Body) -> Block {
    let attributes = body.attributes().map(|attribute| attribute.key.as_str());
    let blocks = nested_bodies(body).map(|(name, _)| name);
    let names: BTreeSet<&str> = attributes.chain(blocks).collect();
    let mut rest = schema.clone();
    rest.attributes.retain(|name, _| !names.contains(&**name));
    rest.blocks.retain(|name, _| !names.contains(&**name));
    rest
}

/// Replaces the lines between two markers, and indents them like the markers.
fn with_section(text: &str, name: &str, content: &str) -> String {
    let marker = format!("# BEGIN {name}, which `make docs` derives from the provider\n");
    let (before, rest) = text.split_once(&marker).unwrap();
    let end = rest.find(&format!("# END {name}\n")).unwrap();
    let margin = before.rsplit('\n').next().unwrap();
    let content = indent(content, margin);
    format!("{before}{marker}{content}{margin}{}", &rest[end..])
}

/// Returns the arguments of a block, with the values of the object `source`.
fn assignments(block: &Block, source: &str) -> String {
    let names = block.attributes.keys();
    let attributes = aligned(names.map(|name| (name.as_str(), format!("{source}.{name}"))));
    let blocks = block.blocks.iter().map(|(name, nested)| {
        let splat = if is_list(nested) { "" } else { "[*]" };
        let content = braces(&if is_map(nested) {
            let keys = nested.block.attributes.keys();
            aligned(keys.map(|key| (key.as_str(), format!("try({name}.value.{key}, null)"))))
        } else {
            assignments(&nested.block, &format!("{name}.value"))
        });
        let body = format!("for_each = {source}.{name}{splat}\n\ncontent {content}\n");
        format!("\ndynamic \"{name}\" {}\n", braces(&body))
    });
    attributes + &blocks.collect::<String>()
}

/// Returns a variable for each argument. With null, the provider's default applies.
fn declarations(block: &Block) -> String {
    let attributes = block.attributes.iter().map(|(name, attribute)| {
        let options = [
            (!attribute.required).then_some(("default", "null")),
            attribute.write_only.then_some(("ephemeral", "true")),
            attribute.sensitive.then_some(("sensitive", "true")),
        ];
        let options: Vec<_> = options.into_iter().flatten().collect();
        let ty = constraint(&attribute.ty);
        variable(name, &attribute.description, ty, &options, "")
    });
    let blocks = block.blocks.iter().map(|(name, nested)| {
        let options: &[_] = if is_list(nested) {
            &[("default", "[]"), ("nullable", "false")]
        } else {
            &[("default", "null")]
        };
        let mut description = nested.block.description.clone();
        let mut validations = String::new();
        for (path, keys) in maps(name, nested) {
            let sentence = format!("`{path}` only takes the keys `{}`.", keys.join("`, `"));
            let unknown = format!("setsubtract(try(keys(var.{path}), []), {keys:?})");
            validations += &validation(format!("length({unknown}) == 0"), &sentence);
            description = format!("{description} {sentence}");
        }
        for [_, old, new] in REMOVED.iter().filter(|[variable, ..]| variable == name) {
            let sentence = format!("Set `{name}.{new}` instead of `{name}.{old}`.");
            validations += &validation(format!("try(var.{name}.{old}, null) == null"), &sentence);
            description = format!("{description} {sentence}");
        }
        let ty = block_constraint(name, nested);
        variable(name, &description, ty, options, &validations)
    });
    attributes.chain(blocks).collect::<String>() + "\n"
}

fn variable(
    name: &str,
    description: &str,
    ty: String,
    options: &[(&str, &str)],
    validations: &str,
) -> String {
    let description = serde_json::to_string(description).unwrap();
    let options = options.iter().map(|(key, it)| (*key, (*it).to_owned()));
    let lines = [("description", description), ("type", ty)];
    let body = braces(&(aligned(lines.into_iter().chain(options)) + validations));
    format!("\nvariable \"{name}\" {body}\n")
}

fn validation(condition: String, message: &str) -> String {
    let lines = [
        ("condition", condition),
        ("error_message", format!("{message:?}")),
    ];
    format!("\nvalidation {}\n", braces(&aligned(lines.into_iter())))
}

/// Returns the path and the keys of each map in the value for a block.
fn maps<'a>(path: &str, nested: &'a NestedBlock) -> Vec<(String, Vec<&'a str>)> {
    if is_map(nested) {
        let keys = nested.block.attributes.keys().map(String::as_str);
        return vec![(path.to_owned(), keys.collect())];
    }
    let blocks = nested.block.blocks.iter();
    let inner = blocks.flat_map(|(name, inner)| maps(&format!("{path}.{name}"), inner));
    inner.collect()
}

/// Returns the fields of the object type for a block.
fn fields(block_name: &str, block: &Block) -> String {
    let attributes = block.attributes.iter().map(|(name, attribute)| {
        assert!(!attribute.sensitive, "`{name}` needs its own variable");
        let ty = constraint(&attribute.ty);
        if attribute.required {
            (name.as_str(), ty)
        } else {
            (name.as_str(), format!("optional({ty})"))
        }
    });
    let blocks = block.blocks.iter().map(|(name, nested)| {
        let default = if is_list(nested) { ", []" } else { "" };
        let ty = block_constraint(name, nested);
        (name.as_str(), format!("optional({ty}{default})"))
    });
    let removed = (REMOVED.iter())
        .filter(|[variable, ..]| *variable == block_name)
        .map(|[_, old, _]| (*old, "optional(any)".to_owned()));
    aligned(attributes.chain(blocks).chain(removed))
}

fn block_constraint(name: &str, nested: &NestedBlock) -> String {
    if is_map(nested) {
        return "map(string)".to_owned();
    }
    let object = format!("object({})", braces(&fields(name, &nested.block)));
    if is_list(nested) {
        format!("list({object})")
    } else {
        object
    }
}

fn constraint(ty: &Type) -> String {
    match ty {
        Type::Bool => "bool".to_owned(),
        Type::Number => "number".to_owned(),
        Type::String => "string".to_owned(),
        Type::List(item) => format!("list({})", constraint(item)),
        Type::Set(item) => format!("set({})", constraint(item)),
        Type::Map(value) => format!("map({})", constraint(value)),
        Type::Object(fields) => {
            let fields = fields.iter().map(|(name, ty)| (&**name, constraint(ty)));
            format!("object({})", braces(&aligned(fields)))
        }
        Type::Dynamic | Type::Tuple(_) => panic!("no variable has the type {ty:?} yet"),
    }
}

fn is_map(nested: &NestedBlock) -> bool {
    let mut attributes = nested.block.attributes.values();
    !is_list(nested)
        && nested.block.blocks.is_empty()
        && attributes.all(|attribute| attribute.ty == Type::String && !attribute.required)
}

fn is_list(nested: &NestedBlock) -> bool {
    match nested.nesting {
        Nesting::Single => false,
        Nesting::List => true,
        other => panic!("no variable has the nesting {other:?} yet"),
    }
}

/// Aligns the `=` of neighbors whose values have one line, as `terraform fmt` does.
fn aligned<'a>(attributes: impl Iterator<Item = (&'a str, String)>) -> String {
    let attributes: Vec<_> = attributes.collect();
    let groups = attributes.chunk_by(|a, b| !a.1.contains('\n') && !b.1.contains('\n'));
    let lines = groups.flat_map(|group| {
        let width = group.iter().map(|(name, _)| name.len()).max().unwrap();
        let line = move |(name, value): &(&str, String)| format!("{name:width$} = {value}\n");
        group.iter().map(line)
    });
    lines.collect()
}

fn braces(body: &str) -> String {
    format!("{{\n{}}}", indent(body, "  "))
}

fn indent(text: &str, margin: &str) -> String {
    let line = |line| format!("{margin}{line}").trim_end().to_owned() + "\n";
    text.lines().map(line).collect()
}
