//! A plan that is known to fail destroys nothing.

use acceptance_macros::acceptance;
use terraform_driver::Kind;

use crate::harness::world::World;

#[acceptance(opentofu)]
async fn a_rename_without_moved_destroys_nothing(kind: Kind) {
    let world = World::start().await;
    let configuration = world
        .two_nodes("")
        .with(|it| it.backup = Some(String::new()));
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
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
    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
