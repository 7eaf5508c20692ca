//! Tags that only AWS needs, their form in each API, and the calls that set them.

pub(crate) use clouds::aws::DISPLAY_TAG as DISPLAY;
pub(crate) use clouds::tags::*;
use clouds::{OwnershipId, RegionSpec, ResourceKind, Result, Scope, Topology};

use super::call::Api;
use super::client::Aws;

/// IDs of the hosted zones in which a region may have DNS records. On its anchor.
pub(crate) const DNS_ZONES: &str = "inferadb.com/dns-zones";
/// `PROVIDER_REGION/BUCKET` of the replica. On the bucket.
pub(crate) const REPLICA: &str = "inferadb.com/replica";
/// `ACCOUNT/PROVIDER_REGION/BUCKET` of a replica that another account owns. On the bucket.
pub(crate) const EXTERNAL_REPLICA: &str = "inferadb.com/external-replica";
/// Prefix of a key that ends with the bucket of a former replica, which may still exist. The value
/// is its region. On the bucket.
pub(crate) const FORMER_REPLICA: &str = "inferadb.com/former-replica/";
/// Bucket that a replica or a replication role belongs to.
pub(crate) const REPLICA_OF: &str = "inferadb.com/replica-of";
/// ID of the Image Factory's schematic that an uploaded image has. On AMIs and their snapshots,
/// like the next two.
pub(crate) const SCHEMATIC: &str = "inferadb.com/schematic";
/// Talos version in an uploaded image.
pub(crate) const TALOS_VERSION: &str = "inferadb.com/talos-version";
/// Architecture of an uploaded image.
pub(crate) const ARCHITECTURE: &str = "inferadb.com/architecture";
/// The user's KMS key. On root disks, for which EBS also reports a key if it is the default one.
pub(crate) const DISK_KEY: &str = "inferadb.com/disk-key";
/// URL of the cluster's token issuer. On the nodes' security group.
pub(crate) const TOKEN_ISSUER: &str = "inferadb.com/token-issuer";
/// Issuer that a cluster had before [`TOKEN_ISSUER`]. On the same security group, like the next
/// two.
pub(crate) const PREVIOUS_ISSUER: &str = "inferadb.com/previous-issuer";
/// Name of the instance profile of control-plane machines.
pub(crate) const CONTROL_PLANE_PROFILE: &str = "inferadb.com/control-plane-profile";
/// Name of the instance profile of workers.
pub(crate) const WORKER_PROFILE: &str = "inferadb.com/worker-profile";
/// Subnets that a region in an existing network uses. On the security group of the ingress load
/// balancer.
pub(crate) const SUBNETS: &str = "inferadb.com/subnets";
/// Subnets for public load balancers of a private region in an existing network. On the same
/// security group.
pub(crate) const PUBLIC_SUBNETS: &str = "inferadb.com/public-subnets";
/// `private` if the machines of a region have no public addresses. On its anchor.
pub(crate) const TOPOLOGY: &str = "inferadb.com/topology";
/// `1` if a private region has one NAT gateway for all zones. On its anchor.
pub(crate) const NAT_GATEWAYS: &str = "inferadb.com/nat-gateways";
/// `public` on the subnets for public load balancers and NAT gateways of a private region.
pub(crate) const SUBNET_TYPE: &str = "inferadb.com/subnet-type";
/// Zone that a route table or an Elastic IP address of a private region is for.
pub(crate) const ZONE: &str = "inferadb.com/zone";
/// VPC that an internet gateway or an Elastic IP address was created for.
pub(crate) const NETWORK: &str = "inferadb.com/network";

/// Returns the tags of every object in a region. The provider's tags override the user's.
pub(crate) fn common(scope: &Scope, display: &str, user: &Tags) -> Tags {
    let mut tags = user.clone();
    tags.insert(DISPLAY.to_owned(), display.to_owned());
    tags.insert(ENVIRONMENT.to_owned(), scope.environment.clone());
    tags.insert(REGION.to_owned(), scope.region.clone());
    tags
}

/// Returns the tags of every object in a cluster.
pub(crate) fn of_cluster(scope: &Scope, cluster: &str, display: &str, user: &Tags) -> Tags {
    let mut tags = common(scope, display, user);
    tags.insert(CLUSTER.to_owned(), cluster.to_owned());
    tags
}

/// Returns whether the tags name this cluster.
pub(crate) fn belongs(tags: &Tags, scope: &Scope, cluster: &str) -> bool {
    let is = |key: &str, value: &str| tags.get(key).map(String::as_str) == Some(value);
    is(ENVIRONMENT, &scope.environment) && is(REGION, &scope.region) && is(CLUSTER, cluster)
}

/// Adds the tags of an anchor whose resource is being created.
pub(crate) fn of_anchor(
    mut tags: Tags,
    kind: ResourceKind,
    name: &str,
    ownership_id: &OwnershipId,
) -> Tags {
    let now = std::time::SystemTime::now()
        .duration_since(std::time::UNIX_EPOCH)
        .unwrap_or_default();
    tags.insert(KIND.to_owned(), kind_name(kind).to_owned());
    tags.insert(NAME.to_owned(), name.to_owned());
    tags.insert(OWNERSHIP_ID.to_owned(), ownership_id.0.clone());
    tags.insert(COMPLETION.to_owned(), UNFINISHED.to_owned());
    tags.insert(CREATED.to_owned(), format!("{:013}", now.as_millis()));
    tags
}

/// Adds the tags of a region's anchor that depend on the topology.
pub(crate) fn with_topology(mut tags: Tags, spec: &RegionSpec) -> Tags {
    if spec.topology == Topology::Private {
        tags.insert(TOPOLOGY.to_owned(), spec.topology.as_str().to_owned());
        if spec.single_nat_gateway {
            tags.insert(NAT_GATEWAYS.to_owned(), "1".to_owned());
        }
    }
    tags
}

/// Prefix of the tags with which Kubernetes' controllers mark objects that their cluster uses.
pub(crate) const KUBERNETES_CLUSTER: &str = "kubernetes.io/cluster/";
/// Value of that tag on objects that belong to the cluster.
pub(crate) const OWNED: &str = "owned";

/// Returns the key of the tag by which Kubernetes' controllers find the objects of a cluster.
pub(crate) fn kubernetes_cluster(scope: &Scope, cluster: &str) -> String {
    format!(
        "{KUBERNETES_CLUSTER}{}",
        clouds::aws::cluster_name(scope, cluster)
    )
}

/// Returns the user's tags.
pub(crate) fn user_tags(tags: &Tags) -> Tags {
    tags.iter()
        .filter(|(key, _)| is_user_tag(key))
        .map(|(key, value)| (key.clone(), value.clone()))
        .collect()
}

/// Excludes the tags that users cannot configure: those of this provider and of AWS.
fn is_user_tag(key: &str) -> bool {
    key != DISPLAY && !key.starts_with(PREFIX) && !key.starts_with("aws:")
}

/// Returns which tags to set and which keys to remove so that an object has the user's tags. Never
/// removes the tags of a Kubernetes cluster, because a controller may have set them.
pub(crate) fn difference(existing: &Tags, user: &Tags) -> (Tags, Vec<String>) {
    let set = user
        .iter()
        .filter(|(key, value)| existing.get(*key) != Some(value));
    let set = set
        .map(|(key, value)| (key.clone(), value.clone()))
        .collect();
    let removed = existing.keys().filter(|key| {
        is_user_tag(key) && !key.starts_with(KUBERNETES_CLUSTER) && !user.contains_key(*key)
    });
    let removed = removed.cloned().collect();
    (set, removed)
}

pub(crate) fn from_ec2(tags: &[aws_sdk_ec2::types::Tag]) -> Tags {
    tags.iter()
        .map(|tag| {
            (
                tag.key().unwrap_or_default().to_owned(),
                tag.value().unwrap_or_default().to_owned(),
            )
        })
        .collect()
}

pub(crate) fn ec2(tags: &Tags) -> Vec<aws_sdk_ec2::types::Tag> {
    tags.iter()
        .map(|(key, value)| {
            aws_sdk_ec2::types::Tag::builder()
                .key(key)
                .value(value)
                .build()
        })
        .collect()
}

pub(crate) fn ec2_specification(
    kind: aws_sdk_ec2::types::ResourceType,
    tags: &Tags,
) -> aws_sdk_ec2::types::TagSpecification {
    aws_sdk_ec2::types::TagSpecification::builder()
        .resource_type(kind)
        .set_tags(Some(ec2(tags)))
        .build()
}

pub(crate) fn elb(tags: &Tags) -> Vec<aws_sdk_elasticloadbalancingv2::types::Tag> {
    use aws_sdk_elasticloadbalancingv2::types::Tag;

    tags.iter()
        .map(|(key, value)| Tag::builder().key(key).value(value).build())
        .collect()
}

pub(crate) fn from_iam(tags: &[aws_sdk_iam::types::Tag]) -> Tags {
    tags.iter()
        .map(|tag| (tag.key().to_owned(), tag.value().to_owned()))
        .collect()
}

pub(crate) fn iam(tags: &Tags) -> Vec<aws_sdk_iam::types::Tag> {
    tags.iter()
        .filter_map(|(key, value)| {
            aws_sdk_iam::types::Tag::builder()
                .key(key)
                .value(value)
                .build()
                .ok()
        })
        .collect()
}

pub(crate) fn route53(tags: &Tags) -> Vec<aws_sdk_route53::types::Tag> {
    tags.iter()
        .map(|(key, value)| {
            aws_sdk_route53::types::Tag::builder()
                .key(key)
                .value(value)
                .build()
        })
        .collect()
}

pub(crate) fn s3(tags: &Tags) -> Vec<aws_sdk_s3::types::Tag> {
    tags.iter()
        .filter_map(|(key, value)| {
            aws_sdk_s3::types::Tag::builder()
                .key(key)
                .value(value)
                .build()
                .ok()
        })
        .collect()
}

/// Sets tags on EC2 objects, 1000 at a time.
pub(crate) async fn set_ec2_tags(aws: &Aws, ids: &[String], set: &Tags) -> Result<()> {
    if set.is_empty() {
        return Ok(());
    }
    let client = &aws.clients().ec2;
    for batch in ids.chunks(1000) {
        aws.call(
            Api::Ec2,
            "ec2:CreateTags",
            format!("`{}`", batch.join("`, `")),
        )
        .retry_not_found()
        .send(|| {
            client
                .create_tags()
                .set_resources(Some(batch.to_vec()))
                .set_tags(Some(ec2(set)))
                .send()
        })
        .await?;
    }
    Ok(())
}

/// Removes tags from EC2 objects.
pub(crate) async fn delete_ec2_tags(
    aws: &Aws,
    ids: &[String],
    keys: &[impl AsRef<str> + Sync],
) -> Result<()> {
    use aws_sdk_ec2::types::Tag;

    if keys.is_empty() {
        return Ok(());
    }
    let client = &aws.clients().ec2;
    for batch in ids.chunks(1000) {
        aws.call(
            Api::Ec2,
            "ec2:DeleteTags",
            format!("`{}`", batch.join("`, `")),
        )
        .send(|| {
            let keys = keys
                .iter()
                .map(|key| Tag::builder().key(key.as_ref()).build())
                .collect();
            client
                .delete_tags()
                .set_resources(Some(batch.to_vec()))
                .set_tags(Some(keys))
                .send()
        })
        .await?;
    }
    Ok(())
}

/// Sets and removes tags on load balancers and target groups, 20 at a time.
pub(crate) async fn update_elb_tags(
    aws: &Aws,
    arns: &[String],
    set: &Tags,
    removed: &[String],
) -> Result<()> {
    let client = &aws.clients().elb;
    for batch in arns.chunks(20) {
        if !set.is_empty() {
            aws.call(
                Api::Elb,
                "elasticloadbalancing:AddTags",
                "the load balancer's tags",
            )
            .send(|| {
                client
                    .add_tags()
                    .set_resource_arns(Some(batch.to_vec()))
                    .set_tags(Some(elb(set)))
                    .send()
            })
            .await?;
        }
        if !removed.is_empty() {
            aws.call(
                Api::Elb,
                "elasticloadbalancing:RemoveTags",
                "the load balancer's tags",
            )
            .send(|| {
                client
                    .remove_tags()
                    .set_resource_arns(Some(batch.to_vec()))
                    .set_tag_keys(Some(removed.to_vec()))
                    .send()
            })
            .await?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tags(pairs: &[(&str, &str)]) -> Tags {
        pairs
            .iter()
            .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()))
            .collect()
    }

    #[test]
    fn user_tags_exclude_reserved_ones() {
        let own = [("team", "platform"), ("kubernetes.io/role/elb", "1")];
        let mut all = tags(&[
            ("Name", "production-nyc1"),
            (OWNERSHIP_ID, "x"),
            ("aws:cloudformation", "y"),
        ]);
        all.extend(tags(&own));
        assert_eq!(user_tags(&all), tags(&own));
    }

    #[test]
    fn difference_sets_changed_and_removes_unwanted_tags() {
        let cluster = "kubernetes.io/cluster/demo";
        let existing = tags(&[
            ("Name", "a"),
            ("team", "old"),
            ("old", "1"),
            (ENVIRONMENT, "production"),
            (cluster, "owned"),
        ]);
        let (set, removed) = difference(&existing, &tags(&[("team", "new")]));
        assert_eq!(
            set,
            tags(&[("team", "new")]),
            "`Name` stays, even if somebody changed it"
        );
        assert_eq!(removed, ["old"]);
    }

    #[test]
    fn provider_tags_override_user_tags() {
        let scope = Scope {
            environment: "production".to_owned(),
            region: "nyc1".to_owned(),
        };
        let all = common(
            &scope,
            "x",
            &tags(&[(ENVIRONMENT, "staging"), (DISPLAY, "y")]),
        );
        assert_eq!(
            (all[ENVIRONMENT].as_str(), all[DISPLAY].as_str()),
            ("production", "x")
        );
    }
}
