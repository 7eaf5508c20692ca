//! The user's tags on the objects besides an anchor, as far as shared lists have them.

use std::collections::BTreeMap;

use clouds::Result;

use crate::client::Aws;
use crate::inventory::CACHED;
use crate::load_balancer;
use crate::tags::{self, Tags};

/// Returns the tags that each of these objects lacks, by ID or ARN.
pub(crate) async fn lost(
    aws: &Aws,
    vpc: &str,
    ids: &[String],
    desired: &Tags,
) -> Result<BTreeMap<String, Tags>> {
    if desired.is_empty() {
        return Ok(BTreeMap::new());
    }
    let (groups, subnets, gateways, tables, instances, of_elb) = tokio::try_join!(
        aws.security_groups(CACHED),
        aws.subnets(CACHED),
        aws.internet_gateways(CACHED),
        aws.route_tables(CACHED),
        aws.instances(CACHED),
        load_balancer::tags_in(aws, vpc)
    )?;
    let of_ec2 = groups
        .iter()
        .map(|it| (it.group_id.as_ref(), it.tags()))
        .chain(subnets.iter().map(|it| (it.subnet_id.as_ref(), it.tags())))
        .chain(
            gateways
                .iter()
                .map(|it| (it.internet_gateway_id.as_ref(), it.tags())),
        )
        .chain(
            tables
                .iter()
                .map(|it| (it.route_table_id.as_ref(), it.tags())),
        )
        .chain(
            instances
                .iter()
                .map(|it| (it.instance_id.as_ref(), it.tags())),
        )
        .filter_map(|(id, tags)| Some((id?, tags::from_ec2(tags))));
    let all = of_ec2.chain(of_elb.iter().map(|(arn, tags)| (arn, tags.clone())));
    let lost = all
        .filter(|(id, _)| ids.contains(id))
        .filter_map(|(id, actual)| {
            let (mut lost, _) = tags::difference(&actual, desired);
            // Clusters set and remove these themselves.
            lost.retain(|key, _| !key.starts_with(tags::KUBERNETES_CLUSTER));
            (!lost.is_empty()).then(|| (id.clone(), lost))
        });
    Ok(lost.collect())
}

pub(crate) async fn restore(aws: &Aws, vpc: &str, ids: &[String], desired: &Tags) -> Result<()> {
    for (id, lost) in lost(aws, vpc, ids, desired).await? {
        if id.starts_with("arn:") {
            tags::update_elb_tags(aws, &[id], &lost, &[]).await?;
        } else {
            tags::set_ec2_tags(aws, &[id], &lost).await?;
        }
    }
    Ok(())
}
