//! Tags that change, stored in volumes.
//!
//! Docker cannot change the labels of an existing object. Such a tag is therefore an empty volume
//! of its own. Docker creates a volume only once per name, so concurrent callers agree on one.
//!
//! The owner of an anchor is the `claim` volume with the highest version; a new owner creates the
//! next version and deletes the previous ones. The `finished`, `restoring` and `protected` volumes
//! apply to all owners.

use clouds::tags::{self, Tags};
use clouds::{AnchorResource, AnchorTag, Error, OwnershipId, Result, Scope};

use super::client::Docker;
use super::inventory::{FRESH, Volume};
use super::labels::{INCARNATION, KEY, OBJECT, TAG_TYPE, VALUE, VERSION};
use super::naming;
use super::volumes::{create, delete, delete_all};

/// Type of the volume with the ownership ID of an anchor.
const OWNER: &str = "claim";
/// Type of the volume that marks an anchor as created completely.
const FINISHED: &str = "finished";
/// Type of the volume that marks an unfinished restore.
const RESTORING: &str = "restoring";
/// Type of the volume that protects an anchor from deletion.
const PROTECTED: &str = "protected";
/// Type of the volume with the user's tags of an anchor, as labels.
const USER_TAGS: &str = "tags";
/// Type of the volume with one tag of a machine or an anchor.
const SINGLE_TAG: &str = "tag";

/// An object with tag volumes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct TaggedObject {
    /// [`AnchorResource::id`] of an anchor, or the ID of a container.
    pub(crate) id: String,
    /// Name of the object, and prefix of the names of its tag volumes.
    pub(crate) name: String,
    /// Distinguishes the object from earlier ones with the same name: the ownership ID that an
    /// anchor was created with, or the ID of a container.
    pub(crate) incarnation: String,
    pub(crate) scope: Scope,
}

/// Current tags of an anchor.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ObjectTags {
    /// Owner. `None` if it never changed; the anchor's own label then applies.
    pub(crate) ownership_id: Option<String>,
    owner_version: u32,
    pub(crate) finished: bool,
    pub(crate) restoring: bool,
    pub(crate) protected: bool,
    /// The user's tags. `None` if they never changed; the anchor's own labels then apply.
    pub(crate) tags: Option<Tags>,
    tags_version: u32,
    /// Single tags that replace labels. That is how a newer release raises [`tags::VERSION`].
    pub(crate) overrides: Tags,
}

impl TaggedObject {
    fn has(&self, volume: &Volume) -> bool {
        let is = |key: &str, value: &str| volume.labels.get(key).map(String::as_str) == Some(value);
        volume.labels.contains_key(TAG_TYPE)
            && is(OBJECT, &self.id)
            && is(INCARNATION, &self.incarnation)
    }

    /// Reads the current tags from the tag volumes.
    pub(crate) fn current_tags(&self, volumes: &[Volume]) -> ObjectTags {
        let mut current = ObjectTags::default();
        let own: Vec<&Volume> = volumes.iter().filter(|volume| self.has(volume)).collect();
        for volume in &own {
            let version = volume
                .labels
                .get(VERSION)
                .and_then(|version| version.parse().ok())
                .unwrap_or(0);
            match volume.labels.get(TAG_TYPE).map(String::as_str) {
                Some(OWNER) if version > current.owner_version => {
                    current.owner_version = version;
                    current.ownership_id = volume.labels.get(VALUE).cloned();
                }
                Some(USER_TAGS) if version > current.tags_version => {
                    current.tags_version = version;
                    current.tags = Some(super::labels::user_tags(&volume.labels));
                }
                Some(SINGLE_TAG) => current.overrides.extend(single_tag(volume)),
                _ => {}
            }
        }
        let has = |tag_type: &str| {
            own.iter().any(|volume| {
                volume
                    .labels
                    .get(TAG_TYPE)
                    .is_some_and(|other| other == tag_type)
            })
        };
        current.finished = has(FINISHED);
        current.restoring = has(RESTORING);
        current.protected = has(PROTECTED);
        current
    }

    fn labels(&self, tag_type: &str, value: &str) -> Tags {
        let own = [
            (tags::ENVIRONMENT, self.scope.environment.as_str()),
            (tags::REGION, self.scope.region.as_str()),
            (TAG_TYPE, tag_type),
            (OBJECT, &self.id),
            (INCARNATION, &self.incarnation),
            (VALUE, value),
        ];
        own.into_iter()
            .map(|(key, value)| (key.to_owned(), value.to_owned()))
            .collect()
    }
}

/// Sets a tag of an anchor.
pub(crate) async fn set_tag(
    docker: &Docker,
    anchor: &AnchorResource,
    object: &TaggedObject,
    tag: &AnchorTag,
) -> Result<()> {
    let volumes = docker.volumes(FRESH).await?;
    let current = object.current_tags(&volumes);
    match tag {
        AnchorTag::Owner(new) => {
            let version = (current.owner_version + 1).to_string();
            let mut labels = object.labels(OWNER, &new.0);
            labels.insert(VERSION.to_owned(), version.clone());
            let created = ensure(
                docker,
                object,
                &naming::tag_volume(&object.name, OWNER, &version),
                labels,
            )
            .await?;
            let owner = created.get(VALUE).cloned();
            if owner.as_ref() != Some(&new.0) {
                return Err(AnchorResource {
                    ownership_id: owner.map(OwnershipId),
                    ..anchor.clone()
                }
                .ownership_mismatch());
            }
            let outdated = volumes.iter().filter(|volume| object.has(volume));
            delete_all(
                docker,
                outdated.filter(|volume| {
                    volume.labels.get(TAG_TYPE).map(String::as_str) == Some(OWNER)
                }),
            )
            .await
        }
        AnchorTag::Finished => {
            set_flag(docker, object, FINISHED).await?;
            clear_flag(docker, object, &volumes, RESTORING).await
        }
        AnchorTag::Restoring(true) => set_flag(docker, object, RESTORING).await,
        AnchorTag::Restoring(false) => clear_flag(docker, object, &volumes, RESTORING).await,
        AnchorTag::Protected(true) => set_flag(docker, object, PROTECTED).await,
        AnchorTag::Protected(false) => clear_flag(docker, object, &volumes, PROTECTED).await,
        AnchorTag::Note { key, .. } => Err(clouds::Error::Unsupported {
            feature: format!("tag `{key}`"),
            message: "other clouds cannot reach a Docker engine".to_owned(),
        }),
    }
}

async fn clear_flag(
    docker: &Docker,
    object: &TaggedObject,
    volumes: &[Volume],
    flag: &str,
) -> Result<()> {
    let own = volumes.iter().filter(|volume| object.has(volume));
    delete_all(
        docker,
        own.filter(|volume| volume.labels.get(TAG_TYPE).map(String::as_str) == Some(flag)),
    )
    .await
}

async fn set_flag(docker: &Docker, object: &TaggedObject, flag: &str) -> Result<()> {
    let name = naming::tag_volume(&object.name, flag, &naming::digest(&object.incarnation, 12));
    ensure(docker, object, &name, object.labels(flag, ""))
        .await
        .map(drop)
}

/// Replaces the user's tags of an anchor.
pub(crate) async fn set_user_tags(
    docker: &Docker,
    object: &TaggedObject,
    user: &Tags,
) -> Result<()> {
    let volumes = docker.volumes(FRESH).await?;
    let version = (object.current_tags(&volumes).tags_version + 1).to_string();
    let mut labels = user.clone();
    labels.extend(object.labels(USER_TAGS, ""));
    labels.insert(VERSION.to_owned(), version.clone());
    ensure(
        docker,
        object,
        &naming::tag_volume(&object.name, USER_TAGS, &version),
        labels,
    )
    .await?;
    let outdated = volumes.iter().filter(|volume| object.has(volume));
    delete_all(
        docker,
        outdated
            .filter(|volume| volume.labels.get(TAG_TYPE).map(String::as_str) == Some(USER_TAGS)),
    )
    .await
}

/// Creates a tag volume, or finds it. Deletes it first if it belongs to an earlier object with the
/// same name.
async fn ensure(docker: &Docker, object: &TaggedObject, name: &str, labels: Tags) -> Result<Tags> {
    for _ in 0..3 {
        let existing = create(docker, name, &labels).await?;
        let volume = Volume {
            name: name.to_owned(),
            labels: existing,
        };
        if object.has(&volume) {
            return Ok(volume.labels);
        }
        if !volume.labels.contains_key(TAG_TYPE) {
            break;
        }
        delete_all(docker, std::iter::once(&volume)).await?;
    }
    Err(Error::NotOwned {
        object: format!("volume `{name}`"),
        message: format!(
            "the provider needs a volume with this name. Delete it with `docker volume rm {name}`"
        ),
    })
}

/// Deletes the tags of an anchor before the anchor itself. The ownership ID stays until the end.
pub(crate) async fn delete_tags(docker: &Docker, object: &TaggedObject) -> Result<()> {
    let volumes = docker.volumes(FRESH).await?;
    let own = volumes.iter().filter(|volume| object.has(volume));
    delete_all(
        docker,
        own.filter(|volume| {
            volume
                .labels
                .get(TAG_TYPE)
                .is_some_and(|tag_type| tag_type != OWNER)
        }),
    )
    .await
}

/// Deletes the tag volumes of objects that are not in `existing_ids`, which must be read after
/// `volumes`.
pub(crate) async fn delete_orphans(
    docker: &Docker,
    volumes: &[Volume],
    scope: &Scope,
    existing_ids: &[String],
) -> Result<()> {
    let orphans = volumes.iter().filter(|volume| {
        volume.labels.contains_key(TAG_TYPE)
            && super::labels::belongs(&volume.labels, scope)
            && volume
                .labels
                .get(OBJECT)
                .is_some_and(|id| !existing_ids.contains(id))
    });
    delete_all(docker, orphans).await
}

/// Returns the tags of a machine that were set after its creation.
pub(crate) fn machine_tags(volumes: &[Volume], container: &str) -> Tags {
    let own = volumes.iter().filter(|volume| {
        volume.labels.get(TAG_TYPE).map(String::as_str) == Some(SINGLE_TAG)
            && volume.labels.get(OBJECT).map(String::as_str) == Some(container)
    });
    own.filter_map(single_tag).collect()
}

fn single_tag(volume: &Volume) -> Option<(String, String)> {
    let label = |key| volume.labels.get(key).cloned();
    label(KEY).zip(label(VALUE))
}

/// Sets a tag of a machine.
pub(crate) async fn tag_machine(
    docker: &Docker,
    machine: &TaggedObject,
    key: &str,
    value: &str,
) -> Result<()> {
    let name = naming::tag_volume(&machine.name, SINGLE_TAG, &naming::digest(key, 12));
    let mut labels = machine.labels(SINGLE_TAG, value);
    labels.insert(KEY.to_owned(), key.to_owned());
    for _ in 0..3 {
        let actual = ensure(docker, machine, &name, labels.clone()).await?;
        if actual.get(VALUE).map(String::as_str) == Some(value) {
            return Ok(());
        }
        delete(docker, &name).await?;
    }
    Err(Error::Failed {
        operation: "docker:VolumeCreate",
        object: format!("tag `{key}` of machine `{}`", machine.name),
        message:
            "another Terraform run keeps changing it. Wait until that run ends, then try again"
                .to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn object() -> TaggedObject {
        TaggedObject {
            id: "n1".to_owned(),
            name: "inferadb.dev.local".to_owned(),
            incarnation: "c0".to_owned(),
            scope: Scope {
                environment: "dev".to_owned(),
                region: "local".to_owned(),
            },
        }
    }

    fn tag_volume(of: &TaggedObject, tag_type: &str, value: &str, version: Option<u32>) -> Volume {
        let mut labels = of.labels(tag_type, value);
        labels.extend(version.map(|version| (VERSION.to_owned(), version.to_string())));
        Volume {
            name: format!("{tag_type}-{value}"),
            labels,
        }
    }

    #[test]
    fn an_untagged_anchor_has_its_initial_owner() {
        assert_eq!(object().current_tags(&[]), ObjectTags::default());
    }

    #[test]
    fn the_latest_owner_applies() {
        let anchor = object();
        let mut volumes = vec![tag_volume(&anchor, FINISHED, "", None)];
        let current = anchor.current_tags(&volumes);
        assert!(current.finished && current.ownership_id.is_none());
        volumes.push(tag_volume(&anchor, OWNER, "c2", Some(2)));
        volumes.push(tag_volume(&anchor, OWNER, "c1", Some(1)));
        let current = anchor.current_tags(&volumes);
        assert_eq!(current.ownership_id.as_deref(), Some("c2"));
        assert!(current.finished, "what was finished once stays finished");
    }

    #[test]
    fn ignores_tags_of_earlier_objects() {
        let earlier = TaggedObject {
            incarnation: "before".to_owned(),
            ..object()
        };
        assert_eq!(
            object().current_tags(&[
                tag_volume(&earlier, OWNER, "c9", Some(9)),
                tag_volume(&earlier, FINISHED, "c0", None)
            ]),
            ObjectTags::default()
        );
    }

    #[test]
    fn a_tag_volume_can_raise_the_version_of_an_anchor() {
        let mut volume = tag_volume(&object(), SINGLE_TAG, "2", None);
        let key = tags::VERSION.to_owned();
        volume.labels.insert(KEY.to_owned(), key);
        let current = object().current_tags(&[volume]);
        assert_eq!(current.overrides[tags::VERSION], "2");
    }

    #[test]
    fn the_latest_user_tags_apply() {
        let anchor = object();
        let mut old = tag_volume(&anchor, USER_TAGS, "", Some(1));
        old.labels.insert("team".to_owned(), "old".to_owned());
        let mut new = tag_volume(&anchor, USER_TAGS, "", Some(2));
        new.labels.insert("team".to_owned(), "new".to_owned());
        let current = anchor.current_tags(&[new, old]);
        assert_eq!(
            current.tags,
            Some(Tags::from([("team".to_owned(), "new".to_owned())]))
        );
    }
}
