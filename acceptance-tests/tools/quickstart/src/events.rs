//! Describes calls to the cloud, Talos and Kubernetes.

use std::collections::HashMap;

use sandbox_core::ledger::{Call, Plane};
use serde_json::Value as Json;

/// Describes calls, and remembers the names of cloud resources for later calls.
#[derive(Default)]
pub(crate) struct Events {
    /// By the cloud's ID.
    resources: HashMap<String, Resource>,
}

/// A cloud resource, such as `instance` `demo-worker-1`.
struct Resource {
    kind: &'static str,
    name: String,
}

impl Events {
    /// Returns a line for each change that a successful call made; none for reads.
    pub(crate) fn describe(&mut self, call: &Call) -> Vec<String> {
        match call.plane {
            Plane::Cloud if call.action.contains('.') => google_change(call).into_iter().collect(),
            Plane::Cloud => self.cloud_change(call),
            Plane::Talos => self.node_change(call).into_iter().collect(),
            Plane::Kubernetes if call.action.ends_with("/readyz") => {
                vec!["Kubernetes API is ready".to_owned()]
            }
            Plane::Kubernetes | Plane::Node => Vec::new(),
        }
    }

    fn cloud_change(&mut self, call: &Call) -> Vec<String> {
        let detail = |name: &str| call.detail[name].as_str().unwrap_or_default();
        let (kind, name) = match call.action.as_str() {
            "CreateVpc" => ("VPC", detail("CidrBlock").to_owned()),
            "CreateSubnet" => (
                "subnet",
                format!("{} in {}", detail("CidrBlock"), detail("AvailabilityZone")),
            ),
            "CreateInternetGateway" => ("internet gateway", String::new()),
            "CreateRouteTable" => ("route table", String::new()),
            "CreateSecurityGroup" => ("security group", detail("GroupName").to_owned()),
            "CreateLoadBalancer" | "POST /v2/load_balancers" => {
                ("load balancer", detail("Name").to_owned())
            }
            "CreateTargetGroup" => ("target group", detail("Name").to_owned()),
            "RunInstances" => ("instance", name_tag(&call.detail)),
            "CreateBucket" => ("bucket", detail("Bucket").to_owned()),
            "POST /v2/vpcs" => ("VPC", detail("Name").to_owned()),
            "POST /v2/firewalls" => ("firewall", detail("Name").to_owned()),
            "POST /v2/droplets" => ("Droplet", detail("Name").to_owned()),
            "POST /v2/images" => ("Talos image", String::new()),
            "CreateListener" => return vec![format!("+ listener on port {}", detail("Port"))],
            "PutBucketVersioning" => return vec!["~ bucket versioning".to_owned()],
            "PutBucketEncryption" => return vec!["~ bucket encryption".to_owned()],
            "PutPublicAccessBlock" => return vec!["~ bucket public access block".to_owned()],
            "PutBucketPolicy" => return vec!["~ bucket policy: require TLS".to_owned()],
            "PutBucketLifecycleConfiguration" => {
                return vec!["~ bucket lifecycle: delete old versions".to_owned()];
            }
            action => return self.deletions(action, &call.detail),
        };
        let resource = Resource { kind, name };
        let mut line = format!("+ {}", resource.text());
        if call.action == "RunInstances" {
            line = format!(
                "{line} ({}, {})",
                detail("InstanceType"),
                detail("ResourceId")
            );
        }
        let id = if call.action == "CreateBucket" {
            detail("Bucket")
        } else {
            detail("ResourceId")
        };
        self.resources.insert(id.to_owned(), resource);
        vec![line]
    }

    fn deletions(&self, action: &str, detail: &Json) -> Vec<String> {
        let parameter = match action {
            "DeleteVpc" => "VpcId",
            "DeleteSubnet" => "SubnetId",
            "DeleteInternetGateway" => "InternetGatewayId",
            "DeleteRouteTable" => "RouteTableId",
            "DeleteSecurityGroup" => "GroupId",
            "DeleteLoadBalancer" => "LoadBalancerArn",
            "DeleteTargetGroup" => "TargetGroupArn",
            "DeleteBucket" => "Bucket",
            "TerminateInstances" => "InstanceId.",
            _ if action.starts_with("DELETE /v2/") => "ResourceId",
            _ => return Vec::new(),
        };
        let ids = detail
            .as_object()
            .into_iter()
            .flatten()
            .filter(|(name, _)| name.starts_with(parameter));
        ids.filter_map(|(_, id)| self.resources.get(id.as_str()?))
            .map(|resource| format!("- {}", resource.text()))
            .collect()
    }

    fn node_change(&self, call: &Call) -> Option<String> {
        let node = self
            .resources
            .get(&call.service)
            .map_or(&call.service, |instance| &instance.name);
        match call.action.as_str() {
            // The first calls to control-plane nodes and to workers.
            "Version" | "Get" => Some(format!("{node}: Talos API is ready")),
            "Bootstrap" => Some(format!("{node}: etcd bootstrapped")),
            "ApplyConfiguration" => Some(format!("{node}: machine config applied")),
            _ => None,
        }
    }
}

impl Resource {
    fn text(&self) -> String {
        format!("{} {}", self.kind, self.name).trim_end().to_owned()
    }
}

/// Google's actions are such as `instances.insert`.
fn google_change(call: &Call) -> Option<String> {
    let (collection, verb) = call.action.split_once('.')?;
    let sign = match verb {
        "insert" | "create" => '+',
        "delete" => '-',
        _ => return None,
    };
    let kind = match collection {
        "networks" => "network",
        "subnetworks" => "subnet",
        "firewalls" => "firewall rule",
        "globalForwardingRules" => "load balancer port",
        "images" => "Talos image",
        "instances" => "instance",
        "serviceAccounts" => "service account",
        "buckets" => "bucket",
        _ => return None,
    };
    Some(format!("{sign} {kind} {}", call.detail["Name"].as_str()?))
}

/// Returns the `Name` tag in a call's parameters: `TagSpecification.1.Tag.3.Key` has its value in
/// `….Value`.
fn name_tag(detail: &Json) -> String {
    let fields = detail.as_object().into_iter().flatten();
    fields
        .filter(|(_, value)| *value == "Name")
        .find_map(|(key, _)| detail[format!("{}.Value", key.strip_suffix(".Key")?)].as_str())
        .unwrap_or_default()
        .to_owned()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use sandbox_core::ledger::Outcome;
    use serde_json::json;

    use super::*;

    fn call(plane: Plane, service: &str, action: &str, detail: Json) -> Call {
        let service = service.to_owned();
        let action = action.to_owned();
        Call {
            number: 1,
            plane,
            service,
            action,
            detail,
            outcome: Outcome::Ok,
            at: Duration::ZERO,
        }
    }

    fn cloud(action: &str, detail: Json) -> Call {
        call(Plane::Cloud, "ec2", action, detail)
    }

    fn run_instance(name: &str, id: &str) -> Call {
        let tag = "TagSpecification.1.Tag.1";
        cloud(
            "RunInstances",
            json!({"InstanceType": "t3.large", "ResourceId": id, format!("{tag}.Key"): "Name", format!("{tag}.Value"): name}),
        )
    }

    #[test]
    fn names_deleted_resources_as_when_they_were_created() {
        let mut events = Events::default();
        events.describe(&cloud(
            "CreateVpc",
            json!({"CidrBlock": "127.10.0.0/16", "ResourceId": "vpc-1"}),
        ));
        assert_eq!(
            events.describe(&cloud("DeleteVpc", json!({"VpcId": "vpc-1"}))),
            ["- VPC 127.10.0.0/16"]
        );
        events.describe(&cloud("CreateBucket", json!({"Bucket": "b"})));
        assert_eq!(
            events.describe(&cloud("DeleteBucket", json!({"Bucket": "b"}))),
            ["- bucket b"]
        );
    }

    #[test]
    fn names_each_terminated_instance() {
        let mut events = Events::default();
        assert_eq!(
            events.describe(&run_instance("one", "i-1")),
            ["+ instance one (t3.large, i-1)"]
        );
        events.describe(&run_instance("two", "i-2"));
        let terminated = events.describe(&cloud(
            "TerminateInstances",
            json!({"InstanceId.1": "i-1", "InstanceId.2": "i-2"}),
        ));
        assert_eq!(terminated, ["- instance one", "- instance two"]);
    }

    #[test]
    fn names_nodes_after_their_instances() {
        let mut events = Events::default();
        events.describe(&run_instance("one", "i-1"));
        assert_eq!(
            events.describe(&call(Plane::Talos, "i-1", "Get", Json::Null)),
            ["one: Talos API is ready"]
        );
        assert_eq!(
            events.describe(&call(Plane::Talos, "i-9", "Version", Json::Null)),
            ["i-9: Talos API is ready"]
        );
    }

    #[test]
    fn ignores_reads() {
        let mut events = Events::default();
        assert_eq!(
            events.describe(&cloud("DescribeVpcs", json!({"VpcId.1": "vpc-1"}))),
            Vec::<String>::new()
        );
        assert_eq!(
            events.describe(&call(
                Plane::Kubernetes,
                "kube-apiserver",
                "list nodes",
                Json::Null
            )),
            Vec::<String>::new()
        );
    }
}
