//! Decodes values from JSON, the format of stored state.

use serde_json::Value as Json;

use super::number::Number;
use super::{Cty, Type};

/// JSON that does not match the type.
#[derive(Debug, thiserror::Error)]
#[error("`{name}` is {actual}, but the schema expects {expected}")]
pub(crate) struct Error {
    /// The attribute or map key.
    name: String,
    expected: &'static str,
    actual: &'static str,
}

/// Parses JSON. Numbers that a float may round become strings, which [`decode`] accepts as numbers.
pub(crate) fn parse(bytes: &[u8]) -> serde_json::Result<Json> {
    let is_in_number = |byte: &u8| byte.is_ascii_digit() || b"+-.eE".contains(byte);
    let mut quoted = Vec::with_capacity(bytes.len());
    let mut is_in_string = false;
    let mut rest = bytes;
    while let Some(&first) = rest.first() {
        let is_number = !is_in_string && (first == b'-' || first.is_ascii_digit());
        let length = match first {
            b'\\' => rest.len().min(2),
            _ if is_number => rest.iter().take_while(|byte| is_in_number(byte)).count(),
            _ => 1,
        };
        let (token, after) = rest.split_at(length);
        if is_number && length > f64::DIGITS as usize {
            quoted.extend([b"\"", token, b"\""].concat());
        } else {
            quoted.extend(token);
        }
        is_in_string ^= first == b'"';
        rest = after;
    }
    serde_json::from_slice(&quoted)
}

/// Decodes a value of type `ty`. The state can be older than the schema: attributes that are not in
/// the schema are dropped, and missing ones are null.
pub(crate) fn decode(json: Json, ty: &Type) -> Result<Cty, Error> {
    from_json(json, ty, "the state")
}

fn from_json(json: Json, ty: &Type, name: &str) -> Result<Cty, Error> {
    let actual = noun(&json);
    let wrong_type = || Error {
        name: name.to_owned(),
        expected: ty.noun(),
        actual,
    };
    let each = |elements: Vec<Json>, element: &Type| {
        elements
            .into_iter()
            .map(|json| from_json(json, element, name))
            .collect::<Result<Vec<_>, _>>()
    };
    match (ty, json) {
        (_, Json::Null) => Ok(Cty::Null),
        (Type::Bool, Json::Bool(value)) => Ok(Cty::Bool(value)),
        // Like Terraform, converts between primitive types.
        (Type::Bool, Json::String(text)) => text.parse().map(Cty::Bool).map_err(|_| wrong_type()),
        (Type::Number, Json::Number(number)) => Number::parse(&number.to_string())
            .map(Cty::Number)
            .ok_or_else(wrong_type),
        (Type::Number, Json::String(text)) => {
            Number::parse(&text).map(Cty::Number).ok_or_else(wrong_type)
        }
        (Type::String, Json::String(text)) => Ok(Cty::String(text)),
        (Type::String, Json::Number(number)) => Ok(Cty::String(number.to_string())),
        (Type::String, Json::Bool(value)) => Ok(Cty::String(value.to_string())),
        (Type::Dynamic, Json::Object(mut entries)) => {
            let ty = entries
                .get("type")
                .and_then(Type::from_json)
                .ok_or_else(wrong_type)?;
            let value = from_json(entries.remove("value").unwrap_or_default(), &ty, name)?;
            Ok(Cty::Dynamic(Box::new(ty), Box::new(value)))
        }
        (Type::List(element), Json::Array(elements)) => each(elements, element).map(Cty::List),
        (Type::Set(element), Json::Array(elements)) => {
            let mut elements = each(elements, element)?;
            elements.sort();
            Ok(Cty::List(elements))
        }
        (Type::Tuple(types), Json::Array(elements)) if types.len() == elements.len() => elements
            .into_iter()
            .zip(types)
            .map(|(json, ty)| from_json(json, ty, name))
            .collect::<Result<_, _>>()
            .map(Cty::List),
        (Type::Map(element), Json::Object(entries)) => entries
            .into_iter()
            .map(|(key, json)| {
                let value = from_json(json, element, &key)?;
                Ok((key, value))
            })
            .collect::<Result<_, _>>()
            .map(Cty::Map),
        (Type::Object(attributes), Json::Object(mut entries)) => attributes
            .iter()
            .map(|(name, ty)| {
                Ok((
                    name.clone(),
                    from_json(entries.remove(name).unwrap_or_default(), ty, name)?,
                ))
            })
            .collect::<Result<_, _>>()
            .map(Cty::Map),
        _ => Err(wrong_type()),
    }
}

fn noun(json: &Json) -> &'static str {
    match json {
        Json::Null => "null",
        Json::Bool(_) => "a boolean",
        Json::Number(_) => "a number",
        Json::String(_) => "a string",
        Json::Array(_) => "a list",
        Json::Object(_) => "an object",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_numbers_keep_all_digits_and_strings_stay_as_they_are() {
        let third = "-0.33333333333333333333333333333333333333";
        let text = format!(r#"["\"{third}\\", {third}, 7]"#);
        let ty = Type::Tuple(vec![Type::String, Type::Number, Type::Number]);
        assert_eq!(
            decode(parse(text.as_bytes()).unwrap(), &ty).unwrap(),
            Cty::List(vec![
                Cty::String(format!("\"{third}\\")),
                Cty::Number(Number::Decimal(third.to_owned())),
                Cty::Number(7.into()),
            ])
        );
    }

    #[test]
    fn floats_keep_their_last_digit() {
        let text = "0.9452706955539223";
        let decoded = decode(serde_json::from_str(text).unwrap(), &Type::Number).unwrap();
        assert_eq!(decoded, Cty::Number(Number::Decimal(text.to_owned())));
    }
}
