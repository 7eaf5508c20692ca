//! Network interfaces in responses: adds public addresses, and the interfaces of load balancers.

use sandbox_core::xml::Element;

use super::instances::{associate, public_dns_name};
use super::visibility;
use crate::cloud::{Cloud, caller};
use crate::state::load_balancers::Interfaces;
use crate::wire::request::{Request, digest};
use crate::wire::response::{AwsError, Response};
use crate::wire::wildcards::glob;

/// `DescribeNetworkInterfaces`.
pub(crate) async fn describe(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let response = cloud.moto.forward(request, account).await?;
    if !response.is_ok() {
        return Ok(response);
    }
    let mut tree = response.tree();
    if let Some(set) = tree.child_mut("networkInterfaceSet") {
        {
            let state = cloud.state();
            for item in set.elements_mut() {
                let id = item
                    .at(&["attachment", "instanceId"])
                    .map_or_default(Element::text);
                let Some(instance) = state.instances.get(id) else {
                    continue;
                };
                let name = instance
                    .public_ip
                    .map_or_default(|ip| public_dns_name(ip, &instance.region));
                associate(item, instance.public_ip, &name);
            }
        }
        for item in of_load_balancers(cloud, request, account) {
            set.push(item);
        }
    }
    Ok(visibility::hide(cloud, request, response.replaced(&tree)))
}

/// Returns the interfaces of load balancers that match the filters: one per load balancer and
/// subnet.
fn of_load_balancers(cloud: &Cloud, request: &Request, account: &str) -> Vec<Element> {
    if !request.parameters.list("NetworkInterfaceId").is_empty() {
        return Vec::new();
    }
    let filters = request.parameters.structures("Filter");
    let state = cloud.state();
    let mut items = Vec::new();
    for interfaces in state.load_balancer_interfaces(account, &request.region) {
        for subnet in &interfaces.subnets {
            let matches = filters.iter().all(|filter| {
                let values = filter.list("Value");
                let has = |value: &str| values.iter().any(|requested| glob(requested, value));
                match filter.get("Name").unwrap_or_default() {
                    "vpc-id" => has(&interfaces.vpc),
                    "subnet-id" => has(subnet),
                    "group-id" => interfaces.groups.iter().any(|group| has(group)),
                    "description" => has(&interfaces.description),
                    "status" => has("in-use"),
                    "requester-managed" => has("true"),
                    "interface-type" => has("network_load_balancer"),
                    _ => false,
                }
            });
            if matches {
                items.push(item(&interfaces, subnet, account));
            }
        }
    }
    items
}

fn item(interfaces: &Interfaces, subnet: &str, account: &str) -> Element {
    let hash = digest(format!("{}/{subnet}", interfaces.description).as_bytes());
    let mut groups = Element::new("groupSet");
    for group in &interfaces.groups {
        groups.push(Element::new("item").leaf("groupId", group));
    }
    Element::new("item")
        .leaf("networkInterfaceId", &format!("eni-0{}", &hash[7..23]))
        .leaf("subnetId", subnet)
        .leaf("vpcId", &interfaces.vpc)
        .leaf("description", &interfaces.description)
        .leaf("ownerId", account)
        .leaf("requesterId", "amazon-elb")
        .leaf("requesterManaged", "true")
        .leaf("status", "in-use")
        .leaf("interfaceType", "network_load_balancer")
        .node(groups)
        .node(Element::new("tagSet"))
}

/// Tags the interfaces of a new instance, because moto only tags instances and volumes.
pub(crate) async fn tag(cloud: &Cloud, request: &Request, account: &str, id: &str) {
    let tags: Vec<(String, String)> = request
        .parameters
        .structures("TagSpecification")
        .iter()
        .filter(|specification| specification.get("ResourceType") == Some("network-interface"))
        .flat_map(|specification| specification.tags("Tag"))
        .collect();
    let interfaces = cloud
        .state()
        .instances
        .get(id)
        .map_or_default(|instance| instance.interfaces.clone());
    if tags.is_empty() {
        return;
    }
    for interface in interfaces {
        let mut pairs = vec![("ResourceId.1".to_owned(), interface)];
        for (index, (key, value)) in tags.iter().enumerate() {
            pairs.push((format!("Tag.{}.Key", index + 1), key.clone()));
            pairs.push((format!("Tag.{}.Value", index + 1), value.clone()));
        }
        let pairs: Vec<(&str, &str)> = pairs
            .iter()
            .map(|(key, value)| (key.as_str(), value.as_str()))
            .collect();
        if let Err(error) = cloud
            .moto
            .ec2(caller(request, account), "CreateTags", &pairs)
            .await
        {
            tracing::error!("moto cannot tag a network interface: {}", error.message);
        }
    }
}
