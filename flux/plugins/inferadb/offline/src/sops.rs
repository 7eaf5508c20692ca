//! Replaces values that SOPS encrypted with placeholders. Only the cluster has the keys to decrypt them. Each placeholder has the
//! type of the encrypted value.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};

use crate::yaml;

/// Replaces an encrypted string.
pub(crate) const PLACEHOLDER: &str = "sops-placeholder";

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
        Format::Binary => PLACEHOLDER.to_owned(),
        Format::Json => {
            let mut value: Value = serde_json::from_str(text).ok()?;
            mask_document(&mut value, false);
            value.to_string()
        }
        Format::Yaml => {
            let mut documents: Vec<Value> = yaml::parse(text).ok()?.iter().map(yaml::Node::to_json).collect();
            for value in &mut documents {
                mask_document(value, false);
            }
            documents.iter().map(yaml::emit).collect::<Vec<_>>().join("---\n")
        }
        Format::Dotenv => mask_lines(text.lines().filter(|line| !line.starts_with("sops_"))),
        Format::Ini => mask_lines(text.lines().scan(false, |metadata, line| {
            *metadata = if line.starts_with('[') { line.trim() == "[sops]" } else { *metadata };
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
                out.push_str(PLACEHOLDER);
            }
            _ => out.push_str(line),
        }
        out.push('\n');
    }
    out
}

fn is_encrypted(value: &str) -> bool {
    value.starts_with("ENC[AES256_GCM,") && value.ends_with(']')
}

/// Returns whether an object contains the metadata of SOPS.
fn is_encrypted_object(object: &Value) -> bool {
    object["sops"]["mac"].as_str().is_some_and(|mac| !mac.is_empty())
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
    for (key, value) in object.get_mut("data").and_then(Value::as_object_mut).into_iter().flatten() {
        let Some(bytes) = value.as_str().and_then(|text| STANDARD.decode(text).ok()) else { continue };
        let formats = [Format::from_path(key), Format::Yaml, Format::Dotenv, Format::Ini, Format::Binary];
        if let Some(masked) = formats.into_iter().find_map(|format| mask_file(&bytes, format)) {
            *value = json!(STANDARD.encode(masked));
        }
    }
}

fn mask_document(value: &mut Value, is_secret: bool) {
    if let Some(map) = value.as_object_mut() {
        map.remove("sops");
        for (key, value) in map {
            mask_value(value, is_secret && key == "data");
        }
    }
}

fn mask_value(value: &mut Value, is_base64: bool) {
    match value {
        Value::String(text) if is_encrypted(text) => {
            *value = match text.trim_end_matches(']').rsplit_once("type:").map(|(_, kind)| kind) {
                Some("int") => json!(0),
                Some("float") => json!(0.5),
                Some("bool") => json!(false),
                _ if is_base64 => json!(STANDARD.encode(PLACEHOLDER)),
                _ => json!(PLACEHOLDER),
            };
        }
        Value::Array(items) => items.iter_mut().for_each(|item| mask_value(item, is_base64)),
        Value::Object(map) => map.values_mut().for_each(|item| mask_value(item, is_base64)),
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
        let token = STANDARD.encode(PLACEHOLDER);
        assert_eq!(
            secret,
            json!({
                "apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a"},
                "data": {"token": token}, "stringData": {"user": PLACEHOLDER, "plain": "x"}, "count": 0,
            })
        );
    }

    #[test]
    fn masks_files_of_each_format() {
        let read = |text: &str, format| mask_file(text.as_bytes(), format).map(|bytes| String::from_utf8(bytes).unwrap());
        let env = format!("A={ENC}\nB=plain\nsops_version=3\nsops_mac={ENC}\n");
        assert_eq!(read(&env, Format::Dotenv), Some(format!("A={PLACEHOLDER}\nB=plain\n")));
        let ini = format!("[a]\nb = {ENC}\n[sops]\nmac = {ENC}\n");
        assert_eq!(read(&ini, Format::Ini), Some(format!("[a]\nb ={PLACEHOLDER}\n\n\n")));
        let yaml = format!("a:\n  b: {ENC}\nsops:\n  mac: {ENC}\n");
        assert_eq!(read(&yaml, Format::Yaml), Some(format!("a:\n  b: {PLACEHOLDER}\n")));
        assert_eq!(read("a: b\n", Format::Yaml), None);
    }
}
