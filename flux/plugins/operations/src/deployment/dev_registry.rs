//! Dev's Flux reads the working tree instead of Git: an OCI artifact in a registry container on the
//! cluster's network.

use std::net::Ipv4Addr;

use clouds::docker::images::{CACHE_VOLUME, REGISTRY};
use inferadb_terminal::error::{Error, Result};

use super::Deployment;
use crate::clients::inventory::Cluster;
use crate::clients::process::Program;

/// The kinds of Docker objects, in the order of their deletion.
const KINDS: [&str; 3] = ["container", "volume", "network"];

fn docker(command: &str) -> Program {
    Program::new("docker").arg(command)
}

fn container(deployment: &Deployment) -> String {
    format!("inferadb-{}-registry", deployment.name())
}

/// Returns the registry's image, which also has a shell.
pub(crate) fn image(deployment: &Deployment) -> String {
    let mirrored = deployment.settings().mirrored(REGISTRY);
    mirrored.unwrap_or_else(|| REGISTRY.to_owned())
}

/// Starts the registry at the address in `url`, and pushes `flux/` with its uncommitted changes.
pub(crate) async fn push(
    deployment: &Deployment,
    cluster: &Cluster,
    url: &str,
    tag: &str,
) -> Result<()> {
    let invalid = |problem: String| {
        Error::new(problem).next(format!(
            "Set `url` in the FluxInstance of {} to an address near the end of its network.",
            cluster.name
        ))
    };
    let parts = url
        .strip_prefix("oci://")
        .and_then(|rest| rest.split_once(":5000/"));
    let (address, path) = parts
        .and_then(|(host, path)| Some((host.parse::<Ipv4Addr>().ok()?, path)))
        .ok_or_else(|| {
            invalid(format!(
                "`{url}` does not have the format oci://ADDRESS:5000/PATH"
            ))
        })?;
    let block = deployment.region(cluster)?.cidr_block;
    if !block.contains(&address) {
        return Err(invalid(format!(
            "the registry's address {address} is outside the cluster's network {block}"
        )));
    }

    let image = image(deployment);
    let name = container(deployment);
    let label = format!("inferadb.com/dev-registry={address},{image}");
    let filters = [
        format!("--filter=name=^{name}$"),
        format!("--filter=label={label}"),
    ];
    if docker("ps")
        .arg("--quiet")
        .args(filters)
        .output()
        .await?
        .expose()
        .is_empty()
    {
        delete(deployment).await?;
        let network = cluster.network_name();
        let run = docker("run").args([
            "--detach",
            "--name",
            &name,
            "--label",
            &label,
            "--restart",
            "unless-stopped",
        ]);
        let run = run.args([
            "--network",
            &network,
            "--ip",
            &address.to_string(),
            "--publish",
            "127.0.0.1::5000",
        ]);
        run.arg(image).output().await?;
    }
    // Docker chooses a free port at each start.
    let published = docker("port").args([&name, "5000"]).output().await?;
    let published = published.expose().trim();

    // Only manifests may be in the artifact: the rest of the checkout has states and credentials.
    let root = &deployment.fleet.root;
    let artifact = tempfile::tempdir_in(deployment.workspace.path())
        .map_err(|error| Error::file("write", root, error))?;
    let files = Program::git(root, "ls-files").args([
        "-z",
        "--cached",
        "--others",
        "--exclude-standard",
        "apps",
        "flux",
        ":!flux/plugins",
        ":!*.md",
    ]);
    for file in files.output().await?.expose().split_terminator('\0') {
        let source = root.join(file);
        let target = artifact.path().join(file);
        if tokio::fs::symlink_metadata(&source)
            .await
            .is_ok_and(|metadata| metadata.is_file())
        {
            let failed = |error| Error::file("copy", &source, error);
            tokio::fs::create_dir_all(target.parent().unwrap_or(&target))
                .await
                .map_err(failed)?;
            tokio::fs::copy(&source, target).await.map_err(failed)?;
        }
    }
    let push = Program::new("flux").args([
        "push",
        "artifact",
        &format!("oci://{published}/{path}:{tag}"),
        "--insecure-registry",
    ]);
    // The same files give the same digest, so that Flux has nothing to do. The revision names no
    // commit: the files need not be committed, and a new repository has none.
    push.args([
        "--reproducible",
        "--source",
        "working-tree",
        "--revision",
        tag,
        "--path",
    ])
    .arg(artifact.path())
    .output()
    .await
    .map(drop)
}

/// Deletes the registry. A network can only be deleted when no container uses it.
pub(crate) async fn delete(deployment: &Deployment) -> Result<()> {
    delete_matching(
        "container",
        &[format!("--filter=name=^{}$", container(deployment))],
    )
    .await
}

/// Returns whether Docker has objects of the environment. A killed apply leaves some outside the
/// state.
pub(crate) async fn has_leftovers(deployment: &Deployment) -> Result<bool> {
    for kind in KINDS {
        if !list(kind, &own_label(deployment)).await?.is_empty() {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns how to delete the cached images, if there are any.
pub(crate) async fn cache_advice() -> Result<Option<String>> {
    let volumes = list("volume", &[format!("--filter=name=^{CACHE_VOLUME}$")]).await?;
    Ok(volumes.first().map(|volume| {
        format!("Docker keeps the cached images. To delete them, run `docker volume rm {volume}`.")
    }))
}

/// Deletes all objects of the environment.
pub(crate) async fn delete_leftovers(deployment: &Deployment) -> Result<()> {
    for kind in KINDS {
        delete_matching(kind, &own_label(deployment)).await?;
    }
    Ok(())
}

fn own_label(deployment: &Deployment) -> Vec<String> {
    vec![
        format!(
            "--filter=label=inferadb.com/environment={}",
            deployment.name()
        ),
        "--filter=label=inferadb.com/region=local".to_owned(),
    ]
}

async fn list(kind: &str, filters: &[String]) -> Result<Vec<String>> {
    // Without the CLI, no registry was started. `destroy` then lists what the provider finds.
    if inferadb_terminal::process::find_on_path("docker").is_none() {
        return Ok(Vec::new());
    }
    let ids = docker(kind)
        .args(["ls", "--quiet"])
        .args(filters)
        .args((kind == "container").then_some("--all"))
        .output()
        .await?;
    Ok(ids.expose().lines().map(str::to_owned).collect())
}

async fn delete_matching(kind: &str, filters: &[String]) -> Result<()> {
    let ids = list(kind, filters).await?;
    if ids.is_empty() {
        return Ok(());
    }
    let options: &[&str] = if kind == "container" {
        &["--force", "--volumes"]
    } else {
        &[]
    };
    docker(kind)
        .arg("rm")
        .args(options)
        .args(ids)
        .output()
        .await
        .map(drop)
}
