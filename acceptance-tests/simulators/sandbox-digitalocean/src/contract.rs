//! Checks calls against DigitalOcean's OpenAPI document. Unlike JSON Schema, it refuses fields that
//! no schema names.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;
use std::sync::{Mutex, PoisonError};

use regex_lite::Regex;
use sandbox_core::json::{items, text};
use serde_json::Value as Json;

/// godo v1.260.0 has this path, and the OpenAPI document does not.
pub(crate) const LIMITS: &str = "/v2/account/resource_limits";

type Checked<T = ()> = Result<T, String>;

/// DigitalOcean's OpenAPI document, and what it says about the calls so far. Only a contract
/// reports violations, so a test cannot ask for them without the document.
#[derive(Debug)]
pub struct Contract {
    document: Document,
    /// The violations by checked operation, such as `GET /v2/vpcs`.
    results: Mutex<BTreeMap<String, Vec<String>>>,
}

impl Contract {
    /// Reads the bundled document in a folder of schemas: `digitalocean/openapi.json`, or
    /// `digitalocean/openapi.yaml` as DigitalOcean publishes it.
    pub fn read(schemas: &Path) -> io::Result<Self> {
        let json = schemas.join("digitalocean/openapi.json");
        let yaml = json.with_extension("yaml");
        let document = if json.exists() {
            serde_json::from_slice(&std::fs::read(json)?)?
        } else if yaml.exists() {
            // The default budget is for small files.
            let options = serde_saphyr::options! { budget: None, strict_booleans: true };
            serde_saphyr::from_str_with_options(&std::fs::read_to_string(yaml)?, options)
                .map_err(io::Error::other)?
        } else {
            let message = format!("neither {} nor {} exists", json.display(), yaml.display());
            return Err(io::Error::new(io::ErrorKind::NotFound, message));
        };
        Ok(Self {
            document: Document(document),
            results: Mutex::default(),
        })
    }

    /// Returns the requests and responses that the document does not allow.
    pub fn violations(&self) -> Vec<String> {
        let results = self.results.lock().unwrap_or_else(PoisonError::into_inner);
        results.values().flatten().cloned().collect()
    }

    /// Returns whether a call of an operation was checked.
    pub fn has_checked(&self, operation: &str) -> bool {
        let results = self.results.lock().unwrap_or_else(PoisonError::into_inner);
        results.contains_key(operation)
    }

    pub(crate) fn check_call(
        &self,
        method: &str,
        path: &str,
        query: &BTreeMap<String, String>,
        body: &Json,
        status: u16,
        response: &Json,
    ) {
        let operation = format!("{method} {path}");
        let mut results = self.results.lock().unwrap_or_else(PoisonError::into_inner);
        let violations = results.entry(operation.clone()).or_default();
        if path == LIMITS {
            return;
        }
        if let Err(error) = self.document.check_request(method, path, query, body) {
            violations.push(format!("request `{operation}`: {error}"));
        }
        if let Err(error) = self.document.check_response(method, path, status, response) {
            violations.push(format!("response to `{operation}`: {error}"));
        }
    }
}

#[derive(Debug)]
struct Document(Json);

impl Document {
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

    fn check_request(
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

    fn check_response(&self, method: &str, path: &str, status: u16, body: &Json) -> Checked {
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
    fn reads_yaml_and_fails_without_a_document() {
        let schemas = tempfile::tempdir().unwrap();
        let error = Contract::read(schemas.path()).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::NotFound);

        let folder = schemas.path().join("digitalocean");
        let document = "paths: {/a: {get: {responses: {'204': {}}}}}";
        std::fs::create_dir(&folder).unwrap();
        std::fs::write(folder.join("openapi.yaml"), document).unwrap();
        let contract = Contract::read(schemas.path()).unwrap();
        for status in [204, 200] {
            contract.check_call(
                "GET",
                "/a",
                &BTreeMap::new(),
                &Json::Null,
                status,
                &Json::Null,
            );
        }
        assert_eq!(
            contract.violations(),
            ["response to `GET /a`: there is no status 200"]
        );
    }

    #[test]
    fn refuses_what_a_schema_does_not_allow_or_name() {
        let document = Document(
            json!({ "named": { "properties": { "name": { "type": "string", "pattern": "^[a-z]+$" } } } }),
        );
        let alternative = |name: &str| json!({ "required": [name], "properties": { name: { "items": { "maximum": 2 } } } });
        let schema = json!({ "allOf": [{ "$ref": "#/named" }], "oneOf": [alternative("a"), alternative("b")] });
        assert_eq!(
            document.check(&schema, &json!({ "name": "x", "a": [2] })),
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
            assert!(document.check(&schema, &wrong).is_err(), "{wrong}");
        }
    }
}
