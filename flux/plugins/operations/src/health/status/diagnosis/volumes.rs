//! Claims whose volumes have not grown. Their owners, such as FoundationDB's operator, only ask for
//! the size. `apply` waits for each new error, so a larger volume is done once it has its capacity.

use inferadb_go_compat::built_in::parse_quantity;
use serde_json::Value as Json;

use super::subject;
use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::{Object, kinds};
use crate::health::status::model::{ClusterStatus, ProblemKind};
use crate::health::status::snapshot::Snapshot;

/// The admission policy `fdb-volume-size` copies this annotation into the request.
const WANTED_SIZE: &str = "inferadb.com/volume-size";

pub(super) fn diagnose(cluster: &Cluster, snapshot: &Snapshot, status: &mut ClusterStatus) {
    // Volumes on Docker are folders without a limit, and nothing enlarges their claims.
    if cluster.is_on_docker() {
        return;
    }
    for claim in snapshot.objects(kinds::VOLUME_CLAIM) {
        let Some(cause) = shortfall(claim) else {
            continue;
        };
        let subject = subject(kinds::VOLUME_CLAIM, claim);
        let pods = snapshot.objects(kinds::POD);
        // The file system only grows on a node, so the cloud's part is all that can be awaited.
        if claim.condition("FileSystemResizePending").is_some()
            && !pods.iter().any(|pod| mounts(pod, claim))
        {
            status.warning(subject, cause);
        } else {
            status.error(ProblemKind::Behind, subject, cause);
        }
    }
}

fn shortfall(claim: &Object) -> Option<String> {
    let capacity = &claim.0["status"]["capacity"]["storage"];
    let bytes = parse_quantity(capacity)?;
    let sizes = [
        &claim.0["spec"]["resources"]["requests"]["storage"],
        &claim.0["metadata"]["annotations"][WANTED_SIZE],
    ];
    let is_larger = |size: &&Json| parse_quantity(size).is_some_and(|size| size > bytes);
    let wanted = sizes.into_iter().find(is_larger)?;
    let conditions = claim.items("/status/conditions").iter();
    let mut messages = conditions.filter_map(|condition| condition["message"].as_str());
    let reason = messages.next_back().unwrap_or("its events say why");
    Some(format!(
        "its volume has {} instead of {}: {reason}",
        capacity.as_str()?,
        wanted.as_str()?
    ))
}

fn mounts(pod: &Object, claim: &Object) -> bool {
    let mut volumes = pod.items("/spec/volumes").iter();
    pod.namespace() == claim.namespace()
        && volumes.any(|volume| volume["persistentVolumeClaim"]["claimName"] == claim.name())
}
