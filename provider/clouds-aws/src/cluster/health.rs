//! Status checks of instances.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use aws_sdk_ec2::types::{Filter, InstanceStatus, InstanceStatusSummary};
use clouds::{Error, Result};

use crate::call::Api;
use crate::client::Aws;
use crate::inventory::pages;

/// The checks of the instance and of its host.
const CHECKS: [&str; 2] = ["instance-status.status", "system-status.status"];
/// Maximum page size of `DescribeInstanceStatus`.
const PAGE: i32 = 1000;

/// Returns the running instances of the region that fail a status check, and since when.
pub(crate) async fn impaired(
    aws: &Aws,
    max_age: Duration,
) -> Result<Arc<BTreeMap<String, SystemTime>>> {
    let own = aws.clone();
    aws.caches()
        .impaired
        .get(max_age, || async move {
            let mut impaired = BTreeMap::new();
            // EC2 returns instances that match all filters, so each check needs its own request.
            for check in CHECKS {
                for status in read(&own, check).await? {
                    let since = [status.instance_status(), status.system_status()]
                        .into_iter()
                        .flatten()
                        .filter_map(since)
                        .min();
                    if let (Some(id), Some(since)) = (status.instance_id, since) {
                        impaired.insert(id, since);
                    }
                }
            }
            Ok(impaired)
        })
        .await
}

async fn read(aws: &Aws, check: &str) -> Result<Vec<InstanceStatus>> {
    let client = &aws.clients().ec2;
    let filter = Filter::builder().name(check).values("impaired").build();
    let statuses = pages(
        aws,
        Api::Ec2,
        "ec2:DescribeInstanceStatus",
        "the status checks of the machines",
        |token| {
            client
                .describe_instance_status()
                .filters(filter.clone())
                .max_results(PAGE)
                .set_next_token(token)
                .send()
        },
        |mut page| {
            (
                page.instance_statuses.take().unwrap_or_default(),
                page.next_token.take(),
            )
        },
    )
    .await
    .map_err(Error::from)?;
    Ok(statuses)
}

/// Returns since when a check fails.
fn since(summary: &InstanceStatusSummary) -> Option<SystemTime> {
    summary
        .details()
        .iter()
        .filter_map(|detail| SystemTime::try_from(*detail.impaired_since()?).ok())
        .min()
}
