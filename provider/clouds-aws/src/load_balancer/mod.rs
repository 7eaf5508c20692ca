//! Network load balancers with their listeners, target groups and targets.

mod drift;
mod listeners;
mod ownership;
mod target_groups;
mod targets;

use std::collections::BTreeSet;
use std::time::Duration;

use aws_sdk_elasticloadbalancingv2::types::{
    LoadBalancer, LoadBalancerAttribute, LoadBalancerSchemeEnum, LoadBalancerStateEnum,
    LoadBalancerTypeEnum,
};
use clouds::{Error, Result, Subnet};
use futures_util::future::try_join_all;

pub(crate) use self::drift::drift;
use self::listeners::ensure_listener;
use self::ownership::Named;
pub(crate) use self::ownership::tags_in;
pub(crate) use self::target_groups::{
    Port, delete_target_group, ensure_target_group, sends_proxy_protocol, target_group_by_name,
    target_group_name, target_groups_by_name,
};
pub(crate) use self::targets::{registered, set_own_targets, set_targets};
use super::call::{Api, CONSISTENCY_TIMEOUT, Poll};
use super::client::Aws;
use super::inventory::FRESH;
use super::tags::{self, Tags};

/// Timeout for a load balancer to become active, which usually takes two to three minutes.
const ACTIVE_TIMEOUT: Duration = Duration::from_mins(15);
/// AWS' name of the call.
const CREATE_LOAD_BALANCER: &str = "elasticloadbalancing:CreateLoadBalancer";

/// Desired state of a load balancer.
pub(crate) struct LoadBalancerSpec<'a> {
    pub(crate) name: String,
    pub(crate) vpc: &'a str,
    /// Whether it has a public address. This cannot change, so another load balancer replaces it.
    pub(crate) public: bool,
    pub(crate) security_groups: Vec<String>,
    pub(crate) subnets: &'a [Subnet],
    pub(crate) tags: &'a Tags,
}

/// Returns the provider's load balancer with this name in the VPC.
pub(crate) async fn by_name(
    aws: &Aws,
    vpc: &str,
    name: &str,
    max_age: Duration,
) -> Result<Option<LoadBalancer>> {
    Ok(named(aws, vpc, name, max_age).await?.own())
}

async fn named(aws: &Aws, vpc: &str, name: &str, max_age: Duration) -> Result<Named<LoadBalancer>> {
    match aws
        .load_balancers(max_age)
        .await?
        .iter()
        .find(|balancer| balancer.load_balancer_name() == Some(name))
    {
        Some(balancer) => {
            Named::check(
                aws,
                balancer.clone(),
                arn_of(balancer),
                balancer.vpc_id().filter(|id| *id == vpc),
                max_age,
            )
            .await
        }
        None => Ok(Named::Nothing),
    }
}

/// Creates or updates the load balancer. `CreateLoadBalancer` returns the existing one if name and
/// settings match.
pub(crate) async fn ensure(aws: &Aws, spec: &LoadBalancerSpec<'_>) -> Result<LoadBalancer> {
    let mut existing = named(aws, spec.vpc, &spec.name, FRESH)
        .await?
        .own_or_free()?;
    let is_unusable = |balancer: &LoadBalancer| {
        balancer.state().and_then(|state| state.code()) == Some(&LoadBalancerStateEnum::Failed)
            || is_public(balancer) != spec.public
    };
    if let Some(unusable) = existing.as_ref().filter(|existing| is_unusable(existing)) {
        delete(aws, arn_of(unusable)).await?;
        let mut poll = Poll::new(CONSISTENCY_TIMEOUT, Duration::from_secs(2));
        while by_name(aws, spec.vpc, &spec.name, FRESH).await?.is_some() {
            poll.pause_or_timeout(&format!("load balancer `{}`", spec.name), "deleted")
                .await?;
        }
        existing = None;
    }
    let balancer = match existing {
        Some(balancer) => {
            update(aws, spec, &balancer).await?;
            balancer
        }
        None => create(aws, spec).await?,
    };
    set_attributes(aws, arn_of(&balancer), &[drift::CROSS_ZONE]).await?;
    Ok(balancer)
}

pub(crate) fn arn_of(balancer: &LoadBalancer) -> &str {
    balancer.load_balancer_arn().unwrap_or_default()
}

/// Returns whether a load balancer has a public address.
pub(crate) fn is_public(balancer: &LoadBalancer) -> bool {
    balancer.scheme() != Some(&LoadBalancerSchemeEnum::Internal)
}

async fn create(aws: &Aws, spec: &LoadBalancerSpec<'_>) -> Result<LoadBalancer> {
    let client = &aws.clients().elb;
    let scheme = if spec.public {
        LoadBalancerSchemeEnum::InternetFacing
    } else {
        LoadBalancerSchemeEnum::Internal
    };
    let subnets: Vec<String> = spec
        .subnets
        .iter()
        .map(|subnet| subnet.id.clone())
        .collect();
    let created = aws
        .call(
            Api::Elb,
            CREATE_LOAD_BALANCER,
            format!("load balancer `{}`", spec.name),
        )
        // Subnets, security group and gateway may not be visible to ELB yet.
        .retry_not_found()
        .retry_codes(&["InvalidSubnet", "InvalidSecurityGroup"])
        .send(|| {
            client
                .create_load_balancer()
                .name(&spec.name)
                .r#type(LoadBalancerTypeEnum::Network)
                .scheme(scheme.clone())
                .set_subnets(Some(subnets.clone()))
                // A network load balancer that is created without a security group can never get
                // one.
                .set_security_groups(Some(spec.security_groups.clone()))
                .set_tags(Some(tags::elb(spec.tags)))
                .send()
        })
        .await;
    match created {
        Ok(answer) => answer
            .load_balancers()
            .first()
            .cloned()
            .ok_or_else(|| Error::Api {
                operation: CREATE_LOAD_BALANCER,
                object: format!("load balancer `{}`", spec.name),
                code: String::new(),
                message: "the response contains no load balancer".to_owned(),
            }),
        // It exists with other settings, but reads do not show it yet.
        Err(failure) if failure.is(&["DuplicateLoadBalancerName"]) => {
            let mut poll = Poll::new(CONSISTENCY_TIMEOUT, Duration::from_secs(2));
            loop {
                if let Some(existing) = named(aws, spec.vpc, &spec.name, FRESH)
                    .await?
                    .own_or_free()?
                {
                    update(aws, spec, &existing).await?;
                    return Ok(existing);
                }
                if !poll.pause().await {
                    return Err(failure.into());
                }
            }
        }
        Err(failure) => Err(failure.into()),
    }
}

/// Corrects subnets and security groups.
async fn update(aws: &Aws, spec: &LoadBalancerSpec<'_>, balancer: &LoadBalancer) -> Result<()> {
    let client = &aws.clients().elb;
    let arn = arn_of(balancer);
    let actual: BTreeSet<&str> = balancer
        .availability_zones()
        .iter()
        .filter_map(|zone| zone.subnet_id())
        .collect();
    let desired: BTreeSet<&str> = spec
        .subnets
        .iter()
        .map(|subnet| subnet.id.as_str())
        .collect();
    if actual != desired {
        let subnets: Vec<String> = desired.iter().map(|id| (*id).to_owned()).collect();
        aws.call(
            Api::Elb,
            "elasticloadbalancing:SetSubnets",
            format!("load balancer `{}`", spec.name),
        )
        .send(|| {
            client
                .set_subnets()
                .load_balancer_arn(arn)
                .set_subnets(Some(subnets.clone()))
                .send()
        })
        .await?;
    }
    set_security_groups(aws, balancer, &spec.security_groups).await
}

/// Makes these the only security groups of a load balancer.
pub(crate) async fn set_security_groups(
    aws: &Aws,
    balancer: &LoadBalancer,
    groups: &[String],
) -> Result<()> {
    let actual: BTreeSet<&String> = balancer.security_groups().iter().collect();
    if actual == groups.iter().collect() {
        return Ok(());
    }
    let client = &aws.clients().elb;
    let arn = arn_of(balancer);
    aws.call(
        Api::Elb,
        "elasticloadbalancing:SetSecurityGroups",
        format!("`{arn}`"),
    )
    .retry_not_found()
    .retry_codes(&["InvalidSecurityGroup"])
    .send(|| {
        client
            .set_security_groups()
            .load_balancer_arn(arn)
            .set_security_groups(Some(groups.to_vec()))
            .send()
    })
    .await?;
    Ok(())
}

async fn set_attributes(aws: &Aws, arn: &str, attributes: &[(&str, &str)]) -> Result<()> {
    let client = &aws.clients().elb;
    let all: Vec<LoadBalancerAttribute> = attributes
        .iter()
        .map(|(key, value)| {
            LoadBalancerAttribute::builder()
                .key(*key)
                .value(*value)
                .build()
        })
        .collect();
    aws.call(
        Api::Elb,
        "elasticloadbalancing:ModifyLoadBalancerAttributes",
        format!("`{arn}`"),
    )
    .retry_not_found()
    .send(|| {
        client
            .modify_load_balancer_attributes()
            .load_balancer_arn(arn)
            .set_attributes(Some(all.clone()))
            .send()
    })
    .await?;
    Ok(())
}

/// Waits until the load balancer is active.
pub(crate) async fn wait_active(aws: &Aws, vpc: &str, name: &str) -> Result<LoadBalancer> {
    let mut poll = Poll::new(ACTIVE_TIMEOUT, Duration::from_secs(5));
    loop {
        let balancer = by_name(aws, vpc, name, FRESH).await?;
        let state = balancer.as_ref().and_then(|balancer| balancer.state());
        match (state.and_then(|state| state.code()), &balancer) {
            (
                Some(LoadBalancerStateEnum::Active | LoadBalancerStateEnum::ActiveImpaired),
                Some(balancer),
            ) => {
                return Ok(balancer.clone());
            }
            (Some(LoadBalancerStateEnum::Failed), _) => {
                return Err(Error::Failed {
                    operation: CREATE_LOAD_BALANCER,
                    object: format!("load balancer `{name}`"),
                    message: state
                        .and_then(|state| state.reason())
                        .unwrap_or("AWS gives no reason")
                        .to_owned(),
                });
            }
            _ => {}
        }
        poll.pause_or_timeout(&format!("load balancer `{name}`"), "active")
            .await?;
    }
}

/// Creates or updates the load balancer and its listeners. Does not wait until it is active.
pub(crate) async fn ensure_with_listeners(
    aws: &Aws,
    spec: &LoadBalancerSpec<'_>,
    ports: &[(Port, String)],
    on_created: impl Fn(&LoadBalancer),
) -> Result<LoadBalancer> {
    let balancer = ensure(aws, spec).await?;
    on_created(&balancer);
    let arn = arn_of(&balancer);
    try_join_all(
        ports
            .iter()
            .map(|(port, group)| ensure_listener(aws, arn, *port, group, spec.tags)),
    )
    .await?;
    listeners::delete_others(aws, arn, ports).await?;
    Ok(balancer)
}

/// Deletes a load balancer with its listeners.
pub(crate) async fn delete(aws: &Aws, arn: &str) -> Result<()> {
    let client = &aws.clients().elb;
    let deleted = aws
        .call(
            Api::Elb,
            "elasticloadbalancing:DeleteLoadBalancer",
            format!("`{arn}`"),
        )
        .send(|| client.delete_load_balancer().load_balancer_arn(arn).send())
        .await;
    match deleted {
        Err(failure) if !failure.is_not_found() => Err(failure.into()),
        _ => Ok(()),
    }
}

/// Deletes a load balancer and its target groups as far as possible. Returns `true` once all are
/// gone.
///
/// The network interfaces remain for a while and block other deletions, which the caller repeats.
pub(crate) async fn delete_all(
    aws: &Aws,
    vpc: &str,
    name: &str,
    target_groups: &[String],
) -> Result<bool> {
    if let Some(balancer) = by_name(aws, vpc, name, FRESH).await? {
        delete(aws, arn_of(&balancer)).await?;
    }
    let deleted = try_join_all(target_groups.iter().map(|name| async move {
        let Some(group) = target_group_by_name(aws, vpc, name, FRESH).await? else {
            return Ok(true);
        };
        delete_target_group(aws, group.target_group_arn().unwrap_or_default()).await
    }))
    .await?;
    Ok(by_name(aws, vpc, name, FRESH).await?.is_none()
        && deleted.into_iter().all(|is_gone| is_gone))
}
