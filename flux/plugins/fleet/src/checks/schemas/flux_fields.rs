//! Checks the fields of Flux's own kinds against `flux_fields.txt`, so that typos are found without
//! a download.
//!
//! The table is YAML, and has the `spec` of each kind. A field with `!` is required. Its type is a
//! mapping of fields, `{KEY: TYPE}` for any keys, `[TYPE]`, `string`, `integer`, `boolean`,
//! `duration`, `any`, `one of VALUES`, or `matches PATTERN`.
//!
//! The table is that of the Flux version that InferaDB runs. `newer_flux_fields.txt` has what the
//! newest version adds: kinds, and fields of `spec` that replace those of the same name.

use std::sync::LazyLock;

use inferadb_go_compat::field_path::{PathSegment, parse_path};
use inferadb_go_compat::{re2, yaml};
use serde_json::{Map, Value, json};

use super::messages::field_name;
use crate::builder::flux_version::NEWEST;
use crate::kubernetes::object::Object;

const TABLE: &str = include_str!("flux_fields.txt");
const NEWER_TABLE: &str = include_str!("newer_flux_fields.txt");
/// Stands for every key of a mapping.
const ANY_KEY: &str = "KEY";
const DURATION: &str = r"^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$";
const METADATA: [&str; 15] = [
    "annotations",
    "creationTimestamp",
    "deletionGracePeriodSeconds",
    "deletionTimestamp",
    "finalizers",
    "generateName",
    "generation",
    "labels",
    "managedFields",
    "name",
    "namespace",
    "ownerReferences",
    "resourceVersion",
    "selfLink",
    "uid",
];

/// The API version, the kind and the type of `spec`.
type Kinds = Vec<(String, String, Value)>;

static KINDS: LazyLock<Kinds> = LazyLock::new(|| read(TABLE));
static NEWER_KINDS: LazyLock<Kinds> = LazyLock::new(|| {
    let mut kinds = KINDS.clone();
    for (version, kind, spec) in read(NEWER_TABLE) {
        let is_same = |old: &&mut (String, String, Value)| old.0 == version && old.1 == kind;
        match (kinds.iter_mut().find(is_same), spec) {
            (Some((_, _, Value::Object(fields))), Value::Object(newer)) => fields.extend(newer),
            (_, spec) => kinds.insert(0, (version, kind, spec)),
        }
    }
    kinds
});

fn read(table: &str) -> Kinds {
    let Ok(Value::Object(table)) = yaml::parse_one(table).map(|node| node.to_json()) else {
        return Vec::new();
    };
    let kind = |(key, spec): (String, Value)| {
        key.split_once(' ')
            .map(|(version, kind)| (version.to_owned(), kind.to_owned(), spec))
    };
    table.into_iter().filter_map(kind).collect()
}

/// A field that the API server refuses. The message never contains its value, which may be secret.
pub(super) struct Mismatch {
    pub(super) path: Vec<PathSegment>,
    pub(super) message: String,
    /// Whether the name of the field is wrong, whatever its value.
    pub(super) is_unknown: bool,
}

/// Returns what is wrong with an object in a minor version of Flux 2, or `None` if the object is
/// not Flux's.
pub(super) fn check(object: &Object, minor: u32) -> Option<Vec<Mismatch>> {
    if !object.group().contains("flux") {
        return None;
    }
    // Without a `kind`, a chart has the same required fields as before, but only by CEL rules.
    let is_classic = object.is_helm_release() && object.0["spec"]["chart"]["kind"].is_null();
    if minor >= NEWEST && !is_classic {
        return compare(object, &NEWER_KINDS);
    }
    let mut mismatches = compare(object, &KINDS)?;
    if !mismatches.is_empty() && !is_classic && compare(object, &NEWER_KINDS)?.is_empty() {
        mismatches.truncate(1);
        for Mismatch { message, .. } in &mut mismatches {
            *message = format!(
                "{}. This needs Flux 2.{NEWEST}, but the cluster has 2.{minor}.",
                message.trim_end_matches('.')
            );
        }
    }
    Some(mismatches)
}

fn compare(object: &Object, kinds: &'static Kinds) -> Option<Vec<Mismatch>> {
    let group = object.group();
    let wrong = |field: &str, message: String| {
        Some(vec![Mismatch {
            path: parse_path(field),
            message,
            is_unknown: true,
        }])
    };
    let group_of = |version: &'static str| version.split('/').next().unwrap_or_default();
    // Flux's groups only contain its kinds, and its kinds are in no group with a similar name.
    let is_near = |version: &'static str| {
        strsim::osa_distance(group_of(version), group) <= 2 || group.ends_with("toolkit.fluxcd.io")
    };
    let Some((version, _, spec)) = kinds
        .iter()
        .filter(|(version, kind, _)| kind == object.kind() && is_near(version))
        .min_by_key(|(version, ..)| version != object.api_version())
    else {
        let kinds = kinds
            .iter()
            .filter(|(version, ..)| group_of(version) == group)
            .map(|(_, kind, _)| kind.as_str());
        let similar = most_similar(object.kind(), kinds)?;
        return wrong(
            "kind",
            format!(
                "unknown kind `{}` in {group}. Did you mean `{similar}`?",
                object.kind()
            ),
        );
    };
    if version != object.api_version() {
        return wrong(
            "apiVersion",
            format!(
                "Flux has no {} in `{}`. Use `{version}`.",
                object.kind(),
                object.api_version()
            ),
        );
    }
    let metadata: Map<String, Value> = METADATA
        .iter()
        .map(|field| ((*field).to_owned(), json!("any")))
        .collect();
    let root = json!({"apiVersion": "any", "kind": "any", "metadata": metadata, "spec": spec, "status": "any"});
    let mut walk = Walk {
        path: Vec::new(),
        mismatches: Vec::new(),
    };
    walk.check(&object.0, &root);
    Some(walk.mismatches)
}

struct Walk {
    path: Vec<PathSegment>,
    mismatches: Vec<Mismatch>,
}

impl Walk {
    fn check(&mut self, value: &Value, expected: &Value) {
        match (expected, value) {
            // The API server drops the field.
            (_, Value::Null) => {}
            (Value::Object(fields), Value::Object(values)) => self.check_fields(values, fields),
            (Value::Object(_), _) => self.report("must be a mapping", false),
            (Value::Array(_), Value::Array(items)) => {
                for (index, item) in items.iter().enumerate() {
                    self.at(PathSegment::Index(index), |walk| {
                        walk.check(item, &expected[0]);
                    });
                }
            }
            (Value::Array(_), _) => self.report("must be a list", false),
            _ => {
                if let Some(requirement) =
                    unmet_requirement(value, expected.as_str().unwrap_or_default())
                {
                    self.report(&requirement, false);
                }
            }
        }
    }

    fn check_fields(&mut self, values: &Map<String, Value>, fields: &Map<String, Value>) {
        let mut suggested = Vec::new();
        for (key, value) in values {
            let expected = fields
                .get(key)
                .or_else(|| fields.get(&format!("{key}!")))
                .or_else(|| fields.get(ANY_KEY));
            self.at(PathSegment::Key(key.clone()), |walk| {
                if let Some(expected) = expected {
                    return walk.check(value, expected);
                }
                let unused = fields
                    .keys()
                    .map(|field| field.trim_end_matches('!'))
                    .filter(|field| !values.contains_key(*field));
                let similar = most_similar(key, unused);
                suggested.extend(similar);
                let advice = similar.map_or_else(
                    || "Remove it, or correct its indentation.".to_owned(),
                    |field| format!("Did you mean `{field}`?"),
                );
                walk.report(&format!("is an unknown field. {advice}"), true);
            });
        }
        let required = fields.keys().filter_map(|field| field.strip_suffix('!'));
        for field in required.filter(|field| {
            values.get(*field).is_none_or(Value::is_null) && !suggested.contains(field)
        }) {
            self.at(PathSegment::Key(field.to_owned()), |walk| {
                walk.report("is required. Add it.", false);
            });
        }
    }

    fn at(&mut self, segment: PathSegment, visit: impl FnOnce(&mut Self)) {
        self.path.push(segment);
        visit(self);
        self.path.pop();
    }

    fn report(&mut self, problem: &str, is_unknown: bool) {
        let message = format!("{} {problem}", field_name(&self.path));
        self.mismatches.push(Mismatch {
            path: self.path.clone(),
            message,
            is_unknown,
        });
    }
}

/// Describes the type that a value should have, unless it has it.
fn unmet_requirement(value: &Value, expected: &str) -> Option<String> {
    let matches = |pattern: &str| {
        value
            .as_str()
            .is_some_and(|text| re2::matches(pattern, text) != Some(false))
    };
    let (is_met, requirement) = if let Some(options) = expected.strip_prefix("one of ") {
        (
            options.split(' ').any(|option| value == option),
            format!("must be one of `{}`", options.replace(' ', "`, `")),
        )
    } else if let Some(pattern) = expected.strip_prefix("matches ") {
        (matches(pattern), format!("must match `{pattern}`"))
    } else {
        match expected {
            "string" => (
                value.is_string(),
                "must be a string. Quote the value.".to_owned(),
            ),
            "integer" => (value.is_i64(), "must be an integer".to_owned()),
            "boolean" => (
                value.is_boolean(),
                "must be `true` or `false`, without quotes".to_owned(),
            ),
            "duration" => (
                matches(DURATION),
                "must be a duration, such as `30s`, `10m` or `24h`".to_owned(),
            ),
            _ => return None,
        }
    };
    (!is_met).then_some(requirement)
}

fn most_similar<'k>(name: &str, known: impl Iterator<Item = &'k str>) -> Option<&'k str> {
    let distance =
        |known: &str| strsim::osa_distance(&name.to_ascii_lowercase(), &known.to_ascii_lowercase());
    known
        .map(|known| (distance(known), known))
        .min()
        .filter(|(distance, _)| *distance <= 2)
        .map(|(_, known)| known)
}

#[cfg(test)]
mod tests {
    use std::fmt::Write as _;

    use super::*;

    /// Formats the type of a node of a structural schema.
    fn type_of(schema: &Value) -> String {
        match schema["type"].as_str() {
            _ if schema["x-kubernetes-preserve-unknown-fields"] == true => "any".to_owned(),
            Some("object") if schema["additionalProperties"].is_object() => {
                format!(
                    "{{{ANY_KEY}: {}}}",
                    type_of(&schema["additionalProperties"])
                )
            }
            Some("object") => format!("{{{}}}", fields_of(schema).join(", ")),
            Some("array") => format!("[{}]", type_of(&schema["items"])),
            Some("string") => match (schema["enum"].as_array(), schema["pattern"].as_str()) {
                (Some(values), _) => {
                    format!(
                        "one of {}",
                        values
                            .iter()
                            .map(|value| value.as_str().unwrap())
                            .collect::<Vec<_>>()
                            .join(" ")
                    )
                }
                (None, Some(DURATION)) => "duration".to_owned(),
                (None, Some(pattern)) => format!("'matches {}'", pattern.replace('\'', "''")),
                (None, None) => "string".to_owned(),
            },
            Some(other @ ("integer" | "boolean")) => other.to_owned(),
            _ => "any".to_owned(),
        }
    }

    fn fields_of(schema: &Value) -> Vec<String> {
        let field = |(name, field): (&String, &Value)| {
            let is_required = schema["required"]
                .as_array()
                .is_some_and(|all| all.contains(&json!(name)))
                && field["default"].is_null();
            format!(
                "{name}{}: {}",
                if is_required { "!" } else { "" },
                type_of(field)
            )
        };
        schema["properties"]
            .as_object()
            .into_iter()
            .flatten()
            .map(field)
            .collect()
    }

    #[test]
    #[ignore = "needs schemas"]
    fn the_table_of_fields_is_up_to_date() {
        let mut files = test_support::folders::schema_files("crd-manifests");
        files.retain(|file| file.group.contains("fluxcd"));
        let mut table =
            "# The fields of Flux's kinds. flux_fields.rs describes the format, and has the test \
             that writes this file.\n"
                .to_owned();
        for file in files {
            let spec = yaml::parse_one(&file.read()).unwrap().to_json()["spec"].take();
            let group = spec["group"].as_str().unwrap();
            let kind = spec["names"]["kind"].as_str().unwrap();
            // Only Flux Operator writes reports.
            for version in spec["versions"]
                .as_array()
                .unwrap()
                .iter()
                .filter(|_| kind != "FluxReport")
            {
                let fields = fields_of(&version["schema"]["openAPIV3Schema"]["properties"]["spec"]);
                writeln!(
                    table,
                    "{group}/{} {kind}:\n  {}",
                    version["name"].as_str().unwrap(),
                    fields.join("\n  ")
                )
                .unwrap();
            }
        }
        let path = "flux/plugins/fleet/src/checks/schemas/flux_fields.txt";
        test_support::generated::assert_up_to_date(path, &table);
        assert_eq!(
            KINDS.len(),
            TABLE
                .lines()
                .filter(|line| !line.starts_with([' ', '#']))
                .count()
        );
    }
}
