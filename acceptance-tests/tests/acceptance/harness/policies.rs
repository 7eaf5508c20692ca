//! Reads the IAM policies in `docs/guides/aws-permissions.md`, and compares them with the calls in
//! the ledger.

use std::collections::BTreeSet;

use serde_json::{Value as Json, json};
use test_support::repository;

use super::world::World;

/// The policies, by the headings of their sections.
pub(crate) const BASE: &str = "Regions and clusters";
pub(crate) const NETWORKS: &str = "New networks";
pub(crate) const PRIVATE: &str = "Private regions";
pub(crate) const DNS: &str = "DNS records";
pub(crate) const INTEGRATION: &str = "Cloud integration";
pub(crate) const IMAGES: &str = "Images with extensions";
pub(crate) const SNAPSHOTS: &str = "Snapshots of etcd";
pub(crate) const BACKUPS: &str = "Backup stores";
pub(crate) const SECRETS: &str = "Secrets";
pub(crate) const POOLS: &str = "Spot and autoscaling pools";

/// Permissions, as `SID ACTION`, that the comparison does not expect in the ledger. Other implied
/// ones, such as `iam:PassRole` for a new instance, are there: the sandbox records all permissions
/// that a call needs.
const NOT_RECORDED: [&str; 4] = [
    // Without it, Service Quotas still answers, but has no value.
    "LoadBalancers elasticloadbalancing:DescribeAccountLimits",
    // Only to take a roll back, as in `a_blocked_roll_can_be_taken_back`.
    "OwnGroups autoscaling:AttachInstances",
    // Auto Scaling creates the role by itself. `explains_why_nodes_cannot_be_launched` shows that
    // this permission and the next are needed.
    "FirstGroupOfTheAccount iam:CreateServiceLinkedRole",
    // Only with `autoscaling_role_arn`.
    "OwnServiceLinkedRole iam:PassRole",
];

fn statements(heading: &str) -> Vec<Json> {
    let page =
        std::fs::read_to_string(repository().join("docs/guides/aws-permissions.md")).unwrap();
    let section = page
        .split_once(&format!("\n## {heading}\n"))
        .expect("the section in the page")
        .1;
    let policy = section
        .split("```json")
        .nth(1)
        .and_then(|rest| rest.split("```").next())
        .expect("a policy in the section");
    let policy = policy
        .replace("ENVIRONMENT", "test")
        .replace("BUCKET_PREFIX", "inferadb")
        .replace("/ZONE_ID", "/*");
    let policy: Json = serde_json::from_str(&policy).unwrap();
    policy["Statement"].as_array().unwrap().clone()
}

/// The permissions boundary that the policies require.
pub(crate) const BOUNDARY: &str = "arn:aws:iam::123456789012:policy/inferadb-test-boundary";

/// Returns [`policy_with_boundary`], for configurations whose roles have no permissions boundary.
pub(crate) fn policy_for(features: &[&str]) -> Json {
    let mut policy = policy_with_boundary(features);
    policy["Statement"]
        .as_array_mut()
        .unwrap()
        .retain(|statement| statement["Sid"] != "RolesNeedTheBoundary");
    policy
}

/// Returns the base policy together with those of these features, for the environment `test`.
pub(crate) fn policy_with_boundary(features: &[&str]) -> Json {
    let all: Vec<Json> = [BASE]
        .iter()
        .chain(features)
        .flat_map(|heading| statements(heading))
        .collect();
    json!({ "Statement": all })
}

/// Returns all policies except that for pools.
pub(crate) fn documented_policy() -> Json {
    policy_for(&[
        NETWORKS,
        PRIVATE,
        DNS,
        INTEGRATION,
        IMAGES,
        SNAPSHOTS,
        BACKUPS,
    ])
}

/// Returns what the module `ci-roles` gives the plan role of the policies for these features.
pub(crate) fn policy_for_plans(features: &[&str]) -> Json {
    let mut policy = policy_for(features);
    let statements = policy["Statement"].as_array_mut().unwrap();
    for statement in statements.iter_mut().filter(|it| it["Effect"] == "Allow") {
        statement["Action"]
            .as_array_mut()
            .unwrap()
            .retain(|action| {
                let action = action.as_str().unwrap();
                [":Describe", ":Get", ":List"]
                    .iter()
                    .any(|verb| action.contains(verb))
            });
    }
    let denials = repository().join("terraform/modules/ci-roles/policies/other/no-keys.json");
    let denials: Json = serde_json::from_slice(&std::fs::read(denials).unwrap()).unwrap();
    statements.extend(denials["Statement"].as_array().unwrap().clone());
    policy
}

/// Makes the sandbox deny what neither the base policy nor those of these features allow.
pub(crate) fn allow_only(world: &World, features: &[&str]) {
    world.aws().set_policy(Some(policy_for(features)));
}

/// Returns the permissions that the sandbox has recorded under a key for the provider's calls.
fn recorded(world: &World, key: &str) -> BTreeSet<String> {
    let calls = world.ledger().calls();
    calls
        .iter()
        .filter_map(|call| call.detail[key].as_array())
        .flatten()
        .map(|it| it.as_str().unwrap().to_owned())
        .collect()
}

/// Asserts that the provider used every permission of a policy, and that no call was denied. That
/// includes calls whose errors it ignores.
#[track_caller]
pub(crate) fn assert_calls_equal(world: &World, heading: &str) {
    let used = recorded(world, "Allowed");
    let denied = recorded(world, "Denied");
    let mut unused = Vec::new();
    for statement in statements(heading)
        .iter()
        .filter(|statement| statement["Effect"] == "Allow")
    {
        let sid = statement["Sid"].as_str().unwrap();
        unused.extend(
            statement["Action"]
                .as_array()
                .unwrap()
                .iter()
                .map(|action| format!("{sid} {}", action.as_str().unwrap())),
        );
    }
    unused.retain(|permission| {
        !used.contains(permission) && !NOT_RECORDED.contains(&permission.as_str())
    });
    assert!(
        denied.is_empty() && unused.is_empty(),
        "the policy `{heading}` in docs/guides/aws-permissions.md differs from the calls\n\
         called, but not allowed: {denied:#?}\nallowed, but not called: {unused:#?}"
    );
}
