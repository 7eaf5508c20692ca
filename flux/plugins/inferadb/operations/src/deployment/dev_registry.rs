//! Dev's Flux reads the working tree instead of Git: an OCI artifact in a registry container on the cluster's network.

use std::net::Ipv4Addr;

use super::Deployment;
use crate::error::{Error, Result};
use crate::fleet::Cluster;
use crate::process::Program;

const REGISTRY_VERSION: &str = "3.1.2";
const PORT_VARIABLE: &str = "DEV_REGISTRY_PORT";

fn docker(command: &str) -> Program {
    Program::new("docker").arg(command)
}

fn container(deployment: &Deployment) -> String {
    format!("inferadb-{}-registry", deployment.name())
}

/// Starts the registry at the address in `url`, and pushes `flux/` with its uncommitted changes.
pub(crate) async fn push(deployment: &Deployment, cluster: &Cluster, url: &str, tag: &str) -> Result<()> {
    let invalid = |problem: String| {
        Error::new(problem).next(format!("Set `url` in the FluxInstance of {} to an address near the end of its network.", cluster.name))
    };
    let parts = url.strip_prefix("oci://").and_then(|rest| rest.split_once(":5000/"));
    let (address, path) = parts
        .and_then(|(host, path)| Some((host.parse::<Ipv4Addr>().ok()?, path)))
        .ok_or_else(|| invalid(format!("`{url}` does not have the format oci://ADDRESS:5000/PATH")))?;
    let block = deployment.environment.variable("regions")[&cluster.region]["cidr_block"].as_str().unwrap_or_default();
    if !block.parse::<ipnet::Ipv4Net>().is_ok_and(|block| block.contains(&address)) {
        return Err(invalid(format!("the registry's address {address} is outside the cluster's network {block}")));
    }

    let port = std::env::var(PORT_VARIABLE).unwrap_or_else(|_| "5050".to_owned());
    let (name, label) = (container(deployment), format!("inferadb.com/dev-registry={address},{port},{REGISTRY_VERSION}"));
    let filters = [format!("--filter=name=^{name}$"), format!("--filter=label={label}")];
    if docker("ps").arg("--quiet").args(filters).output().await?.expose().is_empty() {
        delete(deployment).await?;
        let network = format!("inferadb.{}.{}", cluster.environment, cluster.region);
        let run = docker("run").args(["--detach", "--name", &name, "--label", &label, "--restart", "unless-stopped"]);
        let run = run.args(["--network", &network, "--ip", &address.to_string(), "--publish", &format!("127.0.0.1:{port}:5000")]);
        run.arg(format!("registry:{REGISTRY_VERSION}"))
            .output()
            .await
            .map_err(|error| error.next(format!("If port {port} is in use, set `{PORT_VARIABLE}`.")))?;
    }

    // Only `flux/` may be in the artifact: the rest of the checkout has states and credentials.
    let root = &deployment.fleet.root;
    let artifact = tempfile::tempdir_in(deployment.workspace.path()).map_err(|error| Error::file("write", root, error))?;
    let git = |command: &str| Program::new("git").arg(command).current_dir(root);
    let files = git("ls-files").args(["-z", "--cached", "--others", "--exclude-standard", "flux", ":!flux/plugins", ":!*.md"]);
    for file in files.output().await?.expose().split_terminator('\0') {
        let (source, target) = (root.join(file), artifact.path().join(file));
        if tokio::fs::symlink_metadata(&source).await.is_ok_and(|metadata| metadata.is_file()) {
            let failed = |error| Error::file("copy", &source, error);
            tokio::fs::create_dir_all(target.parent().unwrap_or(&target)).await.map_err(failed)?;
            tokio::fs::copy(&source, target).await.map_err(failed)?;
        }
    }
    let revision = format!("{tag}@sha1:{}", git("rev-parse").arg("HEAD").output().await?.expose().trim());
    let push = Program::new("flux").args(["push", "artifact", &format!("oci://127.0.0.1:{port}/{path}:{tag}"), "--insecure-registry"]);
    // The same files give the same digest, so that Flux has nothing to do.
    push.args(["--reproducible", "--source", "working-tree", "--revision", &revision, "--path"]).arg(artifact.path()).output().await.map(drop)
}

/// Deletes the registry. A network can only be deleted when no container uses it.
pub(crate) async fn delete(deployment: &Deployment) -> Result<()> {
    delete_matching("container", &format!("name=^{}$", container(deployment))).await
}

/// Deletes what a killed apply has left outside the state.
pub(crate) async fn delete_leftovers(deployment: &Deployment) -> Result<()> {
    for kind in ["container", "volume", "network"] {
        delete_matching(kind, &format!("label=inferadb.com/environment={}", deployment.name())).await?;
    }
    Ok(())
}

async fn delete_matching(kind: &str, filter: &str) -> Result<()> {
    let (list, delete): (&[&str], &[&str]) = if kind == "container" { (&["--all"], &["--force", "--volumes"]) } else { (&[], &[]) };
    let ids = docker(kind).args(["ls", "--quiet", "--filter", filter]).args(list).output().await?;
    if ids.expose().is_empty() {
        return Ok(());
    }
    docker(kind).arg("rm").args(delete).args(ids.expose().lines()).output().await.map(drop)
}
