//! Imports resources as a user would.

use acceptance_tests::terraform::{Diagnostic, Outcome, Workspace};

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
