//! What a client remembers between calls.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;
use std::time::{Instant, SystemTime};

use aws_sdk_ec2::types::{Instance, InternetGateway, RouteTable, SecurityGroup, Subnet, Vpc};
use aws_sdk_elasticloadbalancingv2::types::{LoadBalancer, TargetGroup};
use clouds::shared_read::{SharedRead, SharedReads};
use clouds::tags::Tags;
use clouds::{MachineType, Quota};
use tokio::sync::{Mutex, OnceCell};

use super::concurrency::Api;

/// A write of all tags of a bucket.
pub(crate) struct TagWrite {
    pub(crate) before: Tags,
    pub(crate) after: Tags,
    pub(crate) at: Instant,
}

/// Owner of the credentials.
#[derive(Clone, Debug)]
pub(crate) struct Identity {
    pub(crate) account: String,
    /// Second part of an ARN: `aws`, `aws-cn`, `aws-us-gov`, …
    pub(crate) partition: String,
}

/// Answers that do not change, and lists that other callers share.
#[derive(Default)]
pub(crate) struct Caches {
    pub(crate) identity: OnceCell<Identity>,
    pub(crate) zones: OnceCell<Vec<String>>,
    pub(crate) machine_types: Mutex<HashMap<String, Option<MachineType>>>,
    /// Root device names by image ID.
    pub(crate) root_devices: Mutex<HashMap<String, String>>,
    /// The recent writes of tags, by bucket. Held while tags are read and written back.
    pub(crate) bucket_tags: Mutex<HashMap<String, Vec<TagWrite>>>,
    /// Locks by image name. Each is held while the image is uploaded.
    pub(crate) disk_image_locks: Mutex<HashMap<String, Arc<Mutex<()>>>>,
    /// ARNs of load balancers and target groups that have the provider's tags. No other object ever
    /// gets the same ARN.
    pub(crate) own_elb_objects: Mutex<HashSet<String>>,
    pub(crate) vpcs: SharedRead<Vec<Vpc>>,
    pub(crate) security_groups: SharedRead<Vec<SecurityGroup>>,
    pub(crate) all_security_groups: SharedRead<Vec<SecurityGroup>>,
    pub(crate) subnets: SharedRead<Vec<Subnet>>,
    pub(crate) all_subnets: SharedRead<Vec<Subnet>>,
    pub(crate) internet_gateways: SharedRead<Vec<InternetGateway>>,
    pub(crate) route_tables: SharedRead<Vec<RouteTable>>,
    pub(crate) all_route_tables: SharedRead<Vec<RouteTable>>,
    pub(crate) instances: SharedRead<Vec<Instance>>,
    /// Instances that fail a status check, and since when.
    pub(crate) impaired: SharedRead<BTreeMap<String, SystemTime>>,
    pub(crate) launch_templates: SharedRead<Vec<aws_sdk_ec2::types::LaunchTemplate>>,
    pub(crate) auto_scaling_groups: SharedRead<Vec<aws_sdk_autoscaling::types::AutoScalingGroup>>,
    pub(crate) load_balancers: SharedRead<Vec<LoadBalancer>>,
    pub(crate) target_groups: SharedRead<Vec<TargetGroup>>,
    /// For each VPC, the tags of its load balancers and target groups by ARN.
    pub(crate) elb_tags: SharedReads<BTreeMap<String, Tags>>,
    pub(crate) roles: SharedRead<Vec<aws_sdk_iam::types::RoleDetail>>,
    /// Names of the account's buckets in this region.
    pub(crate) buckets: SharedRead<Vec<String>>,
    /// Names of the account's instance profiles that have a role.
    pub(crate) instance_profiles: SharedRead<Vec<String>>,
    /// The quotas of virtual CPUs and of storage.
    pub(crate) ec2_quotas: SharedReads<Option<Quota>>,
}

impl Caches {
    /// Invalidates the lists that a write to this service may have changed.
    pub(crate) fn invalidate(&self, api: Api) {
        match api {
            Api::AutoScaling => self.auto_scaling_groups.invalidate(),
            Api::Ec2 => {
                self.launch_templates.invalidate();
                self.vpcs.invalidate();
                self.security_groups.invalidate();
                self.all_security_groups.invalidate();
                self.subnets.invalidate();
                self.all_subnets.invalidate();
                self.internet_gateways.invalidate();
                self.route_tables.invalidate();
                self.all_route_tables.invalidate();
                self.instances.invalidate();
                self.impaired.invalidate();
                self.ec2_quotas.invalidate();
            }
            Api::Elb => {
                self.load_balancers.invalidate();
                self.target_groups.invalidate();
                self.elb_tags.invalidate();
            }
            Api::Iam => {
                self.instance_profiles.invalidate();
                self.roles.invalidate();
            }
            Api::S3 => self.buckets.invalidate(),
            Api::Ebs | Api::Route53 | Api::SecretsManager | Api::ServiceQuotas | Api::Sts => {}
        }
    }
}
