//! The phase `flux`: installs flux-operator, and applies the cluster's `FluxInstance`, which syncs
//! everything else.

use std::io::Write as _;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use inferadb_fleet::release::REVISION;
use inferadb_terminal::error::{Error, ErrorKind, Result};
use serde_json::{Value as Json, json};

use super::git::Git;
use super::manifests::{instance, of_release, settings};
use super::run::{Phase, Run};
use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::{Kubernetes, Object, kinds};
use crate::clients::process::Program;
use crate::deployment::{Deployment, dev_registry};
use crate::health::readiness::next_step;
use crate::health::status::{EXPIRES, PodWatch};
use crate::output::duration::format_time;
use crate::output::progress::{Poll, Step, wait_until};
use crate::output::secret::Secret;
use crate::secrets::secret_store::GitStore;

pub(crate) const NAMESPACE: &str = "flux-system";
const OPERATOR: &str = "flux-operator";
const OPERATOR_SOURCE: &str = "flux/infrastructure/base/sources/flux-operator.yaml";
const OPERATOR_RELEASE: &str =
    "flux/infrastructure/base/controllers/flux-operator/helmrelease.yaml";
const TIMEOUT: Duration = Duration::from_mins(15);

/// Returns the age key that the user wants to give to the cluster. It is not `SOPS_AGE_KEY_FILE`,
/// which names the user's own keys.
pub(super) async fn age_key(run: &Run<'_>) -> Result<Option<Secret>> {
    let Some(path) = &run.options.age_key_file else {
        return Ok(None);
    };
    let key = tokio::fs::read(path).await.map(zeroize::Zeroizing::new);
    let key = key.and_then(|bytes| Ok(user_files::decode(&bytes)?));
    Ok(Some(
        key.map_err(|error| Error::file("read", path, error).next("Correct `--age-key-file`."))?
            .into(),
    ))
}

/// Fails if the Flux of a cluster syncs another folder. Changing that would prune what the cluster
/// runs.
pub(super) fn check_synced_path(run: &Run<'_>, cluster: &Cluster, running: &Object) -> Result<()> {
    let synced = running.text("/spec/sync/path").unwrap_or_default();
    if running.0["spec"]["sync"].is_null()
        || cluster
            .folder()
            .is_ok_and(|it| run.deployment.fleet.root.join(synced) == it)
    {
        return Ok(());
    }
    Err(Error::new(format!(
        "Flux in {} syncs `{synced}`, which is not the folder of that cluster",
        cluster.name
    ))
    .next("Nothing was changed. Check the cluster's name in `cluster.yaml`."))
}

/// Whether Flux reads the repository that the working tree names. Otherwise, it may never see the
/// commit that changed the URL.
fn has_same_url(running: &Object, instance: &Object) -> bool {
    running.text("/spec/sync/url") == instance.text("/spec/sync/url")
}

pub(crate) async fn install(
    run: &Run<'_>,
    cluster: &Cluster,
    kubernetes: &Kubernetes,
    git: &Git,
) -> Result<()> {
    let step = Step::start(format!("Installing Flux in {}", cluster.name));
    let instance = instance(cluster).await?;
    let get = async |kind, name| kubernetes.get(kind, Some(NAMESPACE), name).await;
    let running = wait_until(&step, TIMEOUT, async || {
        get(kinds::FLUX_INSTANCE, "flux").await.map(Poll::Done)
    })
    .await?;
    if let Some(running) = &running {
        check_synced_path(run, cluster, running)?;
    }
    let running = running.filter(|running| has_same_url(running, &instance));
    let moves_source = running.is_none();
    if let (Some(url), Some(tag), true) = (
        instance.text("/spec/sync/url"),
        instance.text("/spec/sync/ref"),
        cluster.is_on_docker(),
    ) {
        step.update("pushing the working tree");
        dev_registry::push(run.deployment, cluster, url, tag).await?;
    }
    // Once Flux manages the operator, this checkout may be older than what runs.
    let operator = get(kinds::DEPLOYMENT, OPERATOR).await?;
    if operator
        .as_ref()
        .and_then(|operator| operator.label("helm.toolkit.fluxcd.io/name"))
        .is_none()
    {
        step.update(OPERATOR);
        install_operator(run, cluster, kubernetes, operator).await?;
    }

    // Existing Secrets are only replaced with `--only`.
    let replaces = run.options.replaces_credentials;
    // Flux needs this Secret even if nothing is encrypted. An existing key stays by default,
    // because files may be encrypted for it.
    let age = get(kinds::SECRET, "sops-age").await?;
    match (age_key(run).await?, age) {
        (Some(key), age)
            if replaces
                || age
                    .as_ref()
                    .is_none_or(|age| age.secret_value("age.agekey").is_none()) =>
        {
            apply_secret(kubernetes, "sops-age", &[("age.agekey", key.expose())]).await?;
        }
        (None, None) => apply_secret(kubernetes, "sops-age", &[]).await?,
        _ => {}
    }
    if let (Some(name), Some(credentials)) =
        (instance.text("/spec/sync/pullSecret"), &git.credentials)
        && (running.is_none() || replaces || get(kinds::SECRET, name).await?.is_none())
    {
        let mut secret = secret(name, &credentials.secret_data());
        if let Some(time) = credentials
            .expiry(instance.required("/spec/sync/url")?)
            .await?
        {
            secret.0["metadata"]["annotations"] = json!({ EXPIRES: format_time(time) });
        }
        kubernetes.apply(kinds::SECRET, &secret).await?;
    }
    apply_store_key(run.deployment, kubernetes).await?;
    apply_address(run, cluster, kubernetes).await?;

    // These objects are part of the synced folder, so Flux manages them from then on.
    if running
        .as_ref()
        .is_none_or(|running| running.label("kustomize.toolkit.fluxcd.io/name").is_none())
    {
        for config_map in settings(cluster).await? {
            kubernetes.apply(kinds::CONFIG_MAP, &config_map).await?;
        }
        let apply = async || match kubernetes.apply(kinds::FLUX_INSTANCE, &instance).await {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(Poll::Pending(
                "the kind FluxInstance is not served yet".to_owned(),
            )),
            result => result.map(|_| Poll::Done(())),
        };
        wait_until(&step, TIMEOUT, apply).await?;
    }
    if !cluster.is_on_docker() && !run.deployment.region(cluster)?.drill {
        // The root Kustomization, and so the FluxInstance, waits for Terraform's source.
        let has_controller = async || {
            let controller = get(kinds::DEPLOYMENT, "source-controller").await?;
            let waiting = || Poll::Pending(format!("{OPERATOR} has not installed Flux yet"));
            Ok(controller.map_or_else(waiting, |_| Poll::Done(())))
        };
        let mut pods = PodWatch::new(cluster, kubernetes);
        let installed = pods.wait_until(&step, TIMEOUT, has_controller).await;
        installed.map_err(|error| error.next(next_step(cluster)))?;
        if moves_source || get(kinds::GIT_REPOSITORY, REVISION).await?.is_none() {
            Box::pin(run.deployment.move_revision(cluster)).await?;
        }
    }
    let is_ready = async || {
        let running = get(kinds::FLUX_INSTANCE, "flux").await?;
        Ok(
            match running
                .as_ref()
                .map(|running| (running.is_ready(), running.condition("Ready")))
            {
                Some((true, _)) => Poll::Done(()),
                Some((false, Some(ready))) => Poll::Pending(ready.message.to_owned()),
                _ => Poll::Pending(format!("{OPERATOR} has not started yet")),
            },
        )
    };
    PodWatch::new(cluster, kubernetes)
        .wait_until(&step, TIMEOUT, is_ready)
        .await
        .map_err(|error| error.next(next_step(cluster)))?;
    step.finish(format!(
        "Flux {} runs in {}",
        instance
            .text("/spec/distribution/version")
            .unwrap_or_default(),
        cluster.name
    ));
    Ok(())
}

/// Installs the release of the `HelmRelease` in Git, which Flux then adopts.
async fn install_operator(
    run: &Run<'_>,
    cluster: &Cluster,
    kubernetes: &Kubernetes,
    existing: Option<Object>,
) -> Result<()> {
    let deployment = run.deployment;
    // Helm cannot adopt a Deployment from the operator's plain manifests, because its selector
    // differs.
    if existing
        .is_some_and(|operator| operator.label("app.kubernetes.io/managed-by") != Some("Helm"))
    {
        kubernetes
            .delete(kinds::DEPLOYMENT, Some(NAMESPACE), OPERATOR)
            .await?;
    }
    // A killed Helm leaves its release pending, and later runs of Helm refuse to change it.
    for release in kubernetes.list(kinds::SECRET, Some(NAMESPACE)).await? {
        let is_pending = release
            .label("status")
            .is_some_and(|status| status.starts_with("pending-"));
        if is_pending
            && release.label("owner") == Some("helm")
            && release.label("name") == Some(OPERATOR)
        {
            kubernetes
                .delete(kinds::SECRET, Some(NAMESPACE), release.name())
                .await?;
        }
    }
    let source = of_release(deployment, cluster, OPERATOR_SOURCE).await?;
    let release = of_release(deployment, cluster, OPERATOR_RELEASE).await?;

    let folder = deployment.workspace.path();
    let mut kubeconfig = tempfile::NamedTempFile::new_in(folder)
        .map_err(|error| Error::file("write", folder, error))?;
    let credentials = deployment.provider.kubeconfig(cluster).await?;
    kubeconfig
        .write_all(credentials.expose().as_bytes())
        .map_err(|error| Error::file("write", folder, error))?;
    let url = source.required("/spec/url")?;
    let mirrored = deployment.settings().mirrored(url);
    let mut helm = Program::new("helm")
        .args([
            "upgrade",
            "--install",
            release.text("/spec/releaseName").unwrap_or(OPERATOR),
        ])
        .args([
            "--version",
            source.required("/spec/ref/tag")?,
            "--namespace",
            NAMESPACE,
            "--create-namespace",
        ])
        .args([
            "--values",
            "-",
            "--take-ownership",
            "--server-side=true",
            "--force-conflicts",
            "--kubeconfig",
        ])
        .arg(kubeconfig.path())
        .args(["--", mirrored.as_deref().unwrap_or(url)]);
    // These variables would point Helm to another cluster.
    let variables = std::env::vars_os().map(|(name, _)| name);
    for variable in variables
        .filter(|name| name == "HELM_DRIVER" || name.to_string_lossy().starts_with("HELM_KUBE"))
    {
        helm = helm.env(variable, "");
    }
    helm.input(release.0["spec"]["values"].to_string().into())
        .timeout(TIMEOUT)
        .output()
        .await
        .map(drop)
}

fn secret(name: &str, values: &[(&str, &str)]) -> Object {
    let data: Json = values
        .iter()
        .map(|(key, value)| (*key, STANDARD.encode(value)))
        .collect();
    let metadata = json!({ "name": name, "namespace": NAMESPACE });
    Object(json!({ "apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": data }))
}

async fn apply_secret(kubernetes: &Kubernetes, name: &str, values: &[(&str, &str)]) -> Result<()> {
    let secret = secret(name, values);
    kubernetes.apply(kinds::SECRET, &secret).await.map(drop)
}

/// Gives Flux the key for the secrets in Git. That key changes when a person loses access.
pub(crate) async fn apply_store_key(
    deployment: &Deployment,
    kubernetes: &Kubernetes,
) -> Result<()> {
    if deployment.environment.secrets_folder().is_none() {
        return Ok(());
    }
    let store = GitStore::new(&deployment.fleet.root, deployment.name());
    let key = store.cluster_key().await?.ok_or_else(|| {
        Error::new(format!("{} has no secrets yet", deployment.name()))
            .next("Run the command without `--only`.")
    })?;
    apply_secret(
        kubernetes,
        "secret-store-key",
        &[("age.agekey", key.expose())],
    )
    .await
}

/// Gives the cluster its public name if the environment has no domain. That name is then the load
/// balancer's, which only Terraform knows.
async fn apply_address(run: &Run<'_>, cluster: &Cluster, kubernetes: &Kubernetes) -> Result<()> {
    let deployment = run.deployment;
    if deployment.is_on_docker() || deployment.domain().is_some() {
        return Ok(());
    }
    let terraform = if run.includes(Phase::Infrastructure) {
        deployment.region_root(cluster)?
    } else {
        deployment.initialized_root(cluster).await?
    };
    let address = terraform.output("cluster_address").await?;
    let data = address.as_object().ok_or_else(|| {
        Error::new(format!("Terraform has no address for {}", cluster.name))
            .next("Run the command without `--only`.")
    })?;
    let metadata = json!({ "name": "cluster-address", "namespace": NAMESPACE, "labels": { "reconcile.fluxcd.io/watch": "Enabled" } });
    let config_map =
        json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data });
    kubernetes
        .apply(kinds::CONFIG_MAP, &Object(config_map))
        .await
        .map(drop)
}
