//! `docs/environment-parity.md` matches the configuration, and environments and regions only differ where they should.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::fs;

use acceptance_tests::terraform::tool::repository;
use acceptance_tests::terraform::workspace::Install;
use acceptance_tests::terraform::{Kind, Tool, Workspace};

use crate::account;
use crate::page::{settings, table, without_backticks};
use crate::tree::{directories, files, read};

/// Evaluates Terraform expressions with the variables and regions of an environment. This needs no cloud.
pub(crate) async fn evaluate(environment: &str, expressions: &[String]) -> Vec<String> {
    let workspace = Workspace::new(Tool::find(Kind::Terraform).unwrap(), Install::Nothing, Vec::new()).unwrap();
    let directory = workspace.path().join("environments").join(environment);
    fs::create_dir_all(&directory).unwrap();
    for file in ["variables.tf", "regions.tf", "terraform.tfvars"] {
        fs::copy(repository().join(format!("terraform/environments/{environment}/{file}")), directory.join(file)).unwrap();
    }
    if environment != "dev" {
        fs::write(directory.join(account::FILE), account::VALUES).unwrap();
    }
    for region in directories("terraform/regions") {
        for cloud in directories(&format!("terraform/regions/{region}")) {
            let from = format!("terraform/regions/{region}/{cloud}");
            let to = workspace.path().join(format!("regions/{region}/{cloud}"));
            fs::create_dir_all(&to).unwrap();
            for file in files(&from) {
                fs::copy(repository().join(&from).join(&file), to.join(&file)).unwrap();
            }
        }
    }
    let mut outputs = String::new();
    for (index, expression) in expressions.iter().enumerate() {
        let _ = writeln!(outputs, "output \"value{index}\" {{\n  value = tostring({expression})\n}}");
    }
    fs::write(directory.join("values.tf"), outputs).unwrap();
    let chdir = format!("-chdir=environments/{environment}");
    for arguments in [&["init"][..], &["apply", "-auto-approve", "-json"]] {
        let outcome = workspace.run(&[&[chdir.as_str()], arguments].concat()).await.unwrap();
        assert_eq!(outcome.code, Some(0), "{}{}", outcome.report(), outcome.stderr);
    }
    let outcome = workspace.run(&[&chdir, "output", "-json"]).await.unwrap();
    let outputs: serde_json::Value = serde_json::from_str(&outcome.stdout).unwrap();
    (0..expressions.len()).map(|index| outputs[format!("value{index}")]["value"].as_str().unwrap().to_owned()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn documented_values_match_the_environments() {
    let page = read("docs/environment-parity.md");
    for environment in ["dev", "staging", "production"] {
        let rows = table(&page, &["expression", environment]);
        assert!(rows.len() > 20, "{rows:#?}");
        // `-` means that the environment does not have the variable.
        let (missing, documented): (Vec<_>, Vec<_>) = rows.into_iter().partition(|row| row[1] == "-");
        assert!(missing.is_empty() || environment == "dev", "{environment}: {missing:?}");
        let expressions: Vec<String> = documented.iter().map(|row| without_backticks(&row[0]).to_owned()).collect();
        let values = evaluate(environment, &expressions).await;
        let actual: Vec<Vec<String>> = documented.iter().zip(values).map(|(row, value)| vec![row[0].clone(), value]).collect();
        assert_eq!(actual, documented, "{environment}");
    }
}

/// The architecture requires a documented value for each of these.
#[test]
fn documentation_covers_all_required_aspects() {
    let page = read("docs/environment-parity.md");
    let expressions: Vec<String> =
        table(&page, &["expression"]).iter().map(|row| without_backticks(&row[0]).to_owned()).collect();
    for expression in [
        "var.control_plane.count",
        "var.worker_pools.general.count",
        "var.worker_pools.database.count",
        "var.worker_pools.stateless.autoscaling.min",
        "var.fdb_redundancy_mode",
        "var.settings.FDB_BACKUP_SNAPSHOT_SECONDS",
        "var.settings.FDB_BACKUP_RETENTION_DAYS",
        "var.settings.ENGINE_REPLICAS_MIN",
        "var.settings.ENGINE_REPLICAS_MAX",
        "var.settings.CONTROL_REPLICAS_MIN",
        "var.settings.CONTROL_REPLICAS_MAX",
        "var.settings.DASHBOARD_REPLICAS",
        "var.tailscale != null",
        "var.settings.TLS_ISSUER",
        "var.settings.SECRET_STORE",
        "var.observability_retention_days.logs",
        "var.observability_retention_days.traces",
        "var.observability_retention_days.metrics",
    ] {
        assert!(expressions.iter().any(|documented| documented == expression), "no row for `{expression}`");
    }
    assert!(expressions.iter().any(|documented| documented.contains("region.provider_type")), "no row for the cloud");
}

/// Returns the names in `settings` of an environment's `terraform.tfvars`.
fn setting_names(environment: &str) -> BTreeSet<String> {
    let values = read(&format!("terraform/environments/{environment}/terraform.tfvars"));
    let entries = values.split_once("settings = {").unwrap().1;
    let entries = entries.lines().skip(1).take_while(|line| *line != "}");
    entries.map(|line| line.split_once('=').unwrap().0.trim().to_owned()).collect()
}

#[test]
fn documentation_covers_all_settings() {
    let page = read("docs/environment-parity.md");
    let documented: BTreeSet<String> = settings(&page, "dev-local").into_keys().collect();
    for environment in ["dev", "staging", "production"] {
        for name in setting_names(environment) {
            assert!(page.contains(&format!("`var.settings.{name}`")), "{environment}: {name}");
            assert!(documented.contains(&name), "{environment}: {name}");
        }
        assert_eq!(setting_names(environment), setting_names("dev"), "{environment}");
    }
}

#[test]
fn staging_and_production_share_their_configuration() {
    let [staging, production] = ["staging", "production"].map(|name| format!("terraform/environments/{name}"));
    let configuration =
        |directory: &str| -> Vec<String> { files(directory).into_iter().filter(|file| !file.ends_with(".tfvars")).collect() };
    assert_eq!(configuration(&staging), configuration(&production));
    for file in configuration(&staging) {
        // These describe one environment: its names, its regions and the location of its state.
        if !["environment.tf", "regions.tf", "backend.tf"].contains(&file.as_str()) {
            assert_eq!(read(&format!("{staging}/{file}")), read(&format!("{production}/{file}")), "{file}");
        }
    }
}

#[test]
fn regions_only_differ_from_the_template_in_their_defaults() {
    let template = "terraform/regions/_template";
    let without_defaults = |text: &str| -> Vec<String> {
        text.lines().filter(|line| !line.trim_start().starts_with("default ")).map(str::to_owned).collect()
    };
    for region in directories("terraform/regions") {
        for cloud in directories(&format!("terraform/regions/{region}")) {
            let (directory, template) = (format!("terraform/regions/{region}/{cloud}"), format!("{template}/{cloud}"));
            assert_eq!(files(&directory), files(&template), "{directory}");
            for file in files(&directory) {
                let (actual, expected) = (read(&format!("{directory}/{file}")), read(&format!("{template}/{file}")));
                if file == "variables.tf" {
                    assert_eq!(without_defaults(&actual), without_defaults(&expected), "{directory}/{file}");
                } else {
                    assert_eq!(actual, expected, "{directory}/{file}");
                }
            }
        }
    }
}
