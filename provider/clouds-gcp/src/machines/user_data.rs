//! The secret of each single instance, which has two purposes.
//!
//! It is created first, and so reserves the name of the instance: a resumed apply uses that name
//! again, even if no list shows the instance yet. It also has the user data, because every viewer of
//! a project can read the metadata of its instances: from the start if the instance boots with a
//! temporary config, and otherwise once the node is healthy.

use clouds::tags::Tags;
use clouds::{MachineSpec, Result, TEMPORARY_CONFIG, UserDataApi, UserDataTooLarge};
use clouds_macros::async_trait;
use futures_util::future::try_join_all;
use google_cloud_compute_v1::model::Instance;
use zeroize::Zeroizing;

use super::node;
use super::template::{SECRET_CLUSTER, SECRET_PREFIX, USER_DATA};
use crate::client::Gcp;
use crate::compute::{CACHED, FRESH, Kind};
use crate::failure::{deleted, while_stale};
use crate::secrets::Secret;

/// The size limit of a secret's value. Metadata could have 256 KiB.
const LIMIT: usize = 64 << 10;
/// Annotation with the node that the name is reserved for. Removed once the instance exists, so
/// that no later one gets its name.
const RESERVED_FOR: &str = "inferadb-reserved-for";

fn secret_id(instance: &str) -> String {
    format!("{SECRET_PREFIX}{instance}")
}

/// Returns the name for a new instance, which is also its name in Kubernetes.
pub(super) async fn reserve_name(
    cloud: &Gcp,
    cluster_id: &str,
    spec: &MachineSpec,
) -> Result<String> {
    let node = format!(
        "{}/{}/{}",
        spec.zone,
        spec.name(),
        spec.replaces.as_deref().unwrap_or_default()
    );
    let annotations = Tags::from([
        (SECRET_CLUSTER.to_owned(), cluster_id.to_owned()),
        (RESERVED_FOR.to_owned(), node),
    ]);
    let secrets = cloud.secrets.list(FRESH).await?;
    if let Some(name) = secrets
        .iter()
        .filter(|it| it.annotations == annotations)
        .find_map(|it| it.id().strip_prefix(SECRET_PREFIX))
    {
        return Ok(name.to_owned());
    }
    let name = format!(
        "{:.56}-{:06x}",
        format!("{cluster_id}-{}", spec.name()),
        rand::random::<u32>() >> 8
    );
    cloud
        .secrets
        .create(&secret_id(&name), &Tags::new(), &annotations)
        .await?;
    Ok(name)
}

/// Stores the user data of an instance that will boot with a temporary config.
pub(super) async fn store_if_withheld(
    cloud: &Gcp,
    instance: &str,
    spec: &MachineSpec,
) -> Result<()> {
    if spec.temporary_config.is_none() {
        return Ok(());
    }
    let id = secret_id(instance);
    cloud.secrets.set_value(&id, &spec.user_data).await
}

fn is_temporary(user_data: &[u8]) -> bool {
    user_data.starts_with(TEMPORARY_CONFIG.as_bytes())
}

/// Ends the reservation of a name.
pub(super) async fn confirm_name(cloud: &Gcp, cluster_id: &str, instance: &str) -> Result<()> {
    let id = &secret_id(instance);
    let annotations = &Tags::from([(SECRET_CLUSTER.to_owned(), cluster_id.to_owned())]);
    while_stale(|| async {
        match cloud.secrets.get(id).await? {
            Some(secret) => {
                cloud
                    .secrets
                    .update(&secret, &secret.labels, annotations)
                    .await
            }
            None => cloud.secrets.create(id, &Tags::new(), annotations).await,
        }
    })
    .await
}

pub(super) async fn delete(cloud: &Gcp, instance: &str) -> Result<()> {
    cloud.secrets.delete(&secret_id(instance)).await
}

/// Deletes the secrets of a cluster that have no instance.
pub(crate) async fn delete_unused(cloud: &Gcp, cluster_id: &str) -> Result<()> {
    let secrets = cloud.secrets.list(CACHED).await?;
    let instances = cloud.compute.list_zonal::<Instance>(FRESH).await?;
    let mut unused: Vec<&str> = secrets
        .iter()
        .filter(|it| it.annotation(SECRET_CLUSTER) == cluster_id)
        .map(Secret::id)
        .collect();
    unused.retain(|id| {
        instances
            .iter()
            .all(|instance| secret_id(instance.name()) != *id)
    });
    try_join_all(unused.iter().map(|id| cloud.secrets.delete(id)))
        .await
        .map(drop)
}

#[async_trait]
impl UserDataApi for Gcp {
    fn check_user_data(&self, user_data: &[u8]) -> std::result::Result<(), UserDataTooLarge> {
        if user_data.len() <= LIMIT {
            Ok(())
        } else {
            Err(UserDataTooLarge {
                size: user_data.len(),
                limit: LIMIT,
            })
        }
    }

    async fn user_data(&self, machine_id: &str) -> Result<Option<Zeroizing<Vec<u8>>>> {
        let Some(node) = node::find(self, machine_id).await? else {
            return Ok(None);
        };
        match node.user_data().filter(|data| !is_temporary(data)) {
            Some(user_data) => Ok(Some(Zeroizing::new(user_data.to_vec()))),
            None => self.secrets.value(&secret_id(machine_id)).await,
        }
    }

    async fn hide_user_data(&self, machine_id: &str) -> Result<()> {
        let node = node::find(self, machine_id)
            .await?
            .ok_or_else(|| deleted(machine_id))?;
        let Some(user_data) = node.user_data() else {
            return Ok(());
        };
        confirm_name(self, node.cluster_id(), machine_id).await?;
        // A temporary config stays. After a reset, the node would otherwise wait in maintenance
        // mode, where it takes a config from anybody.
        if is_temporary(user_data) {
            return Ok(());
        }
        self.secrets
            .set_value(&secret_id(machine_id), user_data)
            .await?;
        node.set_metadata(self, USER_DATA, &|_| None).await
    }
}
