//! The gateway endpoint for S3. Traffic to buckets in the same cloud region then does not pass the
//! NAT gateways, which charge for it.

use aws_sdk_ec2::types::{Filter, ResourceType, VpcEndpoint, VpcEndpointType};
use clouds::{AnchorResource, Error, RegionSpec, Result};

use crate::call::{Api, random_token};
use crate::client::Aws;
use crate::inventory::pages;
use crate::{naming, tags};

/// Lists the region's endpoints, except deleted ones.
pub(crate) async fn list(aws: &Aws, anchor: &AnchorResource) -> Result<Vec<VpcEndpoint>> {
    let client = &aws.clients().ec2;
    let filter = Filter::builder().name("vpc-id").values(&anchor.id).build();
    let mut endpoints = pages(
        aws,
        Api::Ec2,
        "ec2:DescribeVpcEndpoints",
        "the VPC endpoints",
        |token| {
            client
                .describe_vpc_endpoints()
                .filters(filter.clone())
                .max_results(1000)
                .set_next_token(token)
                .send()
        },
        |mut page| {
            (
                page.vpc_endpoints.take().unwrap_or_default(),
                page.next_token.take(),
            )
        },
    )
    .await?;
    endpoints.retain(|endpoint| {
        let is_managed = endpoint
            .tags()
            .iter()
            .any(|tag| tag.key() == Some(tags::ENVIRONMENT));
        is_managed && state(endpoint) != "deleted"
    });
    Ok(endpoints)
}

/// Returns the state in lower case. The SDK's names start with a capital letter, but EC2 returns
/// `available`.
fn state(endpoint: &VpcEndpoint) -> String {
    endpoint
        .state()
        .map_or_default(|state| state.as_str().to_ascii_lowercase())
}

/// Returns the endpoint that serves the region.
pub(crate) fn usable(endpoints: &[VpcEndpoint]) -> Option<&VpcEndpoint> {
    endpoints
        .iter()
        .find(|endpoint| ["available", "pending"].contains(&state(endpoint).as_str()))
}

/// Creates the endpoint, or finds it, and adds it to the route tables.
pub(crate) async fn ensure(
    aws: &Aws,
    spec: &RegionSpec,
    anchor: &AnchorResource,
    tables: &[String],
) -> Result<()> {
    let client = &aws.clients().ec2;
    let existing = list(aws, anchor).await?;
    if let Some(endpoint) = usable(&existing) {
        let missing: Vec<String> = tables
            .iter()
            .filter(|table| !endpoint.route_table_ids().contains(table))
            .cloned()
            .collect();
        if !missing.is_empty() {
            let id = endpoint.vpc_endpoint_id().unwrap_or_default();
            aws.call(
                Api::Ec2,
                "ec2:ModifyVpcEndpoint",
                format!("VPC endpoint `{id}`"),
            )
            .retry_not_found()
            .send(|| {
                client
                    .modify_vpc_endpoint()
                    .vpc_endpoint_id(id)
                    .set_add_route_table_ids(Some(missing.clone()))
                    .send()
            })
            .await?;
        }
        return Ok(());
    }
    let display = format!("{}-s3", naming::region_name(&spec.scope));
    let specification = tags::ec2_specification(
        ResourceType::VpcEndpoint,
        &tags::common(&spec.scope, &display, &spec.tags),
    );
    let service = format!("com.amazonaws.{}.s3", aws.region());
    let token = random_token();
    let created = aws
        .call(Api::Ec2, "ec2:CreateVpcEndpoint", "the VPC endpoint for S3")
        .retry_not_found()
        .send(|| {
            client
                .create_vpc_endpoint()
                .vpc_endpoint_type(VpcEndpointType::Gateway)
                .vpc_id(&anchor.id)
                .service_name(&service)
                .set_route_table_ids(Some(tables.to_vec()))
                .client_token(&token)
                .tag_specifications(specification.clone())
                .send()
        })
        .await;
    match created {
        // A route table has one route to S3. An interrupted apply has created it, but reads do not
        // show the endpoint yet.
        Err(failure) if !failure.is(&["RouteAlreadyExists"]) => Err(failure.into()),
        _ => Ok(()),
    }
}

/// Deletes the endpoint. Returns `true` once it is gone.
pub(crate) async fn delete(aws: &Aws, anchor: &AnchorResource) -> Result<bool> {
    let client = &aws.clients().ec2;
    let existing = list(aws, anchor).await?;
    let ids: Vec<String> = existing
        .iter()
        .filter(|endpoint| state(endpoint) != "deleting")
        .filter_map(|endpoint| endpoint.vpc_endpoint_id().map(str::to_owned))
        .collect();
    if !ids.is_empty() {
        let object = format!("VPC endpoint `{}`", ids.join("`, `"));
        let deleted = aws
            .call(Api::Ec2, "ec2:DeleteVpcEndpoints", object.as_str())
            .send(|| {
                client
                    .delete_vpc_endpoints()
                    .set_vpc_endpoint_ids(Some(ids.clone()))
                    .send()
            })
            .await?;
        // The response has status 200 even if nothing was deleted.
        let failed = deleted
            .unsuccessful()
            .iter()
            .filter_map(|item| item.error());
        if let Some(error) = failed
            .into_iter()
            .find(|error| !error.code().is_some_and(|code| code.ends_with("NotFound")))
        {
            return Err(Error::Api {
                operation: "ec2:DeleteVpcEndpoints",
                object,
                code: error.code().unwrap_or_default().to_owned(),
                message: error.message().unwrap_or_default().to_owned(),
            });
        }
    }
    Ok(existing.is_empty())
}
