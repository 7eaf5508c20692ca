//! Checks calls against DigitalOcean's OpenAPI document. Unlike JSON Schema, it refuses fields that
//! no schema names.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::LazyLock;

use regex_lite::Regex;
use serde_json::Value as Json;

use super::state::{items, text};

type Checked<T = ()> = Result<T, String>;

pub(super) struct Contract(Json);

impl Contract {
    /// A document that cannot be read has no operations, so that every call is a violation.
    pub(super) fn from_env() -> Option<&'static Self> {
        static CONTRACT: LazyLock<Option<Contract>> = LazyLock::new(|| {
            let path = Path::new(&std::env::var_os("INFERADB_SCHEMA_DIR")?)
                .join("digitalocean/openapi.json");
            path.exists().then(|| {
                Contract(
                    serde_json::from_slice(&std::fs::read(&path).unwrap_or_default())
                        .unwrap_or_default(),
                )
            })
        });
        CONTRACT.as_ref()
    }

    fn resolve<'a>(&'a self, mut node: &'a Json) -> &'a Json {
        while let Some(reference) = node["$ref"].as_str() {
            node = self
                .0
                .pointer(reference.trim_start_matches('#'))
                .unwrap_or(&Json::Null);
        }
        node
    }

    fn operation(&self, method: &str, path: &str) -> Checked<&Json> {
        self.0["paths"][path]
            .get(method.to_lowercase())
            .ok_or_else(|| "there is no such operation".to_owned())
    }

    pub(super) fn check_request(
        &self,
        method: &str,
        path: &str,
        query: &BTreeMap<String, String>,
        body: &Json,
    ) -> Checked {
        let operation = self.operation(method, path)?;
        for (name, value) in query {
            let parameter = items(&operation["parameters"])
                .iter()
                .map(|one| self.resolve(one))
                .find(|one| one["name"] == *name);
            let parameter = parameter.ok_or_else(|| format!("there is no parameter `{name}`"))?;
            self.check(
                &parameter["schema"],
                &value.parse().unwrap_or_else(|_| value.as_str().into()),
            )?;
        }
        self.check_body(&operation["requestBody"], body)
    }

    pub(super) fn check_response(
        &self,
        method: &str,
        path: &str,
        status: u16,
        body: &Json,
    ) -> Checked {
        let responses = &self.operation(method, path)?["responses"];
        let response = responses
            .get(status.to_string())
            .or(responses.get("default").filter(|_| status >= 400));
        self.check_body(
            response.ok_or_else(|| format!("there is no status {status}"))?,
            body,
        )
    }

    fn check_body(&self, message: &Json, body: &Json) -> Checked {
        match self.resolve(message)["content"]["application/json"].get("schema") {
            Some(schema) => self.check(schema, body),
            None if body.is_null() => Ok(()),
            None => Err("there must be no body".to_owned()),
        }
    }

    fn check(&self, schema: &Json, value: &Json) -> Checked {
        let known = self.known_fields(schema, value)?;
        let unknown = value
            .as_object()
            .into_iter()
            .flatten()
            .find(|(name, _)| !known.contains(name.as_str()));
        unknown.map_or(Ok(()), |(name, _)| Err(format!("`{name}` is unknown")))
    }

    /// Checks a value, and returns the fields that the schema and its matching parts name.
    fn known_fields<'a>(&'a self, schema: &'a Json, value: &Json) -> Checked<BTreeSet<&'a str>> {
        let schema = self.resolve(schema);
        let mut known = BTreeSet::new();
        if value.is_null() && schema["nullable"] == true {
            return Ok(known);
        }
        if let Some((keyword, limit)) = schema
            .as_object()
            .into_iter()
            .flatten()
            .find(|(keyword, limit)| !allows(keyword, limit, value))
        {
            return Err(format!("breaks `{keyword}: {limit}`"));
        }
        for (name, property) in schema["properties"].as_object().into_iter().flatten() {
            known.insert(name.as_str());
            value
                .get(name)
                .map_or(Ok(()), |field| self.check(property, field))
                .map_err(|error| format!("{name}: {error}"))?;
        }
        if let Some(schema) = schema.get("items") {
            items(value)
                .iter()
                .try_for_each(|item| self.check(schema, item))?;
        }
        for part in items(&schema["allOf"]) {
            known.extend(self.known_fields(part, value)?);
        }
        for keyword in ["anyOf", "oneOf"]
            .into_iter()
            .filter(|keyword| schema[keyword].is_array())
        {
            let results: Vec<_> = items(&schema[keyword])
                .iter()
                .map(|part| self.known_fields(part, value))
                .collect();
            let matches = results.iter().flatten().count();
            if matches == 0
                || (matches > 1 && keyword == "oneOf" && schema["discriminator"].is_null())
            {
                return Err(format!("{matches} alternatives match: {results:?}"));
            }
            known.extend(results.into_iter().flatten().flatten());
        }
        Ok(known)
    }
}

fn allows(keyword: &str, limit: &Json, value: &Json) -> bool {
    match (keyword, value) {
        ("type", _) => match text(limit) {
            "object" => value.is_object(),
            "array" => value.is_array(),
            "string" => value.is_string(),
            "boolean" => value.is_boolean(),
            "integer" => value.is_i64(),
            _ => value.is_number(),
        },
        ("enum", _) => items(limit).contains(value),
        // The document requires ports for ICMP, but the API refuses them (digitalocean/doctl#278).
        ("required", Json::Object(fields)) => items(limit).iter().map(text).all(|name| {
            fields.contains_key(name) || (name == "ports" && value["protocol"] == "icmp")
        }),
        ("pattern", Json::String(string)) => {
            Regex::new(text(limit)).is_ok_and(|pattern| pattern.is_match(string))
        }
        ("maxLength", Json::String(string)) => Some(string.len() as u64) <= limit.as_u64(),
        ("minItems", Json::Array(list)) => Some(list.len() as u64) >= limit.as_u64(),
        ("minimum", Json::Number(number)) => number.as_f64() >= limit.as_f64(),
        ("maximum", Json::Number(number)) => number.as_f64() <= limit.as_f64(),
        _ => true,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn refuses_what_a_schema_does_not_allow_or_name() {
        let contract = Contract(
            json!({ "named": { "properties": { "name": { "type": "string", "pattern": "^[a-z]+$" } } } }),
        );
        let alternative = |name: &str| json!({ "required": [name], "properties": { name: { "items": { "maximum": 2 } } } });
        let schema = json!({ "allOf": [{ "$ref": "#/named" }], "oneOf": [alternative("a"), alternative("b")] });
        assert_eq!(
            contract.check(&schema, &json!({ "name": "x", "a": [2] })),
            Ok(())
        );
        for wrong in [
            json!({}),
            json!({ "a": [], "b": [] }),
            json!({ "a": [3] }),
            json!({ "a": [], "name": "X" }),
            json!({ "a": [], "name": null }),
            json!({ "a": [], "nmae": "x" }),
        ] {
            assert!(contract.check(&schema, &wrong).is_err(), "{wrong}");
        }
    }
}
