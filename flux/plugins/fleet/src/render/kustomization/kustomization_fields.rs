//! The fields of a `kustomization.yaml`. Flux decodes the file into kustomize's Go types and writes
//! it again. This drops unknown fields, ignores the case of names, and converts numbers to strings.

use inferadb_go_compat::yaml::{Kind, Node};
use serde_json::{Map, Value};
use strsim::osa_distance;

/// The Go type of a field.
pub(super) enum Type {
    String,
    Bool,
    Int,
    Strings,
    StringMap,
    /// Kept as it is.
    Any,
    Struct(&'static [Field]),
    Structs(&'static [Field]),
}

type Field = (&'static str, Type);

use Type::{Any, Bool, Int, String as Str, StringMap, Strings, Struct, Structs};

pub(super) const KUSTOMIZATION: &[Field] = &[
    ("apiVersion", Str),
    ("kind", Str),
    (
        "metadata",
        Struct(&[
            ("name", Str),
            ("namespace", Str),
            ("labels", StringMap),
            ("annotations", StringMap),
        ]),
    ),
    ("openapi", StringMap),
    ("namePrefix", Str),
    ("nameSuffix", Str),
    ("namespace", Str),
    ("commonLabels", StringMap),
    ("labels", Structs(LABEL)),
    ("commonAnnotations", StringMap),
    ("patchesStrategicMerge", Strings),
    ("patchesJson6902", Structs(PATCH)),
    ("patches", Structs(PATCH)),
    ("images", Structs(IMAGE)),
    ("imageTags", Structs(IMAGE)),
    ("replacements", Structs(REPLACEMENT)),
    ("replicas", Structs(&[("name", Str), ("count", Int)])),
    ("vars", Structs(VAR)),
    (
        "sortOptions",
        Struct(&[
            ("order", Str),
            (
                "legacySortOptions",
                Struct(&[("orderFirst", Strings), ("orderLast", Strings)]),
            ),
        ]),
    ),
    ("resources", Strings),
    ("components", Strings),
    ("crds", Strings),
    ("bases", Strings),
    ("configMapGenerator", Structs(CONFIG_MAP)),
    ("secretGenerator", Structs(SECRET)),
    ("helmGlobals", Any),
    ("helmCharts", Any),
    ("helmChartInflationGenerator", Any),
    ("generatorOptions", Struct(GENERATOR_OPTIONS)),
    ("configurations", Strings),
    ("generators", Strings),
    ("transformers", Strings),
    ("validators", Strings),
    ("buildMetadata", Strings),
];

const LABEL: &[Field] = &[
    ("pairs", StringMap),
    ("includeSelectors", Bool),
    ("includeTemplates", Bool),
    (
        "fields",
        Structs(&[
            ("group", Str),
            ("version", Str),
            ("kind", Str),
            ("path", Str),
            ("create", Bool),
        ]),
    ),
];

const SELECTOR: &[Field] = &[
    ("group", Str),
    ("version", Str),
    ("kind", Str),
    ("name", Str),
    ("namespace", Str),
    ("annotationSelector", Str),
    ("labelSelector", Str),
];

const PATCH: &[Field] = &[
    ("path", Str),
    ("patch", Str),
    ("target", Struct(SELECTOR)),
    (
        "options",
        Struct(&[("allowNameChange", Bool), ("allowKindChange", Bool)]),
    ),
];

const IMAGE: &[Field] = &[
    ("name", Str),
    ("newName", Str),
    ("tagSuffix", Str),
    ("newTag", Str),
    ("digest", Str),
];

const FIELD_OPTIONS: &[Field] = &[
    ("delimiter", Str),
    ("index", Int),
    ("encoding", Str),
    ("create", Bool),
];

const REPLACEMENT: &[Field] = &[
    ("path", Str),
    (
        "source",
        Struct(&[
            ("group", Str),
            ("version", Str),
            ("kind", Str),
            ("name", Str),
            ("namespace", Str),
            ("fieldPath", Str),
            ("options", Struct(FIELD_OPTIONS)),
        ]),
    ),
    (
        "targets",
        Structs(&[
            ("select", Struct(SELECTOR)),
            ("reject", Structs(SELECTOR)),
            ("fieldPaths", Strings),
            ("options", Struct(FIELD_OPTIONS)),
        ]),
    ),
    ("sourceValue", Str),
];

const VAR: &[Field] = &[
    ("name", Str),
    (
        "objref",
        Struct(&[
            ("apiVersion", Str),
            ("group", Str),
            ("version", Str),
            ("kind", Str),
            ("name", Str),
            ("namespace", Str),
        ]),
    ),
    ("fieldref", Struct(&[("fieldPath", Str)])),
];

const GENERATOR_OPTIONS: &[Field] = &[
    ("labels", StringMap),
    ("annotations", StringMap),
    ("disableNameSuffixHash", Bool),
    ("immutable", Bool),
];

const CONFIG_MAP: &[Field] = &[
    ("namespace", Str),
    ("name", Str),
    ("behavior", Str),
    ("literals", Strings),
    ("files", Strings),
    ("envs", Strings),
    ("env", Str),
    ("options", Struct(GENERATOR_OPTIONS)),
];

const SECRET: &[Field] = &[
    ("namespace", Str),
    ("name", Str),
    ("behavior", Str),
    ("literals", Strings),
    ("files", Strings),
    ("envs", Strings),
    ("env", Str),
    ("options", Struct(GENERATOR_OPTIONS)),
    ("type", Str),
];

/// A field whose value has the wrong type.
pub(super) struct WrongType {
    pub(super) field: String,
    pub(super) expected: &'static str,
}

/// Decodes a node into the fields of a struct. Leaves out empty values, like Go's `omitempty`.
pub(super) fn decode(
    node: &Node,
    fields: &[Field],
    path: &str,
) -> Result<Map<String, Value>, WrongType> {
    let entries = match &node.kind {
        Kind::Map(entries) => entries.as_slice(),
        Kind::Null => &[],
        _ => return Err(wrong_type(path, "mapping")),
    };
    let mut out = Map::new();
    for entry in entries {
        let exact = fields.iter().find(|(name, _)| *name == entry.key);
        let Some((name, kind)) = exact.or_else(|| {
            fields
                .iter()
                .find(|(name, _)| name.eq_ignore_ascii_case(&entry.key))
        }) else {
            continue;
        };
        let path = if path.is_empty() {
            (*name).to_owned()
        } else {
            format!("{path}.{name}")
        };
        if let Some(value) = decode_value(&entry.value, kind, &path)? {
            out.insert((*name).to_owned(), value);
        }
    }
    Ok(out)
}

/// A field that kustomize does not know.
pub(crate) struct UnknownField {
    pub(crate) line: usize,
    pub(crate) field: String,
    /// The known field with the most similar name.
    pub(crate) suggestion: &'static str,
}

/// Returns the fields of a `kustomization.yaml` that kustomize does not know.
pub(crate) fn unknown_fields(node: &Node) -> Vec<UnknownField> {
    let mut unknown = Vec::new();
    find_unknown(node, KUSTOMIZATION, "", &mut unknown);
    unknown
}

fn find_unknown(node: &Node, fields: &[Field], path: &str, unknown: &mut Vec<UnknownField>) {
    let Kind::Map(entries) = &node.kind else {
        return;
    };
    for entry in entries {
        let field = if path.is_empty() {
            entry.key.clone()
        } else {
            format!("{path}.{}", entry.key)
        };
        match fields
            .iter()
            .find(|(name, _)| name.eq_ignore_ascii_case(&entry.key))
        {
            Some((_, Struct(inner))) => find_unknown(&entry.value, inner, &field, unknown),
            Some((_, Structs(inner))) => {
                entry
                    .value
                    .items()
                    .iter()
                    .for_each(|item| find_unknown(item, inner, &field, unknown));
            }
            Some(_) => {}
            None => {
                let suggestion = fields
                    .iter()
                    .map(|(name, _)| *name)
                    .min_by_key(|name| osa_distance(name, &entry.key));
                unknown.push(UnknownField {
                    line: entry.line,
                    field,
                    suggestion: suggestion.unwrap_or_default(),
                });
            }
        }
    }
}

fn wrong_type(path: &str, expected: &'static str) -> WrongType {
    WrongType {
        field: path.to_owned(),
        expected,
    }
}

/// Returns the value, or `None` if it is the zero value of its type.
fn decode_value(node: &Node, kind: &Type, path: &str) -> Result<Option<Value>, WrongType> {
    if node.kind == Kind::Null {
        return Ok(None);
    }
    let list = |expected: &'static str| match &node.kind {
        Kind::List(items) => Ok(items),
        _ => Err(wrong_type(path, expected)),
    };
    Ok(match kind {
        Any => Some(node.to_json()),
        // `sourceValue` is a pointer in Go, so an empty string is not left out.
        Str => decode_string(node, path)?
            .filter(|text| !text.is_empty() || path.ends_with("sourceValue"))
            .map(Value::String),
        Bool => match node.kind {
            Kind::Bool(true) => Some(Value::Bool(true)),
            Kind::Bool(false) => None,
            _ => return Err(wrong_type(path, "boolean")),
        },
        Int => match &node.kind {
            Kind::Number(number) if number.is_i64() => Some(Value::Number(number.clone())),
            _ => return Err(wrong_type(path, "integer")),
        },
        Strings => {
            let items = list("list of strings")?;
            let strings: Result<Vec<Value>, WrongType> = items
                .iter()
                .map(|item| {
                    Ok(Value::String(
                        decode_string(item, path)?.unwrap_or_default(),
                    ))
                })
                .collect();
            (!items.is_empty()).then_some(Value::Array(strings?))
        }
        StringMap => {
            let Kind::Map(entries) = &node.kind else {
                return Err(wrong_type(path, "mapping of strings"));
            };
            let mut map = Map::new();
            for entry in entries {
                map.insert(
                    entry.key.clone(),
                    Value::String(decode_string(&entry.value, path)?.unwrap_or_default()),
                );
            }
            (!map.is_empty()).then_some(Value::Object(map))
        }
        Struct(fields) => Some(Value::Object(decode(node, fields, path)?)),
        Structs(fields) => {
            let items = list("list")?;
            let structs: Result<Vec<Value>, WrongType> = items
                .iter()
                .map(|item| Ok(Value::Object(decode(item, fields, path)?)))
                .collect();
            (!items.is_empty()).then_some(Value::Array(structs?))
        }
    })
}

/// Returns a string. Converts numbers and booleans.
fn decode_string(node: &Node, path: &str) -> Result<Option<String>, WrongType> {
    match &node.kind {
        Kind::Null => Ok(None),
        Kind::Text(text) => Ok(Some(text.clone())),
        Kind::Bool(value) => Ok(Some(value.to_string())),
        Kind::Number(value) => Ok(Some(value.to_string())),
        Kind::List(_) | Kind::Map(_) => Err(wrong_type(path, "string")),
    }
}
