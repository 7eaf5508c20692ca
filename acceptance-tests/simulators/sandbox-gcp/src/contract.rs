//! Checks calls against Google's discovery documents, which `cargo xtask tools google-discovery`
//! provides.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

use regex_lite::Regex;
use sandbox_core::json::{fields, items, text};
use serde_json::Value as Json;

use crate::wire::Request;

type Checked<T = ()> = Result<T, String>;

/// The discovery document of a service.
pub(crate) struct Contract(Json);

/// Adds what the API has gained since the pinned Go client, as Google's Rust SDK describes it.
fn with_newer_fields(mut document: Json) -> Json {
    if let Some(properties) = document.pointer_mut("/schemas/Scheduling/properties") {
        properties["preemptionNoticeDuration"] = serde_json::json!({ "$ref": "Duration" });
    }
    document
}

impl Contract {
    /// Returns the document of a service.
    pub(crate) fn of(service: &'static str) -> Checked<Arc<Self>> {
        static LOADED: Mutex<BTreeMap<&str, Checked<Arc<Contract>>>> = Mutex::new(BTreeMap::new());
        let read = || {
            let file = format!(".build/google-discovery/{service}.json");
            let path = Path::new(env!("CARGO_MANIFEST_DIR"))
                .join("../../..")
                .join(&file);
            let document =
                std::fs::read(path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?));
            document
                .map(|document| Arc::new(Self(with_newer_fields(document))))
                .map_err(|error| format!("not checked: cannot read {file}: {error}"))
        };
        let mut loaded = LOADED.lock().unwrap_or_else(PoisonError::into_inner);
        loaded.entry(service).or_insert_with(read).clone()
    }

    /// Checks a call of a method such as `instances.insert`, and its response if it has one in
    /// JSON.
    pub(crate) fn check_call(
        &self,
        action: &str,
        request: &Request,
        response: Option<&Json>,
    ) -> Checked {
        let (resource, name) = action.rsplit_once('.').unwrap_or_default();
        let method = self
            .find(&self.0, resource, name, request)
            .ok_or("no method has this name and path")?;
        for (name, value) in request
            .query
            .iter()
            .filter(|(name, _)| *name != "$apiVersion")
        {
            // System parameters can start with `$`.
            let parameter = method["parameters"]
                .get(name)
                .or(self.0["parameters"].get(name.trim_start_matches('$')));
            let parameter = parameter.ok_or_else(|| format!("there is no parameter `{name}`"))?;
            if !(name == "alt" && value == "media" && method["supportsMediaDownload"] == true) {
                let value = if parameter["type"] == "string" {
                    value.as_str().into()
                } else {
                    value.parse().unwrap_or_default()
                };
                self.check(parameter, &value, None)
                    .map_err(|error| format!("parameter `{name}`: {error}"))?;
            }
        }
        let mut required = fields(&method["parameters"])
            .filter(|(_, it)| it["required"] == true && it["location"] == "query");
        if let Some((name, _)) = required.find(|(name, _)| !request.query.contains_key(*name)) {
            return Err(format!("the parameter `{name}` is missing"));
        }
        if fields(&request.body).next().is_some() && request.parameter("uploadType") != "media" {
            self.check(&method["request"], &request.body, Some(method))
                .map_err(|error| format!("request: {error}"))?;
        }
        match (response, method.get("response")) {
            (None, _) | (Some(Json::Null), None) => Ok(()),
            (Some(body), _) => self
                .check(&method["response"], body, None)
                .map_err(|error| format!("response: {error}")),
        }
    }

    fn find<'a>(
        &self,
        parent: &'a Json,
        resource: &str,
        name: &str,
        request: &Request,
    ) -> Option<&'a Json> {
        let method = parent["resources"][resource]["methods"]
            .get(name)
            .filter(|method| {
                let path = format!(
                    "/{}{}",
                    text(&self.0["servicePath"]),
                    text(method.get("flatPath").unwrap_or(&method["path"]))
                );
                let pattern = |path: &str| {
                    path.split(['{', '}'])
                        .step_by(2)
                        .collect::<Vec<_>>()
                        .join("*")
                };
                let paths = [
                    &path,
                    text(&method["mediaUpload"]["protocols"]["simple"]["path"]),
                ];
                method["httpMethod"] == request.method
                    && paths.iter().any(|path| request.matches(&pattern(path)))
            });
        method.or_else(|| {
            fields(&parent["resources"])
                .find_map(|(_, child)| self.find(child, resource, name, request))
        })
    }

    /// `method` is set for requests.
    fn check(&self, schema: &Json, value: &Json, method: Option<&Json>) -> Checked {
        let schema = schema["$ref"]
            .as_str()
            .map_or(schema, |name| &self.0["schemas"][name]);
        let is_long = text(&schema["format"]).ends_with("int64");
        let fits = match (text(&schema["type"]), value) {
            ("any", _) | ("boolean", Json::Bool(_)) | ("number", Json::Number(_)) => true,
            (_, Json::Null) => method.is_some(),
            ("integer", _) => value.is_i64(),
            ("string", Json::Number(_)) => is_long && method.is_some(),
            ("string", Json::String(string)) => {
                let pattern = schema["pattern"].as_str().filter(|_| method.is_some());
                schema
                    .get("enum")
                    .is_none_or(|known| items(known).contains(value))
                    && (!is_long || string.parse::<i128>().is_ok())
                    && pattern.is_none_or(|it| {
                        Regex::new(&format!("^(?:{it})$")).is_ok_and(|it| it.is_match(string))
                    })
            }
            ("array", Json::Array(list)) => {
                return list
                    .iter()
                    .try_for_each(|item| self.check(&schema["items"], item, method));
            }
            ("object", Json::Object(object)) => {
                return object.iter().try_for_each(|(name, field)| {
                    let property = schema["properties"]
                        .get(name)
                        .or(schema.get("additionalProperties"));
                    let property = property.ok_or_else(|| format!("`{name}` is unknown"))?;
                    self.check(property, field, method)
                        .map_err(|error| format!("{name}: {error}"))
                });
            }
            _ => false,
        };
        // The value may be a secret.
        if fits {
            Ok(())
        } else {
            Err(format!("does not fit {:.200}", schema.to_string()))
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn refuses_what_a_document_does_not_allow_or_name() {
        let disk = json!({ "$ref": "Disk" });
        let parameters =
            json!({ "size": { "type": "integer", "required": true, "location": "query" } });
        let insert = json!({ "path": "{zone}/d", "httpMethod": "POST", "parameters": parameters, "request": disk, "response": disk });
        let properties = json!({
            "id": { "type": "string", "format": "uint64" },
            "name": { "type": "string", "pattern": "[a-z]+" },
            "modes": { "type": "array", "items": { "type": "string", "enum": ["A"] } },
        });
        let contract = Contract(json!({
            "resources": { "disks": { "methods": { "insert": insert } } },
            "schemas": { "Disk": { "type": "object", "properties": properties } },
        }));
        let check = |target: &str, body: Json, response: Json| {
            let request = Request::new(
                "POST",
                target,
                http::HeaderMap::new(),
                body.to_string().into(),
            );
            contract.check_call("disks.insert", &request, Some(&response))
        };
        assert_eq!(
            check(
                "/a/d?size=1",
                json!({ "name": "x", "modes": ["A"] }),
                json!({ "id": "1" })
            ),
            Ok(())
        );
        for target in ["/a/e?size=1", "/a/d", "/a/d?size=x", "/a/d?size=1&other=1"] {
            assert!(check(target, json!({}), json!({})).is_err(), "{target}");
        }
        for body in [
            json!({ "name": "xX" }),
            json!({ "nmae": "x" }),
            json!({ "modes": ["B"] }),
            json!({ "modes": "A" }),
        ] {
            assert!(
                check("/a/d?size=1", body.clone(), json!({})).is_err(),
                "{body}"
            );
        }
        assert!(check("/a/d?size=1", json!({}), json!({ "id": 1 })).is_err());
    }
}
