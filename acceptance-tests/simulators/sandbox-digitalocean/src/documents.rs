//! All objects as JSON, for tests that change any field of them.

use std::collections::BTreeMap;

use sandbox_core::json::fields;
use sandbox_core::xml::Element;
use serde_json::{Value as Json, json};

use crate::state::{State, items, text};

const BUCKET: &str = "bucket";
const OTHER_KINDS: [&str; 11] = [
    "domain",
    "domain_record",
    "droplet",
    "firewall",
    "image",
    "key",
    "load_balancer",
    "ssh_key",
    "tag",
    "volume",
    "vpc",
];

pub(crate) fn read(state: &State) -> BTreeMap<String, Json> {
    let objects = state
        .objects
        .iter()
        .map(|((kind, id), object)| (format!("{kind}/{id}"), object.clone()));
    let buckets = state.buckets.iter().map(|(name, bucket)| {
        let lifecycle = bucket.lifecycle.as_deref().and_then(Element::parse);
        let rules: Json = lifecycle
            .iter()
            .flat_map(Element::elements)
            .map(from_xml)
            .collect();
        let settings = json!({
            "name": name,
            "public": bucket.is_public,
            "versioning": bucket.is_versioned,
            "lifecycle": rules,
            "policy": bucket.policy,
        });
        (format!("{BUCKET}/{name}"), settings)
    });
    objects.chain(buckets).collect()
}

pub(crate) fn write(state: &mut State, key: &str, object: Json) -> Option<()> {
    let (kind, id) = key.split_once('/')?;
    if kind == BUCKET {
        let bucket = state.buckets.get_mut(id)?;
        let rules = items(&object["lifecycle"]);
        let root = Element::new("LifecycleConfiguration");
        let lifecycle = rules
            .iter()
            .fold(root, |root, rule| root.node(to_xml("Rule", rule)));
        bucket.lifecycle = (!rules.is_empty()).then(|| lifecycle.document().into());
        bucket.is_public = object["public"] == true;
        bucket.is_versioned = object["versioning"] == true;
        bucket.has_versions |= bucket.is_versioned;
        bucket.policy = object
            .get("policy")
            .filter(|policy| !policy.is_null())
            .cloned();
        return Some(());
    }
    let kind = OTHER_KINDS.into_iter().find(|known| *known == kind)?;
    for tag in items(&object["tags"]) {
        state
            .objects
            .insert(("tag", text(tag).to_owned()), json!({ "name": tag }));
    }
    state.objects.insert((kind, id.to_owned()), object);
    Some(())
}

fn from_xml(element: &Element) -> Json {
    if element.elements().next().is_none() {
        return element.text().into();
    }
    element
        .elements()
        .map(|child| (child.name.clone(), from_xml(child)))
        .collect()
}

fn to_xml(name: &str, value: &Json) -> Element {
    match value {
        Json::String(text) => Element::with_text(name, text),
        _ => fields(value).fold(Element::new(name), |parent, (name, child)| {
            parent.node(to_xml(name, child))
        }),
    }
}
