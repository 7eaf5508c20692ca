//! Rule `order`: Flux can bring up the cluster from nothing.
//!
//! `actors` lists what takes part, `requirements` which `needs` each has, and `deadlocks` finds
//! those that wait for each other. A missing `dependsOn` alone is no violation, because Flux retries.

mod actors;
mod deadlocks;
mod needs;
mod requirements;

use super::{Checker, Subject, Violation, unknown_origin};
use crate::builder::Cluster;
use actors::{Actors, STAGES};
use needs::Need;
use requirements::Cause;

pub(super) fn find_deadlocks<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let mut violations = Vec::new();
    for cluster in checker.context.clusters {
        let actors = Actors::of(cluster, &checker.context.external.objects);
        let requirements = requirements::of(&actors);
        for (cause, events) in deadlocks::find(actors.all.len() * STAGES, &requirements) {
            let mut chain: Vec<usize> = events.iter().map(|event| event / STAGES).collect();
            chain.dedup();
            let titles: Vec<String> = chain
                .iter()
                .map(|actor| actors.all[*actor].title())
                .collect();
            let violation = locate(checker, cluster, &actors, cause, describe(cause, &titles));
            violations.extend(violation.map(|violation| {
                // Something else may create the needed object too.
                let doubt = cause
                    .need
                    .as_ref()
                    .and_then(|_| unknown_origin(cluster, None));
                // Only a warning by default, because a running cluster already has the needed
                // object.
                Violation {
                    is_warning: !checker.context.rules.is_strict,
                    ..violation
                }
                .unless(doubt.as_deref())
            }));
        }
    }
    violations
}

/// `chain` starts with the actor that the cause waits for. Each waits for the next.
fn describe(cause: &Cause<'_>, chain: &[String]) -> String {
    let chain = match chain {
        [only] => format!("{only} itself"),
        _ => chain.join(", which waits for "),
    };
    let Some(need) = &cause.need else {
        return format!(
            "waits for {chain}. So neither becomes ready in a new cluster. Remove a `dependsOn`, \
             or do not wait for these objects."
        );
    };
    let (need, origin) = match need {
        Need::Definition { .. } => ("the definition of its kind".to_owned(), " from"),
        Need::Binding(user) => (format!("a role binding for `{user}`"), " from"),
        Need::Object(id)
            if chain.starts_with(&format!("{} {}/{},", id.kind, id.namespace, id.name)) =>
        {
            ("a ready".to_owned(), "")
        }
        Need::Object(id) => (id.to_string(), " from"),
    };
    format!(
        "needs {need}{origin} {chain}. So a new cluster never gets past it. Apply what it needs \
         with an earlier Kustomization. If that is created before Flux starts, pass its manifest \
         with `--vars FILE`."
    )
}

fn locate<'c>(
    checker: &Checker<'c>,
    cluster: &'c Cluster,
    actors: &Actors<'c>,
    cause: &Cause<'c>,
    message: String,
) -> Option<Violation<'c>> {
    let Cause {
        object,
        owner,
        path,
        ..
    } = cause;
    if let Some(owner) = owner {
        let applier = actors.all[*owner].built?;
        return Some(checker.violation(
            Subject {
                cluster,
                applier,
                object,
            },
            path,
            message,
        ));
    }
    let root = cluster
        .kustomizations
        .iter()
        .find(|one| one.object.id() == object.id())?;
    Some(Violation::of_applier(
        cluster,
        root,
        cluster.location.clone(),
        message,
    ))
}
