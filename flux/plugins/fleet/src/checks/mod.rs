//! The rules of `flux inferadb validate`. Start with `rules.rs`, which lists them: each rule has a
//! function that returns its violations. `run` calls these functions and turns the violations into
//! findings.
//!
//! A rule never passes silently over what it cannot see. A violation that unknown objects may
//! resolve is a warning, and an object that a rule cannot check is recorded in `not_checked`.

mod api_versions;
mod builds;
mod chart_paths;
mod charts;
mod decryption;
mod dependencies;
mod dropped_files;
mod findings;
mod helm_repositories;
mod inclusion;
mod kustomization_files;
mod network_policies;
mod not_checked;
mod order;
mod ownership;
mod patches;
mod references;
mod replicas;
mod rules;
mod schemas;
mod selection;
mod signatures;
mod syntax;
mod variables;
mod versions;
mod waivers;

use std::cell::{OnceCell, RefCell};
use std::rc::Rc;

use inferadb_go_compat::field_path::PathSegment;

use crate::analysis::locator::Locator;
pub use crate::analysis::network::{
    admits_api_server, admits_ingress, reaches_api_server, selects_pods,
};
use crate::analysis::unreached::Unreached;
use crate::builder::{Applier, Cluster};
use crate::helm::Charts;
use crate::kubernetes::object::Object;
use crate::render::sources::SourceOverrides;
use crate::render::variables::ExternalValues;
use crate::repository::location::Location;
use crate::repository::tree::Tree;
use crate::schemas::Settings;
pub(crate) use findings::{Answer, Finding, Report};
pub(crate) use not_checked::NotChecked;
pub(crate) use references::Previous;
pub use rules::Rule;
pub(crate) use rules::all_rules;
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
    /// What the clusters serve besides their own definitions (`--api-versions`).
    pub(crate) api_versions: &'c [String],
    pub(crate) settings: &'c Settings,
    /// Objects and variables that exist only in the clusters.
    pub(crate) external: &'c ExternalValues,
    pub(crate) source_overrides: &'c SourceOverrides,
    /// The Kustomizations that no cluster includes.
    pub(crate) unreached: &'c [Unreached],
    /// The clusters before the change, if there is one.
    pub(crate) previous: &'c [Previous<'c>],
}

impl<'c> Context<'c> {
    fn previous_of(&self, cluster: &Cluster) -> Option<&'c Previous<'c>> {
        let mut clusters = self.previous.iter();
        clusters.find(|previous| previous.name == cluster.name)
    }
}

/// Gives the rules access to the context, and to results that several rules share.
pub struct Checker<'c> {
    context: &'c Context<'c>,
    locator: Locator<'c>,
    missing_references: OnceCell<references::MissingReferences<'c>>,
    chart_results: OnceCell<charts::Results<'c>>,
    schema_results: OnceCell<schemas::Results<'c>>,
    /// Waivers that applied to a violation.
    used_waivers: RefCell<waivers::UsedWaivers>,
    not_checked: RefCell<not_checked::Entries>,
}

/// An object of a cluster, and what applies it.
#[derive(Clone, Copy)]
pub struct Subject<'c> {
    /// The cluster.
    pub cluster: &'c Cluster,
    applier: &'c Applier,
    /// The object.
    pub object: &'c Object,
}

impl<'c> Subject<'c> {
    /// Returns the Kustomization, ResourceSet or HelmRelease that applies the object.
    pub fn applied_by(&self) -> &'c Object {
        &self.applier.object
    }
}

/// An object that breaks a rule.
#[derive(Clone)]
pub struct Violation<'c> {
    /// `None` for an object that is in no cluster.
    cluster: Option<&'c Cluster>,
    object: &'c Object,
    /// The Helm release that renders the object. Its waivers apply too.
    release: Option<&'c Object>,
    location: Location,
    message: String,
    /// Whether a cluster may work with it, so that only `--strict` reports it.
    is_strict: bool,
    /// Whether something that the plugin cannot see may resolve it.
    is_warning: bool,
    answer: Option<Answer>,
}

impl<'c> Violation<'c> {
    /// Reports a Kustomization, ResourceSet or Helm release.
    pub fn of_applier(
        cluster: &'c Cluster,
        applier: &'c Applier,
        location: Location,
        message: String,
    ) -> Self {
        Violation {
            cluster: Some(cluster),
            object: &applier.object,
            release: None,
            location,
            message,
            is_strict: false,
            is_warning: false,
            answer: None,
        }
    }

    /// States that the API server refuses the object.
    fn refused(self, answer: Answer) -> Self {
        Violation {
            answer: Some(answer),
            ..self
        }
    }

    /// Reports the violation only with `--strict`.
    fn strict(self) -> Self {
        Violation {
            is_strict: true,
            ..self
        }
    }

    /// Makes it a warning if there is a doubt, which is a sentence.
    fn unless(self, doubt: Option<&str>) -> Self {
        match doubt {
            Some(doubt) => Violation {
                is_warning: true,
                message: format!("{} {doubt}", self.message),
                ..self
            },
            None => self,
        }
    }
}

impl<'c> Checker<'c> {
    /// Returns the files of the repository.
    pub fn tree(&self) -> &'c Tree {
        self.context.tree
    }

    /// Returns the clusters to check.
    pub fn clusters(&self) -> &'c [Cluster] {
        self.context.clusters
    }

    /// Returns all objects of all clusters.
    pub fn subjects(&self) -> impl Iterator<Item = Subject<'c>> + use<'c> {
        self.context.clusters.iter().flat_map(subjects)
    }

    /// Reports a field of an object.
    pub fn violation(
        &self,
        subject: Subject<'c>,
        path: &[PathSegment],
        message: String,
    ) -> Violation<'c> {
        let Subject {
            cluster,
            applier,
            object,
        } = subject;
        let location = self.locator.locate_object(cluster, applier, object, path);
        let release = applier.is_release().then_some(&applier.object);
        Violation {
            cluster: Some(cluster),
            object,
            release,
            location,
            message,
            is_strict: false,
            is_warning: false,
            answer: None,
        }
    }
}

/// Returns all objects that Flux applies to a cluster. The root Kustomization may not be among
/// them.
fn subjects(cluster: &Cluster) -> impl Iterator<Item = Subject<'_>> {
    cluster
        .appliers()
        .flat_map(move |applier| subjects_of(cluster, applier))
}

/// Like [`subjects`], without those that Flux applies to other clusters.
fn local_subjects(cluster: &Cluster) -> impl Iterator<Item = Subject<'_>> {
    let appliers = cluster.appliers();
    let local = appliers.filter(|applier| !applier.spec()["kubeConfig"].is_object());
    local.flat_map(move |applier| subjects_of(cluster, applier))
}

fn subjects_of<'c>(
    cluster: &'c Cluster,
    applier: &'c Applier,
) -> impl Iterator<Item = Subject<'c>> {
    applier.objects().iter().map(move |object| Subject {
        cluster,
        applier,
        object,
    })
}

/// Says where an object may come from that a cluster seems to lack. `needed_by` cannot be built
/// without the object, so it is no candidate.
fn unknown_origin(cluster: &Cluster, needed_by: Option<&Object>) -> Option<String> {
    let mut candidates = cluster
        .incomplete_appliers()
        .filter(|applier| needed_by.is_none_or(|one| one.id() != applier.object.id()));
    match candidates
        .next()
        .map(|first| (first.title(), candidates.count()))
    {
        Some((first, 0)) => Some(format!(
            "It may come from {first}, which is not fully rendered."
        )),
        Some((first, more)) => Some(format!(
            "It may come from {first} or {more} more that are not fully rendered."
        )),
        None => cluster
            .has_other_roots()
            .then(|| "It may come from a Kustomization that was applied by hand.".to_owned()),
    }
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
        not_checked: RefCell::default(),
    };
    let mut findings = findings::Findings::default();
    for rule in context
        .rules
        .all
        .iter()
        .filter(|rule| context.rules.includes(rule))
    {
        for violation in rule.violations(&checker) {
            let waiver = checker.used_waivers.borrow_mut().find(rule.id, &violation);
            if context.rules.is_strict || !violation.is_strict {
                findings.add(rule, violation, waiver);
            }
        }
    }
    findings.into_report(&checker)
}
