//! Gateway endpoints: their routes, and deletions that take time.

use std::sync::Arc;

use sandbox_core::xml::Element;

use super::visibility;
use crate::cloud::{Cloud, caller};
use crate::moto::Caller;
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

/// Returns the endpoints of an account and region, except deleted ones.
pub(crate) async fn existing(cloud: &Cloud, caller: Caller<'_>) -> Result<Vec<Element>, AwsError> {
    let response = cloud.moto.ec2(caller, "DescribeVpcEndpoints", &[]).await?;
    let items = response
        .child("vpcEndpointSet")
        .map_or_default(|set| set.elements().cloned().collect::<Vec<_>>());
    Ok(items
        .into_iter()
        .filter(|item| item.text_of("state") != "deleted")
        .collect())
}

/// `CreateVpcEndpoint`: a route table has one route to a service (eksctl-io/eksctl#2510).
pub(crate) async fn check(cloud: &Cloud, request: &Request, account: &str) -> Result<(), AwsError> {
    let service = request.parameters.get("ServiceName").unwrap_or_default();
    let tables = request.parameters.list("RouteTableId");
    for other in existing(cloud, caller(request, account))
        .await?
        .iter()
        .filter(|item| item.text_of("serviceName") == service)
    {
        let own = other
            .child("routeTableIdSet")
            .map_or_default(|set| set.elements().map(Element::text).collect::<Vec<_>>());
        if let Some(table) = tables.iter().find(|table| own.contains(*table)) {
            return Err(AwsError::new(
                "RouteAlreadyExists",
                format!(
                    "route table {table} already has a route with destination-prefix-list-id for \
                     {service}"
                ),
            ));
        }
    }
    Ok(())
}

/// `DescribeVpcEndpoints`.
pub(crate) async fn describe(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let response = cloud.moto.forward(request, account).await?;
    if !response.is_ok() {
        return Ok(response);
    }
    let mut tree = response.tree();
    if let Some(set) = tree.child_mut("vpcEndpointSet") {
        set.retain(|item| item.text_of("state") != "deleted");
        let state = cloud.state();
        for item in set.elements_mut() {
            if state
                .deleted_endpoints
                .contains(item.text_of("vpcEndpointId"))
            {
                item.set("state", "deleting");
            }
        }
    }
    Ok(visibility::hide(cloud, request, response.replaced(&tree)))
}

/// `DeleteVpcEndpoints`: succeeds even for unknown IDs, and lists them under `unsuccessful`.
pub(crate) async fn delete(
    cloud: &Arc<Cloud>,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let endpoints = existing(cloud, caller(request, account)).await?;
    let mut unsuccessful = Element::new("unsuccessful");
    for id in request.parameters.list("VpcEndpointId") {
        if !endpoints
            .iter()
            .any(|item| item.text_of("vpcEndpointId") == id)
        {
            let message = format!("The Vpc Endpoint Id '{id}' does not exist");
            let error = Element::new("error")
                .leaf("code", "InvalidVpcEndpoint.NotFound")
                .leaf("message", &message);
            unsuccessful.push(Element::new("item").node(error).leaf("resourceId", id));
            continue;
        }
        if !cloud.state().deleted_endpoints.insert(id.to_owned()) {
            continue;
        }
        let account = account.to_owned();
        let region = request.region.clone();
        let id = id.to_owned();
        cloud.later(cloud.config.timing.gateway_deletion, |cloud| async move {
            let _writing = cloud.writing.lock().await;
            let caller = Caller {
                account: &account,
                region: &region,
            };
            if let Err(error) = cloud
                .moto
                .ec2(caller, "DeleteVpcEndpoints", &[("VpcEndpointId.1", &id)])
                .await
            {
                tracing::error!("moto cannot delete VPC endpoint {id}: {}", error.message);
            }
            cloud.state().deleted_endpoints.remove(&id);
        });
    }
    let response = Element::new("DeleteVpcEndpointsResponse").leaf("requestId", "sandbox");
    Ok(Response::xml(&response.node(unsuccessful)))
}

/// `ModifyVpcEndpoint`: adds the routes that moto leaves out, but deletes with the endpoint.
pub(crate) async fn add_routes(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<(), AwsError> {
    let caller = caller(request, account);
    let id = request.parameters.get("VpcEndpointId").unwrap_or_default();
    let endpoints = existing(cloud, caller).await?;
    let service = endpoints
        .iter()
        .find(|item| item.text_of("vpcEndpointId") == id)
        .map(|item| item.text_of("serviceName"));
    let lists = cloud
        .moto
        .ec2(caller, "DescribeManagedPrefixLists", &[])
        .await?;
    let lists = lists
        .child("prefixListSet")
        .map_or_default(|set| set.elements().cloned().collect::<Vec<_>>());
    let Some(list) = lists
        .iter()
        .find(|list| Some(list.text_of("prefixListName")) == service)
    else {
        return Ok(());
    };
    for table in request.parameters.list("AddRouteTableId") {
        let route = [
            ("RouteTableId", table),
            ("GatewayId", id),
            ("DestinationPrefixListId", list.text_of("prefixListId")),
        ];
        cloud.moto.ec2(caller, "CreateRoute", &route).await?;
    }
    Ok(())
}
