//! `inferadb_flux` on existing machines, with a repository that has nothing of ours.

use acceptance_macros::acceptance;
use terraform_driver::Kind;

use super::lab::Lab;
use crate::flux::live::{Checkout, Live, config_map, manifests};

#[acceptance(digitalocean, slow, needs = "flux-live, flux-installer, schemas")]
async fn one_apply_installs_the_machines_and_syncs_a_repository(kind: Kind) {
    let mut lab = Lab::start(kind).await;
    let live = Live::start(&lab.world.cidr(), "dev-local").await;
    let checkout = Checkout::new(lab.workspace.path(), false);
    checkout.write("home/own.yaml", &config_map("default", "own", "first"));
    checkout.commit("home");
    checkout.push();
    lab.list(1, 1).await;
    lab.cluster.others = format!(
        "resource \"inferadb_flux\" \"demo\" {{
           cluster_id = inferadb_cluster.demo.id
           url        = \"{}\"
           path       = \"home\"
           {}
         }}",
        checkout.url,
        manifests()
    );
    lab.apply().await.succeeds();
    live.kubectl("-n default get configmap own").await;
    lab.plan().await.is_empty_plan();
}
