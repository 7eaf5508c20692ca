//! The quotas on the virtual CPUs of instances (EC2 user guide, "On-Demand Instance quotas" and
//! "Spot Instance quotas"), on storage, on load balancers, and on VPCs and their security groups.

use std::collections::{BTreeMap, BTreeSet};

use aws_sdk_ec2::types::{Filter, Instance, InstanceLifecycleType, VolumeType};
use aws_sdk_elasticloadbalancingv2::types::LoadBalancerTypeEnum;
use clouds::{ConsumedQuotas, Demand, Error, Need, Pricing, Quota, RegionApi, Result};
use ipnet::Ipv4Net;

use super::free_plan;
use super::machine_types::machine_type;
use crate::call::Api;
use crate::client::Aws;
use crate::inventory::{CACHED, pages};
use crate::region;

const GET_QUOTA: &str = "servicequotas:GetServiceQuota";
/// Families that start with the letter of a standard one, but have a quota of their own.
const OTHER_FAMILIES: [&str; 5] = ["dl", "hpc", "inf", "mac", "trn"];
/// Maximum page size of `DescribeInstances`.
const PAGE: i32 = 1000;
/// Maximum page size of `DescribeVolumes`.
const VOLUME_PAGE: i32 = 500;
/// The default type of root disks, and that of the volumes of pods.
const DEFAULT_DISK_TYPE: &str = "gp3";
/// The types of disks, each with the code of its quota in TiB.
const STORAGE_CODES: [(&str, &str); 2] = [("gp2", "L-D18FCD1D"), ("gp3", "L-7A658B76")];

/// Instance families that share their quotas.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Families {
    name: &'static str,
    on_demand_code: &'static str,
    spot_code: &'static str,
}

/// Returns `None` unless the type is a standard one or has GPUs.
fn families_of(machine_type: &str) -> Option<Families> {
    if OTHER_FAMILIES
        .iter()
        .any(|family| machine_type.starts_with(family))
    {
        return None;
    }
    let (name, on_demand_code, spot_code) = match machine_type.chars().next()? {
        'a' | 'c' | 'd' | 'h' | 'i' | 'm' | 'r' | 't' | 'z' => (
            "Standard (A, C, D, H, I, M, R, T, Z)",
            "L-1216C47A",
            "L-34B43A08",
        ),
        'g' | 'v' => ("G and VT", "L-DB2E81BA", "L-3819A6DF"),
        'p' => ("P", "L-417A185B", "L-7212CCBC"),
        _ => return None,
    };
    Some(Families {
        name,
        on_demand_code,
        spot_code,
    })
}

/// Returns the quotas that a demand counts towards. One without a value does not hide the others.
pub(crate) async fn consumed(aws: &Aws, demand: &Demand) -> Result<ConsumedQuotas> {
    let mut consumed = ConsumedQuotas::default();
    let mut add = |read: Result<Vec<Quota>>| {
        match read {
            Ok(quotas) => consumed.quotas.extend(quotas),
            Err(Error::Failed {
                operation: GET_QUOTA,
                object,
                message,
            }) => consumed.unchecked.push(format!("{object}: {message}")),
            Err(error) => return Err(error),
        }
        Ok(())
    };
    add(of_machines(aws, demand).await)?;
    add(free_plan::quota(aws, demand).await.map(Vec::from_iter))?;
    add(of_storage(aws, demand).await)?;
    let balancers = demand.public_balancers + demand.internal_balancers;
    if balancers > 0 {
        add(of_balancers(aws, balancers).await.map(Vec::from_iter))?;
    }
    if demand.networks > 0 {
        let used = aws.networks().await?;
        let quota = of_networks(aws, &used, demand.networks).await;
        add(quota.map(Vec::from_iter))?;
    }
    if demand.nat_zones > 0 {
        let quota = region::address_quota(aws, demand.nat_zones).await;
        add(quota.map(Vec::from_iter))?;
    }
    Ok(consumed)
}

/// Returns the quotas for the virtual CPUs of the machines.
async fn of_machines(aws: &Aws, demand: &Demand) -> Result<Vec<Quota>> {
    let mut needs = BTreeMap::<(Families, Pricing), Need>::new();
    for machines in &demand.machines {
        if let Some(families) = families_of(&machines.machine_type)
            && let Some(size) = machine_type(aws, &machines.machine_type).await?
        {
            needs
                .entry((families, machines.pricing))
                .or_default()
                .add_machines(machines, size.vcpus.into());
        }
    }
    let mut quotas = Vec::new();
    for ((families, pricing), need) in needs {
        let shared = aws.clone();
        let cache = aws
            .caches()
            .ec2_quotas
            .of(&format!("{} {pricing:?}", families.name));
        let quota = cache
            .get(
                CACHED,
                || async move { read(&shared, families, pricing).await },
            )
            .await?;
        quotas.extend((*quota).clone().map(|quota| Quota { need, ..quota }));
    }
    Ok(quotas)
}

/// Returns the quotas for root disks and volumes.
async fn of_storage(aws: &Aws, demand: &Demand) -> Result<Vec<Quota>> {
    let mut quotas = Vec::new();
    for (disk_type, code) in STORAGE_CODES {
        let mut need = Need::default();
        if disk_type == DEFAULT_DISK_TYPE {
            need.needed += demand.volume_gib;
        }
        for machines in &demand.machines {
            if machines.disk_type.as_deref().unwrap_or(DEFAULT_DISK_TYPE) == disk_type {
                need.add_machines(machines, machines.disk_gib);
            }
        }
        if need.is_zero() {
            continue;
        }
        let shared = aws.clone();
        let cache = aws.caches().ec2_quotas.of(code);
        let quota = cache
            .get(CACHED, || async move {
                read_storage(&shared, disk_type, code).await
            })
            .await?;
        quotas.extend((*quota).clone().map(|quota| Quota { need, ..quota }));
    }
    Ok(quotas)
}

async fn read_storage(aws: &Aws, disk_type: &str, code: &str) -> Result<Option<Quota>> {
    let name = format!("Storage for General Purpose SSD ({disk_type}) volumes, in GiB");
    let Some(tebibytes) = value(aws, "ebs", code, &name).await? else {
        return Ok(None);
    };
    let client = &aws.clients().ec2;
    let volumes = pages(
        aws,
        Api::Ec2,
        "ec2:DescribeVolumes",
        "the volumes of the account",
        |token| {
            client
                .describe_volumes()
                .max_results(VOLUME_PAGE)
                .set_next_token(token)
                .send()
        },
        |page| (page.volumes.unwrap_or_default(), page.next_token),
    )
    .await?;
    let sizes = volumes
        .iter()
        .filter(|volume| volume.volume_type().map(VolumeType::as_str) == Some(disk_type))
        .filter_map(|volume| u64::try_from(volume.size?).ok());
    Ok(Some(Quota {
        name,
        is_global: false,
        limit: u64::from(tebibytes) * 1024,
        used: sizes.sum(),
        need: Need::default(),
    }))
}

/// Returns the quota of Network Load Balancers.
async fn of_balancers(aws: &Aws, needed: u64) -> Result<Option<Quota>> {
    let name = "Network Load Balancers per Region";
    let Some(limit) = value(aws, "elasticloadbalancing", "L-69A177A2", name).await? else {
        return Ok(None);
    };
    let all = aws.load_balancers(CACHED).await?;
    let existing = all
        .iter()
        .filter(|balancer| balancer.r#type == Some(LoadBalancerTypeEnum::Network));
    Ok(Some(Quota {
        name: name.to_owned(),
        is_global: false,
        limit: limit.into(),
        used: existing.count() as u64,
        need: Need::of(needed),
    }))
}

/// Returns the quota of VPCs. That of internet gateways follows it.
async fn of_networks(
    aws: &Aws,
    existing: &[(String, Ipv4Net)],
    needed: u64,
) -> Result<Option<Quota>> {
    let name = "VPCs per Region";
    let ids: BTreeSet<_> = existing.iter().map(|(id, _)| id).collect();
    let limit = value(aws, "vpc", "L-F678F1CE", name).await?;
    Ok(limit.map(|limit| Quota {
        name: name.to_owned(),
        is_global: false,
        limit: limit.into(),
        used: ids.len() as u64,
        need: Need::of(needed),
    }))
}

async fn read(aws: &Aws, families: Families, pricing: Pricing) -> Result<Option<Quota>> {
    let (name, code, lifecycle) = match pricing {
        Pricing::OnDemand => (
            format!("Running On-Demand {} instances", families.name),
            families.on_demand_code,
            None,
        ),
        Pricing::Spot => (
            format!("All {} Spot Instance Requests", families.name),
            families.spot_code,
            Some(InstanceLifecycleType::Spot),
        ),
    };
    let Some(limit) = value(aws, "ec2", code, &name).await? else {
        return Ok(None);
    };
    Ok(Some(Quota {
        name,
        is_global: false,
        limit: limit.into(),
        used: used(aws, families, lifecycle).await?.into(),
        need: Need::default(),
    }))
}

/// Returns the quota of inbound rules for a security group.
pub(crate) async fn of_rules(aws: &Aws) -> Result<Option<usize>> {
    let limit = value(
        aws,
        "vpc",
        "L-0EA8095F",
        "Inbound or outbound rules per security group",
    )
    .await?;
    Ok(limit.map(|limit| limit as usize))
}

/// Returns the account's value of a quota.
async fn value(aws: &Aws, service: &str, code: &str, name: &str) -> Result<Option<u32>> {
    // With a custom endpoint only for EC2, Service Quotas would report the quotas of the real EC2
    // instead.
    if aws.settings().endpoint("ec2").is_some()
        && aws.settings().endpoint("servicequotas").is_none()
    {
        return Ok(None);
    }
    let client = &aws.clients().service_quotas;
    let response = aws
        .call(Api::ServiceQuotas, GET_QUOTA, format!("quota `{name}`"))
        .send(|| {
            client
                .get_service_quota()
                .service_code(service)
                .quota_code(code)
                .send()
        })
        .await;
    let response = match response {
        // Service Quotas has no value of the account for some quotas and regions.
        Err(failure) if failure.is(&["NoSuchResourceException"]) => return Ok(None),
        response => response?,
    };
    let quota = response.quota.as_ref();
    // Service Quotas asks some services with the caller's permissions. If that fails, its own
    // response is a success without a value (hashicorp/terraform-provider-aws#19719).
    let Some(limit) = quota.and_then(|quota| quota.value) else {
        let reason = quota.and_then(|quota| quota.error_reason()?.error_message());
        return Err(Error::Failed {
            operation: GET_QUOTA,
            object: format!("quota `{name}`"),
            message: reason.unwrap_or("AWS reports no value").to_owned(),
        });
    };
    #[allow(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "a whole number, and the cast saturates"
    )]
    Ok(Some(limit as u32))
}

/// Counts the virtual CPUs of all instances in the account with this lifecycle, whoever has created
/// them. On-Demand Instances have none.
async fn used(
    aws: &Aws,
    families: Families,
    lifecycle: Option<InstanceLifecycleType>,
) -> Result<u32> {
    let client = &aws.clients().ec2;
    let filter = Filter::builder()
        .name("instance-state-name")
        .values("pending")
        .values("running")
        .build();
    let reservations = pages(
        aws,
        Api::Ec2,
        "ec2:DescribeInstances",
        "the instances of the account",
        |token| {
            client
                .describe_instances()
                .filters(filter.clone())
                .max_results(PAGE)
                .set_next_token(token)
                .send()
        },
        |page| (page.reservations.unwrap_or_default(), page.next_token),
    );
    let instances = reservations
        .await?
        .into_iter()
        .flat_map(|reservation| reservation.instances.unwrap_or_default());
    let mut used = 0;
    for Instance {
        instance_type,
        instance_lifecycle,
        ..
    } in instances
    {
        if let Some(name) = instance_type.filter(|name| {
            families_of(name.as_str()) == Some(families) && instance_lifecycle == lifecycle
        }) {
            used += machine_type(aws, name.as_str())
                .await?
                .map_or(0, |machine_type| machine_type.vcpus);
        }
    }
    Ok(used)
}
