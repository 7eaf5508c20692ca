//! Checks the credentials and permissions of a request, and passes it to its service.

use std::sync::Arc;

use http::StatusCode;
use sandbox_core::ledger::Ticket;

use crate::cloud::Cloud;
use crate::services::{
    autoscaling, budgets, classic_elb, cost_explorer, ebs, ec2, elbv2, iam, permissions, route53,
    s3, service_quotas, ssm, sts,
};
use crate::wire::paging;
use crate::wire::request::{Request, Service, WEB_IDENTITY};
use crate::wire::response::{AwsError, Response};

/// Executes a request in the account of its access key.
pub(crate) async fn execute(
    cloud: &Arc<Cloud>,
    mut request: Request,
    ticket: &Ticket,
) -> Result<Response, AwsError> {
    if request.service == Service::Sts && request.action == WEB_IDENTITY {
        return sts::assume_role(cloud, &request).await;
    }
    let account = account(cloud, &request)?;
    let account = account.as_str();
    let policy = cloud.state().policy.clone();
    let is_boto3 = request
        .headers
        .get(http::header::USER_AGENT)
        .is_some_and(|agent| agent.as_bytes().starts_with(b"Boto3"));
    if let Some(policy) = policy.filter(|_| !is_boto3) {
        permissions::decide(cloud, &policy, &request, account)
            .await
            .enforce(&request, account, ticket)?;
    }
    // A new bucket gets its settings in several calls to moto. Reads of S3 wait until it is
    // complete.
    let waits = !request.is_read() || request.service == Service::S3;
    let writing = if waits {
        Some(cloud.writing.lock().await)
    } else {
        None
    };
    let _writing = writing.filter(|_| !request.is_read());
    if request.service_name == service_quotas::SERVICE && request.action == "GetServiceQuota" {
        return Ok(service_quotas::get(cloud, &request, account));
    }
    if request.service_name == "freetier" && request.action == "GetAccountPlanState" {
        return Ok(service_quotas::plan(cloud, account));
    }
    if request.service == Service::Elbv2
        && request.parameters.get("Version") == Some(classic_elb::VERSION)
    {
        return classic_elb::execute(cloud, &request, account).await;
    }
    let reviewed = match request.service {
        Service::AutoScaling | Service::Budgets | Service::CostExplorer | Service::Ebs => true,
        Service::Ssm => ssm::reads_image(&request),
        Service::Ec2 => [ec2::REVIEWED, ec2::launch_templates::ACTIONS]
            .concat()
            .contains(&request.action.as_str()),
        Service::Elbv2 => elbv2::REVIEWED.contains(&request.action.as_str()),
        Service::Iam => iam::REVIEWED.contains(&request.action.as_str()),
        Service::Sts => request.action == "GetCallerIdentity",
        Service::S3 => s3::REVIEWED.contains(&request.action.as_str()),
        Service::Route53 => route53::REVIEWED.contains(&request.action.as_str()),
        Service::Other => false,
    };
    if !reviewed {
        ticket.note("Unreviewed", true);
        cloud
            .state()
            .unreviewed
            .insert(format!("{}:{}", request.service_name, request.action));
    }
    if let Some(owner) = s3::owners::expected(&request) {
        ticket.note("ExpectedBucketOwner", owner);
    }
    let page = paging::take(&mut request)?;
    let response = match request.service {
        Service::AutoScaling => autoscaling::execute(cloud, &request, account).await,
        Service::Budgets => budgets::execute(cloud, &request, account),
        Service::CostExplorer => cost_explorer::execute(cloud, &request, account).await,
        Service::Ssm => ssm::execute(cloud, &request, account).await,
        Service::Ebs => ebs::execute(cloud, &request, account, ticket).await,
        Service::Ec2 => ec2::execute(cloud, &mut request, account, ticket).await,
        Service::Elbv2 => elbv2::execute(cloud, &mut request, account, ticket).await,
        Service::Iam => iam::execute(cloud, &request, account).await,
        Service::Route53 => route53::execute(cloud, &request, account, ticket).await,
        Service::S3 => s3::execute(cloud, &request, account).await,
        Service::Sts | Service::Other => cloud.moto.forward(&request, account).await,
    }?;
    Ok(match page {
        Some(page) if response.is_ok() => page.cut(request.service, response),
        _ => response,
    })
}

fn account(cloud: &Cloud, request: &Request) -> Result<String, AwsError> {
    let known = cloud
        .config
        .credentials
        .iter()
        .find(|known| known.access_key_id == request.access_key);
    known.map(|known| known.account.clone()).ok_or_else(|| {
        let error = match request.service {
            Service::Ec2 => AwsError::new(
                "AuthFailure",
                "AWS was not able to validate the provided access credentials",
            ),
            Service::S3 => AwsError::new(
                "InvalidAccessKeyId",
                "The AWS Access Key Id you provided does not exist in our records.",
            ),
            _ => AwsError::new(
                "InvalidClientTokenId",
                "The security token included in the request is invalid.",
            ),
        };
        let status = if request.service == Service::Ec2 {
            StatusCode::UNAUTHORIZED
        } else {
            StatusCode::FORBIDDEN
        };
        error.with_status(status)
    })
}
