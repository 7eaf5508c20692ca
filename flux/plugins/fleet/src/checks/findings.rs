//! Findings: violations, merged across clusters and sorted by location.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::{Checker, NotChecked, Rule, Violation};
use crate::builder::Cluster;
use crate::repository::location::Location;

/// A violation, with all clusters that have it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Finding {
    /// The ID of the rule.
    pub(crate) rule: &'static str,
    pub(crate) location: Location,
    /// `KIND NAMESPACE/NAME`.
    pub(crate) object: String,
    /// The problem and the next step.
    pub(crate) message: String,
    pub(crate) clusters: Vec<String>,
    /// The reason of the waiver, if the finding is waived.
    pub(crate) waiver: Option<String>,
    /// Whether something that the plugin cannot see may resolve it.
    pub(crate) is_warning: bool,
    /// Set if the API server refuses the object.
    pub(crate) answer: Option<Answer>,
}

impl Finding {
    pub(crate) fn to_json(&self) -> Value {
        let mut value = json!({
            "rule": self.rule,
            "file": self.location.file,
            "line": self.location.line,
            "object": self.object,
            "message": self.message,
            "clusters": self.clusters,
        });
        if let Some(reason) = &self.waiver {
            value["waived"] = json!(reason);
        }
        value
    }
}

/// How the API server refuses an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Answer {
    /// It cannot decode the object, and so does not validate it.
    Malformed,
    /// Its validation fails. With `force`, Flux then deletes the existing object.
    Invalid,
}

/// The result of all rules.
pub(crate) struct Report {
    /// Sorted by location, without warnings and waived findings.
    pub(crate) findings: Vec<Finding>,
    /// Sorted by location.
    pub(crate) waived: Vec<Finding>,
    /// Sorted by location. They do not change the exit code.
    pub(crate) warnings: Vec<Finding>,
    pub(crate) not_checked: Vec<NotChecked>,
    /// Kinds without a schema, with the number of their objects.
    pub(crate) kinds_without_schema: BTreeMap<String, usize>,
    /// Kinds with CEL rules, patterns or formats that are not supported, with these.
    pub(crate) unsupported_crd_rules: BTreeMap<String, BTreeSet<String>>,
    /// Charts that are not available locally, with the number of their releases.
    pub(crate) unavailable_charts: BTreeMap<String, usize>,
    /// The number of checked objects.
    pub(crate) objects: usize,
    /// Whether all clusters of the repository were checked.
    pub(crate) has_all_clusters: bool,
}

impl Report {
    /// Adds what only the report of a later state of the same repository has.
    pub(crate) fn add(&mut self, later: Self) {
        for (own, others) in [
            (&mut self.findings, later.findings),
            (&mut self.waived, later.waived),
            (&mut self.warnings, later.warnings),
        ] {
            for other in others {
                // The line in a generated file can differ.
                let is_same = |it: &Finding| {
                    (it.rule, &it.object, &it.message)
                        == (other.rule, &other.object, &other.message)
                };
                if !own.iter().any(is_same) {
                    own.push(other);
                }
            }
            own.sort_by(|one, other| one.location.cmp(&other.location));
        }
        for other in later.not_checked {
            let is_same = |it: &NotChecked| (it.rule, &it.object) == (other.rule, &other.object);
            if !self.not_checked.iter().any(is_same) {
                self.not_checked.push(other);
            }
        }
        self.kinds_without_schema.extend(later.kinds_without_schema);
        self.unsupported_crd_rules
            .extend(later.unsupported_crd_rules);
        self.unavailable_charts.extend(later.unavailable_charts);
        self.objects = self.objects.max(later.objects);
    }
}

#[derive(Default)]
pub(super) struct Findings(Vec<Finding>);

impl Findings {
    /// Adds a violation. If another cluster has the same one, adds the cluster to that finding.
    pub(super) fn add(&mut self, rule: &Rule, violation: Violation<'_>, waiver: Option<String>) {
        let Violation {
            cluster,
            object,
            location,
            message,
            is_warning,
            answer,
            ..
        } = violation;
        let cluster = cluster.map(|cluster| cluster.name.clone());
        let object = object.id().to_string();
        let is_same = |finding: &&mut Finding| {
            (
                finding.rule,
                &finding.location,
                &finding.object,
                &finding.message,
            ) == (rule.id, &location, &object, &message)
        };
        match self.0.iter_mut().find(is_same) {
            Some(finding)
                if cluster
                    .as_ref()
                    .is_some_and(|cluster| finding.clusters.contains(cluster)) => {}
            Some(finding) => finding.clusters.extend(cluster),
            None => {
                let clusters = Vec::from_iter(cluster);
                self.0.push(Finding {
                    rule: rule.id,
                    location,
                    object,
                    message,
                    clusters,
                    waiver,
                    is_warning,
                    answer,
                });
            }
        }
    }

    pub(super) fn into_report(self, checker: &Checker<'_>) -> Report {
        let mut all = self.0;
        all.sort_by(|one, other| {
            (&one.location, one.rule, &one.message).cmp(&(
                &other.location,
                other.rule,
                &other.message,
            ))
        });
        let (waived, others): (_, Vec<_>) = all
            .into_iter()
            .partition(|finding| finding.waiver.is_some());
        let (warnings, findings) = others.into_iter().partition(|finding| finding.is_warning);
        let clusters = checker.context.clusters;
        let schemas = checker.schema_results();
        Report {
            findings,
            waived,
            warnings,
            kinds_without_schema: schemas.kinds_without_schema.clone(),
            unsupported_crd_rules: schemas.unsupported_crd_rules.clone(),
            unavailable_charts: checker.chart_results().unavailable.clone(),
            objects: clusters
                .iter()
                .flat_map(Cluster::appliers)
                .map(|applier| applier.objects().len())
                .sum(),
            has_all_clusters: checker.context.has_all_clusters,
            not_checked: checker.take_not_checked(),
        }
    }
}
