//! Compares the IAM policies in the documentation with the AWS calls in the sources.

use std::collections::BTreeSet;
use std::path::Path;

use serde_json::Value;
use test_support::folders::files_below;

/// A call that needs no permission.
const ALWAYS_ALLOWED: &str = "sts:GetCallerIdentity";

/// The policies require a permissions boundary, so they do not allow the call that removes it.
const NEVER_ALLOWED: &str = "iam:DeleteRolePermissionsBoundary";

/// Size limit of a managed policy, without white space (IAM user guide, "IAM and AWS STS quotas").
const MAX_CHARACTERS: usize = 6144;

/// Permissions that calls need implicitly: deleting locked versions, tags on creation, passing
/// a role to S3, the key of encrypted objects, and what `CreateLoadBalancer` needs (Elastic Load
/// Balancing user guide, "Elastic Load Balancing API permissions", and
/// automat-it/terraform-aws-eks-auxiliary#54).
const IMPLICIT: [&str; 13] = [
    // Service Quotas calls it as the user.
    "elasticloadbalancing:DescribeAccountLimits",
    "s3:BypassGovernanceRetention",
    "s3:DeleteObjectVersion",
    "s3:TagResource",
    "iam:TagRole",
    "secretsmanager:TagResource",
    "iam:PassRole",
    "kms:Decrypt",
    "kms:GenerateDataKey",
    "iam:CreateServiceLinkedRole",
    "ec2:DescribeAccountAttributes",
    "ec2:DescribeAddresses",
    "ec2:GetSecurityGroupsForVpc",
];

/// Collects the IAM actions of the calls in the sources, without tests and without policies for
/// others.
fn called() -> BTreeSet<String> {
    let mut operations = BTreeSet::new();
    for path in files_below(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src")) {
        if path.extension().is_none_or(|extension| extension != "rs") {
            continue;
        }
        let text = std::fs::read_to_string(path).unwrap();
        let code = text.split("#[cfg(test)]").next().unwrap_or_default();
        let code = without_policy_actions(code);
        for line in code.lines().filter(|line| !line.contains("\"Condition\":")) {
            operations.extend(
                line.split('"')
                    .skip(1)
                    .step_by(2)
                    .filter(|literal| is_operation(literal))
                    .map(str::to_owned),
            );
        }
    }
    operations
}

/// Removes the actions of the policies that the provider writes. It does not call them.
fn without_policy_actions(code: &str) -> String {
    let mut parts = code.split("\"Action\":");
    let start = parts.next().unwrap_or_default();
    let rests = parts.map(|part| {
        let is_list = part.trim_start().starts_with('[');
        part.split_once(if is_list { ']' } else { '\n' }).unwrap().1
    });
    [start]
        .into_iter()
        .chain(rests)
        .collect::<Vec<_>>()
        .join("\n")
}

fn is_operation(literal: &str) -> bool {
    let Some((service, name)) = literal.split_once(':') else {
        return false;
    };
    [
        "autoscaling",
        "ebs",
        "ec2",
        "elasticloadbalancing",
        "freetier",
        "iam",
        "route53",
        "s3",
        "secretsmanager",
        "servicequotas",
        "sts",
    ]
    .contains(&service)
        && name.starts_with(|c: char| c.is_ascii_uppercase())
        && name.chars().all(|c| c.is_ascii_alphanumeric())
}

fn required() -> BTreeSet<String> {
    let mut required = called();
    required.remove(ALWAYS_ALLOWED);
    required.remove(NEVER_ALLOWED);
    required.extend(IMPLICIT.map(str::to_owned));
    required
}

#[test]
fn documented_policy_matches_the_calls() {
    let page = test_support::repository().join("docs/guides/aws-permissions.md");
    let page = std::fs::read_to_string(page).unwrap();
    let policies = page
        .split("```json")
        .skip(1)
        .filter_map(|rest| rest.split("```").next());
    let policies: Vec<Value> = policies
        .map(|policy| serde_json::from_str(policy).expect("a policy"))
        .collect();
    for policy in &policies {
        assert!(
            policy.to_string().len() <= MAX_CHARACTERS,
            "IAM refuses this policy, because it is too long: {policy}"
        );
    }
    let allowed: BTreeSet<String> = policies
        .iter()
        .flat_map(|policy| policy["Statement"].as_array().unwrap())
        .filter(|statement| statement["Effect"] == "Allow")
        .flat_map(|statement| statement["Action"].as_array().unwrap())
        .map(|action| action.as_str().unwrap().to_owned())
        .collect();
    let required = required();
    assert!(
        required.len() > 90,
        "too few calls were found: {required:?}"
    );
    let missing: Vec<_> = required.difference(&allowed).collect();
    let unused: Vec<_> = allowed.difference(&required).collect();
    assert!(
        missing.is_empty(),
        "docs/guides/aws-permissions.md does not allow {missing:?}: add them"
    );
    assert!(
        unused.is_empty(),
        "docs/guides/aws-permissions.md allows {unused:?}, which nothing calls: remove them"
    );
}
