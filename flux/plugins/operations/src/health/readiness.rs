//! Waits until each Kustomization has applied the current artifact of its source, and is healthy.

use std::collections::BTreeMap;
use std::time::Duration;

use inferadb_terminal::error::Result;
use inferadb_terminal::output::print_message;

use crate::clients::certificates::issuance_problem;
use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::built_in::Workload;
use crate::clients::kubernetes::{Kubernetes, Object, kinds};
use crate::health::external_hosts::{Records, awaited_by};
use crate::health::status::PodWatch;
use crate::output::one_line;
use crate::output::progress::{Poll, Step, wait_until};

/// The name of the source, and of the Kustomization that creates the others.
const ROOT: &str = "flux-system";
const MESSAGE_LENGTH: usize = 300;
const NAMESPACE: &str = "flux-system";

/// What to wait for.
pub(crate) struct Expected<'a> {
    /// The commit to wait for. A later one also counts. With `None`, Flux is asked to fetch its
    /// source again.
    pub(crate) commit: Option<&'a str>,
    /// The Kustomizations that need not become ready, each with the reason.
    pub(crate) excused: BTreeMap<String, String>,
    /// For each Kustomization.
    pub(crate) timeout: Duration,
    pub(crate) records: Records<'a>,
}

/// Returns what to do if Flux does not become ready.
pub(crate) fn next_step(cluster: &Cluster) -> String {
    format!(
        "Run `flux inferadb status {}` to see why. Flux keeps trying, and this command resumes.",
        cluster.environment
    )
}

pub(crate) async fn wait(
    cluster: &Cluster,
    kubernetes: &Kubernetes,
    expected: &Expected<'_>,
) -> Result<()> {
    let source = if cluster.is_on_docker() {
        kinds::OCI_REPOSITORY
    } else {
        kinds::GIT_REPOSITORY
    };
    let explain = |name: &str, error: inferadb_terminal::error::Error| {
        error
            .context(format!("`{name}` in {} is not ready", cluster.name))
            .next(next_step(cluster))
    };
    let step = Step::start(format!(
        "Waiting for Flux in {} to fetch the repository",
        cluster.name
    ));
    let excused = expected.excused.keys().map(String::as_str).collect();
    let mut pods = PodWatch::new(cluster, kubernetes).except(excused);
    let mut request = None;
    let fetch = async || {
        let Some(object) = kubernetes.get(source, Some(NAMESPACE), ROOT).await? else {
            return Ok(Poll::Pending(format!(
                "the {} does not exist yet",
                source.name
            )));
        };
        let revision = object.text("/status/artifact/revision").unwrap_or_default();
        let is_known = expected
            .commit
            .is_some_and(|commit| revision.ends_with(commit));
        // Once Flux has handled our request, its revision is at least as new as the expected
        // commit.
        let is_fresh = request.is_some()
            && object.text("/status/lastHandledReconcileAt") == request.as_deref();
        if object.is_ready() && (is_known || is_fresh) {
            return Ok(Poll::Done(()));
        }
        if request.is_none() {
            request = Some(kubernetes.reconcile(source, NAMESPACE, ROOT).await?);
        }
        Ok(Poll::Pending(if object.is_ready() {
            "checking for a new revision".to_owned()
        } else {
            message(&object)
        }))
    };
    pods.wait_until(&step, expected.timeout, fetch)
        .await
        .map_err(|error| explain(source.name, error))?;
    drop(step);

    let mut done: Vec<String> = Vec::new();
    let mut next = Some(ROOT.to_owned());
    while let Some(name) = next {
        let step = Step::start(format!("Waiting for {name}"));
        let excuse = expected.excused.get(&name);
        if excuse.is_none() {
            let check = async || state(kubernetes, &name).await;
            pods.wait_until(&step, expected.timeout, check)
                .await
                .map_err(|error| explain(&name, error))?;
        }
        done.push(name.clone());
        let list = async || {
            kubernetes
                .list(kinds::KUSTOMIZATION, Some(NAMESPACE))
                .await
                .map(Poll::Done)
        };
        let layers = wait_until(&step, expected.timeout, list).await?;
        if let Some(excuse) = excuse {
            drop(step);
            print_message(&format!("! {name} {excuse}"));
        } else {
            step.finish(format!("{name} is ready"));
        }
        let first = first_in_order(&layers, &done);
        next = first.map(|layer| layer.name().to_owned());
        if first.and_then(awaited_by).is_some() {
            let mut held: Vec<&Object> = layers.iter().collect();
            held.retain(|it| awaited_by(it).is_some() && !expected.excused.contains_key(it.name()));
            Box::pin(
                expected
                    .records
                    .wait(cluster, kubernetes, held, expected.timeout),
            )
            .await?;
        }
    }
    Ok(())
}

/// Returns a Kustomization that is not done, if possible one whose dependencies are. Those that wait
/// for a DNS record come last, so that no client moves before the apps are ready.
fn first_in_order<'a>(kustomizations: &'a [Object], done: &[String]) -> Option<&'a Object> {
    let is_done = |name: &str| done.iter().any(|other| other == name);
    let waiting = kustomizations
        .iter()
        .filter(|object| !is_done(object.name()));
    let is_blocked = |object: &&Object| {
        object
            .items("/spec/dependsOn")
            .iter()
            .any(|it| !is_done(it["name"].as_str().unwrap_or_default()))
    };
    waiting.min_by_key(|object| (awaited_by(object).is_some(), is_blocked(object)))
}

async fn state(kubernetes: &Kubernetes, name: &str) -> Result<Poll<()>> {
    let Some(object) = kubernetes
        .get(kinds::KUSTOMIZATION, Some(NAMESPACE), name)
        .await?
    else {
        return Ok(Poll::Pending("it does not exist yet".to_owned()));
    };
    let mut is_current = true;
    if let Some(source) = kubernetes.source_of(&object).await? {
        // A source that cannot fetch a new release keeps the artifact of the old one.
        if !source.is_ready() {
            return Ok(Poll::Pending(format!(
                "its source `{}`: {}",
                source.name(),
                message(&source)
            )));
        }
        is_current =
            object.text("/status/lastAppliedRevision") == source.text("/status/artifact/revision");
    }
    if object.is_ready() {
        return Ok(if is_current {
            Poll::Done(())
        } else {
            Poll::Pending("the new revision is not applied yet".to_owned())
        });
    }
    // While its health checks run, a Kustomization does not say what they wait for.
    if object
        .condition("Ready")
        .is_some_and(|ready| ready.status.is_none() || ready.reason == "HealthCheckFailed")
    {
        for kind in [
            kinds::EXTERNAL_SECRET,
            kinds::CERTIFICATE,
            kinds::HELM_RELEASE,
            kinds::FOUNDATIONDB_CLUSTER,
            kinds::DEPLOYMENT,
        ] {
            let objects = kubernetes.list(kind, None).await?;
            let mut own = objects
                .iter()
                .filter(|member| member.label("kustomize.toolkit.fluxcd.io/name") == Some(name));
            if let Some((member, mut why)) =
                own.find_map(|member| Some((member, waits_for(kind, member)?)))
            {
                if kind == kinds::CERTIFICATE {
                    let challenges = kubernetes
                        .list(kinds::CHALLENGE, member.namespace())
                        .await?;
                    why = issuance_problem(member, &challenges).unwrap_or(why);
                }
                return Ok(Poll::Pending(format!(
                    "{} {}: {why}",
                    kind.name,
                    member.qualified_name()
                )));
            }
        }
    }
    Ok(Poll::Pending(message(&object)))
}

fn waits_for(kind: kinds::Kind, object: &Object) -> Option<String> {
    if kind == kinds::DEPLOYMENT {
        let status = match Workload::of(kind, object.clone()) {
            Ok(deployment) => deployment.status,
            Err(error) => return Some(error.problem().to_owned()),
        };
        let (available, wanted) = (status.available, status.desired);
        (available < wanted).then(|| format!("{available} of {wanted} pods are available"))
    } else if kind == kinds::FOUNDATIONDB_CLUSTER {
        (!object.is("/status/health/available"))
            .then(|| "the database is not available yet".to_owned())
    } else {
        // An object that only waits for a dependency is not the cause.
        let is_blocked = object
            .condition("Ready")
            .is_some_and(|ready| ready.reason == "DependencyNotReady");
        (!object.is_ready() && !is_blocked).then(|| message(object))
    }
}

fn message(object: &Object) -> String {
    object.condition("Ready").map_or_else(
        || "in progress".to_owned(),
        |ready| one_line(ready.message, MESSAGE_LENGTH),
    )
}
