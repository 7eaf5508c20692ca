//! Imports resources as a user would.

use std::fmt::Write as _;
use std::fs;

use sandbox::cli_config::ADDRESS;
use terraform_driver::workspace::Install;
use terraform_driver::{Diagnostic, Outcome, Workspace};

/// Runs the import command in the errors of an apply. Returns the address of the resource.
async fn import_as_printed(workspace: &Workspace, refused: &Outcome) -> String {
    let errors: Vec<String> = refused.errors().iter().map(Diagnostic::text).collect();
    let command = errors
        .iter()
        .flat_map(|text| text.lines())
        .find_map(|line| line.trim().strip_prefix("terraform import "));
    let (kind, id) = command
        .and_then(|command| command.split_once(".LABEL "))
        .unwrap_or_else(|| panic!("{}", refused.report()));
    let label = if kind == "inferadb_region" {
        "nyc1"
    } else {
        "demo"
    };
    let address = format!("{kind}.{label}");
    import(workspace, &address, id).await;
    address
}

/// Imports both resources with the commands in the errors of an apply.
pub(crate) async fn import_region_and_cluster(workspace: &Workspace) {
    for kind in ["inferadb_region", "inferadb_cluster"] {
        let refused = workspace
            .apply()
            .await
            .unwrap()
            .fails()
            .says(&[&format!("terraform import {kind}.LABEL ")]);
        import_as_printed(workspace, &refused).await;
    }
}

pub(crate) async fn import(workspace: &Workspace, resource: &str, id: &str) {
    let imported = workspace
        .run(&["import", "-no-color", resource, id])
        .await
        .unwrap();
    assert_eq!(
        imported.code,
        Some(0),
        "{}{}",
        imported.stdout,
        imported.stderr
    );
}

/// Runs the import command in the errors of an apply that follows a kill.
///
/// Only a resource whose creation had finished may need that: it must be ready, and nothing may be
/// left to do. An apply must resume every other one.
pub(crate) async fn import_finished(workspace: &Workspace, refused: &Outcome) {
    let address = import_as_printed(workspace, refused).await;
    let status = workspace.attributes(&address).await.unwrap()["status"].take();
    let target = format!("-target={address}");
    let plan = workspace
        .run(&["plan", "-json", "-detailed-exitcode", &target])
        .await
        .unwrap();
    assert!(
        status == "ready" && plan.code == Some(0),
        "the apply did not resume the unfinished {address} (status {status}): {}{}",
        refused.report(),
        plan.report()
    );
}

/// Imports all resources of a state elsewhere with `-generate-config-out`, and asserts that the
/// generated configuration changes nothing. Returns the new directory.
pub(crate) async fn assert_state_is_a_configuration(original: &Workspace) -> Workspace {
    let state = original.show_state().await.unwrap();
    let resources = state["values"]["root_module"]["resources"]
        .as_array()
        .unwrap();
    let provider = format!(
        "terraform {{\nrequired_providers {{\ninferadb = {{ source = \"{ADDRESS}\" }}\n}}\n}}\n\
         provider \"inferadb\" {{\nenvironment = {}\n}}\n",
        resources[0]["values"]["environment"]
    );
    let mut imports = String::new();
    for resource in resources {
        let address = resource["address"].as_str().unwrap();
        let id = &resource["values"]["id"];
        writeln!(
            imports,
            "import {{\nprovider = inferadb\nto = {address}\nid = {id}\n}}"
        )
        .unwrap();
    }
    let workspace = Workspace::new(
        original.tool().clone(),
        Install::Override,
        original.exports(),
    )
    .unwrap();
    workspace.write("main.tf", &provider).unwrap();
    workspace.write("imports.tf", &imports).unwrap();
    let generate = ["plan", "-json", "-generate-config-out=generated.tf"];
    workspace.run(&generate).await.unwrap().succeeds();

    // Terraform allows `provider` only while it generates the configuration.
    workspace
        .write("imports.tf", &imports.replace("provider = inferadb", ""))
        .unwrap();
    let planned = workspace.plan().await.unwrap().has_changes().planned();
    if planned.values().any(|action| action != "import") {
        let shown = workspace.run(&["show", "-no-color", "plan"]).await.unwrap();
        panic!("{}", shown.stdout);
    }
    assert_eq!(planned.len(), resources.len());
    workspace.apply_plan().await.unwrap().succeeds();
    fs::remove_file(workspace.path().join("imports.tf")).unwrap();
    workspace.plan().await.unwrap().is_empty_plan();
    workspace
}
