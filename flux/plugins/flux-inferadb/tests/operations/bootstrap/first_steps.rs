//! What a new user runs before and after `bootstrap`.

use serde_json::json;

use super::{run, run_with, trial};
use crate::workspace::Workspace;

#[test]
fn opening_an_environment_needs_an_approval() {
    let workspace = trial();
    for option in ["--allowed-client-cidrs", "--admin-cidrs"] {
        let init = |blocks: &str| run(&workspace, &format!("init trial {option} {blocks}"));
        let before = workspace.read("environments/trial.yaml");
        for blocks in ["0.0.0.0/0", "0.0.0.0/1,128.0.0.0/1", "3.0.0.0/8,4.0.0.0/8"] {
            init(blocks).exits(2).says("Pass `--yes`");
        }
        init("203.0.113.7/24")
            .exits(2)
            .says("`203.0.113.7/32` for that address, or `203.0.113.0/24`");
        assert_eq!(workspace.read("environments/trial.yaml"), before);
        init("0.0.0.0/0 --yes").exits(0);
        run(&workspace, "init trial")
            .exits(0)
            .says("much of the internet");
        init("10.0.0.0/8,172.16.0.0/12,203.0.113.0/24")
            .exits(0)
            .hides(&["much of the internet"]);
    }
}

#[test]
fn an_environment_stands_for_its_active_region() {
    let workspace = trial();
    workspace.add_cluster("trial-lon1", &[]);
    run(&workspace, "kubeconfig trial").says("nyc1/trial-nyc1");
    run(&workspace, "kubeconfig trial lon1").says("lon1/trial-lon1");
}

#[test]
fn doctor_checks_terraform_and_the_provider_of_a_deployment() {
    let workspace = trial();
    run(&workspace, "doctor")
        .says("ok:       Terraform 1.11.0")
        .says("ok:       provider ");
    workspace.write("provider/version", "0.0.1");
    workspace.write("home/bin/terraform", "#!/bin/sh\necho Terraform v1.9.0\n");
    run(&workspace, "doctor")
        .says("1.9.0 is too old")
        .says("another version than this plugin");
    workspace.shell("rm -r environments");
    run(&workspace, "doctor").hides(&["Terraform", "another version"]);
}

#[test]
fn doctor_tests_the_encryption_key_with_the_cluster() {
    let workspace = Workspace::with_remote();
    workspace.add_local_release();
    let init = format!(
        "init trial --cloud digitalocean --components --secret-recipients age1{} \
         --digitalocean-team 5df3e300-4a17-4e24-8b7c-20ca6c9fc25b \
         --allowed-client-cidrs 203.0.113.7/32 --admin-cidrs 203.0.113.7/32",
        "q".repeat(58)
    );
    run(&workspace, &init).exits(0);
    run(&workspace, "doctor").says("Get the environment's key from a colleague");
    let key = "0123456789abcdef".repeat(4);
    let variables = [
        "DIGITALOCEAN_TOKEN",
        "TF_VAR_digitalocean_controller_token",
        "SPACES_ACCESS_KEY_ID",
        "SPACES_SECRET_ACCESS_KEY",
        "INFERADB_ENCRYPTION_KEY",
    ];
    let doctor = || {
        run_with(
            &workspace,
            "doctor",
            &variables.map(|name| (name, key.as_str())),
        )
    };
    doctor().hides(&["encryption key"]);
    workspace.add_credentials("trial-nyc1", "http://127.0.0.1:1", "");
    doctor().says("ok:       the encryption key of trial");
    let problem = provider_requests::Problem {
        kind: provider_requests::ProblemKind::Other,
        summary: "Invalid `INFERADB_ENCRYPTION_KEY`".to_owned(),
        detail: String::new(),
    };
    workspace.write(
        "provider/trial-nyc1.problems",
        &json!([problem]).to_string(),
    );
    doctor()
        .exits(1)
        .says("your encryption key does not decrypt the secrets of trial-nyc1");
}

#[test]
fn bootstrap_names_all_missing_prerequisites_at_once() {
    let workspace = trial();
    workspace.write("provider/version", "0.0.1");
    workspace.write("home/bin/terraform", "#!/bin/sh\necho Terraform v1.9.0\n");
    workspace.write("home/bin/helm", "#!/bin/sh\necho v3.19.0+g3d8990f\n");
    workspace.shell("chmod +x home/bin/helm");
    run(&workspace, "bootstrap trial")
        .exits(2)
        .says("3 prerequisites are missing")
        .says("another version than this plugin")
        .says("Terraform 1.9.0 is too old")
        .says("Helm 3.19.0 is too old");
}

#[test]
fn a_job_learns_of_all_missing_values_in_one_run() {
    let workspace = trial();
    run(&workspace, "init staging --region us-east-1")
        .exits(2)
        .says("`domain` is not set")
        .says("`image_repository` is not set")
        .says("`allowed_client_cidrs` is not set");

    run(&workspace, "init trial --set alerts.webhook=true").exits(0);
    workspace.install("helm", "#!/bin/sh\necho v3.19.0+g3d8990f\n");
    run(&workspace, "bootstrap trial")
        .exits(2)
        .says("Helm 3.19.0 is too old")
        .says("also needs `GIT_PASSWORD`, `INFERADB_SECRET_WEBHOOK_URL`.");

    workspace.install("helm", "#!/bin/sh\necho v4.0.0\n");
    workspace.shell("rm provider/account");
    run(&workspace, "bootstrap trial")
        .exits(2)
        .says("the test has no account")
        .says("also needs `GIT_PASSWORD`, `INFERADB_SECRET_WEBHOOK_URL`.");
}

#[test]
fn init_says_how_to_add_a_cloud_that_the_provider_was_built_without() {
    let advice = "Run `make install CLOUDS=aws`.";
    let problem = provider_requests::Problem {
        kind: provider_requests::ProblemKind::UnsupportedCloud,
        summary: "This build of the provider does not support `aws`".to_owned(),
        detail: advice.to_owned(),
    };
    let workspace = Workspace::with_remote();
    workspace.add_local_release();
    workspace.write("provider/account.problems", &json!([problem]).to_string());
    run(&workspace, "init trial --region us-east-1")
        .exits(2)
        .says(advice);
}
