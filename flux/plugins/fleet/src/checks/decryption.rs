//! Rule `decryption`. Flux only refuses a whole encrypted Secret that it is not told to decrypt. It
//! applies any other ciphertext as it is, and pods then get it as their password.
//!
//! The build has put placeholders wherever Flux decrypts, so all ciphertext that is left counts.

use inferadb_go_compat::field_path::{PathSegment, format_path, parse_path};
use serde_json::Value;

use super::{Checker, Subject, Violation};
use crate::builder::is_decryption_disabled;
use crate::secrets::sops;

pub(super) fn find_ciphertext<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    // The values of a chart are reported in its HelmRelease.
    let subjects = checker.subjects();
    let subjects = subjects.filter(|subject| !subject.applier.is_release());
    let violations = subjects.filter_map(|subject| {
        if subject.object.kind().starts_with(sops::PLACEHOLDER) {
            let message = "Flux' manual requires `apiVersion`, `kind` and `metadata` in plain text. \
                           Encrypt the file with `--encrypted-regex '^(data|stringData)$'`.";
            let violation = checker.violation(subject, &parse_path("kind"), message.to_owned());
            return Some(violation.unless(Some("Until then, kustomize cannot change the object.")));
        }
        let (path, message) = problem(subject)?;
        Some(checker.violation(subject, &path, message))
    });
    violations.collect()
}

fn problem(subject: Subject<'_>) -> Option<(Vec<PathSegment>, String)> {
    let Subject {
        applier, object, ..
    } = subject;
    let kind = object.kind();
    // An operator decrypts a SopsSecret, and the patches in a Kustomization are for other objects.
    if matches!(
        kind,
        "CustomResourceDefinition" | "SopsSecret" | "Kustomization"
    ) || is_decryption_disabled(object)
    {
        return None;
    }
    let encoded = object.0["data"].as_object().filter(|_| kind == "Secret");
    let is_encrypted = |value: &Value| {
        sops::decode(value).is_some_and(|bytes| has_ciphertext(&String::from_utf8_lossy(&bytes)))
    };
    let path = match encoded
        .into_iter()
        .flatten()
        .find(|(_, value)| is_encrypted(value))
    {
        Some((key, _)) => ["data", key]
            .map(|key| PathSegment::Key(key.to_owned()))
            .into(),
        None => find_in(&object.0)?,
    };
    let advice = if applier.spec()["decryption"]["provider"] == "sops" {
        "Flux only decrypts whole objects, patches, and the files of a `secretGenerator`. Use one \
         of these"
            .to_owned()
    } else {
        format!("Set `spec.decryption` in {}", applier.title())
    };
    let message = format!(
        "`{}` is encrypted with SOPS, but Flux would apply the ciphertext. {advice}.",
        format_path(&path)
    );
    Some((path, message))
}

/// Returns the path of the first text with ciphertext.
fn find_in(value: &Value) -> Option<Vec<PathSegment>> {
    let (segment, mut path) = match value {
        Value::String(text) => return has_ciphertext(text).then(Vec::new),
        Value::Array(items) => (items.iter().enumerate())
            .find_map(|(index, item)| Some((PathSegment::Index(index), find_in(item)?)))?,
        Value::Object(map) => map.iter().find_map(|(key, item)| {
            let path = find_in(item)?;
            Some((PathSegment::Key(key.clone()), path))
        })?,
        _ => return None,
    };
    path.insert(0, segment);
    Some(path)
}

/// A script or a policy can mention the start of a ciphertext, but not the rest.
fn has_ciphertext(text: &str) -> bool {
    const SHORTEST: &str = "ENC[AES256_GCM,data:,iv:,tag:,type:]";
    text.len() >= SHORTEST.len()
        && text.contains(sops::CIPHERTEXT)
        && [",iv:", ",tag:", ",type:"]
            .iter()
            .all(|part| text.contains(part))
}
