//! Claims whose volumes have not grown. Their owners, such as FoundationDB's operator, only ask for
//! the size. `apply` waits for each new error, so a larger volume is done once it has its capacity.

use inferadb_go_compat::built_in::parse_quantity;

use super::subject;
use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::built_in::{Claim, Pod};
use crate::clients::kubernetes::kinds;
use crate::health::status::model::{ClusterStatus, ProblemKind};
use crate::health::status::snapshot::Snapshot;

/// The admission policy `fdb-volume-size` copies this annotation into the request.
const WANTED_SIZE: &str = "inferadb.com/volume-size";

pub(super) fn diagnose(cluster: &Cluster, snapshot: &Snapshot, status: &mut ClusterStatus) {
    // Volumes on Docker are folders without a limit, and nothing enlarges their claims.
    if cluster.is_on_docker() {
        return;
    }
    for claim in &snapshot.claims {
        let Some(cause) = shortfall(claim) else {
            continue;
        };
        let subject = subject(kinds::VOLUME_CLAIM, claim);
        // The file system only grows on a node, so the cloud's part is all that can be awaited.
        if claim.condition("FileSystemResizePending").is_some()
            && !snapshot.pods.iter().any(|pod| mounts(pod, claim))
        {
            status.warning(subject, cause);
        } else {
            status.error(ProblemKind::Behind, subject, cause);
        }
    }
}

fn shortfall(claim: &Claim) -> Option<String> {
    let bytes = |size: &str| parse_quantity(&size.into());
    let capacity = &claim.status.capacity.as_ref()?.get("storage")?.0;
    let actual = bytes(capacity)?;
    let requested = || {
        Some(
            &claim
                .spec
                .resources
                .as_ref()?
                .requests
                .as_ref()?
                .get("storage")?
                .0,
        )
    };
    let annotated = || claim.metadata.annotations.as_ref()?.get(WANTED_SIZE);
    let mut sizes = requested().into_iter().chain(annotated());
    let wanted = sizes.find(|size| bytes(size) > Some(actual))?;
    let conditions = claim.status.conditions.iter().flatten();
    let mut messages = conditions.filter_map(|condition| condition.message.as_deref());
    let reason = messages.next_back().unwrap_or("its events say why");
    Some(format!(
        "its volume has {capacity} instead of {wanted}: {reason}"
    ))
}

fn mounts(pod: &Pod, claim: &Claim) -> bool {
    let volumes = pod.spec.volumes.iter().flatten();
    let mut claims = volumes.filter_map(|volume| volume.persistent_volume_claim.as_ref());
    pod.namespace() == claim.namespace() && claims.any(|used| used.claim_name == claim.name())
}
