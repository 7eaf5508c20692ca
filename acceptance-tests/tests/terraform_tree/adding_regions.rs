//! Follows the steps in `docs/adding-regions.md`.

use std::fs;

use acceptance_tests::terraform::workspace::Install;
use acceptance_tests::terraform::{Kind, Tool, Workspace};
use ipnet::Ipv4Net;
use test_support::{built, regions, repository};
use tokio::process::Command;

use crate::page::{commands, fenced_blocks, table, without_backticks};
use crate::settings;
use crate::tree::{Tree, copy, directories, files, read};

const STAGING: &str = "environments/staging";
const VALUES: &str = "terraform/environments/staging/terraform.tfvars";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow, needs terraform, aws, terraform-provider-aws, machinery"]
async fn documented_steps_add_and_remove_a_region() {
    let page = read("docs/adding-regions.md");
    let tree = Tree::with_aws(Kind::Terraform, Install::Mirror).await;
    for directory in ["flux/clusters", "docs"] {
        copy(&repository().join(directory), &tree.path().join(directory));
    }
    regions::remove_added(&tree.path());
    let regions_before = fs::read_to_string(
        tree.path()
            .join("terraform/environments/staging/regions.tf"),
    )
    .unwrap();
    let values_before = fs::read_to_string(tree.path().join(VALUES)).unwrap();
    let commands = commands(&page);
    let [new_region, bootstrap, apply_without, remove_files] = commands.as_slice() else {
        panic!("the page has other commands: {commands:#?}")
    };
    // What `bootstrap` does with Terraform. The module `bootstrap` tests the rest.
    let [init, apply, output] = &["init", "apply", "output -json cluster_settings"]
        .map(|command| format!("terraform -chdir=terraform/environments/staging {command}"));

    let arguments = new_region
        .strip_prefix("flux inferadb ")
        .unwrap()
        .split(' ');
    let created = Command::new(built("flux-inferadb"))
        .args(arguments)
        .arg("--repo")
        .arg(tree.path())
        .output()
        .await
        .unwrap();
    assert!(
        created.status.success(),
        "{}",
        String::from_utf8_lossy(&created.stderr)
    );
    let steps = String::from_utf8(created.stdout).unwrap();
    assert!(
        steps.contains(&format!("$ {bootstrap}\n")),
        "new-region does not print `{bootstrap}`: {steps}"
    );
    // The page shows the generated files.
    for block in fenced_blocks(&page, "hcl") {
        let path = block.lines().next().unwrap().trim_start_matches("# ");
        let generated = fs::read_to_string(tree.path().join(path)).unwrap();
        for line in block.lines().skip(1) {
            assert!(
                generated.contains(line),
                "{path} has no `{line}`: {generated}"
            );
        }
    }
    let variables =
        fs::read_to_string(tree.path().join("terraform/regions/lon1/aws/variables.tf")).unwrap();
    for row in table(&page, &["variable", "default"]) {
        let variable = without_backticks(&row[0]);
        let default = without_backticks(&row[1]);
        let block = variables
            .split(&format!("variable \"{variable}\" {{"))
            .nth(1)
            .unwrap();
        assert!(
            block
                .split("validation")
                .next()
                .unwrap()
                .contains(&format!("default     = {default}\n")),
            "{variable}"
        );
    }
    let formatted = tree.run(STAGING, &["fmt", "-check", "-no-color"]).await;
    assert_eq!(formatted.code, Some(0), "{}", formatted.stdout);

    let [first, second] = tree.cidr_blocks();
    tree.replace(
        VALUES,
        &[("10.30.0.0/16", &first), ("10.50.0.0/16", &second)],
    );

    // Runs a command from the page in the copied tree.
    let run = async |command: &str, options: &[&str]| {
        let arguments = command
            .strip_prefix("terraform -chdir=terraform/environments/staging ")
            .unwrap_or_else(|| panic!("{command}"));
        let arguments: Vec<&str> = arguments
            .split(' ')
            .chain(options.iter().copied())
            .collect();
        tree.run(STAGING, &arguments).await
    };
    let initialized = run(init, &["-no-color"]).await;
    assert_eq!(
        initialized.code,
        Some(0),
        "{}{}",
        initialized.stdout,
        initialized.stderr
    );
    run(apply, &["-json", "-auto-approve"]).await.succeeds();
    let output: serde_json::Value = serde_json::from_str(&run(output, &[]).await.stdout).unwrap();
    settings::assert_same(
        &output["lon1"],
        settings::read(&tree.path(), "staging-lon1"),
    );
    tree.plan(STAGING, &[]).await.is_empty_plan();
    let drill = tree
        .plan(STAGING, &["-var-file=drill.tfvars"])
        .await
        .has_changes();
    assert!(
        drill
            .planned()
            .iter()
            .all(|(address, action)| address.contains("sfo1") && action == "create"),
        "{}",
        drill.report()
    );

    fs::write(tree.path().join(VALUES), values_before).unwrap();
    tree.replace(VALUES, &[("10.30.0.0/16", &first)]);
    let removed = run(apply_without, &["-json", "-auto-approve"])
        .await
        .succeeds();
    let only_deletes = removed
        .planned()
        .iter()
        .all(|(address, action)| address.contains("lon1") && action == "delete");
    assert!(only_deletes, "{}", removed.report());
    let status = Command::new("sh")
        .args(["-c", remove_files])
        .current_dir(tree.path())
        .status()
        .await
        .unwrap();
    assert!(status.success(), "{remove_files}");
    fs::write(
        tree.path()
            .join("terraform/environments/staging/regions.tf"),
        regions_before,
    )
    .unwrap();
    assert_eq!(run(init, &["-no-color"]).await.code, Some(0));
    tree.plan(STAGING, &[]).await.is_empty_plan();
    tree.destroy(STAGING, &[]).await.succeeds();
    tree.assert_empty().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform"]
async fn region_template_reports_missing_values() {
    let workspace = Workspace::new(
        Tool::find(Kind::Terraform).unwrap(),
        Install::Nothing,
        Vec::new(),
    )
    .unwrap();
    workspace
        .copy_from(&repository().join("terraform/regions/_template/aws"))
        .unwrap();
    let plan = workspace.run(&["plan", "-json"]).await.unwrap().fails();
    for row in table(&read("docs/adding-regions.md"), &["variable", "default"]) {
        let message = format!("`{}` is not set", without_backticks(&row[0]));
        assert!(
            plan.diagnostics()
                .iter()
                .any(|diagnostic| diagnostic.text().contains(&message)),
            "{message}: {}",
            plan.report()
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform"]
async fn refuses_region_values_that_contradict_each_other() {
    let workspace = Workspace::new(
        Tool::find(Kind::Terraform).unwrap(),
        Install::Nothing,
        Vec::new(),
    )
    .unwrap();
    workspace
        .copy_from(&repository().join("terraform/regions/nyc1/aws"))
        .unwrap();
    let plan = async |option: &str| workspace.run(&["plan", "-json", option]).await.unwrap();
    plan(r#"-var=zones=["us-west-2a", "us-west-2b", "us-west-2c"]"#)
        .await
        .fails()
        .says(&["`zones`", "us-east-1"]);
    plan("-var=backup_replica_region=us-east-1")
        .await
        .fails()
        .says(&["`backup_replica_region` must differ"]);
    plan(r#"-var=zones=["us-east-1a", "us-east-1b"]"#)
        .await
        .fails()
        .says(&["does not contain three zones"]);
    plan("-var=name=nyc1").await.succeeds();
}

#[test]
fn cidr_blocks_of_all_regions_do_not_overlap() {
    // Several files of an environment can contain the same region.
    let mut used = std::collections::BTreeSet::new();
    for environment in directories("terraform/environments") {
        for file in files(&format!("terraform/environments/{environment}"))
            .iter()
            .filter(|file| file.ends_with(".tfvars"))
        {
            for line in read(&format!("terraform/environments/{environment}/{file}")).lines() {
                for attribute in ["cidr_block", "pod_cidr", "service_cidr"] {
                    let Some((_, rest)) = line.split_once(&format!("{attribute} = \"")) else {
                        continue;
                    };
                    let block: Ipv4Net = rest.split('"').next().unwrap().parse().unwrap();
                    let region = line.split_whitespace().next().unwrap();
                    used.insert((format!("{environment} {region} {attribute}"), block));
                }
            }
        }
    }
    let blocks: Vec<Ipv4Net> = used.into_iter().map(|(_, block)| block).collect();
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
