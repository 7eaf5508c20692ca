//! Rules `build` and `offline`.

use std::collections::BTreeSet;

use super::{Checker, Subject, Violation, subjects};
use crate::builder::{Applier, Cluster, source_of};
use crate::error::Error;
use crate::kubernetes::object::{Object, ObjectId};
use crate::repository::tree::{is_within, join_secure};

pub(super) fn find_failures<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    checker
        .context
        .clusters
        .iter()
        .for_each(|cluster| record_unbuilt(checker, cluster));
    let failure = |_: &'c Cluster, applier: &'c Applier| -> Vec<&'c Error> {
        applier
            .outcome
            .as_ref()
            .err()
            .filter(|_| !applier.is_skipped())
            .into_iter()
            .collect()
    };
    find(checker, failure)
}

/// Records the Kustomizations, ResourceSets and releases whose objects no rule sees.
fn record_unbuilt(checker: &Checker<'_>, cluster: &Cluster) {
    let record =
        |object: &Object, reason: String| checker.not_checked("build", cluster, object, reason);
    for applier in cluster.appliers() {
        match &applier.outcome {
            Err(error) if applier.is_skipped() => {
                record(&applier.object, format!("it is not rendered: {error}"));
            }
            Err(_) => record(
                &applier.object,
                "it fails to build, so its objects are unknown".to_owned(),
            ),
            Ok(built) => built.gaps.iter().for_each(|gap| {
                record(&applier.object, format!("it is not fully rendered: {gap}"));
            }),
        }
    }
    record_submodules(checker, cluster);
    let is_applied = |file: &String| {
        cluster
            .kustomizations
            .iter()
            .any(|applier| applier.files.contains(file))
    };
    for root in cluster
        .kustomizations
        .iter()
        .filter(|applier| applier.parent.is_none() && !applier.files.is_empty())
    {
        if !is_applied(&cluster.location.file) {
            let reason = format!(
                "Flux does not apply `{}`, so the fields in it are not checked",
                cluster.location.file
            );
            checker.not_checked("schema", cluster, &root.object, reason);
        }
    }
    let built: BTreeSet<ObjectId> = cluster
        .appliers()
        .map(|applier| applier.object.id())
        .collect();
    for Subject {
        applier, object, ..
    } in subjects(cluster)
    {
        if !object.is_applier() || built.contains(&object.id()) {
            continue;
        }
        let reason = if applier.is_release() {
            "it is part of a chart, so its objects are not built"
        } else if applier.spec()["kubeConfig"].is_object() {
            "it is for another cluster, so its objects are not built"
        } else {
            "its chart is not rendered. Use `--releases auto`."
        };
        record(object, reason.to_owned());
    }
}

/// Records the Kustomizations whose folder has a submodule that Flux checks out.
fn record_submodules(checker: &Checker<'_>, cluster: &Cluster) {
    let Ok(modules) = checker.context.tree.text(".gitmodules") else {
        return;
    };
    let settings = modules.lines().filter_map(|line| line.split_once('='));
    let paths: Vec<&str> = settings
        .filter(|(key, _)| key.trim() == "path")
        .map(|(_, path)| path.trim())
        .collect();
    for applier in &cluster.kustomizations {
        let source = source_of(&applier.object);
        let recurses = cluster
            .sources
            .spec(&source)
            .is_some_and(|spec| spec["recurseSubmodules"] == true);
        let folder = join_secure(applier.spec()["path"].as_str().unwrap_or_default());
        for path in paths.iter().filter(|path| {
            recurses && cluster.sources.has_own_url(&source) && is_within(path, &folder)
        }) {
            checker.not_checked(
                "build",
                cluster,
                &applier.object,
                format!("the files of the submodule `{path}` are not read"),
            );
        }
    }
}

pub(super) fn find_skipped<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let unknown = |cluster: &'c Cluster, applier: &'c Applier| -> Vec<&'c Error> {
        let skipped = applier
            .outcome
            .as_ref()
            .err()
            .filter(|_| applier.is_skipped() && !applier.is_release());
        skipped
            .into_iter()
            .chain(
                applier
                    .gaps()
                    .iter()
                    .filter(|gap| !is_reported_elsewhere(cluster, applier, gap)),
            )
            .collect()
    };
    find(checker, unknown)
}

/// Whether another finding already reports a missing object in `substituteFrom`. That is a finding
/// of the rule `secret` or `config-map` if nothing creates the object, or else that of an earlier
/// Kustomization.
fn is_reported_elsewhere(cluster: &Cluster, applier: &Applier, gap: &Error) -> bool {
    let Error::UnknownVariables {
        kind,
        namespace,
        name,
        ..
    } = gap
    else {
        return false;
    };
    let message = gap.to_string();
    let earlier = cluster
        .appliers()
        .take_while(|other| !std::ptr::eq(*other, applier));
    (cluster.is_complete() && !cluster.config.is_created(kind, namespace, name))
        || earlier
            .flat_map(Applier::gaps)
            .any(|other| other.to_string() == message)
}

fn find<'c>(
    checker: &Checker<'c>,
    errors: impl Fn(&'c Cluster, &'c Applier) -> Vec<&'c Error>,
) -> Vec<Violation<'c>> {
    let mut violations = Vec::new();
    for cluster in checker.context.clusters {
        for applier in cluster.appliers() {
            for error in errors(cluster, applier) {
                let location = checker.locator.locate_failure(cluster, applier, error);
                let message = error.to_string();
                // Findings start with the location already.
                let prefix = format!("{}:{}: ", location.file, location.line);
                let lines = message.trim_prefix(&prefix).lines();
                let message = lines.map(str::trim).collect::<Vec<_>>().join(" ");
                let violation = Violation::of_applier(cluster, applier, location, message);
                // The root is never skipped, but what it lacks is no more a mistake than elsewhere.
                let is_unknown = matches!(error, Error::Remote { .. } | Error::Included { .. })
                    && !checker.context.rules.is_strict;
                violations.push(
                    violation
                        .unless(is_unknown.then_some("Until then, the cluster is not checked.")),
                );
            }
        }
    }
    violations
}
