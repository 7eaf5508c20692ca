//! The phase `ready`: waits until each Kustomization has applied the pushed commit and is healthy.

use inferadb_terminal::error::Result;

use super::checks::Checked;
use super::flux::{NAMESPACE, next_step};
use super::{Phase, Run};
use crate::fleet::Cluster;
use crate::kubernetes::{Kubernetes, Object, kinds};
use crate::output::one_line;
use crate::progress::{Poll, Step, wait_until};

/// The name of the source, and of the Kustomization that creates the others.
const ROOT: &str = "flux-system";
const MESSAGE_LENGTH: usize = 300;

pub(super) async fn wait(
    run: &Run<'_>,
    cluster: &Cluster,
    kubernetes: &Kubernetes,
    checked: &Checked,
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
    let mut request = None;
    let fetch = async || {
        let Some(object) = kubernetes.get(source, Some(NAMESPACE), ROOT).await? else {
            return Ok(Poll::Pending(format!(
                "the {} does not exist yet",
                source.name
            )));
        };
        let revision = object.text("/status/artifact/revision").unwrap_or_default();
        let is_known = checked
            .git
            .commit
            .as_ref()
            .map_or(!run.includes(Phase::Flux), |commit| {
                revision.ends_with(commit)
            });
        // After a request, the revision is at least as new as the one that was checked.
        let is_fresh = request.is_some()
            && object.text("/status/lastHandledReconcileAt") == request.as_deref();
        if object.is_ready() && (is_known || is_fresh) {
            return Ok(Poll::Done(()));
        }
        if request.is_none() {
            request = Some(kubernetes.reconcile(source, NAMESPACE, ROOT).await?);
        }
        Ok(Poll::Pending(if object.is_ready() {
            "a newer revision exists".to_owned()
        } else {
            message(&object)
        }))
    };
    wait_until(&step, run.args.timeout, fetch)
        .await
        .map_err(|error| explain(source.name, error))?;
    drop(step);

    let mut done: Vec<String> = Vec::new();
    let mut next = Some(ROOT.to_owned());
    while let Some(name) = next {
        let step = Step::start(format!("Waiting for {name}"));
        let missing = missing_input(&name, checked);
        if missing.is_none() {
            let check = async || {
                let source = kubernetes.get(source, Some(NAMESPACE), ROOT).await?;
                state(
                    kubernetes,
                    &name,
                    source
                        .as_ref()
                        .and_then(|source| source.text("/status/artifact/revision")),
                )
                .await
            };
            wait_until(&step, run.args.timeout, check)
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
        next = first_in_order(&wait_until(&step, run.args.timeout, list).await?, &done);
        if let Some(missing) = missing {
            step.print(&format!("! {name} cannot become ready without {missing}"));
        } else {
            step.finish(format!("{name} is ready"));
        }
    }
    Ok(())
}

/// Returns what a Kustomization needs and the user has left out.
fn missing_input(name: &str, checked: &Checked) -> Option<String> {
    let secrets = &checked.secrets.left_out;
    match name {
        "operations" if !secrets.is_empty() => Some(format!("the secrets {}", secrets.join(", "))),
        "apps" if !checked.has_images => Some("the images".to_owned()),
        _ => None,
    }
}

/// Returns a Kustomization that is not done, if possible one whose dependencies are.
fn first_in_order(kustomizations: &[Object], done: &[String]) -> Option<String> {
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
    waiting
        .min_by_key(is_blocked)
        .map(|object| object.name().to_owned())
}

async fn state(kubernetes: &Kubernetes, name: &str, revision: Option<&str>) -> Result<Poll<()>> {
    let Some(object) = kubernetes
        .get(kinds::KUSTOMIZATION, Some(NAMESPACE), name)
        .await?
    else {
        return Ok(Poll::Pending("it does not exist yet".to_owned()));
    };
    let is_current = object.text("/spec/sourceRef/name") != Some(ROOT)
        || object.text("/status/lastAppliedRevision") == revision;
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
        .is_some_and(|ready| ready.status.is_none())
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
            if let Some((member, why)) =
                own.find_map(|member| Some((member, waits_for(kind, member)?)))
            {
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
        let [available, wanted] = ["/status/availableReplicas", "/spec/replicas"]
            .map(|field| object.number(field).unwrap_or_default());
        (available < wanted).then(|| format!("{available} of {wanted} pods are available"))
    } else if kind == kinds::FOUNDATIONDB_CLUSTER {
        (!object.is("/status/health/available"))
            .then(|| "the database is not available yet".to_owned())
    } else {
        // One that waits for another is not the cause.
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
