//! Credentials while the cloud cannot list the machines.

use acceptance_macros::acceptance;
use sandbox::ledger::{Fault, Injection, Matcher};
use terraform_driver::Kind;

use super::secret_store::{STORE, command};
use crate::harness::cloud::Cloud;
use crate::harness::kubernetes;
use crate::harness::world::World;

/// Fails the API of one zone. DigitalOcean has no zones, so its list of Droplets fails.
pub(super) fn fail_a_zone(world: &World) {
    match world.cloud() {
        Cloud::Aws => {
            let zone = Cloud::Aws.zone('c');
            world.aws().aws().set_unavailable_zone(Some(&zone));
        }
        Cloud::Gcp => {
            let zone = Cloud::Gcp.zone('c');
            world
                .gcp()
                .configure(|config| config.unavailable_zone = Some(zone));
        }
        Cloud::DigitalOcean | Cloud::Docker => {
            let failure = Injection::Fault(Fault::ServerError);
            let list = Matcher::action("GET /v2/droplets");
            world.ledger().inject(list, failure, None);
        }
    }
}

#[acceptance(every_cloud)]
async fn credentials_need_only_the_secret_store_and_the_endpoint(kind: Kind) {
    let world = World::start().await;
    let workspace = world.workspace(kind, &world.two_nodes(STORE));
    workspace.apply().await.unwrap().succeeds();
    fail_a_zone(&world);

    let issue = async |file: &str| command(&workspace, &[file, &world.cluster_id()]).await;
    let (kubeconfig, talosconfig) = tokio::join!(issue("kubeconfig"), issue("talosconfig"));
    let kubeconfig = kubeconfig.succeeds().stdout;
    assert_eq!(kubernetes::node_names_with(&kubeconfig).await.len(), 2);
    assert!(talosconfig.succeeds().stdout.contains("endpoints:"));
}
