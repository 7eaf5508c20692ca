//! The permissions that requests need. They are in AWS' service authorization reference, and for
//! load balancers in "Elastic Load Balancing API permissions" of the Elastic Load Balancing user
//! guide.

use super::super::ec2::profiles;
use super::policy::Permission;
use crate::wire::request::{Request, Service};
use crate::wire::s3_actions;

/// Permissions of EC2 that load balancer actions need, because Elastic Load Balancing calls EC2 as
/// the user.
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
    (
        "CreateTargetGroup",
        &["ec2:DescribeInternetGateways", "ec2:DescribeVpcs"],
    ),
    (
        "RegisterTargets",
        &[
            "ec2:DescribeInstances",
            "ec2:DescribeInternetGateways",
            "ec2:DescribeSubnets",
            "ec2:DescribeVpcs",
        ],
    ),
    ("SetSubnets", &["ec2:DescribeSubnets"]),
];

/// Returns the permissions that a request needs. The first is that of the action itself.
pub(super) fn required(request: &Request, account: &str) -> Vec<Permission> {
    let action = request.action.as_str();
    let parameters = &request.parameters;
    match request.service {
        Service::Sts => Vec::new(),
        Service::AutoScaling => autoscaling(request),
        Service::Ebs => {
            // Tags of a new snapshot are an array that is not empty.
            let has_tags = String::from_utf8_lossy(&request.body).contains("\"Tags\":[{");
            let tags = (action == "StartSnapshot" && has_tags).then_some("ec2:CreateTags");
            [format!("ebs:{action}")]
                .into_iter()
                .chain(tags.map(str::to_owned))
                .map(Permission::new)
                .collect()
        }
        Service::Ec2 => {
            let tags =
                (!parameters.structures("TagSpecification").is_empty()).then_some("ec2:CreateTags");
            // The provider's profiles have roles of the same name.
            let role = parameters
                .get(profiles::NAME)
                .map(|name| Permission::on_role("iam:PassRole", account, name));
            [format!("ec2:{action}")]
                .into_iter()
                .chain(tags.map(str::to_owned))
                .map(Permission::new)
                .chain(role)
                .collect()
        }
        Service::Elbv2 => {
            let mut all = vec![Permission::new(format!("elasticloadbalancing:{action}"))];
            let dependent = LOAD_BALANCERS.iter().find(|(name, _)| *name == action);
            all.extend(
                dependent
                    .into_iter()
                    .flat_map(|(_, actions)| *actions)
                    .map(|action| Permission::new(*action)),
            );
            if action != "AddTags" && !parameters.structures("Tags").is_empty() {
                all.push(Permission::new("elasticloadbalancing:AddTags"));
            }
            if action == "CreateLoadBalancer" {
                // AWS creates the role with the first load balancer of an account.
                all.push(Permission::linked_role(
                    "elasticloadbalancing.amazonaws.com",
                ));
            }
            all
        }
        Service::Iam => {
            let role = parameters.get("RoleName").unwrap_or_default();
            if action.contains("OpenIDConnectProvider") {
                let tags = (action.starts_with("Create")
                    && !parameters.structures("Tags").is_empty())
                .then_some("iam:TagOpenIDConnectProvider");
                return [format!("iam:{action}")]
                    .into_iter()
                    .chain(tags.map(str::to_owned))
                    .map(Permission::new)
                    .collect();
            }
            if action.ends_with("InstanceProfile") {
                let name = parameters.get("InstanceProfileName").unwrap_or_default();
                let resource = format!("arn:aws:iam::{account}:instance-profile/{name}");
                let has_tags =
                    action.starts_with("Create") && !parameters.structures("Tags").is_empty();
                let actions = [format!("iam:{action}")]
                    .into_iter()
                    .chain(has_tags.then(|| "iam:TagInstanceProfile".to_owned()));
                let passed = action
                    .starts_with("AddRole")
                    .then(|| Permission::on_role("iam:PassRole", account, role));
                return actions
                    .map(|action| Permission {
                        resource: resource.clone(),
                        ..Permission::new(action)
                    })
                    .chain(passed)
                    .collect();
            }
            let tags = (action == "CreateRole" && !parameters.structures("Tags").is_empty())
                .then_some("iam:TagRole");
            let all = [format!("iam:{action}")]
                .into_iter()
                .chain(tags.map(str::to_owned));
            all.map(|action| Permission::on_role(action, account, role))
                .collect()
        }
        Service::S3 => s3(request, account),
        Service::Route53 => vec![Permission::new(format!("route53:{action}"))],
        Service::Budgets if action.starts_with("Describe") => {
            vec![Permission::new("budgets:ViewBudget")]
        }
        Service::Budgets | Service::CostExplorer | Service::Ssm | Service::Other => {
            vec![Permission::new(format!(
                "{}:{action}",
                request.service_name
            ))]
        }
    }
}

/// Auto Scaling checks that the user may pass a service-linked role with a suffix (user guide,
/// "Required API permissions").
fn autoscaling(request: &Request) -> Vec<Permission> {
    let parameters = &request.parameters;
    let mut all = vec![Permission::new(format!("autoscaling:{}", request.action))];
    if request.action == "CreateAutoScalingGroup" && !parameters.structures("Tags").is_empty() {
        all.push(Permission::new("autoscaling:CreateOrUpdateTags"));
    }
    if let Some(role) = parameters
        .get("ServiceLinkedRoleARN")
        .filter(|arn| !arn.ends_with("/AWSServiceRoleForAutoScaling"))
    {
        all.push(Permission {
            resource: role.to_owned(),
            ..Permission::new("iam:PassRole")
        });
    }
    all
}

fn s3(request: &Request, account: &str) -> Vec<Permission> {
    let action = request.action.as_str();
    let mut all = vec![Permission::new(s3_actions::permission(action))];
    if request
        .headers
        .contains_key("x-amz-bypass-governance-retention")
    {
        all.push(Permission::new("s3:BypassGovernanceRetention"));
    }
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
        // S3 encrypts and decrypts as the user (S3 user guide, "Using server-side encryption with
        // AWS KMS keys"). It decrypts the parts of an upload to combine them. All objects that the
        // provider reads are encrypted with a KMS key.
        "PutObject" | "CreateMultipartUpload"
            if request
                .headers
                .contains_key("x-amz-server-side-encryption-aws-kms-key-id") =>
        {
            all.push(Permission::new("kms:GenerateDataKey"));
            if action == "CreateMultipartUpload" {
                all.push(Permission::new("kms:Decrypt"));
            }
        }
        "GetObject" => all.push(Permission::new("kms:Decrypt")),
        "DeleteObjects" if !body.all("VersionId").is_empty() => {
            all.push(Permission::new("s3:DeleteObjectVersion"));
        }
        "PutBucketReplication" => all.push(Permission::on_role(
            "iam:PassRole",
            account,
            body.text_of("Role"),
        )),
        _ => {}
    }
    all
}
