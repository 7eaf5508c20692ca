//! A plan that is known to fail destroys nothing.

use terraform_driver::Workspace;

use crate::harness::configuration::Configuration;
use crate::harness::world::World;

pub(super) async fn a_rename_without_moved_destroys_nothing(
    world: &World,
    workspace: &Workspace,
    configuration: &Configuration,
) {
    let before = world.ledger().newest();

    for (resource, label) in [
        ("inferadb_region", "nyc1"),
        ("inferadb_fdb_backup", "demo"),
        ("inferadb_cluster", "demo"),
    ] {
        let renamed = configuration
            .hcl()
            .replace(
                &format!("{resource}\" \"{label}"),
                &format!("{resource}\" \"new"),
            )
            .replace(&format!("{resource}.{label}"), &format!("{resource}.new"));
        workspace.write("main.tf", &renamed).unwrap();
        let moved = format!("moved {{\nfrom = {resource}.{label}\nto = {resource}.new\n}}");
        workspace.write("moved.tf", &moved).unwrap();
        let planned = workspace.plan().await.unwrap().planned();
        assert_eq!(planned.into_values().collect::<Vec<_>>(), ["move"]);

        workspace.write("moved.tf", "").unwrap();
        workspace
            .apply()
            .await
            .unwrap()
            .fails()
            .says(&["The plan destroys", resource, "`moved`"]);
    }
    world.assert_unchanged_since(before);
}
