//! How commands reach a cluster: `--kubeconfig`, expiring credentials, and silent programs.

use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde_json::{Value, json};

use crate::fake_api::{self, FakeApi, Refusal};
use crate::workspace::{ADMIN_TOKEN, Workspace};

/// Any command that runs a program in a pod.
const COMMAND: &str = "backup now prod nyc1 --dry-run";
/// What that program prints before it fails.
const REACHED: &str = "the program has run";

#[derive(Clone, Copy, PartialEq)]
enum Behavior {
    Normal,
    /// Each token is valid for one request.
    ExpiresTokens,
    RefusesTokens,
    /// The program is silent, behind a load balancer that closes idle connections.
    ClosesIdleConnections,
}

struct Api {
    name: &'static str,
    behavior: Behavior,
    token: Mutex<String>,
    /// What the provider issues.
    kubeconfig: PathBuf,
}

/// Adds a cluster, and returns its kubeconfig.
fn serve(workspace: &Workspace, name: &'static str, behavior: Behavior) -> Value {
    workspace.add_cluster(name, &[]);
    let api = Api {
        name,
        behavior,
        token: Mutex::new(ADMIN_TOKEN.to_owned()),
        kubeconfig: workspace.path(&format!("provider/{name}.kubeconfig")),
    };
    let url = fake_api::serve(Arc::new(api));
    let kubeconfig = workspace.add_credentials(name, &url, "");
    serde_json::from_str(&kubeconfig).unwrap()
}

impl FakeApi for Api {
    fn admit(&self, token: &str) -> Result<(), Refusal> {
        let mut valid = self.token.lock().unwrap();
        if self.behavior == Behavior::RefusesTokens || token != *valid {
            return Err(Refusal::Status(401, "Unauthorized"));
        }
        if self.behavior == Behavior::ExpiresTokens {
            valid.push('x');
            let kubeconfig = std::fs::read_to_string(&self.kubeconfig).unwrap();
            std::fs::write(&self.kubeconfig, kubeconfig.replace(token, &valid)).unwrap();
        }
        Ok(())
    }

    fn request(&self, _method: &str, _path: &str, _body: &Value) -> Option<Value> {
        Some(json!({ "data": { "CLUSTER_NAME": self.name, "DATABASE_ROLE": "active" } }))
    }

    fn items(&self, path: &str, _selector: Option<&str>) -> Option<Vec<Value>> {
        let container = json!({ "name": "foundationdb", "state": { "running": {} } });
        let pod =
            json!({ "metadata": { "name": "a" }, "status": { "containerStatuses": [container] } });
        path.ends_with("/pods").then(|| vec![pod])
    }

    fn exec(&self, _pod: &str, _container: &str, _command: &[String]) -> Value {
        json!({ "code": 1, "stdout": "", "stderr": format!("{REACHED} in {}", self.name) })
    }

    fn idle_timeout(&self) -> Option<Duration> {
        // DigitalOcean's load balancers allow 60 seconds.
        (self.behavior == Behavior::ClosesIdleConnections).then_some(Duration::from_secs(50))
    }
}

#[test]
fn renews_credentials_whenever_they_expire() {
    let workspace = Workspace::new();
    serve(&workspace, "prod-nyc1", Behavior::ExpiresTokens);
    workspace.run(COMMAND).says(REACHED);
    workspace
        .run(&format!(
            "{COMMAND} --kubeconfig prod-nyc1=provider/prod-nyc1.kubeconfig"
        ))
        .says(REACHED);
    let transcripts = workspace.transcripts();
    for text in [
        "prod-nyc1: GET /version -> 200",
        "a/foundationdb: run ",
        "ended with 1",
    ] {
        assert!(transcripts.contains(text), "{text}: {transcripts}");
    }
    assert!(!transcripts.contains(ADMIN_TOKEN));
}

#[test]
fn renews_refused_credentials_only_once() {
    let workspace = Workspace::new();
    serve(&workspace, "prod-nyc1", Behavior::RefusesTokens);
    workspace.run(COMMAND).exits(2).says("answered 401");
    assert_eq!(workspace.read("provider/calls").lines().count(), 2);
}

#[test]
fn keeps_the_connection_of_a_silent_program_busy() {
    let workspace = Workspace::new();
    serve(&workspace, "prod-nyc1", Behavior::ClosesIdleConnections);
    workspace.run(COMMAND).says(REACHED);
}

#[test]
fn kubeconfigs_replace_the_cloud_and_must_lead_to_their_clusters() {
    let workspace = Workspace::new();
    for name in ["prod-nyc1", "prod-sfo1"] {
        let mut kubeconfig = serve(&workspace, name, Behavior::Normal);
        workspace.write(&format!("{name}.unnamed"), &kubeconfig.to_string());
        // The current context would log in to the cloud.
        let exec = json!({ "apiVersion": "client.authentication.k8s.io/v1", "command": "false" });
        kubeconfig["users"]
            .as_array_mut()
            .unwrap()
            .push(json!({ "name": "cloud", "user": { "exec": exec } }));
        kubeconfig["contexts"] = json!([
            { "name": format!("admin@{name}"), "context": { "cluster": "a", "user": "cloud" } },
            { "name": format!("inferadb:break-glass@{name}"), "context": { "cluster": "a", "user": "a" } },
        ]);
        kubeconfig["current-context"] = json!(format!("admin@{name}"));
        workspace.write(name, &kubeconfig.to_string());
    }
    workspace.write("broken", &format!("users: {ADMIN_TOKEN}"));
    workspace.shell("rm provider/run");
    let reached = format!("{REACHED} in prod-nyc1");
    for (files, message) in [
        ("prod-sfo1 --kubeconfig prod-nyc1", reached.as_str()),
        ("prod-nyc1=prod-nyc1.unnamed", &reached),
        (
            "prod-nyc1=prod-sfo1.unnamed",
            "leads to prod-sfo1, not to prod-nyc1",
        ),
        ("prod-nyc1.unnamed", "pass `--kubeconfig CLUSTER=FILE`"),
        ("broken", "it is not a kubeconfig"),
        ("absent", "cannot read `absent`"),
    ] {
        workspace
            .run(&format!("{COMMAND} --kubeconfig {files}"))
            .says(message);
    }
}
