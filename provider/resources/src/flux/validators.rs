//! Checks of single attributes.

use std::collections::BTreeMap;

use talos::download::Download;
use tf_provider::Value;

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

pub(super) fn secrets(secrets: &SecretValues) -> Result<(), String> {
    let is_name = |name: &str| {
        let is_edge = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit();
        name.starts_with(is_edge)
            && name.ends_with(is_edge)
            && name.chars().all(|c| is_edge(c) || "-.".contains(c))
    };
    for (name, values) in secrets {
        if !name.splitn(2, '/').all(is_name) {
            return Err(format!(
                "`{name}` is not the name of a Secret. Write `NAME` or `NAMESPACE/NAME`, with \
                 lower-case letters, digits and `-`."
            ));
        }
        let values = values.known().map_or(Ok(()), keys);
        values.map_err(|problem| format!("In the Secret `{name}`: {problem}"))?;
    }
    Ok(())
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
