//! Backup stores: Versity's S3 gateway in a container. Its volume is the anchor.
//!
//! It has what FoundationDB's backup needs and is for testing only: no TLS, encryption, versioning,
//! lifecycle rules or replicas.

use std::time::Duration;

use bollard::models::{
    ContainerCreateBody, HostConfig, Mount, MountType, MountVolumeOptions, RestartPolicyNameEnum,
};
use bollard::query_parameters::DownloadFromContainerOptions;
use clouds::tags;
use clouds::{
    AnchorResource, ApplyContext, BackupSpec, BackupState, Error, OwnershipId, ResourceKind, Result,
};
use futures_util::StreamExt;

use super::anchors::{adopt, delete_orphans, owned, update_tags};
use super::archive::{self, Entry, Reader};
use super::client::Docker;
use super::containers::{self, ContainerSpec, Files};
use super::inventory::{FRESH, Network};
use super::labels::BUCKET;
use super::region::network;
use super::{REGION, anchors, images, labels, naming, network_bindings, tag_volumes, volumes};

/// Port of the gateway.
const PORT: u16 = 7070;
/// Folder in the container with a folder per bucket.
const DATA: &str = "/data";
/// Memory limit in bytes.
const MEMORY: i64 = 512 << 20;

/// Creates or updates a backup store.
pub(crate) async fn apply(
    docker: &Docker,
    spec: &BackupSpec,
    cx: &ApplyContext<'_, BackupState>,
) -> Result<BackupState> {
    let network = network::require(docker, &spec.scope).await?;
    let volume = naming::backup(&spec.name);
    let mut common = labels::common(&spec.scope, &spec.tags);
    common.insert(BUCKET.to_owned(), spec.name.clone());
    if cx.anchor.is_none() {
        let labels = labels::of_anchor(
            common.clone(),
            ResourceKind::Backup,
            &spec.name,
            cx.ownership_id,
        );
        let existing = volumes::create(docker, &volume, &labels).await?;
        if existing.get(tags::KIND).map(String::as_str)
            != Some(tags::kind_name(ResourceKind::Backup))
        {
            return Err(Error::NotOwned {
                object: format!("volume `{volume}`"),
                message: format!(
                    "it may contain backups. Choose another `name` or, if you do not need its \
                     data, delete it with `docker volume rm {volume}`"
                ),
            });
        }
    }
    let not_found = || Error::NotFound {
        object: format!("volume `{volume}`"),
        message: "it was deleted during this run. Plan again".to_owned(),
    };
    let (anchor, object) = adopt(docker, ResourceKind::Backup, &spec.name, cx.ownership_id)
        .await?
        .ok_or_else(not_found)?;
    cx.observer.observe(&BackupState {
        bucket: spec.name.clone(),
        tags: labels::user_tags(&anchor.tags),
        ..BackupState::default()
    });
    if containers::find(docker, &volume).await?.is_none() {
        images::pull_once(docker, docker.settings().backup_image()).await?;
    }
    containers::ensure(
        docker,
        &container_spec(docker, spec, network, &volume, common),
    )
    .await?;
    update_tags(docker, &anchor, &object, &spec.tags).await?;
    let (anchor, _) = owned(docker, ResourceKind::Backup, &spec.name, cx.ownership_id)
        .await?
        .ok_or_else(not_found)?;
    let state = describe(docker, &anchor, FRESH).await?;
    cx.observer.observe(&state);
    Ok(state)
}

/// Returns the container of the gateway, which serves each folder in its data folder as a bucket.
/// Its keys are random and in its environment.
fn container_spec(
    docker: &Docker,
    spec: &BackupSpec,
    network: Network,
    volume: &str,
    labels: tags::Tags,
) -> ContainerSpec {
    let secret = || format!("{:032x}", rand::random::<u128>());
    let bucket = format!("{}/", spec.name);
    ContainerSpec {
        object: format!("backup store `{}`", spec.name),
        name: volume.to_owned(),
        scope: spec.scope.clone(),
        network,
        ports: Vec::new(),
        binding: None,
        body: ContainerCreateBody {
            image: Some(docker.settings().backup_image().to_owned()),
            cmd: Some(
                [
                    "--port",
                    &format!(":{PORT}"),
                    "--region",
                    REGION,
                    "posix",
                    DATA,
                ]
                .map(str::to_owned)
                .to_vec(),
            ),
            env: Some(vec![
                format!("ROOT_ACCESS_KEY_ID={}", &secret()[..20]),
                format!("ROOT_SECRET_ACCESS_KEY={}", secret()),
            ]),
            ..ContainerCreateBody::default()
        },
        host: HostConfig {
            memory: Some(MEMORY),
            mounts: Some(vec![Mount {
                typ: Some(MountType::VOLUME),
                source: Some(volume.to_owned()),
                target: Some(DATA.to_owned()),
                volume_options: Some(MountVolumeOptions {
                    no_copy: Some(true),
                    ..MountVolumeOptions::default()
                }),
                ..Mount::default()
            }]),
            ..HostConfig::default()
        },
        labels,
        restart: RestartPolicyNameEnum::UNLESS_STOPPED,
        files: Some(Files {
            marker: format!("{DATA}/{}", spec.name),
            folder: DATA.to_owned(),
            archive: archive::pack(&[Entry::Folder(&bucket)]),
        }),
    }
}

/// Returns the backup store with this anchor.
pub(crate) async fn read(
    docker: &Docker,
    id: &str,
    max_age: Duration,
) -> Result<Option<BackupState>> {
    match anchors::find(docker, ResourceKind::Backup, id, max_age).await? {
        Some((anchor, _)) => describe(docker, &anchor, max_age).await.map(Some),
        None => Ok(None),
    }
}

async fn describe(
    docker: &Docker,
    anchor: &AnchorResource,
    max_age: Duration,
) -> Result<BackupState> {
    let containers = docker.containers(max_age).await?;
    let name = naming::backup(&anchor.id);
    let container = containers.iter().find(|container| container.name == name);
    let host = container
        .and_then(network_bindings::address)
        .map(|address| format!("{address}:{PORT}"));
    Ok(BackupState {
        bucket: anchor.id.clone(),
        host: host.unwrap_or_default(),
        // The gateway only has a root account.
        public_access_blocked: true,
        tags: labels::user_tags(&anchor.tags),
        ..BackupState::default()
    })
}

/// Deletes a backup store. Unless `force` is set, it must be empty.
pub(crate) async fn delete(
    docker: &Docker,
    id: &str,
    ownership_id: &OwnershipId,
    force: bool,
) -> Result<()> {
    let Some((anchor, object)) = owned(docker, ResourceKind::Backup, id, ownership_id).await?
    else {
        return Ok(());
    };
    let name = naming::backup(id);
    if let Some(container) = containers::find(docker, &name).await? {
        if !force && let Some(file) = first_file(docker, id, &container.id).await? {
            return Err(Error::NotEmpty {
                object: format!("backup store `{id}`"),
                message: format!("there are files in bucket `{id}`, for example `{file}`"),
            });
        }
        containers::remove(docker, &container.id).await?;
    } else if anchor.finished && !force {
        return Err(Error::NotFound {
            object: format!("container `{name}`"),
            message: format!(
                "without it, the content of bucket `{id}` is unknown. Apply to create it again, \
                 or set `force_destroy = true`, apply that, and destroy again"
            ),
        });
    }
    tag_volumes::delete_tags(docker, &object).await?;
    volumes::delete_released(docker, &name).await?;
    delete_orphans(docker, &anchor.scope).await
}

/// Returns the first file in the bucket. Reads the archive only up to that file.
async fn first_file(docker: &Docker, bucket: &str, container: &str) -> Result<Option<String>> {
    let path = format!("{DATA}/{bucket}");
    let file = docker
        .engine()
        .call(
            "docker:ContainerArchive",
            &format!("bucket `{bucket}`"),
            |client| {
                let path = path.clone();
                let container = container.to_owned();
                async move {
                    let mut chunks = Box::pin(client.download_from_container(
                        &container,
                        Some(DownloadFromContainerOptions { path }),
                    ));
                    let mut reader = Reader::default();
                    while let Some(chunk) = chunks.next().await {
                        if let Some(file) = reader.first_file(&chunk?) {
                            return Ok(Some(file));
                        }
                    }
                    Ok(None)
                }
            },
        )
        .await;
    match file {
        Err(failure) if failure.is_not_found() => Ok(None),
        file => Ok(file?),
    }
}
