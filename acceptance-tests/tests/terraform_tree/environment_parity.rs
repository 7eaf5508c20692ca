//! `docs/environment-parity.md` matches the configuration, and environments and regions only differ
//! where they should.

use std::collections::BTreeSet;

use crate::generated::assert_up_to_date;
use crate::page::{table, without_backticks};
use crate::settings;
use crate::tree::{directories, files, read};
use crate::variables::evaluate;

const PAGE: &str = "docs/environment-parity.md";
const ENVIRONMENTS: [&str; 4] = ["dev", "trial", "staging", "production"];

/// Evaluates the expression of each row in each environment.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform"]
async fn table_of_values_is_up_to_date() {
    let page = read(PAGE);
    let documented = table(
        &page,
        &[&["aspect", "expression"], ENVIRONMENTS.as_slice()].concat(),
    );
    assert!(documented.len() > 20, "{documented:#?}");
    let mut rows = documented.clone();
    for (column, environment) in (2..).zip(ENVIRONMENTS) {
        // `-` means that a small environment does not have the variable.
        let evaluated: Vec<_> = rows
            .iter_mut()
            .filter(|row| !["dev", "trial"].contains(&environment) || row[column] != "-")
            .collect();
        let expressions: Vec<String> = evaluated
            .iter()
            .map(|row| without_backticks(&row[1]).to_owned())
            .collect();
        for (row, value) in evaluated
            .into_iter()
            .zip(evaluate(environment, &expressions).await)
        {
            row[column] = value;
        }
    }
    let markdown = |rows: &[Vec<String>]| {
        rows.iter()
            .map(|row| format!("| {} |", row.join(" | ")))
            .collect::<Vec<_>>()
            .join("\n")
    };
    assert!(
        page.contains(&markdown(&documented)),
        "the table in {PAGE} has other columns or spaces"
    );
    assert_up_to_date(
        PAGE,
        &page.replace(&markdown(&documented), &markdown(&rows)),
    );
}

/// These decide how far a test in one environment says something about another.
#[test]
fn documentation_covers_all_required_aspects() {
    let page = read(PAGE);
    let expressions: Vec<String> = table(&page, &["expression"])
        .iter()
        .map(|row| without_backticks(&row[0]).to_owned())
        .collect();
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
        assert!(
            expressions
                .iter()
                .any(|documented| documented == expression),
            "no row for `{expression}`"
        );
    }
    assert!(
        expressions
            .iter()
            .any(|documented| documented.contains("region.provider_type")),
        "no row for the cloud"
    );
}

/// Returns the names in `settings` of an environment's `terraform.tfvars`.
fn setting_names(environment: &str) -> BTreeSet<String> {
    let values = read(&format!(
        "terraform/environments/{environment}/terraform.tfvars"
    ));
    let entries = values.split_once("settings = {").unwrap().1;
    let entries = entries.lines().skip(1).take_while(|line| *line != "}");
    entries
        .map(|line| line.split_once('=').unwrap().0.trim().to_owned())
        .collect()
}

#[test]
fn documentation_covers_all_settings() {
    let page = read(PAGE);
    let committed = settings::committed("dev-local");
    for environment in ENVIRONMENTS {
        for name in setting_names(environment) {
            assert!(
                page.contains(&format!("`var.settings.{name}`")),
                "{environment}: {name}"
            );
            assert!(committed.contains_key(&name), "{environment}: {name}");
        }
        assert_eq!(
            setting_names(environment),
            setting_names("dev"),
            "{environment}"
        );
    }
}

#[test]
fn staging_and_production_share_their_configuration() {
    let [staging, production] =
        ["staging", "production"].map(|name| format!("terraform/environments/{name}"));
    let configuration = |directory: &str| -> Vec<String> {
        files(directory)
            .into_iter()
            .filter(|file| !file.ends_with(".tfvars"))
            .collect()
    };
    assert_eq!(configuration(&staging), configuration(&production));
    for file in configuration(&staging) {
        // These describe one environment: its names, its clouds and its regions.
        if !["environment.tf", "gcp.tf", "regions.tf"].contains(&file.as_str()) {
            assert_eq!(
                read(&format!("{staging}/{file}")),
                read(&format!("{production}/{file}")),
                "{file}"
            );
        }
    }
}

#[test]
fn regions_only_differ_from_the_template_in_their_defaults() {
    let template = "terraform/regions/_template";
    let without_defaults = |text: &str| -> Vec<String> {
        text.lines()
            .filter(|line| !line.trim_start().starts_with("default "))
            .map(str::to_owned)
            .collect()
    };
    for region in directories("terraform/regions") {
        for cloud in directories(&format!("terraform/regions/{region}")) {
            let directory = format!("terraform/regions/{region}/{cloud}");
            let template = format!("{template}/{cloud}");
            assert_eq!(files(&directory), files(&template), "{directory}");
            for file in files(&directory) {
                let actual = read(&format!("{directory}/{file}"));
                let expected = read(&format!("{template}/{file}"));
                if file == "variables.tf" {
                    assert_eq!(
                        without_defaults(&actual),
                        without_defaults(&expected),
                        "{directory}/{file}"
                    );
                } else {
                    assert_eq!(actual, expected, "{directory}/{file}");
                }
            }
        }
    }
}
