//! Follows `docs/operate/adding-regions.md`. Regions must not affect each other's roots and states.

use inferadb_environment::{Environment, NewRegion, terraform};
use serde_json::{Value as Json, json};
use terraform_driver::Kind;
use terraform_driver::workspace::Install;
use test_support::repository;

use crate::environments::{NYC1, SFO1};
use crate::page::{commands, fenced_blocks};
use crate::tree::{Tree, TreeCopy, read};

const PAGE: &str = "docs/operate/adding-regions.md";
const LON1: &str = "environments/production/lon1";

/// What the page's `init` does with the files. The module `bootstrap` runs the command itself.
fn add_london(tree: &TreeCopy) {
    let init = &commands(&read(PAGE))[0];
    let region = NewRegion {
        region: Some(
            init.strip_prefix("flux inferadb init production --region ")
                .unwrap()
                .to_owned(),
        ),
        ..NewRegion::default()
    };
    tree.edit("production", |draft| {
        draft.add_region(&region).unwrap();
    });
}

#[test]
#[ignore = "needs terraform"]
fn neither_a_new_region_nor_a_promotion_changes_the_root_of_another() {
    let tree = TreeCopy::offline();
    let before = terraform::files(&tree.environment("production"));
    add_london(&tree);
    for file in Environment::with_active_region(&tree.path(), "production", "lon1").unwrap() {
        file.write(&tree.path()).unwrap();
    }
    let after = terraform::files(&tree.environment("production"));
    let changed: Vec<&String> = before
        .keys()
        .filter(|path| before[*path] != after[*path])
        .collect();
    assert_eq!(changed, ["terraform/accounts/production/main.tf"]);

    let text = std::fs::read_to_string(tree.path().join("environments/production.yaml")).unwrap();
    let actual: Json = serde_saphyr::from_str(&text).unwrap();
    let shown: Json = serde_saphyr::from_str(&fenced_blocks(&read(PAGE), "yaml")[0]).unwrap();
    for (key, value) in shown["regions"]["lon1"].as_object().unwrap() {
        assert_eq!(actual["regions"]["lon1"][key], *value, "{key}");
    }
}

#[test]
#[ignore = "needs terraform"]
fn a_drill_never_gets_the_state_of_a_permanent_region() {
    let tree = TreeCopy::offline();
    let backend = || {
        let environment = tree.environment("staging");
        terraform::region_backend(&environment, environment.region("sfo1").unwrap()).unwrap()
    };
    let of_drill = backend();
    // `drill` cannot change, so the region is removed and then added again.
    std::fs::remove_dir_all(tree.path().join("flux/clusters/staging-sfo1")).unwrap();
    tree.configure(
        "staging",
        &json!({ "regions.sfo1.drill": null, "regions.sfo1.failover": "SECONDARY" }),
    );
    assert_ne!(backend().key, of_drill.key);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, terraform-provider-aws"]
async fn three_states_share_one_dns_name() {
    let tree = Tree::with_aws(Kind::Terraform, Install::Override).await;
    add_london(&tree);
    tree.adopt("production").await;
    let network = ["-target=module.region"];
    for root in [NYC1, SFO1, LON1] {
        tree.apply(root, &network).await.succeeds();
    }
    assert_eq!(tree.count("record").await, 3);
    tree.destroy(SFO1, &[]).await.succeeds();
    for root in [LON1, NYC1] {
        tree.plan(root, &network).await.is_empty_plan();
        tree.destroy(root, &[]).await.succeeds();
    }
    tree.assert_empty().await;
}

/// Environments can share a tailnet.
#[test]
fn cidr_blocks_of_all_environments_do_not_overlap() {
    let mut blocks = Vec::new();
    for name in Environment::names(repository()).unwrap() {
        for region in Environment::open(repository(), &name).unwrap().regions() {
            blocks.extend(region.cidr_blocks().map(|(_, block)| block));
        }
    }
    assert!(blocks.len() >= 9, "{blocks:?}");
    for (index, block) in blocks.iter().enumerate() {
        for other in &blocks[index + 1..] {
            assert!(
                !block.contains(other) && !other.contains(block),
                "{block} and {other} overlap"
            );
        }
    }
}
