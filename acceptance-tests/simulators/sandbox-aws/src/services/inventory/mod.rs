//! List of the resources in the cloud.

mod global;

use std::collections::{BTreeMap, BTreeSet};

use sandbox_core::Object;
use sandbox_core::xml::Element;

use self::global::{add_buckets, add_dns, add_roles};
use super::ec2::tags;
use crate::cloud::Cloud;
use crate::error::Error;
use crate::moto::arns::to_aws_arn;
use crate::moto::{Caller, ELBV2_VERSION};
use crate::state::budgets;
use crate::state::instances::Phase;
use crate::wire::parameters::Parameters;
use crate::wire::response::AwsError;

/// How EC2 lists a kind of resource.
struct Listing {
    kind: &'static str,
    action: &'static str,
    set: &'static str,
    id: &'static str,
    /// Whether AWS created the resource by itself.
    is_default: fn(&Element) -> bool,
}

fn flagged(item: &Element, name: &str) -> bool {
    item.text_of(name).eq_ignore_ascii_case("true")
}

const LISTINGS: &[Listing] = &[
    Listing {
        kind: "vpc",
        action: "DescribeVpcs",
        set: "vpcSet",
        id: "vpcId",
        is_default: |item| flagged(item, "isDefault"),
    },
    Listing {
        kind: "subnet",
        action: "DescribeSubnets",
        set: "subnetSet",
        id: "subnetId",
        is_default: |item| flagged(item, "defaultForAz"),
    },
    Listing {
        kind: "internet-gateway",
        action: "DescribeInternetGateways",
        set: "internetGatewaySet",
        id: "internetGatewayId",
        is_default: |_| false,
    },
    Listing {
        kind: "route-table",
        action: "DescribeRouteTables",
        set: "routeTableSet",
        id: "routeTableId",
        is_default: |item| {
            item.all("main")
                .iter()
                .any(|main| main.text().eq_ignore_ascii_case("true"))
        },
    },
    Listing {
        kind: "security-group",
        action: "DescribeSecurityGroups",
        set: "securityGroupInfo",
        id: "groupId",
        is_default: |item| item.text_of("groupName") == "default",
    },
    Listing {
        kind: "volume",
        action: "DescribeVolumes",
        set: "volumeSet",
        id: "volumeId",
        is_default: |_| false,
    },
    Listing {
        kind: "network-interface",
        action: "DescribeNetworkInterfaces",
        set: "networkInterfaceSet",
        id: "networkInterfaceId",
        is_default: |_| false,
    },
    Listing {
        kind: "nat-gateway",
        action: "DescribeNatGateways",
        set: "natGatewaySet",
        id: "natGatewayId",
        is_default: |item| item.text_of("state") == "deleted",
    },
    Listing {
        kind: "vpc-endpoint",
        action: "DescribeVpcEndpoints",
        set: "vpcEndpointSet",
        id: "vpcEndpointId",
        is_default: |item| item.text_of("state") == "deleted",
    },
    Listing {
        kind: "elastic-ip",
        action: "DescribeAddresses",
        set: "addressesSet",
        id: "allocationId",
        is_default: |_| false,
    },
];

/// Returns all resources in moto, sorted by kind and ID.
pub(crate) async fn list(cloud: &Cloud) -> Result<Vec<Object>, Error> {
    let regions: Vec<(String, String)> = cloud.state().regions.iter().cloned().collect();
    let mut objects = Vec::new();
    for (account, region) in &regions {
        let caller = Caller { account, region };
        add_network(cloud, caller, &mut objects).await?;
        add_instances(cloud, caller, &mut objects).await?;
        add_images(cloud, caller, &mut objects).await?;
        add_groups(cloud, caller, &mut objects).await?;
        add_load_balancers(cloud, caller, &mut objects).await?;
    }
    let accounts: BTreeSet<&str> = cloud
        .config
        .credentials
        .iter()
        .map(|known| known.account.as_str())
        .collect();
    for account in accounts {
        let caller = Caller {
            account,
            region: "us-east-1",
        };
        add_roles(cloud, caller, &mut objects).await?;
        add_dns(cloud, caller, &mut objects).await?;
        add_buckets(cloud, caller, &mut objects).await?;
    }
    for ((account, name), budget) in &cloud.state().budgets {
        objects.push(object(
            "budget",
            Caller {
                account,
                region: "",
            },
            &budgets::arn(account, name),
            name,
            budget.tags.clone(),
        ));
    }
    objects.sort();
    Ok(objects)
}

fn rejected(call: &str) -> impl FnOnce(AwsError) -> Error {
    let call = call.to_owned();
    move |error| Error::Rejected {
        call,
        code: error.code,
        message: error.message,
    }
}

fn pairs<'a>(
    items: impl IntoIterator<Item = &'a Element>,
    key: &str,
    value: &str,
) -> BTreeMap<String, String> {
    items
        .into_iter()
        .map(|tag| (tag.text_of(key).to_owned(), tag.text_of(value).to_owned()))
        .collect()
}

fn object(
    kind: &str,
    caller: Caller<'_>,
    id: &str,
    name: &str,
    tags: BTreeMap<String, String>,
) -> Object {
    let name = if name.is_empty() {
        tags.get("Name").cloned().unwrap_or_default()
    } else {
        name.to_owned()
    };
    Object {
        kind: kind.to_owned(),
        id: id.to_owned(),
        name,
        tags,
        region: caller.region.to_owned(),
        account: caller.account.to_owned(),
    }
}

fn ec2_tags(item: &Element) -> BTreeMap<String, String> {
    item.child("tagSet")
        .map_or_default(|set| pairs(set.elements(), "key", "value"))
}

async fn add_network(
    cloud: &Cloud,
    caller: Caller<'_>,
    objects: &mut Vec<Object>,
) -> Result<(), Error> {
    for listing in LISTINGS {
        let tree = cloud
            .moto
            .ec2(caller, listing.action, &[])
            .await
            .map_err(rejected(listing.action))?;
        let Some(set) = tree.child(listing.set) else {
            continue;
        };
        for item in set.elements().filter(|item| !(listing.is_default)(item)) {
            objects.push(object(
                listing.kind,
                caller,
                item.text_of(listing.id),
                item.text_of("groupName"),
                ec2_tags(item),
            ));
        }
    }
    Ok(())
}

async fn add_instances(
    cloud: &Cloud,
    caller: Caller<'_>,
    objects: &mut Vec<Object>,
) -> Result<(), Error> {
    let tree = cloud
        .moto
        .ec2(caller, "DescribeInstances", &[])
        .await
        .map_err(rejected("DescribeInstances"))?;
    let state = cloud.state();
    for item in tree
        .all("instancesSet")
        .iter()
        .flat_map(|set| set.elements())
    {
        let id = item.text_of("instanceId");
        if state
            .instances
            .get(id)
            .is_none_or(|instance| instance.phase != Phase::Terminated)
        {
            objects.push(object("instance", caller, id, "", ec2_tags(item)));
        }
    }
    Ok(())
}

async fn add_images(
    cloud: &Cloud,
    caller: Caller<'_>,
    objects: &mut Vec<Object>,
) -> Result<(), Error> {
    let mut resources: Vec<(&str, String, String)> = Vec::new();
    {
        let state = cloud.state();
        let own =
            |account: &str, region: &str| account == caller.account && region == caller.region;
        let snapshots = state
            .snapshots
            .iter()
            .filter(|(_, it)| own(&it.account, &it.region));
        resources.extend(snapshots.map(|(id, _)| ("snapshot", id.clone(), String::new())));
        let images = state
            .own_images
            .iter()
            .filter(|(_, it)| own(&it.account, &it.region));
        resources.extend(images.map(|(id, image)| ("image", id.clone(), image.name.clone())));
    }
    for (kind, id, name) in resources {
        let tags = tags::of(cloud, caller, &id)
            .await
            .map_err(rejected("DescribeTags"))?;
        objects.push(object(kind, caller, &id, &name, tags));
    }
    Ok(())
}

async fn add_groups(
    cloud: &Cloud,
    caller: Caller<'_>,
    objects: &mut Vec<Object>,
) -> Result<(), Error> {
    let own = |account: &str, region: &str| account == caller.account && region == caller.region;
    for ((_, _, name), group) in cloud
        .state()
        .groups
        .iter()
        .filter(|((account, region, _), _)| own(account, region))
    {
        let tags = group
            .tags
            .iter()
            .map(|(key, (value, _))| (key.clone(), value.clone()))
            .collect();
        objects.push(object("auto-scaling-group", caller, name, name, tags));
    }
    let templates = cloud.state().launch_templates.clone();
    for (id, template) in templates
        .iter()
        .filter(|(_, it)| own(&it.account, &it.region))
    {
        let tags = tags::of(cloud, caller, id)
            .await
            .map_err(rejected("DescribeTags"))?;
        objects.push(object("launch-template", caller, id, &template.name, tags));
    }
    Ok(())
}

async fn add_load_balancers(
    cloud: &Cloud,
    caller: Caller<'_>,
    objects: &mut Vec<Object>,
) -> Result<(), Error> {
    let mut resources: Vec<(&str, String, String)> = Vec::new();
    {
        let state = cloud.state();
        let own =
            |account: &str, region: &str| account == caller.account && region == caller.region;
        for (arn, load_balancer) in state
            .load_balancers
            .iter()
            .filter(|(_, load_balancer)| own(&load_balancer.account, &load_balancer.region))
        {
            resources.push(("load-balancer", arn.clone(), load_balancer.name.clone()));
            resources.extend(
                load_balancer
                    .listeners
                    .keys()
                    .map(|listener| ("listener", listener.clone(), String::new())),
            );
        }
        for (_, _, name) in state
            .classic_load_balancers
            .keys()
            .filter(|(account, region, _)| own(account, region))
        {
            objects.push(object(
                "classic-load-balancer",
                caller,
                name,
                name,
                BTreeMap::new(),
            ));
        }
        for (arn, group) in state
            .target_groups
            .iter()
            .filter(|(_, group)| own(&group.account, &group.region))
        {
            resources.push(("target-group", arn.clone(), group.name.clone()));
        }
    }
    for (kind, arn, name) in resources {
        let query = Parameters::of(
            "DescribeTags",
            ELBV2_VERSION,
            &[("ResourceArns.member.1", &arn)],
        );
        let tree = cloud
            .moto
            .query("elasticloadbalancing", caller, &query)
            .await
            .map_err(rejected("DescribeTags"))?;
        let tags = tree
            .all("Tags")
            .first()
            .map_or_default(|list| pairs(list.elements(), "Key", "Value"));
        objects.push(object(kind, caller, &to_aws_arn(&arn), &name, tags));
    }
    Ok(())
}
