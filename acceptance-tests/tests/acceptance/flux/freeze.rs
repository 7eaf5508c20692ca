//! Writes the part of a new format that `stored` reads, for `cargo xtask freeze`. Today's provider
//! then takes the running cluster over.

use std::fs;

use acceptance_macros::acceptance;
use serde_json::{Value as Json, json};
use terraform_driver::Kind;
use test_support::stored::Freezing;

use super::keys::{secret, with_keys};
use super::stored::{STATE, names, names_file, state_file};

#[acceptance(
    digitalocean,
    needs = "freeze, flux-live, flux-installer, schemas, unzip"
)]
async fn state_and_names(kind: Kind) {
    let Freezing {
        format, programs, ..
    } = Freezing::from_environment();
    let mut fleet = with_keys(kind).await;
    fleet.workspace.use_provider_in(&programs).unwrap();
    fleet.apply().await.succeeds();
    let master = secret(&fleet, "env", "MASTER").await;

    let state = fs::read(fleet.workspace.path().join(STATE)).unwrap();
    let mut state: Json = serde_json::from_slice(&state).unwrap();
    let resources = state["resources"].as_array_mut().unwrap();
    resources.retain(|resource| resource["type"] == "inferadb_flux");
    resources[0]["instances"][0]["dependencies"] = json!([]);
    let names = Vec::from_iter(names(&fleet).await).join("\n");
    for (file, text) in [
        (state_file(&format), format!("{state:#}")),
        (names_file(&format), names),
    ] {
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, text + "\n").unwrap();
    }

    fleet.workspace.use_todays_provider();
    fleet.apply().await.succeeds();
    fleet.plan().await.is_empty_plan();
    assert_eq!(secret(&fleet, "env", "MASTER").await, master);
}
