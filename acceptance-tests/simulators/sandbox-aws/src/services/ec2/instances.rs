//! State changes of instances, their addresses, and their hand-over to the instance host.

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use sandbox_core::instance_host;
use sandbox_core::xml::Element;

use super::visibility;
use crate::cloud::{Cloud, caller};
use crate::moto::Caller;
use crate::state::images::ROOT_DEVICE;
use crate::state::instances::{Instance, Phase};
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

/// How long to wait for the instance host to stop a node.
const STOP_TIMEOUT: Duration = Duration::from_secs(30);

/// Makes a new instance `running` after a delay, and starts it on the instance host.
pub(crate) fn schedule_start(cloud: &Arc<Cloud>, started: instance_host::Instance) {
    cloud.later(cloud.config.timing.instance_pending, |cloud| async move {
        let mut state = cloud.state();
        let Some(instance) = state.instances.get_mut(&started.instance_id) else {
            return;
        };
        if instance.phase != Phase::Pending {
            return;
        }
        instance.phase = Phase::Running;
        instance.public_from = Some(Instant::now() + cloud.config.timing.public_address_after);
        // Only Talos is simulated. Instances of other images run nothing.
        instance.on_host = started.talos_version.is_some();
        if instance.on_host {
            // Called with the state locked, so that the instance cannot be terminated before it has
            // started.
            cloud.host.started(started);
        }
    });
}

/// `DescribeInstances`: moto's response, with the visible instances, states and addresses.
pub(crate) async fn describe(
    cloud: &Cloud,
    request: &mut Request,
    account: &str,
) -> Result<Response, AwsError> {
    let (states, tokens) = take_filters(request);
    let response = cloud.moto.forward(request, account).await?;
    if !response.is_ok() {
        return Ok(response);
    }
    let mut tree = response.tree();
    if let Some(reservations) = tree.child_mut("reservationSet") {
        for reservation in reservations.elements_mut() {
            if let Some(set) = reservation.child_mut("instancesSet") {
                let state = cloud.state();
                set.retain(|item| {
                    let id = item.text_of("instanceId");
                    let phase = state
                        .instances
                        .get(id)
                        .map_or(Phase::Running, |instance| instance.phase);
                    let requested = states.iter().all(|filter| {
                        filter
                            .iter()
                            .any(|value| value == phase.name() || value == phase.code())
                    });
                    let created_with =
                        |text: &String| state.is_created_with(account, &request.region, text, id);
                    let has_token = tokens.iter().all(|filter| filter.iter().any(created_with));
                    requested && has_token && !state.is_hidden(id)
                });
                for item in set.elements_mut() {
                    if let Some(instance) = state.instances.get(item.text_of("instanceId")) {
                        update_item(item, instance);
                    }
                }
            }
        }
        reservations.retain(|reservation| {
            reservation
                .child("instancesSet")
                .is_some_and(|set| set.elements().next().is_some())
        });
    }
    Ok(response.replaced(&tree))
}

/// Removes the filters for states and client tokens, which moto does not know, and returns their
/// values.
fn take_filters(request: &mut Request) -> (Vec<Vec<String>>, Vec<Vec<String>>) {
    let filters = request.parameters.structures("Filter");
    request.parameters.remove_below("Filter");
    let mut states = Vec::new();
    let mut tokens = Vec::new();
    let mut index = 0;
    for filter in filters {
        let name = filter.get("Name").unwrap_or_default();
        let values = filter.list("Value");
        if ["instance-state-name", "instance-state-code"].contains(&name) {
            states.push(values.into_iter().map(str::to_owned).collect());
            continue;
        }
        if name == "client-token" {
            tokens.push(values.into_iter().map(str::to_owned).collect());
            continue;
        }
        index += 1;
        request
            .parameters
            .set(&format!("Filter.{index}.Name"), name);
        for (value_index, value) in values.into_iter().enumerate() {
            request
                .parameters
                .set(&format!("Filter.{index}.Value.{}", value_index + 1), value);
        }
    }
    (states, tokens)
}

/// Updates the properties of an instance that moto does not know in a response.
pub(crate) fn update_item(item: &mut Element, instance: &Instance) {
    item.set("clientToken", &instance.client_token);
    item.set("architecture", instance.architecture);
    item.set("rootDeviceName", ROOT_DEVICE);
    item.set("virtualizationType", "hvm");
    item.remove("iamInstanceProfile");
    if let Some(profile) = instance
        .profile
        .as_ref()
        .filter(|profile| profile.is_visible() && instance.phase.has_network())
    {
        item.push(profile.element(&instance.account));
    }
    if instance.has_resource_name {
        let domain = if instance.region == "us-east-1" {
            "ec2".to_owned()
        } else {
            format!("{}.compute", instance.region)
        };
        item.set(
            "privateDnsName",
            &format!("{}.{domain}.internal", item.text_of("instanceId")),
        );
    }
    item.remove("instanceState");
    item.push(instance.phase.state("instanceState"));
    if instance.phase == Phase::Terminated {
        // A terminated instance has no network.
        for name in [
            "vpcId",
            "subnetId",
            "privateIpAddress",
            "ipAddress",
            "groupSet",
            "networkInterfaceSet",
            "blockDeviceMapping",
        ] {
            item.remove(name);
        }
        item.set("privateDnsName", "");
        item.set("dnsName", "");
        item.push(Element::new("groupSet"));
        item.push(Element::new("networkInterfaceSet"));
        return;
    }
    // A stopped instance has no public address.
    let shows = instance.phase != Phase::Stopped
        && instance
            .public_from
            .is_some_and(|from| from <= Instant::now());
    let public = instance.public_ip.filter(|_| shows);
    let name = public.map_or_default(|ip| public_dns_name(ip, &instance.region));
    item.set("dnsName", &name);
    match public {
        Some(ip) => item.set("ipAddress", &ip.to_string()),
        None => item.remove("ipAddress"),
    }
    if let Some(interfaces) = item.child_mut("networkInterfaceSet") {
        for interface in interfaces.elements_mut() {
            associate(interface, public, &name);
            if let Some(addresses) = interface.child_mut("privateIpAddressesSet") {
                for address in addresses.elements_mut() {
                    associate(address, public, &name);
                }
            }
        }
    }
    // The security groups of an instance are those of its first interface.
    if let Some(groups) = item
        .at(&["networkInterfaceSet", "item", "groupSet"])
        .cloned()
    {
        item.remove("groupSet");
        item.push(groups);
    }
}

/// Updates the public address of an interface, or of an address in it.
pub(crate) fn associate(element: &mut Element, public: Option<Ipv4Addr>, name: &str) {
    element.remove("association");
    if let Some(ip) = public {
        element.push(
            Element::new("association")
                .leaf("publicIp", &ip.to_string())
                .leaf("publicDnsName", name)
                .leaf("ipOwnerId", "amazon"),
        );
    }
}

pub(crate) fn public_dns_name(ip: Ipv4Addr, region: &str) -> String {
    let dashed = ip.to_string().replace('.', "-");
    if region == "us-east-1" {
        format!("ec2-{dashed}.compute-1.amazonaws.com")
    } else {
        format!("ec2-{dashed}.{region}.compute.amazonaws.com")
    }
}

/// `TerminateInstances`: instances are `shutting-down` until the instance host has stopped the
/// node.
pub(crate) fn terminate(
    cloud: &Arc<Cloud>,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let ids: Vec<String> = request
        .parameters
        .list("InstanceId")
        .into_iter()
        .map(str::to_owned)
        .collect();
    let mut set = Element::new("instancesSet");
    let mut ending = Vec::new();
    {
        let mut state = cloud.state();
        for id in &ids {
            let instance = state
                .instances
                .get(id)
                .filter(|instance| instance.region == request.region && instance.account == account)
                .ok_or_else(|| visibility::not_found(id))?;
            if instance.protected && instance.is_active() {
                return Err(AwsError::new(
                    "OperationNotPermitted",
                    format!(
                        "The instance '{id}' may not be terminated. Modify its \
                         'disableApiTermination' instance attribute and try again."
                    ),
                ));
            }
        }
        for id in &ids {
            let Some(instance) = state.instances.get_mut(id) else {
                continue;
            };
            let before = instance.phase;
            if instance.is_active() {
                instance.phase = Phase::ShuttingDown;
                ending.push((id.clone(), instance.on_host));
            }
            set.push(
                Element::new("item")
                    .leaf("instanceId", id)
                    .node(instance.phase.state("currentState"))
                    .node(before.state("previousState")),
            );
        }
    }
    for (id, on_host) in ending {
        let stopped = on_host.then(|| cloud.host.terminated(&id));
        cloud.later(cloud.config.timing.instance_shutdown, |cloud| async move {
            if let Some(stopped) = stopped
                && tokio::time::timeout(STOP_TIMEOUT, stopped).await.is_err()
            {
                tracing::error!("the node of `{id}` does not stop, so its addresses remain in use");
            }
            finish(&cloud, &id).await;
        });
    }
    Ok(Response::xml(
        &Element::new("TerminateInstancesResponse")
            .leaf("requestId", "sandbox")
            .node(set),
    ))
}

/// Deletes a terminated instance in moto, with its interfaces and target registrations.
async fn finish(cloud: &Cloud, id: &str) {
    let _writing = cloud.writing.lock().await;
    let Some(instance) = cloud.state().instances.get(id).cloned() else {
        return;
    };
    let caller = Caller {
        account: &instance.account,
        region: &instance.region,
    };
    if let Err(error) = cloud
        .moto
        .ec2(caller, "TerminateInstances", &[("InstanceId.1", id)])
        .await
    {
        tracing::error!(
            "moto cannot terminate `{id}`: {}: {}",
            error.code,
            error.message
        );
    }
    for interface in &instance.interfaces {
        // moto keeps interfaces unless they were created with the right flag.
        let _ = cloud
            .moto
            .ec2(
                caller,
                "DeleteNetworkInterface",
                &[("NetworkInterfaceId", interface)],
            )
            .await;
    }
    let mut state = cloud.state();
    if let Some(instance) = state.instances.get_mut(id) {
        instance.phase = Phase::Terminated;
    }
    for group in state.target_groups.values_mut() {
        group.remove_instance(id);
    }
}

/// `ModifyInstanceAttribute`: termination protection and security groups.
pub(crate) fn record_attributes(cloud: &Cloud, request: &Request) {
    let id = request.parameters.get("InstanceId").unwrap_or_default();
    let groups: Vec<String> = request
        .parameters
        .list("GroupId")
        .into_iter()
        .map(str::to_owned)
        .collect();
    let mut state = cloud.state();
    let Some(instance) = state.instances.get_mut(id) else {
        return;
    };
    if let Some(value) = request.parameters.get("DisableApiTermination.Value") {
        instance.protected = value.eq_ignore_ascii_case("true");
    }
    if !groups.is_empty() {
        instance.groups = groups;
    }
}

/// `ModifyNetworkInterfaceAttribute`: an instance has the security groups of its first interface.
pub(crate) fn record_groups(cloud: &Cloud, request: &Request) {
    let id = request.parameters.get("NetworkInterfaceId");
    let groups = request.parameters.list("SecurityGroupId");
    for instance in cloud.state().instances.values_mut() {
        if instance.interfaces.first().map(String::as_str) == id && !groups.is_empty() {
            instance.groups = groups.iter().copied().map(str::to_owned).collect();
        }
    }
}

/// Returns instances by ID, as `DescribeInstances` would.
pub(crate) async fn describe_by_id(
    cloud: &Cloud,
    request: &Request,
    account: &str,
    ids: &[String],
) -> Result<Element, AwsError> {
    let keys: Vec<String> = (1..=ids.len())
        .map(|index| format!("InstanceId.{index}"))
        .collect();
    let pairs: Vec<(&str, &str)> = keys
        .iter()
        .map(String::as_str)
        .zip(ids.iter().map(String::as_str))
        .collect();
    let mut tree = cloud
        .moto
        .ec2(caller(request, account), "DescribeInstances", &pairs)
        .await?;
    let state = cloud.state();
    let mut reservation = tree
        .at_mut(&["reservationSet", "item"])
        .map_or_default(std::mem::take);
    if let Some(set) = reservation.child_mut("instancesSet") {
        for item in set.elements_mut() {
            if let Some(instance) = state.instances.get(item.text_of("instanceId")) {
                update_item(item, instance);
            }
        }
    }
    Ok(reservation)
}
