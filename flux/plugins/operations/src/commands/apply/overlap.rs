//! What an ordered change needs outside of Terraform and Flux, while two values are in use.

use std::time::Duration;

use inferadb_environment::Overlap;
use inferadb_terminal::error::Result;

use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::Kubernetes;
use crate::clients::kubernetes::built_in::Workload;
use crate::deployment::Deployment;
use crate::deployment::dns_record::DnsRecord;
use crate::health::status::PodWatch;
use crate::output::progress::{Poll, Step};

/// Creates the record with the name in the file, if the home's record belongs to no root module.
pub(super) async fn create_record(deployment: &Deployment) -> Result<()> {
    let name = &deployment.settings().dns_record;
    match DnsRecord::named(deployment.fleet.active(deployment.name())?, name) {
        Some(record) => record.create(&deployment.provider).await,
        None => Ok(()),
    }
}

/// Deletes the records with the other names. They belong to the active region.
pub(super) async fn delete_records(
    deployment: &Deployment,
    cluster: &Cluster,
    overlap: &Overlap,
) -> Result<()> {
    for name in overlap.dns_record.iter().filter(|_| !cluster.is_standby()) {
        if let Some(record) = DnsRecord::named(cluster, name) {
            record.delete(&deployment.provider).await?;
        }
    }
    Ok(())
}

/// Waits until no workload needs an image that only the overlap allows. A Deployment without pods
/// counts, because a failover would start it.
pub(super) async fn wait_for_images(
    deployment: &Deployment,
    cluster: &Cluster,
    overlap: &Overlap,
    timeout: Duration,
) -> Result<()> {
    if overlap.image_repository.is_empty() {
        return Ok(());
    }
    let settings = deployment.settings();
    let allowed: Vec<&String> = settings
        .app_registries()
        .chain(&settings.image_repository)
        .collect();
    let is_in = |image: &str, repository: &String| image.starts_with(&format!("{repository}/"));
    let is_old = |image: &&str| {
        overlap.image_repository.iter().any(|old| is_in(image, old))
            && !allowed.iter().any(|new| is_in(image, new))
    };
    let api = Kubernetes::connect(cluster).await?;
    let step = Step::start(format!("Waiting until {} uses no old image", cluster.name));
    let mut pods = PodWatch::new(cluster, &api);
    pods.wait_until(&step, timeout, async || {
        for kind in Workload::KINDS {
            for object in api.list(kind, None).await? {
                let workload = Workload::of(kind, object)?;
                let mut images = workload
                    .containers()
                    .filter_map(|container| container.image.as_deref());
                if let Some(image) = images.find(is_old) {
                    let name = workload.qualified_name();
                    return Ok(Poll::Pending(format!("{} {name} uses {image}", kind.name)));
                }
            }
        }
        Ok(Poll::Done(()))
    })
    .await
}
