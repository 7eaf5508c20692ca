//! The quotas on the virtual CPUs of instances (EC2 user guide, "On-Demand Instance quotas" and
//! "Spot Instance quotas"), and on the rules of a security group (VPC user guide, "Amazon VPC
//! quotas").

use std::collections::{BTreeMap, BTreeSet};

use aws_sdk_ec2::types::{Filter, Instance, InstanceLifecycleType};
use clouds::{Demand, Need, Pricing, Quota, Result};
use ipnet::Ipv4Net;

use super::machine_types::machine_type;
use crate::call::Api;
use crate::client::Aws;
use crate::inventory::{CACHED, pages};

/// Families that start with one of these letters, but have a quota of their own.
const OTHER_FAMILIES: [&str; 5] = ["dl", "hpc", "inf", "mac", "trn"];
/// Maximum page size of `DescribeInstances`.
const PAGE: i32 = 1000;

fn is_standard(machine_type: &str) -> bool {
    machine_type.starts_with(['a', 'c', 'd', 'h', 'i', 'm', 'r', 't', 'z'])
        && !OTHER_FAMILIES
            .iter()
            .any(|family| machine_type.starts_with(family))
}

/// Returns the quotas for the standard instance types among the machines.
pub(crate) async fn of_machines(aws: &Aws, demand: &Demand) -> Result<Vec<Quota>> {
    let mut needs = BTreeMap::<Pricing, Need>::new();
    for machines in &demand.machines {
        if is_standard(&machines.machine_type)
            && let Some(size) = machine_type(aws, &machines.machine_type).await?
        {
            needs
                .entry(machines.pricing)
                .or_default()
                .add_machines(machines, size.vcpus.into());
        }
    }
    let mut quotas = Vec::new();
    for (pricing, need) in needs {
        quotas.extend(
            cached(aws, pricing)
                .await?
                .map(|quota| Quota { need, ..quota }),
        );
    }
    Ok(quotas)
}

/// Returns the quota of VPCs. That of internet gateways follows it.
pub(crate) async fn of_networks(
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

async fn cached(aws: &Aws, pricing: Pricing) -> Result<Option<Quota>> {
    let shared = aws.clone();
    let cache = match pricing {
        Pricing::OnDemand => &aws.caches().on_demand_quota,
        Pricing::Spot => &aws.caches().spot_quota,
    };
    let quota = cache
        .get(CACHED, || async move { read(&shared, pricing).await })
        .await?;
    Ok((*quota).clone())
}

async fn read(aws: &Aws, pricing: Pricing) -> Result<Option<Quota>> {
    let (name, code, lifecycle) = match pricing {
        Pricing::OnDemand => (
            "Running On-Demand Standard (A, C, D, H, I, M, R, T, Z) instances",
            "L-1216C47A",
            None,
        ),
        Pricing::Spot => (
            "All Standard (A, C, D, H, I, M, R, T, Z) Spot Instance Requests",
            "L-34B43A08",
            Some(InstanceLifecycleType::Spot),
        ),
    };
    let Some(limit) = value(aws, "ec2", code, name).await? else {
        return Ok(None);
    };
    Ok(Some(Quota {
        name: name.to_owned(),
        is_global: false,
        limit: limit.into(),
        used: used(aws, lifecycle).await?.into(),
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
    // The default endpoint would report on another EC2 than a custom one.
    if aws.settings().endpoint("ec2").is_some()
        && aws.settings().endpoint("servicequotas").is_none()
    {
        return Ok(None);
    }
    let client = &aws.clients().service_quotas;
    let response = aws
        .call(
            Api::ServiceQuotas,
            "servicequotas:GetServiceQuota",
            format!("quota `{name}`"),
        )
        .send(|| {
            client
                .get_service_quota()
                .service_code(service)
                .quota_code(code)
                .send()
        })
        .await?;
    let Some(limit) = response.quota.and_then(|quota| quota.value) else {
        return Ok(None);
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
async fn used(aws: &Aws, lifecycle: Option<InstanceLifecycleType>) -> Result<u32> {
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
        if let Some(name) = instance_type
            .filter(|name| is_standard(name.as_str()) && instance_lifecycle == lifecycle)
        {
            used += machine_type(aws, name.as_str())
                .await?
                .map_or(0, |machine_type| machine_type.vcpus);
        }
    }
    Ok(used)
}
