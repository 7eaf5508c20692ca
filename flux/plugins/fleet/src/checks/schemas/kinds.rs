//! Finds kinds that a cluster does not serve. That needs no schemas.

use std::collections::{BTreeMap, BTreeSet};

use inferadb_go_compat::built_in;
use inferadb_go_compat::field_path::parse_path;
use inferadb_terminal::output::count;

use crate::builder::{Applier, Cluster};
use crate::checks::{Checker, Subject, Violation, api_versions, subjects};
use crate::helm::served_apis;
use crate::kubernetes::object::{FLUX_OPERATOR_GROUP, Object};
use crate::secrets::placeholder::PLACEHOLDER;

/// Groups whose definitions come from manifests. Those of other groups may come from the
/// distribution, the cloud or a running operator.
const INSTALLED_FROM_MANIFESTS: [&str; 10] = [
    "bitnami.com",
    "cert-manager.io",
    "external-secrets.io",
    "flagger.app",
    "grafana.integreatly.org",
    "keda.sh",
    "kyverno.io",
    "monitoring.coreos.com",
    "postgresql.cnpg.io",
    "velero.io",
];

/// What a cluster serves, as `GROUP/VERSION/KIND`.
pub(super) struct Served<'s, 'c> {
    checker: &'s Checker<'c>,
    cluster: &'c Cluster,
    minor: u32,
    built_in: BTreeSet<String>,
    /// Also has `GROUP/VERSION`.
    added: BTreeSet<String>,
}

impl<'s, 'c> Served<'s, 'c> {
    pub(super) fn of(checker: &'s Checker<'c>, cluster: &'c Cluster) -> Self {
        let context = checker.context;
        let minor = context.settings.kubernetes_minor(&cluster.name);
        let objects = subjects(cluster).map(|subject| subject.object);
        let mut added = served_apis::added_by(objects.chain(&context.external.objects));
        added.extend(context.api_versions.iter().cloned());
        Served {
            checker,
            cluster,
            minor,
            built_in: served_apis::of_new_cluster(minor),
            added,
        }
    }

    /// Reports an object in a group of Kubernetes that does not have its kind and version.
    pub(super) fn check_built_in(&self, subject: Subject<'c>) -> Option<Violation<'c>> {
        let object = subject.object;
        let (version, kind) = (object.api_version(), object.kind());
        if !served_apis::is_built_in_group(object.group())
            || self.built_in.contains(&format!("{version}/{kind}"))
            || self.may_be_served(object)
            // The rule `deprecated-api` reports these.
            || api_versions::is_old(object)
        {
            return None;
        }
        let kinds = || self.built_in.iter().filter_map(|api| api.rsplit_once('/'));
        let other_version = kinds().find(|(_, known)| *known == kind);
        let similar = kinds().find(|(own, known)| {
            *own == version && (differs_in_case(kind, known) || is_misspelled(kind, known))
        });
        let (field, advice) = match (other_version, similar) {
            (Some((version, _)), _) => ("apiVersion", format!("Use `apiVersion: {version}`.")),
            (None, Some((_, kind))) => ("kind", format!("Did you mean `{kind}`?")),
            (None, None) => ("kind", "Correct `kind` or `apiVersion`.".to_owned()),
        };
        let message = format!(
            "`{field}`: unknown kind `{kind}` in {version} of Kubernetes 1.{}. {advice}",
            self.minor
        );
        let doubt = if version.contains("alpha") || version.contains("beta") {
            Some("If the cluster enables this version, pass it with `--api-versions`.")
        } else {
            (self.minor > built_in::MINOR && similar.is_none())
                .then_some("The cluster has a newer Kubernetes than this plugin knows.")
        };
        let violation = self.checker.violation(subject, &parse_path(field), message);
        Some(violation.unless(doubt))
    }

    /// Reports each group with custom kinds that nothing defines, if all objects of the cluster are
    /// known. Without any schemas, the user has not yet said which definitions it has besides.
    pub(super) fn check_custom(
        &self,
        without_schema: &[Subject<'c>],
        has_schemas: bool,
    ) -> Vec<Violation<'c>> {
        if without_schema.is_empty() || !is_fully_rendered(self.cluster) {
            return Vec::new();
        }
        let mut groups: BTreeMap<&str, (Subject<'c>, BTreeSet<&str>)> = BTreeMap::new();
        for subject in without_schema {
            let group = subject.object.group();
            let is_flux = group.ends_with(".fluxcd.io") || group == FLUX_OPERATOR_GROUP;
            if !is_flux
                && !served_apis::is_built_in_group(group)
                && !self.may_be_served(subject.object)
                && !subject.applier.spec()["kubeConfig"].is_object()
            {
                let (_, kinds) = groups.entry(group).or_insert((*subject, BTreeSet::new()));
                kinds.insert(subject.object.kind());
            }
        }
        // Whatever provides one of the other groups can provide these too.
        let is_certain = has_schemas
            && groups
                .keys()
                .all(|group| INSTALLED_FROM_MANIFESTS.contains(group));
        let doubt = (!is_certain).then_some("The cluster or an operator may provide it.");
        let report = |(subject, kinds): (Subject<'c>, BTreeSet<&str>)| {
            let others = match kinds.len() - 1 {
                0 => String::new(),
                others => format!(", nor {} of this group", count(others, "other kind")),
            };
            let message = format!(
                "`kind`: nothing in this cluster defines `{}` in {}{others}. Apply its \
                 CustomResourceDefinition. If that is created outside this repository, pass its \
                 manifest with `--vars FILE`.",
                subject.object.kind(),
                subject.object.api_version()
            );
            let violation = self
                .checker
                .violation(subject, &parse_path("kind"), message);
            violation.unless(doubt)
        };
        groups.into_values().map(report).collect()
    }

    /// Whether the cluster adds the object's version, or nobody can tell, or it does not matter.
    fn may_be_served(&self, object: &Object) -> bool {
        let version = object.api_version();
        let prefix = format!("{version}/");
        // An APIService does not list its kinds.
        let has_any_kind = || {
            self.added.contains(version) && !self.added.iter().any(|api| api.starts_with(&prefix))
        };
        let api = format!("{prefix}{}", object.kind());
        self.added.contains(&api)
            || has_any_kind()
            || api.contains(PLACEHOLDER)
            || object.is_ignored_by_flux()
    }
}

/// Whether each Kustomization, ResourceSet and Helm release of a cluster is built.
fn is_fully_rendered(cluster: &Cluster) -> bool {
    let built = cluster.appliers().filter(|applier| applier.is_complete());
    let built: BTreeSet<_> = built.map(|applier| applier.object.id()).collect();
    let mut objects = cluster.appliers().flat_map(Applier::objects);
    cluster.is_complete()
        && objects.all(|object| !object.is_applier() || built.contains(&object.id()))
}

/// Whether a kind differs from a known one by one letter, or by two swapped letters.
pub(super) fn is_misspelled(kind: &str, known: &str) -> bool {
    strsim::osa_distance(&kind.to_ascii_lowercase(), &known.to_ascii_lowercase()) == 1
}

pub(super) fn differs_in_case(kind: &str, known: &str) -> bool {
    kind != known && kind.eq_ignore_ascii_case(known)
}
