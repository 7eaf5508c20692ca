//! A change of each key that Flux needs reaches an object. The tests of the Terraform tree cover
//! the other keys, and check that no key of the schema is in neither list.

use inferadb_environment::settings::schema;
use serde_json::{Map, Value, json};
use test_support::repository;

use super::user::{Objects, User};

fn cases() -> Map<String, Value> {
    serde_saphyr::from_str(include_str!("keys.yaml")).unwrap()
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn each_key_reaches_an_object() {
    let user = User::with("production");
    let before = user.objects("qa-fra1");
    let options: String = cases()
        .iter()
        .map(|(key, case)| {
            format!(
                " --set {key}={}",
                case[0].to_string().replace(' ', "\\u0020")
            )
        })
        .collect();
    user.init(&format!("qa --force{options}"));
    user.edit(
        "apps/qa/shop/kustomization.yaml",
        "resources: []",
        "configMapGenerator: [{name: app, namespace: shop}]",
    );
    user.validates();
    let after = user.objects("qa-fra1");
    let mut ignored = cases();
    ignored.retain(|_, case| {
        let has_text = |objects: &Objects| {
            let mut objects = objects.of_kind(case[1].as_str().unwrap());
            objects.retain(|object| object["metadata"]["name"] != "cluster-settings");
            json!(objects)
                .to_string()
                .contains(case[2].as_str().unwrap())
        };
        has_text(&before) || !has_text(&after)
    });
    assert!(ignored.is_empty(), "{}", json!(ignored));
}

#[test]
fn each_key_that_terraform_leaves_to_flux_has_a_case() {
    let path = repository().join("acceptance-tests/tests/terraform_tree/keys.yaml");
    let file: Value = serde_saphyr::from_str(&std::fs::read_to_string(path).unwrap()).unwrap();
    let keys = file["elsewhere"]["the plugin's tests of Flux objects"].clone();
    let mut pending: Vec<String> = serde_json::from_value(keys).unwrap();
    // They have their own tests.
    pending.retain(|key| key != "components" && key != "apps");
    while let Some(key) = pending.pop() {
        let schema = key
            .split('.')
            .fold(schema(), |schema, key| &schema["properties"][key]);
        match schema["properties"].as_object() {
            Some(inner) => pending.extend(inner.keys().map(|inner| format!("{key}.{inner}"))),
            None => assert!(cases().contains_key(&key), "add `{key}` to keys.yaml"),
        }
    }
}
