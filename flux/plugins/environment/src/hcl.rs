//! Writes HCL as `terraform fmt` formats it.

use serde_json::Value as Json;

/// An object that is longer gets a line for each attribute.
const INLINE_WIDTH: usize = 80;

/// The content of a file, a block or an object.
#[derive(Default)]
pub(crate) struct Body {
    items: Vec<Item>,
}

enum Item {
    Attribute {
        name: String,
        expression: String,
        /// The value, unless Terraform computes it.
        literal: Option<Json>,
    },
    Block(String),
    Gap,
}

impl Body {
    pub(crate) fn new() -> Self {
        Self::default()
    }

    /// Returns a body with the attributes of a JSON object.
    pub(crate) fn of(object: &Json) -> Self {
        Self::new().values(object)
    }

    /// Adds the attributes of a JSON object. Nulls are left out, so that the defaults apply.
    pub(crate) fn values(mut self, object: &Json) -> Self {
        for (name, value) in object.as_object().into_iter().flatten() {
            if !value.is_null() {
                self.items.push(Item::Attribute {
                    name: key(name),
                    expression: literal(value),
                    literal: Some(value.clone()),
                });
            }
        }
        self
    }

    /// Adds an attribute that Terraform evaluates. The user's text in it must be a checked name.
    pub(crate) fn expression(mut self, name: &str, expression: &str) -> Self {
        self.items.push(Item::Attribute {
            name: name.to_owned(),
            expression: expression.to_owned(),
            literal: expression.parse().ok().map(Json::Bool),
        });
        self
    }

    /// Returns the name of each attribute, and its value unless Terraform computes it.
    pub(crate) fn attributes(&self) -> impl Iterator<Item = (&str, Option<&Json>)> {
        self.items.iter().filter_map(|item| match item {
            Item::Attribute { name, literal, .. } => Some((name.as_str(), literal.as_ref())),
            Item::Block(_) | Item::Gap => None,
        })
    }

    /// Adds a block after an empty line. `header` is its type with its labels.
    pub(crate) fn block(mut self, header: &str, body: Self) -> Self {
        self = self.gap();
        self.items
            .push(Item::Block(format!("{header} {}", body.into_object())));
        self
    }

    pub(crate) fn output(self, name: &str, description: &str, expression: &str) -> Self {
        let output = Self::new()
            .expression("description", &quote(description))
            .expression("value", expression);
        self.block(&format!("output {}", quote(name)), output)
    }

    /// Adds the items of another body.
    pub(crate) fn append(mut self, other: Self) -> Self {
        self.items.extend(other.items);
        self
    }

    /// Adds an empty line, unless the body is empty or ends with one.
    pub(crate) fn gap(mut self) -> Self {
        if !matches!(self.items.last(), None | Some(Item::Gap)) {
            self.items.push(Item::Gap);
        }
        self
    }

    /// Returns the body in braces.
    pub(crate) fn into_object(self) -> String {
        if self.items.is_empty() {
            return "{}".to_owned();
        }
        format!("{{\n{}}}", indent(&self.into_text()))
    }

    pub(crate) fn into_text(self) -> String {
        let mut lines = Vec::new();
        let are_aligned = |a: &Item, b: &Item| a.width().is_some() && b.width().is_some();
        for group in self.items.chunk_by(are_aligned) {
            let width = group.iter().filter_map(Item::width).max().unwrap_or(0);
            lines.extend(group.iter().map(|item| match item {
                Item::Attribute {
                    name, expression, ..
                } => format!("{name:width$} = {expression}"),
                Item::Block(text) => text.clone(),
                Item::Gap => String::new(),
            }));
        }
        format!("{}\n", lines.join("\n").trim_end())
    }
}

impl Item {
    /// Returns the width of the name, if its `=` is aligned with those of its neighbors.
    fn width(&self) -> Option<usize> {
        match self {
            Self::Attribute {
                name, expression, ..
            } if !expression.contains('\n') => Some(name.chars().count()),
            _ => None,
        }
    }
}

fn indent(text: &str) -> String {
    let line = |line: &str| match line {
        "" => "\n".to_owned(),
        _ => format!("  {line}\n"),
    };
    text.lines().map(line).collect()
}

fn literal(value: &Json) -> String {
    match value {
        Json::String(text) => quote(text),
        Json::Array(items) => {
            let items: Vec<String> = items.iter().map(literal).collect();
            if items.iter().any(|item| item.contains('\n')) {
                format!("[\n{}]", indent(&(items.join(",\n") + ",")))
            } else {
                format!("[{}]", items.join(", "))
            }
        }
        Json::Object(object) => {
            let attributes: Vec<String> = object
                .iter()
                .filter(|(_, value)| !value.is_null())
                .map(|(name, value)| format!("{} = {}", key(name), literal(value)))
                .collect();
            let inline = attributes.join(", ");
            if (1..=INLINE_WIDTH).contains(&inline.len()) {
                format!("{{ {inline} }}")
            } else {
                Body::of(value).into_object()
            }
        }
        Json::Null | Json::Bool(_) | Json::Number(_) => value.to_string(),
    }
}

fn key(name: &str) -> String {
    // `{ for` would start an expression.
    let is_identifier = name != "for"
        && name.starts_with(|first: char| first.is_ascii_alphabetic())
        && name
            .chars()
            .all(|it| it.is_ascii_alphanumeric() || "_-".contains(it));
    if is_identifier {
        name.to_owned()
    } else {
        quote(name)
    }
}

/// Quotes a string. Without the escapes, a value such as `${file("…")}` would run in every plan.
fn quote(text: &str) -> String {
    let escape = |character: char| match character {
        '"' | '\\' => format!("\\{character}"),
        '\n' => "\\n".to_owned(),
        _ if character.is_control() => format!("\\u{:04x}", u32::from(character)),
        _ => character.to_string(),
    };
    let escaped: String = text.chars().map(escape).collect();
    format!("\"{}\"", escaped.replace("${", "$${").replace("%{", "%%{"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escapes_each_start_of_a_template() {
        // `terraform console` evaluates the second text to the first.
        for (text, quoted) in [
            ("${ %${1+1}", r#""$${ %$${1+1}""#),
            ("${ $${1+1}", r#""$${ $$${1+1}""#),
            ("%{ $%{if true}", r#""%%{ $%%{if true}""#),
        ] {
            assert_eq!(quote(text), quoted);
        }
    }
}
