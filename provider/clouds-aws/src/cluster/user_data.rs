//! User data in EC2's encoding: gzip, which Talos supports, then base64.
//!
//! `ReadOnlyAccess` can read user data. So the user data of a machine that boots with a temporary
//! config is a secret instead, in a folder below the secret of its cluster.

use std::collections::BTreeSet;
use std::io::{Read, Write};

use aws_sdk_ec2::types::InstanceAttributeName;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use clouds::{
    AnchorResource, ClusterRef, Error, Machine, MachineRole, MachineSpec, MachineStatus,
    ResourceKind, Result, Scope, SecretApi, TEMPORARY_CONFIG, UserDataTooLarge,
};
use flate2::read::GzDecoder;
use flate2::{Compression, GzBuilder};
use zeroize::Zeroizing;

use super::instances;
use crate::call::Api;
use crate::client::Aws;
use crate::inventory::{CACHED, FRESH};
use crate::{anchors, cluster_secrets, naming, tags};

/// Hop limit of the metadata service, which keeps pods from reading the user data.
pub(crate) const METADATA_HOP_LIMIT: i32 = 1;

/// EC2's limit before base64 (EC2 user guide, "User data").
const LIMIT: usize = 16 * 1024;
/// Maximum size after decompression. No machine config is larger.
const MAX_DECOMPRESSED_SIZE: u64 = 4 * 1024 * 1024;
/// First bytes of gzip data.
const GZIP: &[u8] = &[0x1f, 0x8b];

/// Compresses user data. The output has no time stamp, because EC2 accepts a client token again
/// only with the same user data.
pub(crate) fn compress(data: &[u8]) -> std::result::Result<Zeroizing<Vec<u8>>, UserDataTooLarge> {
    let mut encoder = GzBuilder::new()
        .mtime(0)
        .write(Vec::new(), Compression::best());
    // Writing to memory does not fail.
    let compressed = encoder
        .write_all(data)
        .and_then(|()| encoder.finish())
        .map(Zeroizing::new);
    match compressed {
        Ok(compressed) if compressed.len() <= LIMIT => Ok(compressed),
        Ok(compressed) => Err(UserDataTooLarge {
            size: compressed.len(),
            limit: LIMIT,
        }),
        Err(_) => Err(UserDataTooLarge {
            size: data.len(),
            limit: LIMIT,
        }),
    }
}

/// Encodes compressed user data as `RunInstances` requires.
pub(crate) fn base64(compressed: &[u8]) -> String {
    STANDARD.encode(compressed)
}

pub(super) fn decode(machine: &str, text: &str) -> Result<Zeroizing<Vec<u8>>> {
    let invalid = |message: String| Error::Api {
        operation: "ec2:DescribeInstanceAttribute",
        object: format!("the user data of `{machine}`"),
        code: String::new(),
        message,
    };
    let decoded = Zeroizing::new(
        STANDARD
            .decode(text.trim())
            .map_err(|error| invalid(error.to_string()))?,
    );
    if !decoded.starts_with(GZIP) {
        return Ok(decoded);
    }
    let mut data = Zeroizing::new(Vec::with_capacity(decoded.len() * 8));
    GzDecoder::new(decoded.as_slice())
        .take(MAX_DECOMPRESSED_SIZE)
        .read_to_end(&mut data)
        .map_err(|error| invalid(format!("it cannot be decompressed: {error}")))?;
    Ok(data)
}

fn folder(scope: &Scope, cluster: &str, anchor_id: &str) -> String {
    format!("{}/", cluster_secrets::name(scope, cluster, anchor_id))
}

/// Returns the name of a machine's copy. A node's replacement overwrites the copy only if it has
/// the same secrets, so a rotation of the CAs loses none.
fn copy_name(folder: &str, node: &str, bundle_fingerprint: &str) -> String {
    let secrets = naming::digest(&[bundle_fingerprint], 8);
    format!("{folder}{node}-{secrets}")
}

/// Stores the user data of a machine that will boot with a temporary config.
pub(super) async fn store_if_withheld(
    aws: &Aws,
    cluster: &ClusterRef,
    spec: &MachineSpec,
) -> Result<()> {
    if spec.temporary_config.is_none() {
        return Ok(());
    }
    let folder = folder(&cluster.scope, &cluster.name, &cluster.anchor_id);
    let name = copy_name(&folder, &spec.name(), &spec.bundle_fingerprint);
    let compressed = compress(&spec.user_data).map_err(|error| Error::Failed {
        operation: "secretsmanager:CreateSecret",
        object: format!("secret `{name}`"),
        message: error.to_string(),
    })?;
    let user_tags = tags::user_tags(&spec.tags);
    let tags = tags::of_cluster(&cluster.scope, &cluster.name, &name, &user_tags);
    cluster_secrets::write(aws, &name, tags, &Zeroizing::new(base64(&compressed))).await
}

/// Deletes the copies of a cluster, except those of the machines that `keeps` selects.
pub(crate) async fn delete_copies(
    aws: &Aws,
    cluster: &AnchorResource,
    keeps: fn(&Machine) -> bool,
) -> Result<()> {
    let AnchorResource { scope, name, .. } = cluster;
    let folder = &folder(scope, name, &cluster.id);
    // Only the list has a copy whose machine a killed apply never created. But it can lag by
    // minutes, and it needs a permission that Terraform's role may lack.
    let listed = match aws.list_secrets(folder).await {
        Err(Error::Denied { .. }) => Vec::new(),
        other => other?,
    };
    let instances = instances::of_cluster(aws, &cluster.id, scope, name, FRESH).await?;
    let names = |is_selected: fn(&Machine) -> bool| -> BTreeSet<String> {
        let machines = instances.machines.iter();
        machines
            .filter(|machine| machine.role == MachineRole::ControlPlane && is_selected(machine))
            .map(|machine| copy_name(folder, &machine.name(), &machine.bundle_fingerprint))
            .collect()
    };
    let mut all = names(|_| true);
    all.extend(listed.into_iter().map(|secret| secret.name));
    for unused in all.difference(&names(keeps)) {
        cluster_secrets::delete(aws, unused).await?;
    }
    Ok(())
}

/// Deletes the copies whose machines are gone.
pub(crate) async fn delete_unused_copies(aws: &Aws, anchor_id: &str) -> Result<()> {
    let anchor = anchors::find(aws, ResourceKind::Cluster, anchor_id, CACHED).await?;
    let Some(anchor) = anchor.filter(cluster_secrets::are_stored) else {
        return Ok(());
    };
    delete_copies(aws, &anchor, |machine| {
        machine.status != MachineStatus::Terminated
    })
    .await
}

/// Returns the decoded user data of an instance, or its copy if it has a temporary config.
pub(crate) async fn read(aws: &Aws, id: &str) -> Result<Option<Zeroizing<Vec<u8>>>> {
    match read_attribute(aws, id).await? {
        Some(data) if data.starts_with(TEMPORARY_CONFIG.as_bytes()) => read_copy(aws, id).await,
        other => Ok(other),
    }
}

async fn read_copy(aws: &Aws, id: &str) -> Result<Option<Zeroizing<Vec<u8>>>> {
    for cluster in anchors::clusters(aws, CACHED).await? {
        let AnchorResource { scope, name, .. } = &cluster;
        let instances = instances::of_cluster(aws, &cluster.id, scope, name, CACHED).await?;
        if let Some(machine) = instances.machines.iter().find(|machine| machine.id == id) {
            let folder = folder(scope, name, &cluster.id);
            let name = copy_name(&folder, &machine.name(), &machine.bundle_fingerprint);
            let copy = cluster_secrets::read(aws, &name).await?;
            return copy.map(|text| decode(id, &text)).transpose();
        }
    }
    Ok(None)
}

async fn read_attribute(aws: &Aws, machine: &str) -> Result<Option<Zeroizing<Vec<u8>>>> {
    let client = &aws.clients().ec2;
    let answer = aws
        .call(
            Api::Ec2,
            "ec2:DescribeInstanceAttribute",
            format!("the user data of `{machine}`"),
        )
        .send(|| {
            let request = client.describe_instance_attribute().instance_id(machine);
            request.attribute(InstanceAttributeName::UserData).send()
        })
        .await?;
    match answer.user_data().and_then(|data| data.value()) {
        Some(text) if !text.is_empty() => decode(machine, text).map(Some),
        _ => Ok(None),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn reports_the_size_of_too_large_user_data() {
        let noise: Vec<u8> = (0..40_000u32)
            .flat_map(|n| crate::naming::digest(&[&n.to_string()], 2).into_bytes())
            .collect();
        let error = compress(&noise).unwrap_err();
        assert_eq!(error.limit, 16_384);
        assert!(error.size > 16_384);
    }

    #[test]
    fn compression_is_deterministic() {
        assert_eq!(
            *compress(b"machine: {}").unwrap(),
            *compress(b"machine: {}").unwrap()
        );
    }

    proptest! {
        #[test]
        fn survives_a_round_trip(data in proptest::collection::vec(any::<u8>(), 0..2000)) {
            let text = base64(&compress(&data).unwrap());
            prop_assert_eq!(&*decode("i-1", &text).unwrap(), &data);
        }
    }
}
