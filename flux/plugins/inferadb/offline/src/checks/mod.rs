//! The rules of `flux inferadb validate`. Start with `rules.rs`, which lists them: each rule has a function that returns its
//! violations. `run` calls these functions and turns the violations into findings.

mod builds;
mod charts;
mod dependencies;
mod findings;
mod generated_files;
mod kustomization_files;
mod network_policies;
mod ownership;
mod references;
mod rules;
mod schemas;
mod selection;
mod variables;
mod versions;
mod waivers;

use std::cell::{OnceCell, RefCell};
use std::rc::Rc;

use crate::field_path::PathSegment;
use crate::fleet::{Applier, Cluster};
use crate::helm::Charts;
use crate::location::Location;
use crate::locator::Locator;
use crate::object::Object;
use crate::tree::Tree;
pub(crate) use findings::{Finding, Report};
pub(crate) use rules::{RULES, Rule};
pub(crate) use schemas::{ClusterSchemas, JsonSchemas};
pub(crate) use selection::RuleSelection;

/// What the rules are applied to.
pub(crate) struct Context<'c> {
    pub(crate) rules: &'c RuleSelection,
    pub(crate) clusters: &'c [Cluster],
    /// Whether `clusters` are all clusters of the repository.
    pub(crate) has_all_clusters: bool,
    pub(crate) tree: &'c Tree,
    /// The schemas of each of `clusters`.
    pub(crate) schemas: &'c [Rc<ClusterSchemas>],
    /// Whether schemas must be downloaded first. That is reported once, and not for each object.
    pub(crate) has_missing_downloads: bool,
    pub(crate) charts: &'c Charts,
    pub(crate) require_schemas: bool,
    /// Objects that exist only in the clusters.
    pub(crate) external_objects: &'c [Object],
}

/// Gives the rules access to the context, and to results that several rules share.
struct Checker<'c> {
    context: &'c Context<'c>,
    locator: Locator<'c>,
    missing_references: OnceCell<references::MissingReferences<'c>>,
    chart_results: OnceCell<charts::Results<'c>>,
    schema_results: OnceCell<schemas::Results<'c>>,
    /// Waivers that applied to a violation.
    used_waivers: RefCell<waivers::UsedWaivers>,
}

/// An object of a cluster, and what applies it.
#[derive(Clone, Copy)]
struct Subject<'c> {
    cluster: &'c Cluster,
    applier: &'c Applier,
    object: &'c Object,
}

/// An object that breaks a rule.
#[derive(Clone)]
struct Violation<'c> {
    cluster: &'c Cluster,
    object: &'c Object,
    /// The Helm release that renders the object. Its waivers apply too.
    release: Option<&'c Object>,
    location: Location,
    message: String,
    /// Whether a cluster may work with it, so that only `--strict` reports it.
    is_strict: bool,
}

impl<'c> Violation<'c> {
    /// Reports a Kustomization, ResourceSet or Helm release.
    fn of_applier(cluster: &'c Cluster, applier: &'c Applier, location: Location, message: String) -> Self {
        Violation { cluster, object: &applier.object, release: None, location, message, is_strict: false }
    }

    /// Reports the violation only with `--strict`.
    fn strict(self) -> Self {
        Violation { is_strict: true, ..self }
    }
}

impl<'c> Checker<'c> {
    /// Returns all objects of all clusters.
    fn subjects(&self) -> impl Iterator<Item = Subject<'c>> + use<'c> {
        self.context.clusters.iter().flat_map(subjects)
    }

    /// Reports a field of an object.
    fn violation(&self, subject: Subject<'c>, path: &[PathSegment], message: String) -> Violation<'c> {
        let Subject { cluster, applier, object } = subject;
        let location = self.locator.locate_object(cluster, applier, object, path);
        let release = applier.is_release().then_some(&applier.object);
        Violation { cluster, object, release, location, message, is_strict: false }
    }
}

/// Returns all objects that Flux applies to a cluster. The root Kustomization may not be among them.
fn subjects(cluster: &Cluster) -> impl Iterator<Item = Subject<'_>> {
    cluster.appliers().flat_map(move |applier| applier.objects().iter().map(move |object| Subject { cluster, applier, object }))
}

/// Applies the selected rules.
pub(crate) fn run(context: &Context<'_>) -> Report {
    let checker = Checker {
        context,
        locator: Locator::new(context.tree),
        missing_references: OnceCell::new(),
        chart_results: OnceCell::new(),
        schema_results: OnceCell::new(),
        used_waivers: RefCell::default(),
    };
    let mut findings = findings::Findings::default();
    for rule in RULES.iter().filter(|rule| context.rules.includes(rule)) {
        for violation in rule.violations(&checker) {
            let waiver = checker.used_waivers.borrow_mut().find(rule, &violation);
            if context.rules.is_strict || !violation.is_strict {
                findings.add(rule, violation, waiver);
            }
        }
    }
    findings.into_report(&checker)
}
