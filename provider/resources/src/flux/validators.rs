//! Checks of single attributes.

use std::collections::{BTreeMap, BTreeSet};

use clouds::ProviderType;
use talos::download::Download;
use tf_provider::{Set, Value};

use super::object::ROOT;
use crate::ids::{self, MemberId};

pub(super) type SecretValues = BTreeMap<String, Value<BTreeMap<String, Value<String>>>>;

/// Flux takes no other schemes (`GitRepositorySpec.URL` in source-controller).
pub(super) fn git_url(url: &str) -> Result<(), String> {
    let Some((scheme @ ("https" | "http" | "ssh"), rest)) = url.split_once("://") else {
        return Err(match url.split_once(':') {
            Some((host, path)) if host.contains('@') && !path.contains('@') => {
                format!("Flux does not read this form. Write `ssh://{host}/{path}`.")
            }
            _ => "The URL must start with `https://` or `ssh://`.".to_owned(),
        });
    };
    let host = rest.split('/').next().unwrap_or_default();
    if scheme != "ssh" && host.contains('@') {
        return Err(
            "The URL has credentials, which would be in the state. Put `username` and \
                    `password` into the Secret `flux-system` of `secrets_wo`."
                .to_owned(),
        );
    }
    Ok(())
}

pub(super) fn branch(name: &str) -> Result<(), String> {
    if let Some(short) = name.strip_prefix("refs/heads/") {
        return Err(format!("Write only the name of the branch: `{short}`."));
    }
    if name.is_empty() || name.contains(|c: char| c.is_whitespace() || "~^:?*[\\".contains(c)) {
        return Err(format!("`{name}` is not the name of a branch."));
    }
    Ok(())
}

pub(super) fn folder(path: &str) -> Result<(), String> {
    if path.starts_with('/') || path.contains('\\') || path.split('/').any(|part| part == "..") {
        return Err(format!(
            "`{path}` is not a path from the root of the repository. Write it like \
             `clusters/production`, without `path.module` or `..`."
        ));
    }
    Ok(())
}

/// Checks the keys of a ConfigMap or a Secret (`IsConfigMapKey` in Kubernetes).
pub(super) fn keys(values: &BTreeMap<String, Value<String>>) -> Result<(), String> {
    let is_valid = |key: &&String| {
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
        (1..=253).contains(&key.len()) && key.chars().all(is_allowed)
    };
    match values.keys().find(|key| !is_valid(key)) {
        Some(key) => Err(format!(
            "The key `{key}` is invalid. Use letters, digits, `-`, `_` and `.`."
        )),
        None => Ok(()),
    }
}

pub(super) fn source_name(name: &str) -> Result<(), String> {
    if name == ROOT || name.contains('/') || secret_name(name).is_err() {
        return Err(format!(
            "Use a name of lower-case letters, digits and `-`, such as `revision`. `{ROOT}` is the \
             source that follows the branch."
        ));
    }
    Ok(())
}

pub(super) fn secret_name(name: &str) -> Result<(), String> {
    let is_name = |name: &str| {
        let is_edge = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit();
        name.starts_with(is_edge)
            && name.ends_with(is_edge)
            && name.chars().all(|c| is_edge(c) || "-.".contains(c))
    };
    if name.splitn(2, '/').all(is_name) {
        return Ok(());
    }
    Err(format!(
        "`{name}` is not the name of a Secret. Write `NAME` or `NAMESPACE/NAME`, with lower-case \
         letters, digits and `-`."
    ))
}

pub(super) fn secrets(secrets: &SecretValues) -> Result<(), String> {
    for (name, values) in secrets {
        secret_name(name)?;
        let values = values.known().map_or(Ok(()), keys);
        values.map_err(|problem| format!("In the Secret `{name}`: {problem}"))?;
    }
    Ok(())
}

pub(super) fn generated(all: &SecretValues) -> Result<(), String> {
    secrets(all)?;
    for (name, kinds) in all {
        for (key, kind) in kinds.known().into_iter().flatten() {
            let kind = kind.as_str().map(str::parse::<generated_keys::Kind>);
            kind.transpose().map_err(|advice| {
                format!("`{key}` of the Secret `{name}` has no kind. {advice}")
            })?;
        }
    }
    match repeated(all.keys().filter_map(|key| key.rsplit('/').next())) {
        Some(name) => Err(format!(
            "Two Secrets have the name `{name}`, and would get the same keys. Rename one."
        )),
        None => Ok(()),
    }
}

pub(super) fn secret_store(text: &str) -> Result<(), String> {
    match ids::cloud_region(text)?.provider_type {
        ProviderType::Aws | ProviderType::DigitalOcean | ProviderType::Gcp => Ok(()),
        ProviderType::Docker | ProviderType::Metal => Err(format!(
            "`{text}` cannot keep secrets. Use a region of `aws`, `digitalocean` or `gcp`."
        )),
    }
}

pub(super) fn store_with_keys(id: &str) -> Result<(), String> {
    let store = MemberId::parse(id).map_err(|error| error.to_string())?;
    if store.region.cloud_region.provider_type == ProviderType::DigitalOcean {
        return Ok(());
    }
    Err(format!(
        "`{id}` is not on DigitalOcean. On other clouds, give the pods a role."
    ))
}

pub(super) fn stores_with_keys(ids: &Set<String>) -> Result<(), String> {
    let mut known = ids.iter().filter_map(Value::as_str);
    known.try_for_each(store_with_keys)
}

/// Returns the first text that occurs twice.
pub(super) fn repeated<'a>(mut texts: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let mut seen = BTreeSet::new();
    texts.find(|text| !seen.insert(*text))
}

pub(super) fn download(url: &str) -> Result<(), String> {
    match Download::of(url) {
        Some(_) => Ok(()),
        None => Err("The URL must start with `https://`, and name a file.".to_owned()),
    }
}

pub(super) fn sha256(digest: &str) -> Result<(), String> {
    match hex::decode(digest) {
        Ok(bytes) if bytes.len() == 32 => Ok(()),
        _ => Err("A SHA-256 has 64 hexadecimal digits, as `sha256sum` prints them.".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refused_url_names_the_right_form_and_no_password() {
        for url in ["https://example.com/a.git", "ssh://git@example.com/a/b"] {
            assert_eq!(git_url(url), Ok(()));
        }
        let error = git_url("git@example.com:a/b.git").unwrap_err();
        assert!(error.contains("`ssh://git@example.com/a/b.git`"), "{error}");
        for url in ["https://me:hunter2@example.com/a", "me:hunter2@example.com"] {
            assert!(!git_url(url).unwrap_err().contains("hunter2"));
        }
    }
}
