//! The parameter `filter` of lists: comparisons that must all hold, or that `OR` joins.

use std::sync::LazyLock;

use regex_lite::Regex;
use serde_json::Value as Json;

use crate::wire::{Outcome, Refusal, require};

static TERM: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(
        r#"^\s*(AND |OR )?\(*([\w.-]+)\s*(!=|=|:| eq | ne )\s*("[^"]*"|'[^']*'|[^\s)]+)\)*\s*"#,
    )
    .ok()
});

/// Returns the objects that match.
pub(crate) fn apply(filter: &str, objects: Vec<Json>) -> Outcome<Vec<Json>> {
    let invalid = || Refusal::invalid(format!("Invalid list filter expression '{filter}'."));
    let mut rest = filter;
    let mut uses_patterns = None;
    let mut clauses = Vec::<Vec<_>>::new();
    while !rest.is_empty() {
        let term = TERM
            .as_ref()
            .and_then(|term| term.captures(rest))
            .ok_or_else(invalid)?;
        let operator = term[3].trim();
        let value = term[4].trim_matches(['"', '\'']);
        let is_pattern = ["eq", "ne"].contains(&operator);
        // Source: discovery document, `instances.list`.
        require(
            *uses_patterns.get_or_insert(is_pattern) == is_pattern,
            "The two types of filter expressions cannot be mixed.",
        )?;
        let pattern = match (operator, value) {
            ("eq" | "ne", _) => format!("^(?:{value})$"),
            (":", "*") => String::new(),
            (":", _) => regex_lite::escape(value),
            _ => format!("^{}$", regex_lite::escape(value)),
        };
        let comparison = (
            term[2].to_owned(),
            Regex::new(&pattern).map_err(|_| invalid())?,
            ["!=", "ne"].contains(&operator),
        );
        // `OR` binds more tightly than `AND` (AIP-160).
        match clauses
            .last_mut()
            .filter(|_| term.get(1).is_some_and(|word| word.as_str() == "OR "))
        {
            Some(clause) => clause.push(comparison),
            None => clauses.push(vec![comparison]),
        }
        rest = &rest[term[0].len()..];
    }
    let holds = |object: &Json, (path, pattern, is_negated): &(String, Regex, bool)| {
        path.split('.')
            .fold(object, |json, name| &json[name])
            .as_str()
            .is_some_and(|it| pattern.is_match(it))
            != *is_negated
    };
    Ok(objects
        .into_iter()
        .filter(|object| {
            clauses
                .iter()
                .all(|clause| clause.iter().any(|one| holds(object, one)))
        })
        .collect())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn compares_fields() {
        let count = |filter| {
            apply(
                filter,
                vec![
                    json!({ "name": "ab", "labels": { "x": "1" } }),
                    json!({ "name": "b" }),
                ],
            )
        };
        for (filter, expected) in [
            ("", Some(2)),
            ("labels.x:*", Some(1)),
            ("name eq 'b.*'", Some(1)),
            ("(name = \"b\") (labels.x = 1)", Some(0)),
            ("name=b OR labels.x=1", Some(2)),
            ("(name eq b) (labels.x = 1)", None),
            ("name ~ b", None),
        ] {
            assert_eq!(
                count(filter).ok().map(|objects| objects.len()),
                expected,
                "{filter}"
            );
        }
    }
}
