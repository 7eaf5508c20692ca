//! What `bootstrap` does if it plans a cluster that exists. The provider's answer decides, and not
//! the words of its warning.

use serde_json::json;

use super::{run, trial};
use crate::workspace::Workspace;

const BOOTSTRAP: &str = "bootstrap trial --only infrastructure --yes";
const ID: &str = "trial/aws/us-east-1/nyc1/trial-nyc1";
const WARNING: &str = "Run terraform import cluster misleading";

/// Its apply starts to create the cluster, and fails.
const TERRAFORM: &str = r#"#!/bin/sh
case $1:$PWD in
  version:*) echo Terraform v1.11.0 ;;
  plan:*/nyc1) cat ~/warning ;;
  show:*/nyc1) cat ~/plan ;;
  show:*) echo {} ;;
  apply:*/nyc1) cat ~/event; exit 1 ;;
  import:*) echo "$4 $5" >>~/imports; echo {} >~/plan ;;
esac"#;

fn with_planned_cluster() -> Workspace {
    let workspace = trial();
    let after = json!({ "region_id": "trial/aws/us-east-1/nyc1", "name": "trial-nyc1" });
    let change = json!({ "actions": ["create"], "after": after });
    let cluster = json!({ "address": "cluster", "type": "inferadb_cluster", "change": change });
    let warning = json!({ "severity": "warning", "address": "cluster", "summary": WARNING });
    let hook = json!({ "resource": { "addr": "cluster" }, "action": "create" });
    for (file, content) in [
        ("home/plan", json!({ "resource_changes": [cluster] })),
        ("home/warning", json!({ "diagnostic": warning })),
        ("home/event", json!({ "type": "apply_start", "hook": hook })),
    ] {
        workspace.write(file, &format!("{content}\n"));
    }
    workspace.install("terraform", TERRAFORM);
    workspace
}

#[test]
fn imports_its_own_cluster_once_that_is_finished() {
    let workspace = with_planned_cluster();
    for _ in 0..2 {
        run(&workspace, BOOTSTRAP)
            .exits(2)
            .says("Applying trial-nyc1");
    }
    assert_eq!(workspace.read("home/imports"), "");
    workspace.write("provider/import-id", ID);
    run(&workspace, BOOTSTRAP).exits(0);
    assert_eq!(workspace.read("home/imports"), format!("cluster {ID}\n"));
}

#[test]
fn refuses_a_cluster_that_it_has_not_created() {
    let workspace = with_planned_cluster();
    workspace.write("provider/import-id", ID);
    run(&workspace, BOOTSTRAP)
        .exits(2)
        .says(WARNING)
        .hides(&["Applying"]);
    assert_eq!(workspace.read("home/imports"), "");
}
