//! The blocks `aws` of resources.

use clouds::aws::arn;
use tf_provider::{Model, Value};

use super::block::{Attribute, CloudBlock, Setting};

/// Settings for a cluster on AWS.
#[derive(Model, Clone, Default, PartialEq)]
pub(crate) struct AwsCluster {
    /// Name of an existing IAM instance profile for the control-plane nodes. Defaults to one that
    /// the provider creates. If you change it, the nodes keep running.
    #[attr(optional, validate = instance_profile)]
    control_plane_instance_profile: Value<String>,
    /// Name of an existing IAM instance profile for the workers. Defaults to one that the provider
    /// creates. If you change it, the nodes keep running, except for those of spot and autoscaling
    /// pools, which are replaced. While such pools exist, you cannot switch from the provider's
    /// profile to your own.
    #[attr(optional, validate = instance_profile)]
    worker_instance_profile: Value<String>,
    /// ARN of an IAM policy to use as the permissions boundary of the roles that the provider
    /// creates for the nodes.
    #[attr(optional, validate = arn::validate_policy)]
    permissions_boundary: Value<String>,
    /// ARN of the service-linked role that Auto Scaling uses to launch the nodes of spot and
    /// autoscaling pools. Defaults to `AWSServiceRoleForAutoScaling`, which AWS creates with the
    /// first group of an account.
    #[attr(optional, validate = arn::validate_autoscaling_role)]
    autoscaling_role_arn: Value<String>,
    /// ARN of a KMS key in the cluster's cloud region that encrypts the root disks. Defaults to the
    /// account's default key for EBS. A change applies to new nodes only, and replaces the nodes of
    /// spot and autoscaling pools.
    #[attr(optional, validate = arn::validate_kms_key)]
    disk_kms_key_arn: Value<String>,
}

impl CloudBlock for AwsCluster {
    fn attributes(&mut self) -> Vec<Attribute<'_>> {
        vec![
            (
                Setting::ControlPlaneIdentity,
                "control_plane_instance_profile",
                &mut self.control_plane_instance_profile,
            ),
            (
                Setting::WorkerIdentity,
                "worker_instance_profile",
                &mut self.worker_instance_profile,
            ),
            (
                Setting::PermissionsBoundary,
                "permissions_boundary",
                &mut self.permissions_boundary,
            ),
            (
                Setting::GroupRole,
                "autoscaling_role_arn",
                &mut self.autoscaling_role_arn,
            ),
            (
                Setting::DiskKey,
                "disk_kms_key_arn",
                &mut self.disk_kms_key_arn,
            ),
        ]
    }
}

/// Settings for snapshots in S3.
#[derive(Model, Clone, Default, PartialEq)]
pub(crate) struct AwsSnapshots {
    /// ID of the AWS account that must own the bucket. Defaults to the account of the provider's
    /// credentials.
    #[attr(optional, validate = arn::validate_account_id)]
    expected_bucket_owner: Value<String>,
    /// ARN of the KMS key that encrypts the snapshots and secrets. Defaults to the key of the
    /// bucket's default encryption, which must be a customer managed one.
    #[attr(optional, validate = arn::validate_kms_key)]
    kms_key_arn: Value<String>,
}

impl CloudBlock for AwsSnapshots {
    fn attributes(&mut self) -> Vec<Attribute<'_>> {
        vec![
            (
                Setting::BucketOwner,
                "expected_bucket_owner",
                &mut self.expected_bucket_owner,
            ),
            (Setting::BucketKey, "kms_key_arn", &mut self.kms_key_arn),
        ]
    }
}

/// Settings for a snapshot in S3.
#[derive(Model, Clone, Default, PartialEq)]
pub(crate) struct AwsRestore {
    /// ID of the AWS account that must own the bucket. Defaults to the account of the provider's
    /// credentials.
    #[attr(optional, validate = arn::validate_account_id)]
    expected_bucket_owner: Value<String>,
}

impl CloudBlock for AwsRestore {
    fn attributes(&mut self) -> Vec<Attribute<'_>> {
        vec![(
            Setting::BucketOwner,
            "expected_bucket_owner",
            &mut self.expected_bucket_owner,
        )]
    }
}

/// Settings for a replica in S3.
#[derive(Model, Clone, Debug, Default, PartialEq)]
pub(crate) struct AwsReplica {
    /// ARN of an IAM policy to use as the permissions boundary of `replication_role`. The policy
    /// must allow S3 to replicate objects.
    #[attr(optional, validate = arn::validate_policy)]
    permissions_boundary: Value<String>,
}

impl CloudBlock for AwsReplica {
    fn attributes(&mut self) -> Vec<Attribute<'_>> {
        vec![(
            Setting::PermissionsBoundary,
            "permissions_boundary",
            &mut self.permissions_boundary,
        )]
    }
}

/// Checks the name of an instance profile by the rules of IAM.
fn instance_profile(name: &str) -> Result<(), String> {
    if (1..=128).contains(&name.len())
        && name
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || "+=,.@_-".contains(c))
    {
        return Ok(());
    }
    Err(format!(
        "`{name}` is not the name of an instance profile. Use its name, not its ARN or its path."
    ))
}
