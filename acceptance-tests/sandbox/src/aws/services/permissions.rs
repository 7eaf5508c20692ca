//! IAM policies: rejects requests that a policy does not allow.
//!
//! A request can need several permissions. They are in AWS' service authorization reference, and for load balancers in "Elastic
//! Load Balancing API permissions" of the Elastic Load Balancing user guide.

use http::StatusCode;
use serde_json::Value as Json;

use super::ec2::profiles;
use crate::aws::wire::request::{Request, Service};
use crate::aws::wire::response::AwsError;
use crate::aws::wire::wildcards::glob;
use crate::ledger::Ticket;

/// Permissions of EC2 that load balancer actions need, because Elastic Load Balancing calls EC2 as the user.
const LOAD_BALANCERS: &[(&str, &[&str])] = &[
    (
        "CreateLoadBalancer",
        &[
            "ec2:DescribeAccountAttributes",
            "ec2:DescribeAddresses",
            "ec2:DescribeInternetGateways",
            "ec2:DescribeSecurityGroups",
            "ec2:DescribeSubnets",
            "ec2:DescribeVpcs",
            // Not in the user guide (automat-it/terraform-aws-eks-auxiliary#54).
            "ec2:GetSecurityGroupsForVpc",
        ],
    ),
    ("CreateTargetGroup", &["ec2:DescribeInternetGateways", "ec2:DescribeVpcs"]),
    ("RegisterTargets", &["ec2:DescribeInstances", "ec2:DescribeInternetGateways", "ec2:DescribeSubnets", "ec2:DescribeVpcs"]),
    ("SetSubnets", &["ec2:DescribeSubnets"]),
];

/// Operations of S3 whose permissions have other names.
const S3: &[(&str, &str)] = &[
    ("CompleteMultipartUpload", "s3:PutObject"),
    ("CreateMultipartUpload", "s3:PutObject"),
    ("DeleteBucketReplication", "s3:PutReplicationConfiguration"),
    ("DeleteObjects", "s3:DeleteObject"),
    ("GetBucketEncryption", "s3:GetEncryptionConfiguration"),
    ("GetBucketLifecycleConfiguration", "s3:GetLifecycleConfiguration"),
    ("GetBucketReplication", "s3:GetReplicationConfiguration"),
    ("GetPublicAccessBlock", "s3:GetBucketPublicAccessBlock"),
    ("HeadBucket", "s3:ListBucket"),
    ("ListBuckets", "s3:ListAllMyBuckets"),
    ("ListMultipartUploads", "s3:ListBucketMultipartUploads"),
    ("ListObjectVersions", "s3:ListBucketVersions"),
    ("ListObjectsV2", "s3:ListBucket"),
    ("PutBucketEncryption", "s3:PutEncryptionConfiguration"),
    ("PutBucketLifecycleConfiguration", "s3:PutLifecycleConfiguration"),
    ("PutBucketReplication", "s3:PutReplicationConfiguration"),
    ("PutPublicAccessBlock", "s3:PutBucketPublicAccessBlock"),
    ("UploadPart", "s3:PutObject"),
];

/// A permission that a request needs.
#[derive(Debug, PartialEq, Eq)]
struct Permission {
    action: String,
    /// ARN, or `*` if the action does not support resources or the sandbox does not distinguish them.
    resource: String,
    /// Condition key and its value.
    context: Option<(&'static str, &'static str)>,
}

impl Permission {
    fn new(action: impl Into<String>) -> Self {
        Self { action: action.into(), resource: "*".to_owned(), context: None }
    }

    fn on_role(action: impl Into<String>, account: &str, role: &str) -> Self {
        let name = role.rsplit('/').next().unwrap_or_default();
        Self { resource: format!("arn:aws:iam::{account}:role/{name}"), ..Self::new(action) }
    }
}

/// Returns the permissions that a request needs.
fn required(request: &Request, account: &str) -> Vec<Permission> {
    let action = request.action.as_str();
    let parameters = &request.parameters;
    match request.service {
        Service::Sts => Vec::new(),
        Service::AutoScaling => autoscaling(request),
        Service::Ebs => {
            // Tags of a new snapshot are an array that is not empty.
            let has_tags = String::from_utf8_lossy(&request.body).contains("\"Tags\":[{");
            let tags = (action == "StartSnapshot" && has_tags).then_some("ec2:CreateTags");
            [format!("ebs:{action}")].into_iter().chain(tags.map(str::to_owned)).map(Permission::new).collect()
        }
        Service::Ec2 => {
            let tags = (!parameters.structures("TagSpecification").is_empty()).then_some("ec2:CreateTags");
            // The provider's profiles have roles of the same name.
            let role = parameters.get(profiles::NAME).map(|name| Permission::on_role("iam:PassRole", account, name));
            [format!("ec2:{action}")].into_iter().chain(tags.map(str::to_owned)).map(Permission::new).chain(role).collect()
        }
        Service::Elbv2 => {
            let mut all = vec![Permission::new(format!("elasticloadbalancing:{action}"))];
            let dependent = LOAD_BALANCERS.iter().find(|(name, _)| *name == action);
            all.extend(dependent.into_iter().flat_map(|(_, actions)| *actions).map(|action| Permission::new(*action)));
            if action != "AddTags" && !parameters.structures("Tags").is_empty() {
                all.push(Permission::new("elasticloadbalancing:AddTags"));
            }
            if action == "CreateLoadBalancer" {
                // AWS creates the role with the first load balancer of an account.
                let context = Some(("iam:AWSServiceName", "elasticloadbalancing.amazonaws.com"));
                all.push(Permission { context, ..Permission::new("iam:CreateServiceLinkedRole") });
            }
            all
        }
        Service::Iam => {
            let role = parameters.get("RoleName").unwrap_or_default();
            if action.contains("OpenIDConnectProvider") {
                let tags = (action.starts_with("Create") && !parameters.structures("Tags").is_empty())
                    .then_some("iam:TagOpenIDConnectProvider");
                return [format!("iam:{action}")].into_iter().chain(tags.map(str::to_owned)).map(Permission::new).collect();
            }
            if action.ends_with("InstanceProfile") {
                let name = parameters.get("InstanceProfileName").unwrap_or_default();
                let resource = format!("arn:aws:iam::{account}:instance-profile/{name}");
                let has_tags = action.starts_with("Create") && !parameters.structures("Tags").is_empty();
                let actions = [format!("iam:{action}")].into_iter().chain(has_tags.then(|| "iam:TagInstanceProfile".to_owned()));
                let passed = action.starts_with("AddRole").then(|| Permission::on_role("iam:PassRole", account, role));
                return actions
                    .map(|action| Permission { resource: resource.clone(), ..Permission::new(action) })
                    .chain(passed)
                    .collect();
            }
            let tags = (action == "CreateRole" && !parameters.structures("Tags").is_empty()).then_some("iam:TagRole");
            let all = [format!("iam:{action}")].into_iter().chain(tags.map(str::to_owned));
            all.map(|action| Permission::on_role(action, account, role)).collect()
        }
        Service::S3 => s3(request, account),
        Service::Route53 => vec![Permission::new(format!("route53:{action}"))],
        Service::Budgets | Service::CostExplorer | Service::Ssm | Service::Other => {
            vec![Permission::new(format!("{}:{action}", request.service_name))]
        }
    }
}

/// Auto Scaling checks that the user may pass a service-linked role with a suffix (user guide, "Required API permissions").
fn autoscaling(request: &Request) -> Vec<Permission> {
    let parameters = &request.parameters;
    let mut all = vec![Permission::new(format!("autoscaling:{}", request.action))];
    if request.action == "CreateAutoScalingGroup" && !parameters.structures("Tags").is_empty() {
        all.push(Permission::new("autoscaling:CreateOrUpdateTags"));
    }
    if let Some(role) = parameters.get("ServiceLinkedRoleARN").filter(|arn| !arn.ends_with("/AWSServiceRoleForAutoScaling")) {
        all.push(Permission { resource: role.to_owned(), ..Permission::new("iam:PassRole") });
    }
    all
}

/// Returns whether a policy allows a service to create its service-linked role as the user.
pub(crate) fn may_create_linked_role(policy: &Json, service: &'static str) -> bool {
    let context = Some(("iam:AWSServiceName", service));
    allows(policy, &Permission { context, ..Permission::new("iam:CreateServiceLinkedRole") })
}

fn s3(request: &Request, account: &str) -> Vec<Permission> {
    let action = request.action.as_str();
    let renamed = S3.iter().find(|(name, _)| *name == action).map(|(_, permission)| (*permission).to_owned());
    let mut all = vec![Permission::new(renamed.unwrap_or_else(|| format!("s3:{action}")))];
    let body = request.tree();
    match action {
        "CreateBucket" => {
            if !body.all("Tag").is_empty() {
                all.push(Permission::new("s3:TagResource"));
            }
            if request.headers.contains_key("x-amz-object-ownership") {
                all.push(Permission::new("s3:PutBucketOwnershipControls"));
            }
        }
        // S3 encrypts and decrypts as the user (S3 user guide, "Using server-side encryption with AWS KMS keys"). It decrypts the
        // parts of an upload to combine them. All objects that the provider reads are encrypted with a KMS key.
        "PutObject" | "CreateMultipartUpload" if request.headers.contains_key("x-amz-server-side-encryption-aws-kms-key-id") => {
            all.push(Permission::new("kms:GenerateDataKey"));
            if action == "CreateMultipartUpload" {
                all.push(Permission::new("kms:Decrypt"));
            }
        }
        "GetObject" => all.push(Permission::new("kms:Decrypt")),
        "DeleteObjects" if !body.all("VersionId").is_empty() => all.push(Permission::new("s3:DeleteObjectVersion")),
        "PutBucketReplication" => all.push(Permission::on_role("iam:PassRole", account, body.text_of("Role"))),
        _ => {}
    }
    all
}

fn allows(policy: &Json, permission: &Permission) -> bool {
    !allowing_statements(policy, permission).is_empty()
}

/// Returns the statements that allow a permission. A policy can have `Allow` statements with actions, resources and
/// `StringEquals`.
fn allowing_statements<'p>(policy: &'p Json, permission: &Permission) -> Vec<&'p Json> {
    let texts = |value: &Json| -> Vec<String> {
        match value {
            Json::String(text) => vec![text.clone()],
            Json::Array(texts) => texts.iter().filter_map(Json::as_str).map(str::to_owned).collect(),
            _ => Vec::new(),
        }
    };
    let has_context = |conditions: &Json| {
        conditions.as_object().into_iter().flatten().all(|(operator, keys)| {
            operator == "StringEquals"
                && keys.as_object().into_iter().flatten().all(|(key, values)| {
                    permission.context.is_some_and(|(own, value)| own == key && texts(values).iter().any(|text| text == value))
                })
        })
    };
    let statements = policy["Statement"].as_array().into_iter().flatten().filter(|statement| {
        statement["Effect"] == "Allow"
            && texts(&statement["Action"]).iter().any(|action| glob(action, &permission.action))
            && texts(&statement["Resource"]).iter().any(|resource| glob(resource, &permission.resource))
            && has_context(&statement["Condition"])
    });
    statements.collect()
}

/// Records in the ledger the permissions that a request needs with each statement that allows them
/// (`Allowed`, as `SID ACTION`), and those that no statement allows (`Denied`).
pub(crate) fn record(policy: &Json, request: &Request, account: &str, ticket: &Ticket) {
    let (mut allowed, mut denied) = (Vec::new(), Vec::new());
    for permission in required(request, account) {
        let statements = allowing_statements(policy, &permission);
        for statement in &statements {
            allowed.push(format!("{} {}", statement["Sid"].as_str().unwrap_or_default(), permission.action));
        }
        if statements.is_empty() {
            denied.push(permission.action);
        }
    }
    ticket.note("Allowed", allowed);
    ticket.note("Denied", denied);
}

/// Rejects a request if the policy does not allow everything that it needs.
pub(crate) fn check(policy: &Json, request: &Request, account: &str) -> Result<(), AwsError> {
    match required(request, account).iter().find(|permission| !allows(policy, permission)) {
        None => Ok(()),
        Some(Permission { action, .. }) => {
            let (code, message) = denial(&request.service_name, action, account);
            Err(AwsError::new(code, message).with_status(StatusCode::FORBIDDEN))
        }
    }
}

/// Returns the error code and message of a service if `action`, such as `ec2:RunInstances`, is not allowed.
pub(crate) fn denial(service: &str, action: &str, account: &str) -> (&'static str, String) {
    let (code, start) = if service == "ec2" {
        ("UnauthorizedOperation", "You are not authorized to perform this operation. ")
    } else {
        ("AccessDenied", "")
    };
    let user = format!("arn:aws:iam::{account}:user/sandbox");
    let message = format!(
        "{start}User: {user} is not authorized to perform: {action} because no identity-based policy allows the {action} action"
    );
    (code, message)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn statements_allow_their_actions_resources_and_conditions() {
        let policy = json!({"Statement": [
            {"Effect": "Allow", "Action": ["ec2:Describe*"], "Resource": "*"},
            {"Effect": "Allow", "Action": "iam:GetRole", "Resource": "arn:aws:iam::*:role/inferadb-*"},
            {"Effect": "Allow", "Action": "iam:CreateServiceLinkedRole", "Resource": "*",
             "Condition": {"StringEquals": {"iam:AWSServiceName": "elasticloadbalancing.amazonaws.com"}}},
        ]});
        assert!(allows(&policy, &Permission::new("ec2:DescribeVpcs")));
        assert!(!allows(&policy, &Permission::new("ec2:CreateVpc")));
        assert!(allows(&policy, &Permission::on_role("iam:GetRole", "1", "inferadb-a")));
        assert!(!allows(&policy, &Permission::on_role("iam:GetRole", "1", "other")));
        let first = |service| Permission {
            context: Some(("iam:AWSServiceName", service)),
            ..Permission::new("iam:CreateServiceLinkedRole")
        };
        assert!(allows(&policy, &first("elasticloadbalancing.amazonaws.com")));
        assert!(!allows(&policy, &first("spot.amazonaws.com")));
    }
}
