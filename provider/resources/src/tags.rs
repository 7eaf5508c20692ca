//! Validation and refresh of `tags` attributes.

use std::collections::BTreeMap;

use clouds::{ProviderType, TAG_PREFIX};
use tf_provider::{Diagnostic, Value, path};

/// The value of a `tags` attribute.
pub(crate) type Tags = BTreeMap<String, Value<String>>;

/// Checks all tags of a resource, including `default_tags`, against the rules of the clouds that
/// get them.
pub(crate) fn check_all(
    all: &Value<Tags>,
    clouds: impl IntoIterator<Item = ProviderType>,
) -> Result<(), Diagnostic> {
    let Some(all) = all.known() else {
        return Ok(());
    };
    check_combination(all).map_err(|problem| {
        Diagnostic::error("Invalid tags")
            .detail(problem)
            .at(path!("tags"))
    })?;
    for cloud in clouds {
        let Some(rules) = &cloud.descriptor().tag_rules else {
            continue;
        };
        let each = || {
            all.iter()
                .try_for_each(|(key, value)| match value.as_str() {
                    Some(value) => rules.check(key, value),
                    // Only the key can be checked yet.
                    None => rules.check(key, "unknown"),
                })
        };
        let checked = rules.check_count(all.len()).and_then(|()| each());
        checked.map_err(|problem| {
            Diagnostic::error(format!("Invalid tags for `{cloud}`"))
                .detail(problem)
                .at(path!("tags"))
        })?;
    }
    Ok(())
}

fn check_combination(tags: &Tags) -> Result<(), String> {
    let mut keys: BTreeMap<String, &String> = BTreeMap::new();
    for key in tags.keys() {
        if let Some(other) = keys.insert(key.to_lowercase(), key) {
            return Err(format!(
                "Tags `{other}` and `{key}` differ only in case, which not every cloud allows. \
                 Rename or remove one."
            ));
        }
    }
    Ok(())
}

/// Checks the rules that apply on every cloud.
pub(crate) fn check(tags: &Tags) -> Result<(), String> {
    check_combination(tags)?;
    if tags.contains_key("") {
        return Err("The key of a tag is empty. Remove the tag.".to_owned());
    }
    let reserved = tags.keys().find(|key| key.starts_with(TAG_PREFIX));
    reserved.map_or(Ok(()), |key| {
        Err(format!(
            "Tag `{key}` is reserved for the provider. Choose another key."
        ))
    })
}

/// Updates the tags in the state with those of the cloud resource. Ignores tags that the state does
/// not have, because others may add their own. An import has no state yet and includes all tags.
pub(crate) fn refresh(state: &Value<Tags>, existing: &BTreeMap<String, String>) -> Value<Tags> {
    let is_managed = |key: &String| state.known().is_none_or(|state| state.contains_key(key));
    let managed = existing
        .iter()
        .filter(|(key, _)| is_managed(key))
        .map(|(key, value)| (key.clone(), value.as_str().into()));
    Value::Known(managed.collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tags(entries: &[(&str, &str)]) -> Tags {
        entries
            .iter()
            .map(|(key, value)| ((*key).to_owned(), Value::from(*value)))
            .collect()
    }

    #[test]
    fn refuses_reserved_tags_and_too_many() {
        assert_eq!(check(&tags(&[("team", "platform")])), Ok(()));
        for key in ["inferadb.com/claim", ""] {
            assert!(check(&tags(&[(key, "x")])).is_err(), "{key}");
        }
        let many: Tags = (0..36)
            .map(|n| (format!("key-{n}"), Value::from("x")))
            .collect();
        for wrong in [many, tags(&[("Name", "x")]), tags(&[("aws:created", "x")])].map(Value::Known)
        {
            assert!(check_all(&wrong, [ProviderType::Docker, ProviderType::Aws]).is_err());
            assert_eq!(check_all(&wrong, [ProviderType::Docker]), Ok(()));
        }
        assert_eq!(check_all(&Value::unknown(), [ProviderType::Aws]), Ok(()));
    }

    #[test]
    fn refuses_tags_that_differ_only_in_case() {
        insta::assert_snapshot!(check(&tags(&[("Team", "a"), ("team", "b")])).unwrap_err(), @"Tags `Team` and `team` differ only in case, which not every cloud allows. Rename or remove one.");
    }

    #[test]
    fn refreshes_only_managed_tags() {
        let state = Value::Known(tags(&[("team", "platform"), ("cost", "7")]));
        let existing = [("team", "data"), ("somebody", "else")]
            .map(|(key, value)| (key.to_owned(), value.to_owned()))
            .into();
        assert_eq!(
            refresh(&state, &existing),
            Value::Known(tags(&[("team", "data")]))
        );
        assert_eq!(
            refresh(&Value::Null, &existing),
            Value::Known(tags(&[("team", "data"), ("somebody", "else")]))
        );
    }
}
