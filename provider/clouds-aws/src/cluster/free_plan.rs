//! The free plan of new accounts, which only launches some small instance types.

use std::time::Duration;

use aws_sdk_ec2::types::{InstanceType, InstanceTypeInfo};
use aws_sdk_freetier::types::AccountPlanType;
use clouds::{Demand, Need, Quota, Result};

use super::machine_types::machine_type;
use crate::call::Api;
use crate::client::Aws;

const NAME: &str =
    "Instances that the free plan excludes (upgrade the plan in the Billing console)";
const TIMEOUT: Duration = Duration::from_secs(5);

/// Returns a quota of 0 if the account's plan excludes some of the machines.
pub(crate) async fn quota(aws: &Aws, demand: &Demand) -> Result<Option<Quota>> {
    if demand.machines.is_empty() || !is_free(aws).await {
        return Ok(None);
    }
    let mut excluded = 0;
    for machines in &demand.machines {
        let name = &machines.machine_type;
        if machine_type(aws, name).await?.is_some() && !is_eligible(aws, name).await? {
            excluded += machines.count;
        }
    }
    Ok((excluded > 0).then(|| Quota {
        name: NAME.to_owned(),
        is_global: true,
        limit: 0,
        used: 0,
        need: Need::of(excluded),
    }))
}

/// Every failure means "no". Older accounts have no plan, organizations deny the call's region, and
/// other partitions lack the service. None of them has the free plan.
async fn is_free(aws: &Aws) -> bool {
    // The call would go to AWS itself.
    if aws.settings().endpoint("ec2").is_some() {
        return false;
    }
    let client = &aws.clients().free_tier;
    let call = aws.call(
        Api::ServiceQuotas,
        "freetier:GetAccountPlanState",
        "the plan of the account",
    );
    let answer = call.send(|| client.get_account_plan_state().send());
    let answer = tokio::time::timeout(TIMEOUT, answer).await;
    matches!(answer, Ok(Ok(plan)) if plan.account_plan_type == AccountPlanType::Free)
}

async fn is_eligible(aws: &Aws, name: &str) -> Result<bool> {
    let client = &aws.clients().ec2;
    let call = aws.call(
        Api::Ec2,
        "ec2:DescribeInstanceTypes",
        format!("machine type `{name}`"),
    );
    let request = client.describe_instance_types();
    let request = request.instance_types(InstanceType::from(name));
    let answer = call.send(|| request.clone().send()).await?;
    let info = answer.instance_types().first();
    Ok(info.and_then(InstanceTypeInfo::free_tier_eligible) == Some(true))
}
