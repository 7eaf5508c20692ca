//! The parts of a bundle that need no Kubernetes API: this machine's, the cloud's and Talos'.

use std::path::{Path, PathBuf};

use inferadb_terminal::error::{Error, Result};
use provider_requests::account::DescribeAccount;
use provider_requests::cluster::{Inspect, Inspection};
use serde_json::json;

use super::contents::Collector;
use crate::clients::inventory::Cluster;
use crate::clients::provider::Provider;
use crate::log::transcript_folder;
use crate::phases::prerequisites;

/// How many of the newest transcripts are included.
const TRANSCRIPTS: usize = 10;

/// Adds the versions, the transcripts, and what Terraform has printed for this cluster.
pub(super) async fn add_local(collector: &mut Collector<'_>, root: &Path, cluster: &Cluster) {
    let programs = [
        prerequisites::provider().await,
        prerequisites::terraform().await,
    ];
    let programs = programs.map(|it| it.unwrap_or_else(|error| error.problem().to_owned()));
    let versions = format!(
        "plugin {} on {} {}\n{}\n",
        env!("CARGO_PKG_VERSION"),
        std::env::consts::OS,
        std::env::consts::ARCH,
        programs.join("\n")
    );
    collector
        .add_text("versions.txt".to_owned(), &versions)
        .await;

    let work = root.join(".inferadb").join(&cluster.environment);
    let terraform =
        ["journal", "provider.log"].map(|it| work.join(format!("{}.{it}", cluster.name)));
    let mut files: Vec<_> = terraform.map(|path| ("terraform", path)).into();
    match transcripts().await {
        Ok(paths) => files.extend(paths.into_iter().map(|path| ("transcripts", path))),
        Err(error) => collector.miss("transcripts", &error),
    }
    for (folder, path) in files {
        let name = format!(
            "{folder}/{}",
            path.file_name().unwrap_or_default().display()
        );
        match tokio::fs::read(&path).await {
            Ok(text) => {
                collector
                    .add_text(name, &String::from_utf8_lossy(&text))
                    .await;
            }
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
            Err(error) => collector.miss(&name, &Error::file("read", &path, error)),
        }
    }
}

async fn transcripts() -> Result<Vec<PathBuf>> {
    let folder = transcript_folder()?;
    let failed = |error| Error::file("read", &folder, error);
    let mut entries = match tokio::fs::read_dir(&folder).await {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries.map_err(failed)?,
    };
    let mut paths = Vec::new();
    while let Some(entry) = entries.next_entry().await.map_err(failed)? {
        paths.push(entry.path());
    }
    // The names start with the time.
    paths.sort();
    Ok(paths.split_off(paths.len().saturating_sub(TRANSCRIPTS)))
}

/// Returns the environment's resources in the cloud, and what Talos says about the cluster.
pub(super) async fn inspect(cluster: &Cluster, lines: u32) -> Result<Inspection> {
    let provider = Provider::locate()?.for_cluster(cluster);
    let request = DescribeAccount {
        environment: Some(cluster.environment.clone()),
        ..DescribeAccount::default()
    };
    let (account, nodes) = tokio::join!(
        provider.ask(cluster.location(), request),
        provider.ask(cluster.id(), Inspect { lines }),
    );
    let mut inspection = nodes.unwrap_or_else(|error| Inspection {
        missing: vec![format!("nodes: {}", error.problem())],
        ..Inspection::default()
    });
    match account {
        Ok(account) => {
            let resources = format!("{:#}\n", json!(account.resources));
            inspection
                .files
                .insert("resources.json".to_owned(), resources);
        }
        Err(error) => inspection
            .missing
            .push(format!("resources.json: {}", error.problem())),
    }
    Ok(inspection)
}
