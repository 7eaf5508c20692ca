//! Ownership of cloud resources: which ones a Terraform resource adopts, changes and deletes.
//!
//! Terraform stores a resource in the state only after the provider has created it. If the provider
//! is killed before that, there are cloud resources that no state knows. To find them again, each
//! Terraform resource has an anchor: its first cloud resource, which is the network of a region,
//! the security group of a cluster, or the bucket of a backup store. The anchor is tagged with a
//! random ownership ID, which is also in the state (attribute `ownership_id`). Another tag shows
//! whether the resource is finished:
//!
//! | finished | meaning | next create | refresh |
//! | --- | --- | --- | --- |
//! | no | creation was interrupted | resumes it, with a new ownership ID | sets `status` to `unfinished` |
//! | yes | creation was complete once, so a state may manage it | fails, and shows how to import it | sets `status` to `ready` |
//!
//! Only a resource that was never finished is adopted, or deleted with its region. A backup store
//! that a destroy has kept is also adopted.
//!
//! Tags can be copied. [`lookup`] decides which of the objects with the right tags is the anchor.

mod lookup;

use std::collections::BTreeMap;

use clouds::{AnchorResource, AnchorTag, Cloud, OwnershipId, ResourceKind, Scope};
use serde::{Deserialize, Serialize};
use tf_provider::{Diagnostic, Diagnostics, PlanContext, path};

pub(crate) use self::lookup::{backup, clusters, find, owned_cluster, owned_region, region};
use crate::destructive_plans::Existing;
use crate::diagnostics;
use crate::names::resource_type;
use crate::provider_data::ProviderData;

/// `status` of a resource whose creation was interrupted.
pub(crate) const UNFINISHED: &str = "unfinished";
/// `status` of a resource whose creation is complete.
pub(crate) const READY: &str = "ready";

/// Returns the `status` of a resource.
pub(crate) const fn status(anchor: &AnchorResource) -> &'static str {
    if anchor.finished { READY } else { UNFINISHED }
}

/// What a create does about an existing resource of the same name.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Decision<'a> {
    /// No resource exists: create one.
    New,
    /// The resource was never finished, or a destroy has kept it: adopt it.
    Adopt {
        /// The anchor to adopt.
        anchor: &'a AnchorResource,
        /// Unfinished duplicates, which concurrent creates can leave. They are deleted.
        duplicates: Vec<AnchorResource>,
    },
    /// The resource was finished, so a state may manage it: fail.
    Finished(&'a AnchorResource),
}

impl Decision<'_> {
    /// Returns whether the resource is in the state of this run. The plan then replaces it, for
    /// example because its creation failed.
    fn is_in_own_state(&self, provider: &ProviderData) -> bool {
        match self {
            Self::Finished(anchor) | Self::Adopt { anchor, .. } => anchor
                .ownership_id
                .as_ref()
                .is_some_and(|id| provider.planned.is_in_state(&id.0)),
            Self::New => false,
        }
    }

    /// Returns the resource that has the name of the planned one.
    fn existing(&self, is_in_own_state: bool) -> Option<(&AnchorResource, Existing)> {
        match *self {
            Self::New => None,
            // Even if it is marked as kept: two resources of the state would share one store.
            Self::Finished(anchor) | Self::Adopt { anchor, .. }
                if anchor.finished && is_in_own_state =>
            {
                Some((anchor, Existing::InState))
            }
            Self::Finished(anchor) => Some((anchor, Existing::Foreign)),
            Self::Adopt { anchor, .. } => Some((anchor, Existing::Adoptable)),
        }
    }
}

/// What the apply does with an unfinished resource, in sentences for the user.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum AdoptionOutcome {
    /// It keeps what exists.
    Resumes(String),
    /// It replaces what exists, which does not fit the configuration.
    Replaces(String),
}

/// Decides what to do about the existing resource with that scope and name. `anchors` are all of
/// one kind.
pub(crate) fn decide<'a>(anchors: &'a [AnchorResource], scope: &Scope, name: &str) -> Decision<'a> {
    let mut existing: Vec<&AnchorResource> = anchors
        .iter()
        .filter(|anchor| anchor.scope == *scope && anchor.name == name)
        .collect();
    // Make the same choice in every run.
    existing.sort_by(|a, b| b.finished.cmp(&a.finished).then_with(|| a.id.cmp(&b.id)));
    let mut existing = existing.into_iter();
    match existing.next() {
        None => Decision::New,
        Some(anchor) if anchor.finished && !anchor.is_kept() => Decision::Finished(anchor),
        Some(anchor) => Decision::Adopt {
            anchor,
            duplicates: existing.cloned().collect(),
        },
    }
}

/// Finds the anchor to import, and its ownership ID.
///
/// An import keeps the existing ownership ID, so that it changes nothing in the cloud. It adds a
/// new one only if the tag is missing.
pub(crate) async fn import(
    cloud: &dyn Cloud,
    kind: ResourceKind,
    scope: &Scope,
    name: &str,
) -> Result<Option<(AnchorResource, OwnershipId)>, clouds::Error> {
    let Some(anchor) = find(cloud, kind, scope, name).await? else {
        return Ok(None);
    };
    if let Some(ownership_id) = &anchor.ownership_id {
        let ownership_id = ownership_id.clone();
        return Ok(Some((anchor, ownership_id)));
    }
    let ownership_id = OwnershipId::random();
    cloud
        .tag_anchor(&anchor, &AnchorTag::Owner(ownership_id.clone()))
        .await?;
    Ok(Some((anchor, ownership_id)))
}

/// What the old and the new resource of a replacement must have in common to use the same cloud
/// resources.
///
/// Terraform taints a resource if its creation fails, so the next apply replaces it. If both have
/// the same key, the delete keeps the cloud resources, and the create adopts them. The delete
/// receives the new resource's key as planned private data.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ReplacementKey {
    /// `id` of the resource. Empty if no create follows the delete.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    id: String,
    /// Attributes that cannot change once the anchor exists, such as a network's CIDR block.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    fixed: BTreeMap<String, String>,
}

impl ReplacementKey {
    /// Describes a resource by its ID and its fixed attributes.
    pub(crate) fn new<const N: usize>(id: &str, fixed: [(&str, String); N]) -> Self {
        Self {
            id: id.to_owned(),
            fixed: fixed
                .into_iter()
                .map(|(name, value)| (name.to_owned(), value))
                .collect(),
        }
    }

    /// Returns whether the delete keeps the existing resource for the create of the same plan.
    pub(crate) fn keeps(&self, existing: &Self, status: Option<&str>) -> bool {
        status == Some(UNFINISHED) && !self.id.is_empty() && self == existing
    }
}

/// Returns the error for a resource that was finished, so that this or another state may manage it.
pub(crate) fn already_exists(anchor: &AnchorResource, import_id: &str) -> Diagnostic {
    Diagnostic::error(format!(
        "`{}` `{}` already exists",
        resource_type(anchor.kind),
        anchor.name
    ))
    .detail(format!(
        "{} Nothing was changed.\n\n{}",
        finished_earlier(anchor),
        how_to_manage(anchor, import_id)
    ))
    .at(path!("name"))
}

fn finished_earlier(anchor: &AnchorResource) -> String {
    let Scope {
        environment,
        region,
    } = &anchor.scope;
    format!(
        "An earlier apply created it (`{}` in environment `{environment}`, region `{region}`), \
         so a state may already manage it.",
        anchor.id
    )
}

fn how_to_manage(anchor: &AnchorResource, import_id: &str) -> String {
    format!(
        "If the plan replaces this resource, the conflict comes from `create_before_destroy`: the new resource would have the same name \
         as the old one, which still exists. Remove `create_before_destroy` from this resource and from all resources that depend \
         on it, or choose another `name`.\n\n\
         If the plan does not replace this resource, choose another `name`. Or, to manage the existing resource here, remove it \
         from any other state and import it:\n\n    \
         terraform import {}.LABEL {import_id}",
        resource_type(anchor.kind)
    )
}

/// Returns the error for an update of a resource that no longer exists.
pub(crate) fn missing(kind: ResourceKind, id: &str) -> Diagnostic {
    Diagnostic::error(format!(
        "`{}` `{id}` no longer belongs to this state",
        resource_type(kind)
    ))
    .detail(
        "It was deleted, or another state manages it now. Nothing was changed. Run the plan again.",
    )
}

/// Returns the error for a resource that has lost what identifies it. `object` starts a sentence.
pub(crate) fn unrecognized(id: &str, object: &str) -> Diagnostic {
    Diagnostic::error(format!("`{id}` still exists, but is no longer recognized")).detail(format!(
        "{object} exists. But a tag, name or file by which the provider finds the resource was \
         changed or deleted. Nothing was changed.\n\n\
         Revert that change, as \
         https://github.com/inferadb/deploy/blob/main/docs/guides/drift.md#restore-an-anchor-resource \
         describes. To give up the resource instead, run `terraform state rm`, and delete its \
         objects yourself."
    ))
}

/// Notes that the plan destroys a resource which the configuration no longer has.
pub(crate) fn plan_destroy(
    cx: &PlanContext<ProviderData>,
    kind: ResourceKind,
    id: &str,
) -> Result<(), Diagnostic> {
    if cx.is_destroy_command() {
        return Ok(());
    }
    cx.provider_data.destructions.add_removal(kind, id)
}

/// Reports what an existing resource means for a planned create.
pub(crate) fn plan_create(
    cx: &PlanContext<ProviderData>,
    decision: &Decision<'_>,
    id: &str,
    outcome: &AdoptionOutcome,
) -> Result<(), Diagnostic> {
    let is_in_own_state = decision.is_in_own_state(&cx.provider_data);
    if let Some((anchor, existing)) = decision.existing(is_in_own_state) {
        cx.provider_data
            .destructions
            .add_create(anchor.kind, id, existing)?;
    }
    if let Some(warning) = existing_warning(decision, id, outcome, is_in_own_state) {
        cx.warn(warning);
    }
    Ok(())
}

/// Returns a warning if the planned create adopts an existing resource, or will fail because of it.
///
/// The plan only warns. With `create_before_destroy`, Terraform plans the create again during the
/// apply, when the existing resource is already a deposed object. If that plan failed, the resource
/// would stay deposed, and the next apply would destroy it. If the create fails, Terraform restores
/// it.
fn existing_warning(
    decision: &Decision<'_>,
    import_id: &str,
    outcome: &AdoptionOutcome,
    is_in_own_state: bool,
) -> Option<Diagnostic> {
    let name =
        |anchor: &AnchorResource| format!("`{}` `{}`", resource_type(anchor.kind), anchor.name);
    let (summary, detail) = match (decision, outcome) {
        (Decision::New, _) => return None,
        (Decision::Finished(_), _) if is_in_own_state => return None,
        (Decision::Finished(anchor), _) => (
            format!("{} already exists", name(anchor)),
            format!(
                "{} The apply will fail.\n\n{}",
                finished_earlier(anchor),
                how_to_manage(anchor, import_id)
            ),
        ),
        (Decision::Adopt { anchor, .. }, _) if anchor.is_kept() => (
            format!("This apply adopts {}", name(anchor)),
            "An earlier destroy has kept it. Its backups expire like new ones.".to_owned(),
        ),
        (Decision::Adopt { anchor, .. }, AdoptionOutcome::Resumes(outcome)) => {
            let reason = if is_in_own_state {
                "Terraform shows a replacement because the creation failed, but the provider \
                 keeps what exists."
                    .to_owned()
            } else {
                format!(
                    "`{}` exists from an earlier apply that was interrupted.",
                    anchor.id
                )
            };
            (
                format!("This apply resumes the creation of {}", name(anchor)),
                format!("{reason} {outcome}"),
            )
        }
        (Decision::Adopt { anchor, .. }, AdoptionOutcome::Replaces(outcome)) => (
            format!("{} already exists", name(anchor)),
            format!(
                "`{}` exists from an earlier apply that was interrupted. {outcome}",
                anchor.id
            ),
        ),
    };
    Some(Diagnostic::warning(summary).detail(detail))
}

/// Adopts an anchor with a new ownership ID, and deletes its duplicates.
pub(crate) async fn adopt(
    cloud: &dyn Cloud,
    anchor: &AnchorResource,
    duplicates: &[AnchorResource],
    ownership_id: &OwnershipId,
) -> Result<(), Diagnostics> {
    let summary = format!(
        "Cannot adopt `{}` `{}`",
        resource_type(anchor.kind),
        anchor.name
    );
    take_over(cloud, anchor, ownership_id)
        .await
        .map_err(|error| diagnostics::apply_error(&summary, &error))?;
    for duplicate in duplicates {
        let summary = format!(
            "Cannot delete `{}`, which an interrupted apply created in addition to `{}`",
            duplicate.id, anchor.id
        );
        delete_unfinished(cloud, duplicate)
            .await
            .map_err(|error| diagnostics::apply_error(&summary, &error))?;
    }
    Ok(())
}

async fn take_over(
    cloud: &dyn Cloud,
    anchor: &AnchorResource,
    ownership_id: &OwnershipId,
) -> Result<(), clouds::Error> {
    anchor.check_version()?;
    let owner = AnchorTag::Owner(ownership_id.clone());
    cloud.tag_anchor(anchor, &owner).await
}

/// Deletes an unfinished resource that no state manages. Objects in a bucket are not deleted.
pub(crate) async fn delete_unfinished(
    cloud: &dyn Cloud,
    anchor: &AnchorResource,
) -> Result<(), clouds::Error> {
    let ownership_id = OwnershipId::random();
    take_over(cloud, anchor, &ownership_id).await?;
    match anchor.kind {
        ResourceKind::Region => cloud.delete_region(&anchor.id, &ownership_id).await,
        ResourceKind::Cluster => {
            cloud
                .delete_cluster(&anchor.id, &ownership_id, clouds::VolumePolicy::Retain)
                .await
        }
        ResourceKind::Backup => cloud.delete_backup(&anchor.id, &ownership_id, false).await,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn scope() -> Scope {
        Scope {
            environment: "production".into(),
            region: "nyc1".into(),
        }
    }

    fn anchor(id: &str, finished: bool) -> AnchorResource {
        AnchorResource {
            kind: ResourceKind::Region,
            id: id.into(),
            scope: scope(),
            name: "nyc1".into(),
            ownership_id: Some(OwnershipId(format!("owner-of-{id}"))),
            finished,
            network_id: None,
            cidr: None,
            tags: BTreeMap::new(),
        }
    }

    #[test]
    fn a_plan_only_adopts_a_kept_store_that_is_not_in_its_state() {
        let kept = [AnchorResource {
            kind: ResourceKind::Backup,
            tags: [(clouds::tags::KEPT.to_owned(), "true".to_owned())].into(),
            ..anchor("bucket", true)
        }];
        let decision = decide(&kept, &scope(), "nyc1");
        let existing = |is_in_own_state| decision.existing(is_in_own_state).unwrap().1;
        assert_eq!(existing(false), Existing::Adoptable);
        assert_eq!(existing(true), Existing::InState);
    }

    #[test]
    fn creates_decide_by_the_tags_of_existing_anchors() {
        let other_environment = AnchorResource {
            scope: Scope {
                environment: "staging".into(),
                region: "nyc1".into(),
            },
            ..anchor("vpc-9", true)
        };
        let unfinished = |id| anchor(id, false);
        let finished = |id| anchor(id, true);
        for (anchors, expected) in [
            (vec![], "create"),
            (vec![other_environment], "create"),
            (vec![unfinished("vpc-1")], "adopt vpc-1"),
            (vec![finished("vpc-1")], "refuse vpc-1"),
            (
                vec![unfinished("vpc-2"), unfinished("vpc-1")],
                "adopt vpc-1, delete vpc-2",
            ),
            (vec![unfinished("vpc-1"), finished("vpc-2")], "refuse vpc-2"),
        ] {
            let decision = match decide(&anchors, &scope(), "nyc1") {
                Decision::New => "create".to_owned(),
                Decision::Finished(anchor) => format!("refuse {}", anchor.id),
                Decision::Adopt { anchor, duplicates } => {
                    let deletes: String = duplicates
                        .iter()
                        .map(|duplicate| format!(", delete {}", duplicate.id))
                        .collect();
                    format!("adopt {}{deletes}", anchor.id)
                }
            };
            assert_eq!(decision, expected);
        }
    }

    #[test]
    fn replacements_keep_only_identical_unfinished_resources() {
        let planned = ReplacementKey::new(
            "production/aws/us-east-1/nyc1",
            [("cidr_block", "10.10.0.0/16".into())],
        );
        assert!(planned.keeps(&planned.clone(), Some(UNFINISHED)));
        assert!(
            !planned.keeps(&planned.clone(), Some(READY)),
            "finished resources are replaced"
        );
        assert!(!planned.keeps(&planned.clone(), None));
        let other_block = ReplacementKey::new(
            "production/aws/us-east-1/nyc1",
            [("cidr_block", "10.20.0.0/16".into())],
        );
        assert!(
            !planned.keeps(&other_block, Some(UNFINISHED)),
            "a network's CIDR block cannot change"
        );
        let destroy = ReplacementKey::default();
        assert!(
            !destroy.keeps(&destroy.clone(), Some(UNFINISHED)),
            "a destroy keeps nothing"
        );
    }

    #[test]
    fn replacement_keys_round_trip() {
        let planned = ReplacementKey::new(
            "production/aws/us-east-1/nyc1",
            [("cidr_block", "10.10.0.0/16".into())],
        );
        let text = serde_json::to_string(&planned).unwrap();
        assert_eq!(
            serde_json::from_str::<ReplacementKey>(&text).unwrap(),
            planned
        );
        assert_eq!(
            serde_json::from_str::<ReplacementKey>("{}").unwrap(),
            ReplacementKey::default()
        );
    }

    #[test]
    fn plans_warn_about_existing_resources() {
        let resumes = || AdoptionOutcome::Resumes("This apply creates what is missing.".to_owned());
        let check = |anchor: &AnchorResource, outcome: AdoptionOutcome, is_in_own_state: bool| {
            let decision = decide(std::slice::from_ref(anchor), &scope(), "nyc1");
            let warning = existing_warning(
                &decision,
                "production/aws/us-east-1/nyc1",
                &outcome,
                is_in_own_state,
            );
            warning.map_or_default(|warning| warning.to_string())
        };
        insta::assert_snapshot!(
            check(&anchor("vpc-1", false), resumes(), false),
            @"This apply resumes the creation of `inferadb_region` `nyc1`: `vpc-1` exists from an earlier apply that was interrupted. This apply creates what is missing."
        );
        insta::assert_snapshot!(
            check(&anchor("vpc-1", false), resumes(), true),
            @"This apply resumes the creation of `inferadb_region` `nyc1`: Terraform shows a replacement because the creation failed, but the provider keeps what exists. This apply creates what is missing."
        );
        insta::assert_snapshot!(
            check(&anchor("vpc-1", false), AdoptionOutcome::Replaces("The apply replaces the network.".to_owned()), true),
            @"`inferadb_region` `nyc1` already exists: `vpc-1` exists from an earlier apply that was interrupted. The apply replaces the network."
        );
        insta::assert_snapshot!(check(&anchor("vpc-1", true), resumes(), false), @r"
        `inferadb_region` `nyc1` already exists: An earlier apply created it (`vpc-1` in environment `production`, region `nyc1`), so a state may already manage it. The apply will fail.

        If the plan replaces this resource, the conflict comes from `create_before_destroy`: the new resource would have the same name as the old one, which still exists. Remove `create_before_destroy` from this resource and from all resources that depend on it, or choose another `name`.

        If the plan does not replace this resource, choose another `name`. Or, to manage the existing resource here, remove it from any other state and import it:

            terraform import inferadb_region.LABEL production/aws/us-east-1/nyc1
        ");
        assert_eq!(check(&anchor("vpc-1", true), resumes(), true), "");
    }

    #[test]
    fn shows_how_to_import_a_finished_resource() {
        insta::assert_snapshot!(already_exists(&anchor("vpc-1", true), "production/aws/us-east-1/nyc1"), @r"
        name: `inferadb_region` `nyc1` already exists: An earlier apply created it (`vpc-1` in environment `production`, region `nyc1`), so a state may already manage it. Nothing was changed.

        If the plan replaces this resource, the conflict comes from `create_before_destroy`: the new resource would have the same name as the old one, which still exists. Remove `create_before_destroy` from this resource and from all resources that depend on it, or choose another `name`.

        If the plan does not replace this resource, choose another `name`. Or, to manage the existing resource here, remove it from any other state and import it:

            terraform import inferadb_region.LABEL production/aws/us-east-1/nyc1
        ");
    }

    #[test]
    fn only_finished_resources_are_ready() {
        assert_eq!(status(&anchor("vpc-1", true)), READY);
        assert_eq!(status(&anchor("vpc-1", false)), UNFINISHED);
    }
}
