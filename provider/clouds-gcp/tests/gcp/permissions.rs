//! The role in the documentation allows what the client calls. The sandbox does not enforce
//! permissions, so those that a call needs for the objects that it refers to, such as
//! `compute.subnetworks.use`, are not tested.

use sandbox_core::ledger::Call;
use sandbox_gcp::Sandbox;

const ROLE: &str = include_str!("../../../../docs/deploy/gcp-role.yaml");

fn permission(call: &Call) -> Option<String> {
    let (kind, method) = call.action.split_once('.')?;
    let (kind, verb) = match (kind, method) {
        ("regionDisks", _) => ("disks", method),
        ("uploads", _) => ("objects", "create"),
        ("operations", _) => ("workloadIdentityPools", "get"),
        (_, "addVersion") => ("versions", "add"),
        (_, "insert") => (kind, "create"),
        (_, "getHealth") => (kind, "get"),
        _ if method.starts_with("list") => (kind, "list"),
        (_, "get" | "delete") => (kind, method),
        (_, "patch")
        | (
            "instanceGroups" | "instanceGroupManagers" | "securityPolicies" | "targetTcpProxies",
            _,
        ) => (kind, "update"),
        other => other,
    };
    let kind = if kind == "providers" {
        "workloadIdentityPoolProviders"
    } else {
        kind
    };
    // As in `roles/iam.workloadIdentityPoolAdmin`.
    if kind.starts_with("workloadIdentityPool") {
        return Some(format!("iam.googleapis.com/{kind}.{verb}"));
    }
    Some(format!(
        "{}.{kind}.{verb}",
        call.service.trim_start_matches("cloud")
    ))
}

pub(crate) fn assert_allowed(sandbox: &Sandbox) {
    let mut needed: Vec<String> = sandbox
        .ledger()
        .calls()
        .iter()
        .filter_map(permission)
        .collect();
    assert_ne!(needed, [] as [String; 0]);
    needed.retain(|permission| !ROLE.contains(&format!("- {permission}\n")));
    assert!(
        needed.is_empty(),
        "docs/deploy/gcp-role.yaml lacks {needed:?}"
    );
}
