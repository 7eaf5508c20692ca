//! `edge_values`: a resource whose API returns values in its own spelling.

use std::collections::BTreeMap;
use std::net::Ipv6Addr;

use tf_provider::{
    ApplyContext, Diagnostics, Dynamic, Model, Number, ReadContext, ReadResult, Resource, Set,
    Value,
};

/// Values of many types.
#[derive(Model, Clone, PartialEq)]
pub(crate) struct Values {
    /// A float.
    #[attr(optional)]
    float: Value<f64>,
    /// Floats.
    #[attr(optional)]
    floats: Value<Set<f32>>,
    /// A number of any precision.
    #[attr(optional)]
    exact: Value<Number>,
    /// A secret number.
    #[attr(optional, sensitive)]
    pin: Value<u16>,
    /// A list without null.
    #[attr(optional)]
    list: Value<Vec<Value<String>>>,
    /// A list with null.
    #[attr(optional, null_elements)]
    sparse: Value<Vec<Value<String>>>,
    /// The API returns it in decomposed Unicode.
    #[attr(optional)]
    text: Value<String>,
    /// Changes with `text`.
    #[attr(computed)]
    etag: Value<String>,
    /// The API returns its short form.
    #[attr(optional)]
    ipv6: Value<Ipv6Addr>,
    /// Old.
    #[attr(optional, deprecated = "Use `text`.")]
    old: Value<String>,
    /// Any value.
    #[attr(optional)]
    any: Value<Dynamic>,
    /// `any`, after a conversion to JSON and back.
    #[attr(computed)]
    any_copy: Value<Dynamic>,
    #[block]
    in_set: Value<Set<Rule>>,
    #[block]
    in_list: Value<Vec<Rule>>,
    #[block]
    in_map: Value<BTreeMap<String, Rule>>,
    #[block(key = "name")]
    keyed: Value<Vec<Route>>,
}

/// A rule.
#[derive(Model, Clone, PartialEq)]
struct Rule {
    /// Name.
    #[attr(default = "none")]
    name: Value<String>,
    /// Weight.
    #[attr(optional)]
    weight: Value<f64>,
    /// `id-NAME`, set once.
    #[attr(computed, stable)]
    id: Value<String>,
}

/// A route.
#[derive(Model, Clone, PartialEq)]
struct Route {
    /// Name.
    #[attr(required)]
    name: Value<String>,
    /// Target.
    #[attr(required)]
    target: Value<String>,
    /// The target that the route was created with.
    #[attr(computed, stable)]
    first_target: Value<String>,
}

pub(crate) struct ValuesResource;

fn store(mut values: Values) -> Values {
    let set = values
        .in_set
        .known_mut()
        .into_iter()
        .flatten()
        .filter_map(Value::known_mut);
    let map = values
        .in_map
        .known_mut()
        .into_iter()
        .flat_map(BTreeMap::values_mut);
    let list = values.in_list.known_mut().into_iter().flatten();
    for rule in set.chain(map).chain(list) {
        if rule.id.is_unknown() {
            rule.id = rule.name.as_ref().map(|name| format!("id-{name}"));
        }
    }
    for route in values.keyed.known_mut().into_iter().flatten() {
        if route.first_target.is_unknown() {
            route.first_target = route.target.clone();
        }
    }
    values.text = values
        .text
        .take()
        .map(|text| text.replace('\u{e9}', "e\u{301}"));
    values.etag = values.text.as_ref().map(|text| format!("v-{text}"));
    let json = values.any.known().and_then(Dynamic::to_json);
    values.any_copy = json.as_ref().map(Dynamic::from_json).into();
    values
}

impl Resource for ValuesResource {
    const NAME: &'static str = "values";
    type ProviderData = ();
    type Model = Values;
    type Private = ();
    type PlannedPrivate = ();

    async fn create(
        &self,
        _: &ApplyContext<Self>,
        (): (),
        plan: Values,
    ) -> Result<(Values, ()), Diagnostics> {
        Ok((store(plan), ()))
    }

    async fn read(&self, _: &ReadContext<()>, _: Option<()>, state: Values) -> ReadResult<Self> {
        Ok(Some((store(state), None)))
    }

    async fn update(
        &self,
        _: &ApplyContext<Self>,
        _: Option<()>,
        (): (),
        _: Values,
        plan: Values,
    ) -> Result<(Values, ()), Diagnostics> {
        Ok((store(plan), ()))
    }

    async fn delete(
        &self,
        _: &ApplyContext<Self>,
        _: Option<()>,
        (): (),
        _: Values,
    ) -> Result<(), Diagnostics> {
        Ok(())
    }
}
