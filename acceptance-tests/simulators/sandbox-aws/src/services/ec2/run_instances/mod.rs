//! `RunInstances`: validation and client tokens.

mod placement;

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use sandbox_core::instance_host::{self, UserData};
use sandbox_core::ledger::Ticket;
use sandbox_core::xml::Element;

use self::placement::Placement;
use super::{disks, instances, interfaces, own_images, profiles, zones};
use crate::cloud::{Cloud, caller};
use crate::state::images::{self, Image, ROOT_DEVICE};
use crate::state::instances::{Association, Instance, Phase};
use crate::state::{Token, UsedToken};
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

/// Limit before base64.
const USER_DATA_LIMIT: usize = 16 * 1024;
/// How long EC2 remembers a client token.
const TOKEN_LIFE: Duration = Duration::from_hours(24);

pub(crate) async fn run(
    cloud: &Arc<Cloud>,
    request: &mut Request,
    account: &str,
    ticket: &Ticket,
) -> Result<Response, AwsError> {
    let fingerprint = request.fingerprint(&["ClientToken"]);
    let token = request
        .parameters
        .get("ClientToken")
        .filter(|token| !token.is_empty())
        .map(str::to_owned);
    // A client token is valid in one zone. In another zone, it creates another instance.
    let zone = if token.is_some() {
        requested_zone(cloud, request, account).await
    } else {
        String::new()
    };
    let token = token.map(|text| Token {
        account: account.to_owned(),
        region: request.region.clone(),
        zone,
        text,
    });
    if let Some(Token { text, .. }) = &token
        && (text.len() > 64 || !text.is_ascii())
    {
        return Err(invalid(
            "Invalid value for parameter clientToken: at most 64 ASCII characters",
        ));
    }
    if let Some(token) = &token
        && let Some(response) = replay(cloud, request, account, token, &fingerprint).await?
    {
        ticket.note("Replayed", true);
        return Ok(response);
    }
    let user_data = user_data(request)?;
    let image = image(cloud, request, account)?;
    let count = count(request)?;
    check_type(cloud, request, account, &image).await?;
    let placement = Placement::check(cloud, request, account, count).await?;
    zones::check_offered(cloud, request, account, &placement.zone).await?;
    disks::check(request, &image)?;
    check_metadata_options(request)?;
    profiles::check(cloud, request, account).await?;
    check_quota(cloud, request, account, count)?;
    set_defaults(request, &image);

    let response = cloud.moto.forward(request, account).await?;
    if !response.is_ok() {
        return Ok(response);
    }
    let mut tree = response.tree();
    let mut ids = Vec::new();
    if let Some(set) = tree.child_mut("instancesSet") {
        for item in set.elements_mut() {
            let started = record_instance(
                cloud,
                request,
                account,
                item,
                &image,
                &placement,
                user_data.clone(),
            );
            ids.push(started.instance_id.clone());
            interfaces::tag(cloud, request, account, &started.instance_id).await;
            instances::schedule_start(cloud, started);
        }
    }
    ticket.note("ResourceId", ids.join(","));
    if let Some(token) = token {
        cloud.state().tokens.insert(
            token,
            UsedToken {
                fingerprint,
                instance_ids: ids,
                at: Instant::now(),
            },
        );
    }
    Ok(response.replaced(&tree))
}

/// Validates a request without running an instance. Leaves out what depends on the moment, such as
/// quotas and capacity.
pub(crate) async fn check(cloud: &Cloud, request: &Request, account: &str) -> Result<(), AwsError> {
    let image = image(cloud, request, account)?;
    check_type(cloud, request, account, &image).await?;
    Placement::check(cloud, request, account, 0).await?;
    profiles::check(cloud, request, account).await?;
    disks::check(request, &image)?;
    check_metadata_options(request)
}

fn invalid(message: impl Into<String>) -> AwsError {
    AwsError::new("InvalidParameterValue", message)
}

/// Returns the instances that an earlier request with this client token created, in whatever state
/// they are.
async fn replay(
    cloud: &Cloud,
    request: &Request,
    account: &str,
    token: &Token,
    fingerprint: &str,
) -> Result<Option<Response>, AwsError> {
    let used = cloud
        .state()
        .tokens
        .get(token)
        .filter(|used| used.at.elapsed() < TOKEN_LIFE)
        .cloned();
    let Some(used) = used else { return Ok(None) };
    if used.fingerprint != fingerprint {
        return Err(AwsError::new(
            "IdempotentParameterMismatch",
            "Arguments on this idempotent request are inconsistent with arguments used in \
             previous request(s).",
        ));
    }
    let mut reservation =
        instances::describe_by_id(cloud, request, account, &used.instance_ids).await?;
    "RunInstancesResponse".clone_into(&mut reservation.name);
    reservation.attributes = vec![(
        "xmlns".to_owned(),
        "http://ec2.amazonaws.com/doc/2016-11-15/".to_owned(),
    )];
    Ok(Some(Response::xml(&reservation)))
}

/// Returns the zone of the requested subnet, or an empty string if it does not exist.
async fn requested_zone(cloud: &Cloud, request: &Request, account: &str) -> String {
    let interfaces = request.parameters.structures("NetworkInterface");
    let subnet = interfaces
        .iter()
        .find_map(|interface| interface.get("SubnetId"));
    let Some(subnet) = request.parameters.get("SubnetId").or(subnet) else {
        return String::new();
    };
    let response = cloud
        .moto
        .ec2(
            caller(request, account),
            "DescribeSubnets",
            &[("SubnetId.1", subnet)],
        )
        .await;
    let zone = response.ok().and_then(|response| {
        response
            .at(&["subnetSet", "item", "availabilityZone"])
            .map(|zone| zone.text().to_owned())
    });
    zone.unwrap_or_default()
}

fn user_data(request: &Request) -> Result<UserData, AwsError> {
    let Some(encoded) = request.parameters.get("UserData") else {
        return Ok(UserData::new(Vec::new()));
    };
    let bytes = STANDARD
        .decode(encoded.trim())
        .map_err(|_| invalid("Invalid BASE64 encoding of user data."))?;
    if bytes.len() > USER_DATA_LIMIT {
        return Err(invalid(format!(
            "User data is limited to {USER_DATA_LIMIT} bytes"
        )));
    }
    Ok(UserData::new(bytes))
}

fn image(cloud: &Cloud, request: &Request, account: &str) -> Result<Image, AwsError> {
    let id = request.parameters.get("ImageId").ok_or_else(|| {
        AwsError::new(
            "MissingParameter",
            "The request must contain the parameter ImageId",
        )
    })?;
    if let Some(own) = own_images::find(cloud, request, id, account)? {
        return Ok(own);
    }
    images::find(&cloud.images, id, &request.region)
        .cloned()
        .ok_or_else(|| {
            AwsError::new(
                "InvalidAMIID.NotFound",
                format!("The image id '[{id}]' does not exist"),
            )
        })
}

fn count(request: &Request) -> Result<usize, AwsError> {
    let number = |key: &str| {
        let missing = || {
            AwsError::new(
                "MissingParameter",
                format!("The request must contain the parameter {key}"),
            )
        };
        let value = request.parameters.get(key).ok_or_else(missing)?;
        value
            .parse::<usize>()
            .ok()
            .filter(|value| *value > 0)
            .ok_or_else(|| invalid(format!("Value ({value}) for parameter {key} is invalid.")))
    };
    let minimum = number("MinCount")?;
    let maximum = number("MaxCount")?;
    if minimum > maximum {
        return Err(invalid("The MinCount may not be greater than the MaxCount"));
    }
    Ok(maximum)
}

async fn check_type(
    cloud: &Cloud,
    request: &Request,
    account: &str,
    image: &Image,
) -> Result<(), AwsError> {
    let Some(name) = request.parameters.get("InstanceType") else {
        return Err(AwsError::new(
            "MissingParameter",
            "The request must contain the parameter InstanceType",
        ));
    };
    let describe_by_id = cloud
        .moto
        .ec2(
            caller(request, account),
            "DescribeInstanceTypes",
            &[("InstanceType.1", name)],
        )
        .await;
    let describe_by_id =
        describe_by_id.map_err(|_| invalid(format!("Invalid value '{name}' for InstanceType.")))?;
    let architectures: Vec<&str> = describe_by_id
        .all("supportedArchitectures")
        .iter()
        .flat_map(|list| list.elements().map(Element::text).collect::<Vec<_>>())
        .collect();
    if architectures.is_empty() {
        return Err(invalid(format!("Invalid value '{name}' for InstanceType.")));
    }
    if !architectures.contains(&image.architecture) {
        return Err(invalid(format!(
            "The architecture '{}' of the specified instance type does not match the \
             architecture '{}' of the specified AMI. Specify an instance type and an AMI that \
             have matching architectures, and try again.",
            architectures.join(","),
            image.architecture
        )));
    }
    let modes = describe_by_id.all("supportedBootModes");
    let by_uefi = modes
        .iter()
        .any(|list| list.elements().any(|mode| mode.text() == "uefi"));
    if image.boot_mode == Some("uefi") && !by_uefi {
        // The error code of EC2 is not documented.
        return Err(AwsError::new(
            "InvalidParameterCombination",
            format!(
                "The instance type '{name}' does not support the boot mode 'uefi' of the \
                 specified AMI."
            ),
        ));
    }
    Ok(())
}

fn check_metadata_options(request: &Request) -> Result<(), AwsError> {
    let options = request.parameters.below("MetadataOptions");
    if let Some(limit) = options.get("HttpPutResponseHopLimit")
        && !limit
            .parse::<u8>()
            .is_ok_and(|limit| (1..=64).contains(&limit))
    {
        return Err(invalid(format!(
            "A value of '{limit}' is not valid for HttpPutResponseHopLimit. Specify a value \
             between 1 and 64"
        )));
    }
    if let Some(tokens) = options.get("HttpTokens")
        && !["optional", "required"].contains(&tokens)
    {
        return Err(invalid(format!("Invalid value '{tokens}' for httpTokens")));
    }
    Ok(())
}

fn check_quota(
    cloud: &Cloud,
    request: &Request,
    account: &str,
    count: usize,
) -> Result<(), AwsError> {
    let state = cloud.state();
    let Some(quota) = state.instance_quota else {
        return Ok(());
    };
    let running = state
        .instances
        .values()
        .filter(|instance| {
            instance.account == account && instance.region == request.region && instance.is_active()
        })
        .count();
    if running + count <= quota {
        return Ok(());
    }
    if request.parameters.get("InstanceMarketOptions.MarketType") == Some("spot") {
        return Err(AwsError::new(
            "MaxSpotInstanceCountExceeded",
            "Max spot instance count exceeded",
        ));
    }
    Err(AwsError::new(
        "VcpuLimitExceeded",
        format!(
            "You have requested more vCPU capacity than your current vCPU limit of {} allows for \
             the instance bucket that the specified instance type belongs to. Please visit \
             http://aws.amazon.com/contact-us/ec2-request to request an adjustment to this limit.",
            quota * 2
        ),
    ))
}

/// Sets EC2's defaults where moto's differ.
fn set_defaults(request: &mut Request, image: &Image) {
    let mut set = Vec::new();
    for (_, prefix) in request.parameters.entries("BlockDeviceMapping") {
        let key = format!("{prefix}.Ebs.DeleteOnTermination");
        let is_root = request.parameters.get(&format!("{prefix}.DeviceName")) == Some(ROOT_DEVICE);
        if is_root && request.parameters.get(&key).is_none() {
            set.push((key, "true".to_owned()));
        }
        let size = format!("{prefix}.Ebs.VolumeSize");
        if is_root && request.parameters.get(&size).is_none() {
            set.push((size, image.root_disk_gib.to_string()));
        }
    }
    for (_, prefix) in request.parameters.entries("NetworkInterface") {
        let key = format!("{prefix}.DeleteOnTermination");
        if request.parameters.get(&key).is_none() {
            set.push((key, "true".to_owned()));
        }
    }
    for (key, value) in set {
        request.parameters.set(&key, &value);
    }
}

/// Records an instance from moto's response, and corrects the response. Returns what the instance
/// host needs.
fn record_instance(
    cloud: &Cloud,
    request: &Request,
    account: &str,
    item: &mut Element,
    image: &Image,
    placement: &Placement,
    user_data: UserData,
) -> instance_host::Instance {
    let id = item.text_of("instanceId").to_owned();
    let private_ip: Ipv4Addr = item
        .text_of("privateIpAddress")
        .parse()
        .unwrap_or(Ipv4Addr::UNSPECIFIED);
    let has_public = !item.text_of("ipAddress").is_empty();
    let public_ip = has_public.then(|| {
        let [first, second, third, fourth] = private_ip.octets();
        Ipv4Addr::new(
            first,
            second.wrapping_add(cloud.config.public_octet_offset),
            third,
            fourth,
        )
    });
    let interfaces: Vec<String> = item.child("networkInterfaceSet").map_or_default(|set| {
        set.elements()
            .map(|interface| interface.text_of("networkInterfaceId").to_owned())
            .collect()
    });
    let zone = item
        .at(&["placement", "availabilityZone"])
        .map_or_default(Element::text)
        .to_owned();
    let instance = Instance {
        account: account.to_owned(),
        region: request.region.clone(),
        vpc: placement.vpc.clone(),
        subnet: placement.subnet.clone(),
        zone: zone.clone(),
        architecture: image.architecture,
        private_ip,
        public_ip,
        groups: placement.groups.clone(),
        public_from: None,
        phase: Phase::Pending,
        interfaces,
        protected: request.parameters.get("DisableApiTermination") == Some("true"),
        client_token: request
            .parameters
            .get("ClientToken")
            .unwrap_or_default()
            .to_owned(),
        profile: request
            .parameters
            .get(profiles::NAME)
            .map(|name| Association::new(name, Instant::now())),
        has_resource_name: request.parameters.get("PrivateDnsNameOptions.HostnameType")
            == Some("resource-name"),
        on_host: false,
    };
    instances::update_item(item, &instance);
    let tags = request
        .parameters
        .structures("TagSpecification")
        .iter()
        .filter(|specification| specification.get("ResourceType") == Some("instance"))
        .flat_map(|specification| specification.tags("Tag"))
        .collect();
    let mut state = cloud.state();
    state.record_created(
        "RunInstances",
        &id,
        Instant::now() + cloud.config.timing.visible_after,
    );
    state.instances.insert(id.clone(), instance);
    instance_host::Instance {
        platform: instance_host::Platform::Aws,
        instance_id: id,
        private_ip,
        public_ip,
        private_dns_name: item.text_of("privateDnsName").to_owned(),
        user_data,
        image_id: image.id.clone(),
        image_name: image.name.clone(),
        talos_version: image.talos_version.clone(),
        schematic: image.schematic.clone(),
        region: request.region.clone(),
        zone,
        instance_type: request
            .parameters
            .get("InstanceType")
            .unwrap_or_default()
            .to_owned(),
        spot: request.parameters.get("InstanceMarketOptions.MarketType") == Some("spot"),
        metadata_hop_limit: request
            .parameters
            .get("MetadataOptions.HttpPutResponseHopLimit")
            .and_then(|limit| limit.parse().ok())
            .unwrap_or(1),
        instance_profile: request.parameters.get(profiles::NAME).map(str::to_owned),
        tags,
    }
}
