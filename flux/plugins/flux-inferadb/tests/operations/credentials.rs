//! `kubeconfig` and `talosconfig`: which cluster, file and kind of credentials they ask the
//! provider for.

use std::time::Duration;

use provider_requests::Request as _;
use provider_requests::cluster::{Login, MergeKubeconfig, MergeTalosconfig, Merged};
use serde_json::json;

use crate::workspace::{Run, Workspace};

fn set_answer(workspace: &Workspace, context: &str, oidc: bool) {
    let merged = Merged {
        file: "/config".to_owned(),
        context: context.to_owned(),
        other_contexts: 2,
        expires: None,
        oidc,
    };
    workspace.write("provider/prod-nyc1.merged", &json!(merged).to_string());
}

#[test]
fn chooses_the_file_and_renews_only_for_admins() {
    let workspace = Workspace::new();
    workspace.add_cluster("prod-nyc1", &[]);
    set_answer(&workspace, "admin@prod-nyc1", false);
    let id = "prod/aws/us-east-1/nyc1/prod-nyc1";
    let kubeconfig = |login, hours, file| {
        let ttl = Duration::from_hours(hours);
        MergeKubeconfig { file, ttl, login }.to(id.to_owned())
    };
    let talosconfig = |roles, file| {
        let ttl = Duration::from_hours(1);
        MergeTalosconfig { file, ttl, roles }.to(id.to_owned())
    };
    let admin = Login::Certificate {
        user: None,
        groups: Vec::new(),
    };
    let ada = Login::Certificate {
        user: Some("ada".to_owned()),
        groups: vec!["a".to_owned(), "b".to_owned()],
    };
    for (arguments, variable, expected) in [
        (
            "kubeconfig",
            "NONE",
            kubeconfig(Login::Renewed, 1, workspace.path("home/.kube/config")),
        ),
        (
            "kubeconfig --static --ttl 8h",
            "KUBECONFIG",
            kubeconfig(admin, 8, "/first".into()),
        ),
        (
            "kubeconfig --group a --group b --user ada --file mine",
            "KUBECONFIG",
            kubeconfig(ada, 1, workspace.path("mine")),
        ),
        (
            "talosconfig",
            "KUBECONFIG",
            talosconfig(Vec::new(), workspace.path("home/.talos/config")),
        ),
        (
            "talosconfig --role os:reader",
            "TALOSCONFIG",
            talosconfig(vec!["os:reader".to_owned()], "/first".into()),
        ),
    ] {
        let files = if variable == "KUBECONFIG" {
            ":/first:/second"
        } else {
            "/first"
        };
        Run::of(
            workspace
                .command(&format!("{arguments} prod nyc1"))
                .env(variable, files),
        )
        .exits(0)
        .says(
            "`admin@prod-nyc1` is the current context of /config, beside 2 others.\nkubectl \
             renews it",
        );
        workspace.assert_last_request(&expected);
    }
    assert_eq!(
        workspace.run("kubeconfig prod nyc1 -o json").json()["context"],
        "admin@prod-nyc1"
    );
}

#[test]
fn only_the_provider_says_that_a_context_uses_oidc() {
    let workspace = Workspace::new();
    workspace.add_cluster("prod-nyc1", &[]);
    for (context, oidc, expected) in [
        ("team", true, "its plugin `oidc-login`"),
        ("oidc@prod-nyc1", false, "kubectl renews it"),
    ] {
        set_answer(&workspace, context, oidc);
        workspace
            .run("kubeconfig prod nyc1")
            .exits(0)
            .says(expected);
    }
}

#[test]
fn passes_on_why_the_provider_fails() {
    let workspace = Workspace::new();
    workspace.add_docker_cluster();
    workspace
        .run("kubeconfig dev")
        .exits(2)
        .says("Cluster `dev/docker/local/local/dev-local` does not exist");
    workspace.add_cluster(
        "dev-local",
        &[("environment", "--output=/etc/passwd".into())],
    );
    workspace
        .run("kubeconfig dev")
        .exits(2)
        .says("`--output=/etc/passwd` is not a name");
}

#[test]
fn names_a_provider_of_another_version() {
    let workspace = Workspace::new();
    workspace.add_cluster("prod-nyc1", &[]);
    workspace.write("provider/version", "0.0.1");
    workspace.install("other-answer", "#!/bin/sh\necho '{\"Ok\": \"planted\"}'");
    for provider in ["provider/run", "home/bin/other-answer"] {
        let mut command = workspace.command("kubeconfig prod nyc1");
        Run::of(command.env("INFERADB_PROVIDER", provider))
            .exits(2)
            .says(&format!("{provider}` has another version than this plugin"))
            .hides(&["planted"]);
    }
    assert!(
        workspace
            .transcripts()
            .contains("prod/aws/us-east-1/nyc1/prod-nyc1")
    );
}
