//! `kubeconfig` and `talosconfig`: which cluster, file and kind of credentials they ask the
//! provider for.

use crate::workspace::{Run, Workspace};

#[test]
fn chooses_the_file_and_renews_only_for_admins() {
    let workspace = Workspace::new();
    workspace.add_cluster("prod-nyc1", &[]);
    for command in ["kubeconfig", "talosconfig"] {
        let summary = r#"{"file": "/config", "context": "admin@prod-nyc1", "otherContexts": 2, "expires": null, "oidc": false}"#;
        workspace.write(&format!("provider/prod-nyc1.{command}"), summary);
    }
    let [home, here] = ["home/", ""].map(|folder| workspace.path(folder).display().to_string());
    for (arguments, variable, options, file) in [
        (
            "kubeconfig",
            "NONE",
            "--renew --ttl=3600s",
            format!("{home}.kube/config"),
        ),
        (
            "kubeconfig --static --ttl 8h",
            "KUBECONFIG",
            "--ttl=28800s",
            "/first".to_owned(),
        ),
        (
            "kubeconfig --group a --group b --user ada --file mine",
            "KUBECONFIG",
            "--group=a --group=b --user=ada --ttl=3600s",
            format!("{here}mine"),
        ),
        (
            "talosconfig",
            "KUBECONFIG",
            "--ttl=3600s",
            format!("{home}.talos/config"),
        ),
        (
            "talosconfig --role os:reader",
            "TALOSCONFIG",
            "--role=os:reader --ttl=3600s",
            "/first".to_owned(),
        ),
    ] {
        let files = if variable == "KUBECONFIG" {
            ":/first:/second"
        } else {
            "/first"
        };
        Run::of(
            workspace
                .command(&format!("{arguments} prod-nyc1"))
                .env(variable, files),
        )
        .exits(0)
        .says(
            "`admin@prod-nyc1` is the current context of /config, beside 2 others.\nkubectl \
             renews it",
        );
        let command = arguments.split(' ').next().unwrap();
        let expected =
            format!("{command} {options} prod/aws/us-east-1/nyc1/prod-nyc1 --json --output {file}");
        assert_eq!(
            workspace.read("provider/calls").lines().last(),
            Some(expected.as_str())
        );
    }
    assert_eq!(
        workspace.run("kubeconfig prod-nyc1 -o json").json()["context"],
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
        let summary = serde_json::json!({
            "file": "/config", "context": context, "otherContexts": 0, "expires": null, "oidc": oidc,
        });
        workspace.write("provider/prod-nyc1.kubeconfig", &summary.to_string());
        workspace
            .run("kubeconfig prod-nyc1")
            .exits(0)
            .says(expected);
    }
}

#[test]
fn passes_on_why_the_provider_fails() {
    let workspace = Workspace::new();
    workspace.add_cluster(
        "dev-local",
        &[("PROVIDER_TYPE", "docker"), ("PROVIDER_REGION", "local")],
    );
    workspace
        .run("kubeconfig dev-local")
        .exits(2)
        .says("Cluster `dev/docker/local/local/dev-local` does not exist");
    workspace.add_cluster("dev-local", &[("ENVIRONMENT", "--output=/etc/passwd")]);
    workspace
        .run("kubeconfig dev-local")
        .exits(2)
        .says("has no valid `ENVIRONMENT`");
}
