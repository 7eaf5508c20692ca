//! Starts a temporary API server with our definitions and admission settings.

use std::fs::{self, File};
use std::io::Read as _;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};
use tempfile::TempDir;
use test_support::api_server::Kubectl;

use super::api::Api;
use super::definitions::{Definitions, wait_until_served};

/// A running API server. It stops when this is dropped.
pub(crate) struct ApiServer {
    pub(crate) api: Api,
    kubectl: Kubectl,
    server: test_support::api_server::ApiServer,
}

impl ApiServer {
    /// Starts the API server, and waits until it is ready.
    pub(crate) fn start(admission: &Value, definitions: &Definitions) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let path = |name: &str| folder.path().join(name);
        let token = token();
        let socket = path("socket");
        definitions.copy_to(&path("etcd"));
        fs::write(path("admission.json"), admission.to_string()).unwrap();
        fs::write(
            path("tokens.csv"),
            format!("{token},admin,admin,system:masters\n"),
        )
        .unwrap();
        let text = |name: &str| path(name).to_str().unwrap().to_owned();
        let options = [
            ("admission-control-config-file", text("admission.json")),
            ("token-auth-file", text("tokens.csv")),
        ];
        let options = options
            .each_ref()
            .map(|(option, value)| (*option, value.as_str()));
        let mut server = test_support::api_server::ApiServer::start(folder, &options);

        fs::write(
            server.folder().join("kubeconfig"),
            kubeconfig(&server.url(), &token).to_string(),
        )
        .unwrap();
        let kubectl = server.kubectl([format!("--token={token}")]);
        // The proxy authenticates requests.
        let mut proxy = kubectl.command("proxy --disable-compression --unix-socket");
        proxy.arg(&socket);
        server.run(&proxy, "proxy");
        let api = Api::new(socket);
        server.wait("is ready", |_| api.get("/readyz").check());
        wait_until_served(&api);
        Self {
            api,
            kubectl,
            server,
        }
    }

    /// Applies all manifests of a folder.
    pub(crate) fn apply_folder(&self, folder: &Path) {
        let apply = "apply --server-side --recursive -f";
        if let Err(error) = self.kubectl.run_on(apply, folder) {
            panic!("{}: {error}", folder.display());
        }
    }

    /// Runs a program that uses the server, until the server stops.
    pub(crate) fn run_client(&mut self, mut program: Command, name: &str) {
        program.env("KUBECONFIG", self.server.folder().join("kubeconfig"));
        self.server.run(&program, name);
    }

    /// Stops the server, and returns the folder with its data.
    pub(crate) fn stop(self) -> TempDir {
        self.server.stop()
    }
}

fn token() -> String {
    let mut bytes = [0; 16];
    File::open("/dev/urandom")
        .unwrap()
        .read_exact(&mut bytes)
        .unwrap();
    bytes
        .iter()
        .fold(String::new(), |token, byte| format!("{token}{byte:02x}"))
}

fn kubeconfig(server: &str, token: &str) -> Value {
    json!({
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": "one", "cluster": {"server": server, "certificate-authority": "certificates/apiserver.crt"}}],
        "users": [{"name": "admin", "user": {"token": token}}],
        "contexts": [{"name": "one", "context": {"cluster": "one", "user": "admin"}}],
        "current-context": "one",
    })
}
