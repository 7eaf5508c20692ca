//! Checks that the clusters can pull the database's agent. Without it, the heartbeat, the gate and
//! the backups stop as soon as their pods are replaced.

use std::collections::BTreeSet;

use inferadb_environment::Image;
use inferadb_terminal::error::{Error, ErrorKind, Result};
use inferadb_terminal::output::print_warning;

use crate::clients::inventory::Cluster;
use crate::clients::process::blocking;
use crate::clients::remote::ImageRepository;
use crate::deployment::Deployment;

/// Only warns if the registry does not answer, because that must not stop a region's rebuild.
pub(crate) async fn check(deployment: &Deployment, clusters: &[&Cluster]) -> Result<()> {
    if !deployment.settings().has_database() {
        return Ok(());
    }
    let mut images = BTreeSet::new();
    for cluster in clusters {
        let region = deployment.region(cluster)?;
        let Image { name, tag, .. } = deployment.environment.agent_image(region);
        images.insert((name, tag));
    }
    for (name, tag) in images {
        let image = format!("{name}:{tag}");
        // Docker builds for the user's own processor by default, which only suits dev.
        let architecture = if deployment.is_on_docker() {
            ""
        } else {
            " ARCHITECTURE=amd64"
        };
        let build = format!("make agent-image REPOSITORY=REPOSITORY TAG={tag}{architecture}");
        let mirror = deployment.settings().mirrored(&name);
        let found = blocking(move || ImageRepository::find(&name, &tag, mirror.as_deref(), None));
        match found.await {
            Ok(Some(_)) => {}
            Ok(None) => {
                let problem =
                    format!("the database's agent {image} does not exist or is not public");
                return Err(Error::new(problem).next(format!(
                    "Nothing was changed. In a clone of the release, run `{build}`. Then run \
                     `flux inferadb init {} --set agent_repository=REPOSITORY`.",
                    deployment.name()
                )));
            }
            Err(error) if error.kind() == ErrorKind::Unreachable => {
                print_warning(&format!("cannot check {image}: {}", error.problem()));
            }
            Err(error) => return Err(error),
        }
    }
    Ok(())
}
