//! ConfigMaps, Secrets and Namespaces.

use std::collections::BTreeMap;

use serde_json::Value;

use super::Condition;
use super::field::Field;
use super::formats::Format;
use super::metadata;
use super::structure::decode_base64;

const MAX_BYTES: usize = 1024 * 1024;

pub(super) fn namespace(namespace: &Field<'_>) {
    for finalizer in namespace.each("spec.finalizers") {
        finalizer.format_even_if_empty(Format::QualifiedName);
        metadata::own_finalizer(&finalizer);
    }
}

pub(super) fn config_map(config_map: &Field<'_>) {
    let (plain, encoded) = (config_map.get("data"), config_map.get("binaryData"));
    for (key, value) in encoded.entries() {
        value.refuse_if(plain.value.get(key).is_some(), "must not be in `data` too");
    }
    contents(config_map, &plain, &encoded);
}

pub(super) fn secret(secret: &Field<'_>) {
    let data = secret.get("data");
    let files = contents(secret, &secret.get("stringData"), &data);
    let secret_type = secret.get("type");
    let require = |is_present: bool, what: &str| {
        if !is_present {
            secret_type.record(
                true,
                Condition::Always,
                &format!("this type requires {what}"),
            );
        }
    };
    let require_key = |key: &str| require(files.contains_key(key), &format!("the key `{key}`"));
    let require_json = |key: &str| {
        require_key(key);
        if let Some((field, content)) = files.get(key) {
            let json = serde_json::from_slice(content);
            if !matches!(json, Ok(Value::Object(_) | Value::Null)) {
                let is_known =
                    field.is_known() && field.is_known_text(&String::from_utf8_lossy(content));
                field.record(is_known, Condition::Always, "must contain a JSON object");
            }
        }
    };
    match secret_type
        .text()
        .strip_prefix("kubernetes.io/")
        .unwrap_or_default()
    {
        "service-account-token" => {
            let key = "kubernetes.io/service-account.name";
            let account = secret.get("metadata.annotations").key(key);
            require(account.is_set(), &format!("the annotation `{key}`"));
        }
        "dockercfg" => require_json(".dockercfg"),
        "dockerconfigjson" => require_json(".dockerconfigjson"),
        "basic-auth" => require(
            files.contains_key("username") || files.contains_key("password"),
            "the key `username` or `password`",
        ),
        "ssh-auth" => require(
            files
                .get("ssh-privatekey")
                .is_some_and(|(field, _)| field.is_set()),
            "a value for the key `ssh-privatekey`",
        ),
        "tls" => ["tls.crt", "tls.key"].into_iter().for_each(require_key),
        _ => {}
    }
}

/// Checks the keys and the size of the data, and returns it by key.
fn contents<'f>(
    object: &Field<'f>,
    plain: &Field<'f>,
    encoded: &Field<'f>,
) -> BTreeMap<&'f str, (Field<'f>, Vec<u8>)> {
    let mut files = BTreeMap::new();
    encoded.keys(Format::ConfigKey);
    for (key, field) in encoded.entries() {
        let content = decode_base64(field.text()).unwrap_or_default();
        files.insert(key, (field, content));
    }
    plain.keys(Format::ConfigKey);
    for (key, field) in plain.entries() {
        let content = field.text().into();
        files.insert(key, (field, content));
    }
    if files
        .values()
        .map(|(_, content)| content.len())
        .sum::<usize>()
        > MAX_BYTES
    {
        object.record(true, Condition::Always, "must have at most 1 MiB of data");
    }
    files
}
