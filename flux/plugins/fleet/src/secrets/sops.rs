//! Replaces values that SOPS encrypted with placeholders. Only the cluster has the keys to decrypt
//! them. Each placeholder has the type of the encrypted value, and ends in a fingerprint of the
//! ciphertext, so that what is built changes when the value does.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use inferadb_go_compat::yaml;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

/// The start of what replaces an encrypted string.
pub(crate) const PLACEHOLDER: &str = "sops-placeholder";

/// The start of an encrypted value.
pub(crate) const CIPHERTEXT: &str = "ENC[AES256_GCM,";

/// Has the fingerprint of an object's encrypted numbers and booleans, whose placeholders cannot
/// contain one.
pub(crate) const ANNOTATION: &str = "inferadb.com/encrypted-values";

fn placeholder(ciphertext: &str) -> String {
    format!(
        "{PLACEHOLDER}-{}",
        hex::encode(&Sha256::digest(ciphertext)[..6])
    )
}

/// The format that SOPS encrypted a file in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Format {
    Binary,
    Dotenv,
    Ini,
    Json,
    Yaml,
}

impl Format {
    pub(crate) fn from_path(path: &str) -> Self {
        let extension = path.rsplit_once('.').map_or("", |(_, extension)| extension);
        match extension {
            "yaml" | "yml" => Format::Yaml,
            "json" | "dockerconfigjson" => Format::Json,
            "env" => Format::Dotenv,
            "ini" => Format::Ini,
            _ => Format::Binary,
        }
    }

    /// Returns the format of an env file, which is dotenv unless its name says otherwise.
    pub(crate) fn of_env_file(path: &str) -> Self {
        match Self::from_path(path) {
            Format::Binary => Format::Dotenv,
            format => format,
        }
    }

    /// Returns a text that only encrypted files contain.
    fn marker(self) -> &'static str {
        match self {
            Format::Binary | Format::Json => "\"mac\": \"ENC[",
            Format::Dotenv => "sops_mac=ENC[",
            Format::Ini => "[sops]",
            Format::Yaml => "mac: ENC[",
        }
    }
}

/// Returns a file with placeholders, or `None` if it is not encrypted.
pub(crate) fn mask_file(bytes: &[u8], format: Format) -> Option<Vec<u8>> {
    let text = std::str::from_utf8(bytes).ok()?;
    if !text.contains(format.marker()) {
        return None;
    }
    let masked = match format {
        Format::Binary => placeholder(
            serde_json::from_str::<Value>(text).unwrap_or_default()["data"]
                .as_str()
                .unwrap_or(text),
        ),
        Format::Json => {
            let mut value: Value = serde_json::from_str(text).ok()?;
            mask_document(&mut value, false);
            value.to_string()
        }
        Format::Yaml => {
            let mut documents: Vec<Value> = yaml::parse(text)
                .ok()?
                .iter()
                .map(yaml::Node::to_json)
                .collect();
            let mask = |value: &mut Value| {
                let comment =
                    mask_document(value, false).map(|fingerprint| format!("# {fingerprint}\n"));
                yaml::emit(value) + &comment.unwrap_or_default()
            };
            documents
                .iter_mut()
                .map(mask)
                .collect::<Vec<_>>()
                .join("---\n")
        }
        Format::Dotenv => mask_lines(text.lines().filter(|line| !line.starts_with("sops_"))),
        Format::Ini => mask_lines(text.lines().scan(false, |metadata, line| {
            *metadata = if line.starts_with('[') {
                line.trim() == "[sops]"
            } else {
                *metadata
            };
            Some(if *metadata { "" } else { line })
        })),
    };
    Some(masked.into_bytes())
}

fn mask_lines<'l>(lines: impl Iterator<Item = &'l str>) -> String {
    let mut out = String::new();
    for line in lines {
        match line.split_once('=') {
            Some((key, value)) if is_encrypted(value.trim()) => {
                out.push_str(key);
                out.push('=');
                out.push_str(&placeholder(value.trim()));
            }
            _ => out.push_str(line),
        }
        out.push('\n');
    }
    out
}

fn is_encrypted(value: &str) -> bool {
    value.starts_with(CIPHERTEXT) && value.ends_with(']')
}

/// Returns whether an object contains the metadata of SOPS.
fn is_encrypted_object(object: &Value) -> bool {
    object["sops"]["mac"]
        .as_str()
        .is_some_and(|mac| !mac.is_empty())
}

/// Returns whether [`mask_object`] can find anything in an object.
pub(crate) fn may_be_encrypted(object: &Value) -> bool {
    object["kind"] == "Secret" || is_encrypted_object(object)
}

/// Replaces what is encrypted in an object: its values, or whole files in the `data` of a Secret.
pub(crate) fn mask_object(object: &mut Value) {
    let is_secret = object["kind"] == "Secret" && object["apiVersion"] == "v1";
    if is_encrypted_object(object) {
        mask_document(object, is_secret);
        return;
    }
    if object["kind"] != "Secret" {
        return;
    }
    for (key, value) in object
        .get_mut("data")
        .and_then(Value::as_object_mut)
        .into_iter()
        .flatten()
    {
        let Some(bytes) = decode(value) else {
            continue;
        };
        let formats = [
            Format::from_path(key),
            Format::Yaml,
            Format::Dotenv,
            Format::Ini,
            Format::Binary,
        ];
        if let Some(masked) = formats
            .into_iter()
            .find_map(|format| mask_file(&bytes, format))
        {
            *value = json!(STANDARD.encode(masked));
        }
    }
}

/// Decodes a value in the `data` of a Secret. kustomize breaks long ones into lines.
pub(crate) fn decode(value: &Value) -> Option<Vec<u8>> {
    STANDARD.decode(value.as_str()?.replace('\n', "")).ok()
}

/// Returns the fingerprint of the encrypted numbers and booleans, if there are any and no
/// annotation can hold it.
fn mask_document(value: &mut Value, is_secret: bool) -> Option<String> {
    let map = value.as_object_mut()?;
    map.remove("sops");
    let mut typed = String::new();
    for (key, value) in &mut *map {
        mask_value(value, is_secret && key == "data", &mut typed);
    }
    let fingerprint = (!typed.is_empty()).then(|| placeholder(&typed))?;
    let is_object = map.contains_key("kind");
    let metadata = map
        .get_mut("metadata")
        .and_then(Value::as_object_mut)
        .filter(|_| is_object);
    match metadata.and_then(|metadata| {
        metadata
            .entry("annotations")
            .or_insert_with(|| json!({}))
            .as_object_mut()
    }) {
        Some(annotations) => {
            annotations.insert(ANNOTATION.to_owned(), json!(fingerprint));
            None
        }
        None => Some(fingerprint),
    }
}

/// Adds the ciphertexts of numbers and booleans to `typed`.
fn mask_value(value: &mut Value, is_base64: bool, typed: &mut String) {
    match value {
        Value::String(text) if is_encrypted(text) => {
            let masked = match text
                .trim_end_matches(']')
                .rsplit_once("type:")
                .map(|(_, kind)| kind)
            {
                Some("int") => json!(0),
                Some("float") => json!(0.5),
                Some("bool") => json!(false),
                _ if is_base64 => json!(STANDARD.encode(placeholder(text))),
                _ => json!(placeholder(text)),
            };
            if !masked.is_string() {
                typed.push_str(text);
            }
            *value = masked;
        }
        Value::Array(items) => items
            .iter_mut()
            .for_each(|item| mask_value(item, is_base64, typed)),
        Value::Object(map) => map
            .values_mut()
            .for_each(|item| mask_value(item, is_base64, typed)),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ENC: &str = "ENC[AES256_GCM,data:x,iv:y,tag:z,type:str]";

    #[test]
    fn placeholders_keep_keys_and_types() {
        let mut secret = json!({
            "apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a"},
            "data": {"token": ENC}, "stringData": {"user": ENC, "plain": "x"},
            "count": ENC.replace("str", "int"), "sops": {"mac": ENC},
        });
        mask_object(&mut secret);
        let token = STANDARD.encode(placeholder(ENC));
        assert_eq!(
            secret,
            json!({
                "apiVersion": "v1", "kind": "Secret",
                "metadata": {"name": "a", "annotations": {ANNOTATION: placeholder(&ENC.replace("str", "int"))}},
                "data": {"token": token}, "stringData": {"user": placeholder(ENC), "plain": "x"}, "count": 0,
            })
        );
    }

    #[test]
    fn masks_files_of_each_format() {
        let read = |text: &str, format| {
            mask_file(text.as_bytes(), format).map(|bytes| String::from_utf8(bytes).unwrap())
        };
        let masked = placeholder(ENC);
        let env = format!("A={ENC}\nB=plain\nsops_version=3\nsops_mac={ENC}\n");
        assert_eq!(
            read(&env, Format::Dotenv),
            Some(format!("A={masked}\nB=plain\n"))
        );
        let ini = format!("[a]\nb = {ENC}\n[sops]\nmac = {ENC}\n");
        assert_eq!(
            read(&ini, Format::Ini),
            Some(format!("[a]\nb ={masked}\n\n\n"))
        );
        let yaml = format!("a:\n  b: {ENC}\nsops:\n  mac: {ENC}\n");
        assert_eq!(
            read(&yaml, Format::Yaml),
            Some(format!("a:\n  b: {masked}\n"))
        );
        assert_eq!(read("a: b\n", Format::Yaml), None);
    }
}
