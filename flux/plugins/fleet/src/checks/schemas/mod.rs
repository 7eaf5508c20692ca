//! Rules `schema`, `api-server`, `crd-rule` and `schema-missing`. If the CustomResourceDefinition
//! of an object is available, it is used instead of a JSON schema, as the API server uses it too.

mod api_server;
mod files;
mod flux_fields;
mod kinds;
mod messages;
mod metadata;
mod tolerated;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use inferadb_go_compat::built_in;
use inferadb_go_compat::crd::{self, Version};
use inferadb_go_compat::field_path::{PathSegment, format_path, parse_path};
use jsonschema::Validator;
use serde_json::Value;

use super::{Answer, Checker, Subject, Violation, api_versions, subjects};
use crate::builder::flux_version::NEWEST;
use crate::kubernetes::object::Object;
use crate::schemas::{Definition, Definitions};
use crate::secrets::placeholder::PLACEHOLDER;
pub(crate) use files::JsonSchemas;
pub(super) use files::parse_schema;
use kinds::{differs_in_case, is_misspelled};
use messages::field_name;
pub(super) use messages::parse_pointer;

/// The schemas of a cluster, in addition to the definitions that it applies.
pub(crate) struct ClusterSchemas {
    pub(crate) json: JsonSchemas,
    pub(crate) crds: Definitions,
}

impl ClusterSchemas {
    pub(crate) fn is_empty(&self) -> bool {
        self.json.is_empty() && self.crds.is_empty()
    }
}

/// The violations of these rules, found in one pass.
#[derive(Default)]
pub(super) struct Results<'c> {
    invalid_objects: Vec<Violation<'c>>,
    refused_objects: Vec<Violation<'c>>,
    broken_crd_rules: Vec<Violation<'c>>,
    missing_schemas: Vec<Violation<'c>>,
    /// Kinds without a schema, with the number of their objects.
    pub(super) kinds_without_schema: BTreeMap<String, usize>,
    /// Kinds with CEL rules, patterns or formats that are not supported, with these.
    pub(super) unsupported_crd_rules: BTreeMap<String, BTreeSet<String>>,
}

impl<'c> Checker<'c> {
    pub(super) fn schema_results(&self) -> &Results<'c> {
        self.schema_results.get_or_init(|| check(self))
    }
}

pub(super) fn find_invalid_objects<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    checker.schema_results().invalid_objects.clone()
}

pub(super) fn find_refused_objects<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    checker.schema_results().refused_objects.clone()
}

pub(super) fn find_broken_crd_rules<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    checker.schema_results().broken_crd_rules.clone()
}

pub(super) fn find_missing_schemas<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    checker.schema_results().missing_schemas.clone()
}

fn check<'c>(checker: &Checker<'c>) -> Results<'c> {
    let mut pass = Pass {
        checker,
        results: Results::default(),
        valid_custom_resources: Vec::new(),
        reported: Vec::new(),
        without_schema: Vec::new(),
    };
    for (cluster, schemas) in checker.context.clusters.iter().zip(checker.context.schemas) {
        let objects = subjects(cluster).map(|subject| subject.object);
        let definitions: Vec<&Object> = objects
            .filter(|object| object.is("apiextensions.k8s.io", "CustomResourceDefinition"))
            .collect();
        let served = kinds::Served::of(checker, cluster);
        for subject in subjects(cluster) {
            for (path, message) in metadata::check(subject.object) {
                pass.report(subject, &path, message, Answer::Malformed);
            }
            if subject.object.kind().contains(PLACEHOLDER) {
                pass.not_checked("schema", subject, "only the cluster knows its kind");
            } else if let Some(violation) = served.check_built_in(subject) {
                pass.results.invalid_objects.push(violation);
            } else {
                pass.check_object(subject, schemas, &definitions);
            }
            let reported = std::mem::take(&mut pass.reported);
            pass.results
                .refused_objects
                .extend(api_server::check(checker, subject, &reported));
        }
        let undefined = served.check_custom(
            &std::mem::take(&mut pass.without_schema),
            !schemas.is_empty(),
        );
        pass.results.invalid_objects.extend(undefined);
    }
    pass.evaluate_crd_rules();
    pass.results
}

struct Pass<'p, 'c> {
    checker: &'p Checker<'c>,
    results: Results<'c>,
    valid_custom_resources: Vec<CustomResource<'c>>,
    /// The fields of the current object that the rule `schema` reports.
    reported: Vec<Vec<PathSegment>>,
    /// The objects of the current cluster whose kind has neither a definition nor a schema.
    without_schema: Vec<Subject<'c>>,
}

/// A custom resource that matches the schema of its definition.
struct CustomResource<'c> {
    subject: Subject<'c>,
    version: Rc<Version>,
    /// The object, with the defaults of the definition.
    object: Value,
}

impl<'c> Pass<'_, 'c> {
    /// Checks an object. `definitions` are the CustomResourceDefinitions that its cluster applies.
    fn check_object(
        &mut self,
        subject: Subject<'c>,
        schemas: &ClusterSchemas,
        definitions: &[&Object],
    ) {
        let object = subject.object;
        match schemas.crds.find(definitions, object) {
            Ok(Some(Definition::Version(version))) => {
                let object = version.with_defaults(&object.0);
                // CEL rules are skipped for an object with placeholders. They often compare values,
                // and all placeholders are equal.
                if !self.matches_definition(subject, &version, &object) {
                    return;
                }
                if tolerated::is_unknown(&object, true) {
                    if version.schema.has_rules() {
                        self.not_checked(
                            "crd-rule",
                            subject,
                            "only the cluster knows some of its values",
                        );
                    }
                } else {
                    self.valid_custom_resources.push(CustomResource {
                        subject,
                        version,
                        object,
                    });
                }
            }
            // The rule `deprecated-api` reports these.
            Ok(Some(Definition::OtherVersions(_)))
                if api_versions::is_removed(self.checker, subject.cluster, object) => {}
            Ok(Some(Definition::OtherVersions(served))) => {
                let message = format!(
                    "`apiVersion`: the CustomResourceDefinition only serves {}",
                    served.join(", ")
                );
                let violation = self
                    .checker
                    .violation(subject, &parse_path("apiVersion"), message);
                // The cluster may have another version of the definition.
                let is_own = definitions.iter().any(|definition| {
                    let spec = &definition.0["spec"];
                    spec["group"] == object.group() && spec["names"]["kind"] == object.kind()
                });
                if is_own {
                    return self.results.invalid_objects.push(violation);
                }
                self.not_checked(
                    "schema",
                    subject,
                    format!(
                        "the available definition does not serve {}",
                        object.api_version()
                    ),
                );
                // The rule `deprecated-api` reports old ones.
                if !api_versions::is_old(object) && !self.check_flux_fields(subject) {
                    self.results.invalid_objects.push(violation.strict());
                }
            }
            Ok(None) => self.check_json_schema(subject, schemas, definitions),
            Err(error) => self.report_missing_schema(subject, error.to_string()),
        }
    }

    fn report(
        &mut self,
        subject: Subject<'c>,
        path: &[PathSegment],
        message: String,
        answer: Answer,
    ) {
        self.reported.push(path.to_vec());
        let violation = self.checker.violation(subject, path, message);
        self.results.invalid_objects.push(violation.refused(answer));
    }

    fn not_checked(&self, rule: &'static str, subject: Subject<'c>, reason: impl Into<String>) {
        self.checker
            .not_checked(rule, subject.cluster, subject.object, reason);
    }

    /// Whether a value that does not match may be valid in the cluster.
    fn tolerates(&self, subject: Subject<'c>, pointer: &str) -> bool {
        let is_strict = self.checker.context.rules.is_strict;
        if subject
            .object
            .0
            .pointer(pointer)
            .is_some_and(|value| value.is_string() && tolerated::is_unknown(value, is_strict))
        {
            self.not_checked(
                "schema",
                subject,
                format!(
                    "only the cluster knows {}",
                    field_name(&parse_pointer(pointer))
                ),
            );
            return true;
        }
        tolerated::is_tolerated(subject.object, pointer)
    }

    /// Compares an object with our own table of Flux's kinds. Returns whether the table has an
    /// answer.
    fn check_flux_fields(&mut self, subject: Subject<'c>) -> bool {
        let Some(mismatches) = flux_fields::check(subject.object, subject.cluster.flux.minor())
            .filter(|_| !api_versions::is_old(subject.object))
        else {
            return false;
        };
        for flux_fields::Mismatch {
            path,
            message,
            is_unknown,
        } in mismatches
        {
            let pointer = format!("/{}", format_path(&path).replace('.', "/"));
            let is_tolerated = !is_unknown && self.tolerates(subject, &pointer);
            let is_newer = subject.cluster.flux.minor() > NEWEST;
            let doubt = is_newer.then_some(
                "The cluster has a newer Flux than this plugin knows, which may accept it.",
            );
            self.results
                .invalid_objects
                .extend((!is_tolerated).then(|| {
                    self.checker
                        .violation(subject, &path, message)
                        .unless(doubt)
                }));
        }
        true
    }

    fn report_missing_schema(&mut self, subject: Subject<'c>, message: String) {
        self.results
            .missing_schemas
            .push(self.checker.violation(subject, &[], message));
    }

    fn matches_definition(
        &mut self,
        subject: Subject<'c>,
        version: &Version,
        object: &Value,
    ) -> bool {
        let duplicates = crd::find_duplicate_items(&version.schema, object);
        let is_valid = self.matches_schema(subject, &version.validator.validator, object)
            && duplicates.is_empty();
        self.add_unsupported_rules(subject, version.validator.take_unsupported());
        for (path, keys) in duplicates {
            let message = format!(
                "{}: duplicate item. A previous item has the same `{keys}`.",
                field_name(&path)
            );
            self.report(subject, &path, message, Answer::Malformed);
        }
        is_valid
    }

    fn matches_schema(&mut self, subject: Subject<'c>, schema: &Validator, object: &Value) -> bool {
        let mut errors = messages::schema_errors(schema, object, built_in::is_covered(object));
        errors.retain(|(pointer, ..)| {
            !metadata::is_checked_here(pointer) && !self.tolerates(subject, pointer)
        });
        for (pointer, message, answer) in &errors {
            let path = parse_pointer(pointer);
            let message = format!("{}: {message}", field_name(&path));
            self.report(subject, &path, message, *answer);
        }
        errors.is_empty()
    }

    fn check_json_schema(
        &mut self,
        subject: Subject<'c>,
        schemas: &ClusterSchemas,
        definitions: &[&Object],
    ) {
        let object = subject.object;
        let context = self.checker.context;
        if let Some(kind) = schemas
            .crds
            .suggest_kind(definitions, object, differs_in_case)
        {
            return self.report_misspelled_kind(subject, &kind);
        }
        match schemas.json.find(object) {
            Ok(Some(schema)) => _ = self.matches_schema(subject, &schema, &object.0),
            // `--require-schemas` asks for the CEL rules too, which the table lacks.
            Ok(None) if self.check_flux_fields(subject) && !context.require_schemas => {}
            Ok(None) if schemas.is_empty() => {
                self.without_schema.push(subject);
                self.not_checked(
                    "schema",
                    subject,
                    "there are no schemas. Run `flux inferadb schemas`.",
                );
            }
            Ok(None) => {
                let similar = schemas.json.find_similar_kind(object);
                if let Some(kind) = similar.or_else(|| {
                    schemas
                        .crds
                        .suggest_kind(definitions, object, is_misspelled)
                }) {
                    return self.report_misspelled_kind(subject, &kind);
                }
                let kind = format!("{} {}", object.api_version(), object.kind());
                self.not_checked("schema", subject, format!("there is no schema for {kind}"));
                *self
                    .results
                    .kinds_without_schema
                    .entry(kind.clone())
                    .or_default() += 1;
                if context.rules.requires_schemas(context.require_schemas)
                    && !context.has_missing_downloads
                {
                    let message = format!(
                        "no schema for {kind}. Add its CRD to `schemas.crds` in \
                         `.flux-inferadb.yaml` and run `flux inferadb schemas`, or use \
                         `--crd-location`."
                    );
                    self.report_missing_schema(subject, message);
                } else {
                    self.without_schema.push(subject);
                }
            }
            Err(error) => self.report_missing_schema(subject, error.to_string()),
        }
    }

    fn report_misspelled_kind(&mut self, subject: Subject<'c>, similar: &str) {
        let object = subject.object;
        let message = format!(
            "`kind`: unknown kind `{}` in {}. Did you mean `{similar}`? If not, add its schema \
             with `--schema-location`.",
            object.kind(),
            object.api_version()
        );
        self.report(subject, &parse_path("kind"), message, Answer::Malformed);
    }

    fn evaluate_crd_rules(&mut self) {
        let resources = std::mem::take(&mut self.valid_custom_resources);
        let pairs: Vec<(&crd::Schema, &Value)> = resources
            .iter()
            .map(|one| (&one.version.schema, &one.object))
            .collect();
        for (resource, result) in resources.iter().zip(crd::evaluate_rules(&pairs)) {
            for (path, message) in result.violations {
                let message = format!("{}: {message}", field_name(&path));
                let violation = self.checker.violation(resource.subject, &path, message);
                self.results
                    .broken_crd_rules
                    .push(violation.refused(Answer::Invalid));
            }
            self.add_unsupported_rules(resource.subject, result.unsupported);
        }
    }

    /// Records rules that could not be checked, so that the report does not suggest that they hold.
    fn add_unsupported_rules(&mut self, subject: Subject<'c>, rules: BTreeSet<String>) {
        let kind = format!("{} {}", subject.object.api_version(), subject.object.kind());
        for rule in rules {
            if self.checker.context.require_schemas {
                let message = format!(
                    "`flux inferadb` cannot evaluate a validation in the \
                     CustomResourceDefinition: {rule}"
                );
                self.report_missing_schema(subject, message);
            }
            self.not_checked(
                "crd-rule",
                subject,
                format!("`flux inferadb` cannot evaluate {rule}"),
            );
            self.results
                .unsupported_crd_rules
                .entry(kind.clone())
                .or_default()
                .insert(rule);
        }
    }
}
