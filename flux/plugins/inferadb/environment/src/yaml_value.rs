//! Replaces one value in a YAML file that people also edit. Everything else stays as it is,
//! comments included.

use inferadb_fleet::error::{Error, Result};
use inferadb_go_compat::yaml::{self, Kind, Node};
use serde_json::Value as Json;

/// Sets the string at a JSON pointer. Returns the text unchanged if it has this value.
pub(crate) fn set(path: &str, text: &str, pointer: &str, value: &str) -> Result<String> {
    let document = yaml::parse_one(text).map_err(|source| Error::Yaml {
        path: path.to_owned(),
        source,
    })?;
    let mut expected = document.to_json();
    let key = pointer.rsplit('/').next().unwrap_or(pointer);
    let unexpected = || {
        Error::Usage(format!(
            "{path}: cannot set `{key}`. Write it with its value on a line of its own."
        ))
    };
    let old = expected.pointer_mut(pointer).ok_or_else(unexpected)?;
    if *old == value {
        return Ok(text.to_owned());
    }
    *old = Json::from(value);

    let mut lines: Vec<String> = text.split_inclusive('\n').map(str::to_owned).collect();
    let line = find(&document, pointer)
        .and_then(|node| lines.get_mut(node.line.checked_sub(1)?))
        .ok_or_else(unexpected)?;
    let (start, rest) = line.split_once(':').ok_or_else(unexpected)?;
    let mut comments = rest.match_indices(" #").map(|(index, _)| index);
    let end = comments
        .find(|index| yaml::parse_one(&rest[..*index]).is_ok())
        .unwrap_or(rest.trim_end().len());
    let is_plain = !rest.trim_start().starts_with(['"', '\''])
        && yaml::parse_one(value).is_ok_and(|it| it.text() == Some(value));
    let scalar = if is_plain {
        value.to_owned()
    } else {
        Json::from(value).to_string()
    };
    *line = format!("{start}: {scalar}{}", &rest[end..]);

    let text = lines.concat();
    if yaml::parse_one(&text).is_ok_and(|document| document.to_json() == expected) {
        Ok(text)
    } else {
        Err(unexpected())
    }
}

fn find<'n>(document: &'n Node, pointer: &str) -> Option<&'n Node> {
    pointer
        .split('/')
        .skip(1)
        .try_fold(document, |node, key| match &node.kind {
            Kind::List(items) => items.get(key.parse::<usize>().ok()?),
            _ => node.at(&[key]),
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changes_only_the_value() {
        for (old, value, new) in [
            (
                "# c\na:\n  - b: x # why\n",
                "z",
                "# c\na:\n  - b: z # why\n",
            ),
            (
                "a:\n  - b: \"x # y\" # why\r\n",
                "z",
                "a:\n  - b: \"z\" # why\r\n",
            ),
            ("a:\n  - b: x", "1.10", "a:\n  - b: \"1.10\""),
            ("a:\n  - b: 'x'\n", "x", "a:\n  - b: 'x'\n"),
        ] {
            assert_eq!(set("f", old, "/a/0/b", value).unwrap(), new);
        }
    }

    #[test]
    fn refuses_to_change_anything_else() {
        for text in [
            "a:\n  - {b: x, c: y}\n",
            "a:\n  - b: >-\n      x\n      y\n",
            "a:\n  - c: x\n",
        ] {
            assert!(set("f", text, "/a/0/b", "z").is_err(), "{text}");
        }
    }
}
