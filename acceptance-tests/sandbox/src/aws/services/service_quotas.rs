//! Service Quotas: `GetServiceQuota` for the virtual CPUs of standard On-Demand and Spot Instances,
//! for VPCs, and for the rules of a security group.

use bytes::Bytes;
use http::{HeaderMap, StatusCode};
use serde_json::{Value as Json, json};

use crate::aws::cloud::Cloud;
use crate::aws::wire::request::Request;
use crate::aws::wire::response::Response;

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
/// Code of the quota "VPCs per Region", and its default (VPC user guide, "Amazon VPC quotas").
const VPCS_CODE: &str = "L-F678F1CE";
const DEFAULT_VPCS: usize = 5;

/// Returns a quota. That of virtual CPUs is as errors of `RunInstances` report it: two for each
/// allowed instance.
pub(crate) fn get(cloud: &Cloud, request: &Request) -> Response {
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
    } else if input["ServiceCode"] == "vpc" && code == VPCS_CODE {
        (
            StatusCode::OK,
            json!({ "Quota": { "ServiceCode": "vpc", "QuotaCode": code, "Value": DEFAULT_VPCS } }),
        )
    } else {
        (
            StatusCode::BAD_REQUEST,
            json!({ "__type": "NoSuchResourceException", "Message": "The specified quota does not exist." }),
        )
    };
    Response {
        status,
        headers: HeaderMap::new(),
        body: Bytes::from(body.to_string()),
    }
}
