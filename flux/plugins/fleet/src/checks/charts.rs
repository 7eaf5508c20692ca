//! Rules `chart-value` and `chart-schema`, which compare the values of Helm releases with their
//! chart.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::rc::Rc;

use inferadb_go_compat::field_path::{PathSegment, format_path, parse_path};
use inferadb_go_compat::yaml;
use serde_json::Value;

use super::{Checker, Subject, Violation, schemas};
use crate::error::{Error, Result};
use crate::helm::{
    Candidate, ChartReference, Charts, SecretValues, chart_reference, compose_values,
    has_default_values, schema_validation,
};
use crate::repository::tree::Tree;

/// The violations of both rules, found in one pass.
#[derive(Default)]
pub(super) struct Results<'c> {
    unknown_values: Vec<Violation<'c>>,
    invalid_values: Vec<Violation<'c>>,
    /// Charts that are not available locally, with the number of their releases.
    pub(super) unavailable: BTreeMap<String, usize>,
    /// IDs of the releases that were compared with their chart.
    pub(super) compared: BTreeSet<String>,
}

impl<'c> Checker<'c> {
    pub(super) fn chart_results(&self) -> &Results<'c> {
        self.chart_results.get_or_init(|| check(self))
    }
}

pub(super) fn find_unknown_values<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    checker.chart_results().unknown_values.clone()
}

pub(super) fn find_invalid_values<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    checker.chart_results().invalid_values.clone()
}

fn check<'c>(checker: &Checker<'c>) -> Results<'c> {
    let mut results = Results::default();
    let looks_for_charts = !checker.context.charts.is_empty() || checker.context.rules.is_strict;
    let mut charts = ChartCache {
        charts: checker.context.charts,
        parsed: HashMap::new(),
    };
    for subject in checker
        .subjects()
        .filter(|subject| subject.object.is_helm_release())
    {
        let not_checked = |reason: &str| {
            for rule in ["chart-value", "chart-schema"] {
                checker.not_checked(rule, subject.cluster, subject.object, reason);
            }
        };
        let (name, version) = match chart_reference(subject.cluster, subject.object) {
            Ok(ChartReference::Repository { name, version }) => (name, version),
            Ok(ChartReference::Path { source, .. }) => {
                not_checked(&format!("its chart is a path in {source}"));
                continue;
            }
            Err(reason) => {
                not_checked(&reason);
                continue;
            }
        };
        let title = format!("{name} {version}");
        match if looks_for_charts {
            charts.get(subject, &name, &version)
        } else {
            Ok(None)
        } {
            Ok(Some(chart)) => {
                results.compared.insert(subject.object.id().to_string());
                for path in chart.unknown_values(&subject.object.0["spec"]["values"]) {
                    let message = format!(
                        "`{}` is not a value of chart {title}. Correct the name.",
                        format_path(&path[2..])
                    );
                    results
                        .unknown_values
                        .push(checker.violation(subject, &path, message));
                }
                let validation = schema_validation(&subject.object.0["spec"]);
                if validation == [false, false] {
                    continue;
                }
                let errors = chart.schema_errors(subject);
                if let Err(why) = &errors {
                    checker.not_checked("chart-schema", subject.cluster, subject.object, *why);
                }
                let doubt = match validation {
                    [true, true] if has_helm_checked(subject) => continue,
                    [true, true] => None,
                    [true, false] => {
                        Some("Only an install fails, because of `disableSchemaValidation`.")
                    }
                    [false, _] => {
                        Some("Only an upgrade fails, because of `disableSchemaValidation`.")
                    }
                };
                for (path, message) in errors.into_iter().flatten() {
                    let field = if path.is_empty() {
                        String::new()
                    } else {
                        format!("`{}`: ", format_path(&path))
                    };
                    let message = format!(
                        "the release's values do not match the schema of chart {title}: \
                         {field}{message}."
                    );
                    let path = [parse_path("spec.values"), path].concat();
                    results
                        .invalid_values
                        .push(checker.violation(subject, &path, message).unless(doubt));
                }
            }
            // The rule `build` reports that.
            Ok(None)
                if checker
                    .context
                    .charts
                    .is_absent(subject.cluster, subject.object) =>
            {
                not_checked(&format!("its chart {title} does not exist"));
            }
            Ok(None) => {
                not_checked(&format!(
                    "its chart {title} is not available. Run `flux inferadb schemas`, or use \
                     `--chart-location`."
                ));
                if looks_for_charts {
                    *results.unavailable.entry(title).or_default() += 1;
                }
            }
            Err(error) => {
                results
                    .invalid_values
                    .push(checker.violation(subject, &[], error.to_string()));
            }
        }
    }
    results
}

/// Whether the rule `build` has Helm's own verdict on the values of a release.
fn has_helm_checked(
    Subject {
        cluster, object, ..
    }: Subject<'_>,
) -> bool {
    let mut releases = cluster.releases.iter();
    let release = releases.find(|release| release.object.id() == object.id());
    release.is_some_and(|release| {
        let error = release.outcome.as_ref().err();
        error.is_none_or(Error::is_about_values_schema)
    })
}

struct ChartCache<'c> {
    charts: &'c Charts,
    parsed: HashMap<Vec<Candidate>, Option<Rc<Chart>>>,
}

impl ChartCache<'_> {
    fn get(
        &mut self,
        subject: Subject<'_>,
        name: &str,
        version: &str,
    ) -> Result<Option<Rc<Chart>>> {
        let key = self
            .charts
            .candidates(subject.cluster, subject.object, name, version)?;
        if let Some(chart) = self.parsed.get(&key) {
            return Ok(chart.clone());
        }
        let chart = match self.charts.find(&key, version, has_default_values)? {
            Some(files) => Some(Rc::new(Chart::parse(&files, &format!("{name} {version}"))?)),
            None => None,
        };
        self.parsed.insert(key, chart.clone());
        Ok(chart)
    }
}

struct Chart {
    default_values: Value,
    /// The text of `values.yaml`. Its comments name values that have no default.
    values_text: String,
    /// Dependencies by the key of their values. `None` if the chart does not include their files.
    dependencies: HashMap<String, Option<Chart>>,
    /// The error says why it cannot be used offline.
    schema: Option<Result<jsonschema::Validator, String>>,
}

impl Chart {
    fn parse(files: &Tree, title: &str) -> Result<Self> {
        let parse = |name: &str, text: &str| {
            let path = format!("{name} of {title}");
            yaml::parse_one(text)
                .map(|node| node.to_json())
                .map_err(|source| Error::Yaml { path, source })
        };
        let values_text = files.text("values.yaml")?;
        let metadata = parse("Chart.yaml", &files.text("Chart.yaml")?)?;
        let mut dependencies = HashMap::new();
        for dependency in metadata["dependencies"].as_array().into_iter().flatten() {
            let Some(name) = dependency["name"].as_str() else {
                continue;
            };
            // Helm reports a broken dependency when it renders the chart.
            let chart = Self::parse(&files.subtree(&format!("charts/{name}")), name).ok();
            dependencies.insert(
                dependency["alias"].as_str().unwrap_or(name).to_owned(),
                chart,
            );
        }
        let schema = "values.schema.json";
        Ok(Chart {
            default_values: parse("values.yaml", &values_text)?,
            values_text,
            dependencies,
            schema: if files.has_file(schema) {
                match schemas::parse_schema(&files.text(schema)?, &format!("{schema} of {title}")) {
                    Err(Error::NotRendered(why)) => Some(Err(why)),
                    parsed => Some(Ok(parsed?)),
                }
            } else {
                None
            },
        })
    }

    /// Returns the paths of values that the chart does not have.
    fn unknown_values(&self, values: &Value) -> Vec<Vec<PathSegment>> {
        let root = parse_path("spec.values");
        self.unknown_keys(values)
            .into_iter()
            .map(|keys| {
                root.iter()
                    .cloned()
                    .chain(keys.into_iter().map(PathSegment::Key))
                    .collect()
            })
            .collect()
    }

    fn unknown_keys(&self, values: &Value) -> Vec<Vec<String>> {
        let mut unknown = Vec::new();
        self.collect_unknown(values, &self.default_values, &mut Vec::new(), &mut unknown);
        for (key, values) in values.as_object().into_iter().flatten() {
            let Some(Some(dependency)) = self.dependencies.get(key) else {
                continue;
            };
            // A parent chart can define further values for a dependency, and conditions read
            // `enabled` although it has no default.
            let is_added = |keys: &[String]| {
                keys == ["enabled"]
                    || keys
                        .iter()
                        .try_fold(&self.default_values[key], |value, key| value.get(key))
                        .is_some()
            };
            let below = dependency
                .unknown_keys(values)
                .into_iter()
                .filter(|keys| !is_added(keys));
            unknown.extend(below.map(|keys| [vec![key.clone()], keys].concat()));
        }
        unknown
    }

    /// Accepts any value where the default is empty or not a mapping, and any key among labels.
    fn collect_unknown(
        &self,
        values: &Value,
        defaults: &Value,
        path: &mut Vec<String>,
        unknown: &mut Vec<Vec<String>>,
    ) {
        let (Value::Object(values), Value::Object(defaults)) = (values, defaults) else {
            return;
        };
        if defaults.is_empty() || path.last().is_some_and(|key| has_free_keys(key)) {
            return;
        }
        let is_top_level = path.is_empty();
        for (key, value) in values {
            path.push(key.clone());
            match defaults.get(key) {
                // The values of dependencies are in other charts. This one only overrides some.
                _ if is_top_level && self.dependencies.contains_key(key) => {}
                Some(default) => self.collect_unknown(value, default, path, unknown),
                None if is_top_level && key == "global" => {}
                None if self.is_in_comment(key) => {}
                None => unknown.push(path.clone()),
            }
            path.pop();
        }
    }

    fn is_in_comment(&self, key: &str) -> bool {
        self.values_text
            .lines()
            .filter_map(|line| line.trim_start().strip_prefix('#'))
            .any(|comment| {
                comment
                    .trim_start_matches(['#', ' ', '-'])
                    .strip_prefix(key)
                    .is_some_and(|rest| rest.starts_with(':'))
            })
    }

    /// Returns the values of a release that do not match the schema, with messages, or why they
    /// cannot be checked.
    fn schema_errors(&self, release: Subject<'_>) -> Result<Vec<(Vec<PathSegment>, String)>, &str> {
        let Some(schema) = &self.schema else {
            return Ok(Vec::new());
        };
        let schema = schema.as_ref().map_err(String::as_str)?;
        let values = self
            .merged_values(release)
            .ok_or("only the cluster knows some of its values")?;
        let error = |error: jsonschema::ValidationError<'_>| {
            (
                error.instance_path().to_string(),
                error.masked().to_string(),
            )
        };
        let mut errors: Vec<(String, String)> = schema.iter_errors(&values).map(error).collect();
        errors.sort();
        Ok(errors
            .into_iter()
            .map(|(pointer, message)| (schemas::parse_pointer(&pointer), message))
            .collect())
    }

    /// Returns the default values with the values of a release, or nothing if some of them are
    /// encrypted or exist only in the cluster.
    fn merged_values(&self, release: Subject<'_>) -> Option<Value> {
        let object = release.object;
        let config = &release.cluster.config;
        let composed = compose_values(
            &object.0["spec"],
            object.namespace(),
            config,
            SecretValues::Real,
        )
        .ok()?;
        if composed.has_placeholders {
            return None;
        }
        let mut values = self.default_values.clone();
        merge(&mut values, &composed.values);
        Some(values)
    }
}

/// Merges as Helm does: mappings by key, where `null` removes a key. Other values are replaced.
fn merge(values: &mut Value, overrides: &Value) {
    match (values, overrides) {
        (Value::Object(values), Value::Object(overrides)) => {
            for (key, item) in overrides {
                if item.is_null() {
                    values.remove(key);
                } else {
                    merge(values.entry(key.clone()).or_insert(Value::Null), item);
                }
            }
        }
        (_, Value::Null) => {}
        (values, overrides) => *values = overrides.clone(),
    }
}

/// Whether a value holds labels or annotations, such as `podLabels`. Users can add any key there.
fn has_free_keys(name: &str) -> bool {
    let name = name.to_lowercase();
    ["nodeselector", "labels", "annotations"]
        .iter()
        .any(|ending| name.ends_with(ending))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn merges_values_as_helm_does() {
        let mut values = json!({"a": {"b": 1, "c": [1]}, "d": 2});
        merge(
            &mut values,
            &json!({"a": {"c": [2], "b": null}, "e": {"f": 3}}),
        );
        assert_eq!(values, json!({"a": {"c": [2]}, "d": 2, "e": {"f": 3}}));
    }

    #[test]
    fn accepts_values_that_have_no_default() {
        let files = [
            ("Chart.yaml", "dependencies: [{name: redis}]"),
            (
                "values.yaml",
                "a: {b: 1}\nopen: {}\nredis: {x: 1}\n# later: 5\n",
            ),
        ];
        let values = json!({"a": {"b": 2, "x": 1}, "open": {"any": 1}, "later": 1, "global": {}, "redis": {"y": 1}, "z": 1});
        assert_eq!(
            unknown(&files, &values),
            ["spec.values.a.x", "spec.values.z"]
        );
    }

    #[test]
    fn compares_the_values_of_an_included_dependency_with_both_charts() {
        let files = [
            ("Chart.yaml", "dependencies: [{name: redis, alias: cache}]"),
            ("values.yaml", "cache: {added: 1, labels: {a: b}}"),
            ("charts/redis/Chart.yaml", "name: redis"),
            ("charts/redis/values.yaml", "{replicas: 1, labels: {}}"),
        ];
        let values = json!({"cache": {"enabled": true, "added": 2, "labels": {"c": "d"}, "replicas": 2, "replcias": 2}});
        assert_eq!(unknown(&files, &values), ["spec.values.cache.replcias"]);
    }

    #[test]
    fn labels_can_have_other_keys_than_their_defaults() {
        let defaults = "{nodeSelector: {os: linux}, web: {podLabels: {a: b}, image: {tag: a}}}";
        let files = [("Chart.yaml", "name: web"), ("values.yaml", defaults)];
        let other = json!({"other": "x"});
        let values = json!({"nodeSelector": other, "web": {"podLabels": other, "image": other}});
        assert_eq!(unknown(&files, &values), ["spec.values.web.image.other"]);
    }

    fn unknown(files: &[(&str, &str)], values: &Value) -> Vec<String> {
        let files = Tree::from_memory(
            files
                .iter()
                .map(|(path, text)| ((*path).to_owned(), text.as_bytes().to_vec())),
        );
        Chart::parse(&files, "test")
            .unwrap()
            .unknown_values(values)
            .iter()
            .map(|path| format_path(path))
            .collect()
    }
}
