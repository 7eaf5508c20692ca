//! EC2's eventual consistency: new resources are "not found" for a while.

use std::time::Instant;

use sandbox_core::xml::Element;

use crate::cloud::Cloud;
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

/// An action that creates a resource, and the path of its ID in the response.
struct CreateAction {
    action: &'static str,
    id: &'static [&'static str],
}

const CREATE_ACTIONS: &[CreateAction] = &[
    CreateAction {
        action: "AllocateAddress",
        id: &["allocationId"],
    },
    CreateAction {
        action: "CreateInternetGateway",
        id: &["internetGateway", "internetGatewayId"],
    },
    CreateAction {
        action: "CreateNatGateway",
        id: &["natGateway", "natGatewayId"],
    },
    CreateAction {
        action: "CreateNetworkInterface",
        id: &["networkInterface", "networkInterfaceId"],
    },
    CreateAction {
        action: "CreateRouteTable",
        id: &["routeTable", "routeTableId"],
    },
    CreateAction {
        action: "CreateSecurityGroup",
        id: &["groupId"],
    },
    CreateAction {
        action: "CreateSubnet",
        id: &["subnet", "subnetId"],
    },
    CreateAction {
        action: "CreateVolume",
        id: &["volumeId"],
    },
    CreateAction {
        action: "CreateVpc",
        id: &["vpc", "vpcId"],
    },
    CreateAction {
        action: "CreateVpcEndpoint",
        id: &["vpcEndpoint", "vpcEndpointId"],
    },
];

/// An action that lists resources: the element that contains them, the element with their ID, and
/// the parameter for IDs.
struct DescribeAction {
    action: &'static str,
    set: &'static str,
    id: &'static str,
    parameter: &'static str,
}

const DESCRIBE_ACTIONS: &[DescribeAction] = &[
    DescribeAction {
        action: "DescribeAddresses",
        set: "addressesSet",
        id: "allocationId",
        parameter: "AllocationId",
    },
    DescribeAction {
        action: "DescribeInternetGateways",
        set: "internetGatewaySet",
        id: "internetGatewayId",
        parameter: "InternetGatewayId",
    },
    DescribeAction {
        action: "DescribeNatGateways",
        set: "natGatewaySet",
        id: "natGatewayId",
        parameter: "NatGatewayId",
    },
    DescribeAction {
        action: "DescribeNetworkInterfaces",
        set: "networkInterfaceSet",
        id: "networkInterfaceId",
        parameter: "NetworkInterfaceId",
    },
    DescribeAction {
        action: "DescribeRouteTables",
        set: "routeTableSet",
        id: "routeTableId",
        parameter: "RouteTableId",
    },
    DescribeAction {
        action: "DescribeSecurityGroupRules",
        set: "securityGroupRuleSet",
        id: "groupId",
        parameter: "",
    },
    DescribeAction {
        action: "DescribeSecurityGroups",
        set: "securityGroupInfo",
        id: "groupId",
        parameter: "GroupId",
    },
    DescribeAction {
        action: "DescribeSubnets",
        set: "subnetSet",
        id: "subnetId",
        parameter: "SubnetId",
    },
    DescribeAction {
        action: "DescribeTags",
        set: "tagSet",
        id: "resourceId",
        parameter: "",
    },
    DescribeAction {
        action: "DescribeVolumes",
        set: "volumeSet",
        id: "volumeId",
        parameter: "VolumeId",
    },
    DescribeAction {
        action: "DescribeVpcAttribute",
        set: "",
        id: "",
        parameter: "VpcId",
    },
    DescribeAction {
        action: "DescribeVpcEndpoints",
        set: "vpcEndpointSet",
        id: "vpcEndpointId",
        parameter: "VpcEndpointId",
    },
    DescribeAction {
        action: "DescribeVpcs",
        set: "vpcSet",
        id: "vpcId",
        parameter: "VpcId",
    },
    DescribeAction {
        action: "DescribeInstances",
        set: "",
        id: "",
        parameter: "InstanceId",
    },
    DescribeAction {
        action: "DescribeInstanceAttribute",
        set: "",
        id: "",
        parameter: "InstanceId",
    },
];

/// Returns EC2's error for a resource that does not exist.
pub(crate) fn not_found(id: &str) -> AwsError {
    let (code, what) = match id.split('-').next().unwrap_or_default() {
        "vpc" => ("InvalidVpcID.NotFound", "vpc ID"),
        "subnet" => ("InvalidSubnetID.NotFound", "subnet ID"),
        "sg" => ("InvalidGroup.NotFound", "security group"),
        "igw" => ("InvalidInternetGatewayID.NotFound", "internetGateway ID"),
        "rtb" => ("InvalidRouteTableID.NotFound", "routeTable ID"),
        "i" => ("InvalidInstanceID.NotFound", "instance ID"),
        "ami" => ("InvalidAMIID.NotFound", "image id"),
        "snap" => ("InvalidSnapshot.NotFound", "snapshot"),
        "vol" => ("InvalidVolume.NotFound", "volume"),
        "eni" => ("InvalidNetworkInterfaceID.NotFound", "networkInterface ID"),
        "nat" => ("NatGatewayNotFound", "NAT gateway"),
        "vpce" => ("InvalidVpcEndpointId.NotFound", "vpcEndpoint ID"),
        "eipalloc" => ("InvalidAllocationID.NotFound", "allocation ID"),
        _ => ("InvalidID", "ID"),
    };
    AwsError::new(code, format!("The {what} '{id}' does not exist"))
}

/// Rejects requests for resources that are not visible yet.
pub(crate) fn check(cloud: &Cloud, request: &Request) -> Result<(), AwsError> {
    let state = cloud.state();
    if request.is_read() {
        let Some(describe) = DESCRIBE_ACTIONS
            .iter()
            .find(|describe| describe.action == request.action)
        else {
            return Ok(());
        };
        let single = request.parameters.get(describe.parameter);
        let parameter = request
            .parameters
            .list(describe.parameter)
            .into_iter()
            .chain(single);
        return parameter
            .into_iter()
            .find(|id| state.is_hidden(id))
            .map_or(Ok(()), |id| Err(not_found(id)));
    }
    if cloud.config.timing.delays_writes {
        let hidden = request
            .parameters
            .iter()
            .map(|(_, value)| value)
            .find(|value| state.is_hidden(value));
        return hidden.map_or(Ok(()), |id| Err(not_found(id)));
    }
    Ok(())
}

/// Records a created resource, and returns its ID.
pub(crate) fn note(cloud: &Cloud, request: &Request, response: &Element) -> Option<String> {
    let create = CREATE_ACTIONS
        .iter()
        .find(|create| create.action == request.action)?;
    let id = response.at(create.id)?.text().to_owned();
    cloud.state().record_created(
        create.action,
        &id,
        Instant::now() + cloud.config.timing.visible_after,
    );
    Some(id)
}

/// Removes resources that are not visible yet from a response.
pub(crate) fn hide(cloud: &Cloud, request: &Request, response: Response) -> Response {
    let Some(describe) = DESCRIBE_ACTIONS
        .iter()
        .find(|describe| describe.action == request.action && !describe.set.is_empty())
    else {
        return response;
    };
    let mut tree = response.tree();
    let state = cloud.state();
    if let Some(set) = tree.child_mut(describe.set) {
        set.retain(|item| !state.is_hidden(item.text_of(describe.id)));
    }
    response.replaced(&tree)
}
