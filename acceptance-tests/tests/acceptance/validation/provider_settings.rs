//! Settings in the `provider` block override those of the environment.

use acceptance_macros::acceptance;
use terraform_driver::Kind;

use crate::harness::world::World;

/// AWS' SDK refuses to combine the sandbox's URL with FIPS or dual-stack endpoints.
#[acceptance(aws)]
async fn the_provider_block_can_disable_types_of_endpoints(kind: Kind) {
    let world = World::start().await;
    let configured = |setting: &str| {
        world
            .region()
            .with(|it| it.provider_extra = format!("aws {{\n{setting}\n}}"))
            .hcl()
    };
    let mut workspace = world.workspace(kind, &world.region());
    for (variable, attribute) in [
        ("AWS_USE_FIPS_ENDPOINT", "use_fips_endpoint"),
        ("AWS_USE_DUALSTACK_ENDPOINT", "use_dualstack_endpoint"),
    ] {
        workspace.set(variable, "true");
        workspace.write("main.tf", &configured("")).unwrap();
        workspace
            .plan()
            .await
            .unwrap()
            .fails()
            .says(&["custom endpoint"]);
        workspace
            .write("main.tf", &configured(&format!("{attribute} = false")))
            .unwrap();
        workspace.plan().await.unwrap().has_changes();
        workspace.unset(variable);
    }
}
