//! Imports resources as a user would.

use acceptance_tests::terraform::{Diagnostic, Outcome, Workspace};

/// Runs the import command in the errors of an apply.
pub(crate) async fn import_as_printed(workspace: &Workspace, refused: &Outcome) {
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
    import(workspace, &format!("{kind}.{label}"), id).await;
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
