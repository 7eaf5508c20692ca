//! Tags of groups and of their instances.

use aws_sdk_autoscaling::types::{AutoScalingGroup, Tag};
use clouds::{ClusterRef, GroupSpec, NodeTemplate, Result, Scope};

use crate::call::Api;
use crate::client::Aws;
use crate::tags::{self, Tags};
pub(super) use crate::tags::{DETACHED, GROUP, IMAGE, POOL_ZONES as ZONES, REVISION};

/// Set while a cluster has groups or launch templates. On its anchor.
pub(super) const HAS_GROUPS: &str = "inferadb.com/groups";
/// `ID:VERSION` of the launch template. On groups.
pub(super) const TEMPLATE: &str = "inferadb.com/launch-template";
/// EC2 sets it on instances from a launch template. No one else can.
pub(super) const LAUNCHED_FROM: &str = "aws:ec2launchtemplate:id";

/// The node termination handler ignores other instances (`pkg/config/config.go` in
/// aws/aws-node-termination-handler).
const MANAGED: &str = "aws-node-termination-handler/managed";
/// Prefix of the tags that the cluster autoscaler reads
/// (`cluster-autoscaler/cloudprovider/aws/aws_manager.go` in kubernetes/autoscaler).
const AUTOSCALER: &str = "k8s.io/cluster-autoscaler/";
/// With this tag, the cluster autoscaler uses a group.
pub(super) const AUTOSCALER_ENABLED: &str = "k8s.io/cluster-autoscaler/enabled";

/// Limits of Auto Scaling (user guide, "Tag naming and usage restrictions").
const MAX_TAGS: usize = 50;
const MAX_KEY_LENGTH: usize = 128;
/// Number of tags that a group with autoscaling has besides those of the user, of labels and of
/// taints.
const OWN_TAGS: usize = 16;

/// Part of the root disk that Talos needs for itself, in GiB.
const SYSTEM_GIB: u32 = 3;

/// Returns the tags that a group, its launch template and its instances have in common.
pub(super) fn common(cluster: &ClusterRef, spec: &GroupSpec) -> Tags {
    let machine = &spec.machine;
    let display = format!(
        "{}-{}",
        crate::naming::cluster_name(&cluster.scope, &cluster.name),
        machine.pool
    );
    let mut tags = tags::of_cluster(&cluster.scope, &cluster.name, &display, &machine.tags);
    tags.insert(tags::POOL.to_owned(), machine.pool.clone());
    tags.insert(MANAGED.to_owned(), "true".to_owned());
    tags
}

/// Returns the tags of the instances. Without an index, they are no machines of the cluster.
pub(super) fn of_instances(cluster: &ClusterRef, spec: &GroupSpec, group: &str) -> Tags {
    let mut tags = common(cluster, spec);
    tags.insert(tags::ROLE.to_owned(), spec.machine.role.as_str().to_owned());
    tags.insert(GROUP.to_owned(), group.to_owned());
    tags.insert(REVISION.to_owned(), spec.revision.clone());
    tags
}

/// Returns the tags of a group that uses this `ID:VERSION` of its launch template.
pub(super) fn of_group(cluster: &ClusterRef, spec: &GroupSpec, template: String) -> Tags {
    let mut tags = common(cluster, spec);
    tags.insert(REVISION.to_owned(), spec.revision.clone());
    tags.insert(ZONES.to_owned(), spec.pool_zones.join(" "));
    tags.insert(TEMPLATE.to_owned(), template);
    tags.insert(IMAGE.to_owned(), spec.machine.image_id.clone());
    if let Some(template) = &spec.node_template {
        tags.insert(AUTOSCALER_ENABLED.to_owned(), "true".to_owned());
        tags.insert(
            autoscaler_of(&cluster.scope, &cluster.name),
            "owned".to_owned(),
        );
        // Otherwise, pods that request ephemeral storage never start an empty group. The kubelet
        // keeps a tenth free.
        let storage = spec.machine.root_disk.size_gib.saturating_sub(SYSTEM_GIB) * 9 / 10;
        tags.entry(format!(
            "{AUTOSCALER}node-template/resources/ephemeral-storage"
        ))
        .or_insert(format!("{storage}Gi"));
        tags.extend(of_node_template(template));
    }
    tags
}

/// Returns the key of the tag by which the autoscaler of this cluster finds its groups. The name of
/// a cluster alone is not unique in an account.
pub(super) fn autoscaler_of(scope: &Scope, cluster: &str) -> String {
    format!(
        "{AUTOSCALER}{}",
        crate::naming::cluster_name(scope, cluster)
    )
}

fn of_node_template(template: &NodeTemplate) -> Tags {
    let labels = template.labels.iter().map(|(key, value)| {
        (
            format!("{AUTOSCALER}node-template/label/{key}"),
            value.clone(),
        )
    });
    let taints = template.taints.iter().filter_map(|taint| {
        let (name, effect) = taint.rsplit_once(':')?;
        let (key, value) = name.split_once('=').unwrap_or((name, ""));
        Some((
            format!("{AUTOSCALER}node-template/taint/{key}"),
            format!("{value}:{effect}"),
        ))
    });
    labels.chain(taints).collect()
}

/// Checks that the labels and taints fit into the tags of a group.
pub(super) fn check(template: &NodeTemplate, user_tags: usize) -> std::result::Result<(), String> {
    let tags = of_node_template(template);
    if let Some(key) = tags.keys().find(|key| key.len() > MAX_KEY_LENGTH) {
        return Err(format!(
            "The tag `{key}` has more than {MAX_KEY_LENGTH} characters. Use a shorter key."
        ));
    }
    let room = MAX_TAGS - OWN_TAGS;
    if tags.len() + user_tags > room {
        return Err(format!(
            "The pool has {} labels and taints, and the cluster has {user_tags} tags, but there \
             is room for {room}. Remove some of them.",
            tags.len()
        ));
    }
    Ok(())
}

pub(super) fn read(group: &AutoScalingGroup) -> Tags {
    group
        .tags()
        .iter()
        .filter_map(|tag| {
            Some((
                tag.key()?.to_owned(),
                tag.value().unwrap_or_default().to_owned(),
            ))
        })
        .collect()
}

/// Returns tags in the form of Auto Scaling. Instances get theirs from the launch template.
pub(super) fn for_group(group: &str, tags: &Tags) -> Vec<Tag> {
    tags.iter()
        .map(|(key, value)| {
            tag(group, key)
                .value(value)
                .propagate_at_launch(false)
                .build()
        })
        .collect()
}

fn tag(group: &str, key: &str) -> aws_sdk_autoscaling::types::builders::TagBuilder {
    Tag::builder()
        .resource_type("auto-scaling-group")
        .resource_id(group)
        .key(key)
}

/// Removes tags from a group, and then sets others.
pub(super) async fn update(aws: &Aws, group: &str, set: &Tags, removed: &[String]) -> Result<()> {
    let client = &aws.clients().autoscaling;
    let object = format!("the tags of Auto Scaling group `{group}`");
    if !removed.is_empty() {
        let removed: Vec<Tag> = removed.iter().map(|key| tag(group, key).build()).collect();
        aws.call(Api::AutoScaling, "autoscaling:DeleteTags", object.as_str())
            .send(|| client.delete_tags().set_tags(Some(removed.clone())).send())
            .await?;
    }
    if !set.is_empty() {
        aws.call(
            Api::AutoScaling,
            "autoscaling:CreateOrUpdateTags",
            object.as_str(),
        )
        .send(|| {
            client
                .create_or_update_tags()
                .set_tags(Some(for_group(group, set)))
                .send()
        })
        .await?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn taints_have_the_form_that_the_autoscaler_parses() {
        let template = NodeTemplate {
            taints: vec!["a=b:NoSchedule".to_owned(), "c:NoExecute".to_owned()],
            ..Default::default()
        };
        let tags = of_node_template(&template);
        assert_eq!(
            tags["k8s.io/cluster-autoscaler/node-template/taint/a"],
            "b:NoSchedule"
        );
        assert_eq!(
            tags["k8s.io/cluster-autoscaler/node-template/taint/c"],
            ":NoExecute"
        );
    }

    #[test]
    fn refuses_labels_that_do_not_fit_into_tags() {
        let with = |key: String| NodeTemplate {
            labels: [(key, String::new())].into(),
            ..Default::default()
        };
        assert_eq!(check(&with("k".repeat(82)), 33), Ok(()));
        assert!(
            check(&with("k".repeat(83)), 0)
                .unwrap_err()
                .contains("more than 128 characters")
        );
        assert!(
            check(&with("k".to_owned()), 34)
                .unwrap_err()
                .contains("room for 34")
        );
    }
}
