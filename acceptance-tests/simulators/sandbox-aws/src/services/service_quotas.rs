//! Service Quotas: `GetServiceQuota` for the virtual CPUs of standard On-Demand and Spot Instances,
//! for the rules of a security group, and for some quotas that keep their defaults. Also
//! the plan of the account.

use bytes::Bytes;
use http::{HeaderMap, StatusCode};
use serde_json::{Value as Json, json};

use super::permissions;
use crate::cloud::Cloud;
use crate::wire::request::Request;
use crate::wire::response::Response;

/// Name of the service in signatures.
pub(crate) const SERVICE: &str = "servicequotas";
/// Codes of the quotas for On-Demand and for Spot Instances. The limit on instances applies to
/// both.
const CODES: [&str; 2] = ["L-1216C47A", "L-34B43A08"];
/// The quota of accounts without a limit on instances. No test reaches it.
const UNLIMITED: usize = 100_000;
/// Code of the quota "Inbound or outbound rules per security group".
const RULES_CODE: &str = "L-0EA8095F";
/// Its default, which moto enforces.
const DEFAULT_RULES: usize = 60;
/// Service Quotas reads the quotas of load balancers with this permission of the caller.
const READ_LIMITS: &str = "elasticloadbalancing:DescribeAccountLimits";
/// Service, code and default (AWS General Reference, "Service endpoints and quotas").
const DEFAULTS: [(&str, &str, usize); 8] = [
    // VPCs.
    ("vpc", "L-F678F1CE", 5),
    // Network Load Balancers.
    ("elasticloadbalancing", "L-69A177A2", 50),
    // TiB of gp2 and gp3.
    ("ebs", "L-D18FCD1D", 50),
    ("ebs", "L-7A658B76", 50),
    // Virtual CPUs of On-Demand and Spot Instances: G and VT, then P.
    ("ec2", "L-DB2E81BA", 0),
    ("ec2", "L-3819A6DF", 0),
    ("ec2", "L-417A185B", 0),
    ("ec2", "L-7212CCBC", 0),
];

/// Returns a quota. The quota of virtual CPUs is two for each allowed instance, as in the errors of
/// `RunInstances`.
pub(crate) fn get(cloud: &Cloud, request: &Request, account: &str) -> Response {
    let policy = cloud.state().policy.clone();
    let may_read_limits = policy.is_none_or(|policy| permissions::allows(&policy, READ_LIMITS));
    let input: Json = serde_json::from_slice(&request.body).unwrap_or_default();
    let code = input["QuotaCode"].as_str().unwrap_or_default();
    let (status, body) = if input["ServiceCode"] == "ec2" && CODES.contains(&code) {
        let value = cloud
            .state()
            .instance_quota
            .map_or(UNLIMITED, |instances| instances * 2);
        (
            StatusCode::OK,
            json!({ "Quota": { "ServiceCode": "ec2", "QuotaCode": code, "Value": value } }),
        )
    } else if input["ServiceCode"] == "vpc" && code == RULES_CODE {
        let value = cloud.state().rule_quota.unwrap_or(DEFAULT_RULES);
        (
            StatusCode::OK,
            json!({ "Quota": { "ServiceCode": "vpc", "QuotaCode": code, "Value": value } }),
        )
    } else if input["ServiceCode"] == "elasticloadbalancing" && !may_read_limits {
        // hashicorp/terraform-provider-aws#19719 has a real answer.
        let (_, message) = permissions::denial("elasticloadbalancing", READ_LIMITS, account);
        let reason =
            json!({ "ErrorCode": "DEPENDENCY_ACCESS_DENIED_ERROR", "ErrorMessage": message });
        (
            StatusCode::OK,
            json!({ "Quota": { "ServiceCode": "elasticloadbalancing", "QuotaCode": code, "ErrorReason": reason } }),
        )
    } else if let Some((service, _, value)) = DEFAULTS
        .into_iter()
        .find(|(service, other, _)| input["ServiceCode"] == *service && code == *other)
    {
        (
            StatusCode::OK,
            json!({ "Quota": { "ServiceCode": service, "QuotaCode": code, "Value": value } }),
        )
    } else {
        (
            StatusCode::BAD_REQUEST,
            json!({ "__type": "NoSuchResourceException", "Message": "The specified quota does not exist." }),
        )
    };
    respond(status, &body)
}

/// Answers `GetAccountPlanState` of the Free Tier API. Accounts from before July 2025 have no plan.
pub(crate) fn plan(cloud: &Cloud, account: &str) -> Response {
    if !cloud.state().has_free_plan {
        let error = json!({ "__type": "ResourceNotFoundException", "message": "Missing data" });
        return respond(StatusCode::BAD_REQUEST, &error);
    }
    let plan =
        json!({ "accountId": account, "accountPlanType": "FREE", "accountPlanStatus": "ACTIVE" });
    respond(StatusCode::OK, &plan)
}

fn respond(status: StatusCode, body: &Json) -> Response {
    Response {
        status,
        headers: HeaderMap::new(),
        body: Bytes::from(body.to_string()),
    }
}
