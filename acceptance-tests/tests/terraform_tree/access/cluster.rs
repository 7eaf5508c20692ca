//! A real API server with production's audit policy, and the roles and policies of `flux/`.

use std::fs;
use std::io::Write as _;

use serde_json::{Value as Json, json};
use talos::credentials::{MASTERS_GROUP, kubernetes_certificate};
use talos::secrets::SecretsBundle;
use test_support::api_server::{ApiServer, Kubectl, wait_until};
use test_support::{repository, schemas};

use crate::tree::read_yaml;

pub(super) struct Cluster {
    server: ApiServer,
    secrets: SecretsBundle,
}

impl Cluster {
    /// `authentication` is the configuration of a `KubeAuthenticationConfig`.
    pub(super) fn start(authentication: &Json) -> Self {
        // Talos adds the version and the kind.
        let mut authentication = authentication.clone();
        authentication["apiVersion"] = json!("apiserver.config.k8s.io/v1");
        authentication["kind"] = json!("AuthenticationConfiguration");
        let audit = read_yaml("terraform/talos/patches/since-v1.14/production/audit.yaml");
        let secrets = SecretsBundle::generate().unwrap();
        let folder = tempfile::tempdir().unwrap();
        let files = [
            ("audit-log-path", String::new()),
            ("audit-policy-file", audit["configuration"].to_string()),
            ("authentication-config", authentication.to_string()),
            ("client-ca-file", secrets.kubernetes_ca().to_owned()),
        ]
        .map(|(option, content)| {
            let path = folder.path().join(option);
            fs::write(&path, content).unwrap();
            (option, path.display().to_string())
        });
        let mut options = vec![("enable-bootstrap-token-auth", "true")];
        options.extend(files.iter().map(|(option, path)| (*option, path.as_str())));
        let cluster = Self {
            server: ApiServer::start(folder, &options),
            secrets,
        };
        cluster.install();
        cluster
    }

    fn install(&self) {
        let master = self.master();
        wait_until("the API server is ready", || {
            master.run("get --raw /readyz").map(drop)
        });
        for namespace in ["inferadb", "monitoring"] {
            master
                .run(&format!("create namespace {namespace}"))
                .unwrap();
        }
        for (namespace, account) in [
            ("inferadb", "default"),
            ("monitoring", "default"),
            ("kube-system", "cilium"),
        ] {
            master
                .run(&format!("-n {namespace} create serviceaccount {account}"))
                .unwrap();
        }
        let definitions = schemas().join("crd-manifests");
        let flux = repository().join("flux");
        let policies = flux.join("infrastructure/shared/controllers/admission-policies");
        let optional = |path: &str| flux.join("optional").join(path);
        for (option, path) in [
            (
                "-f",
                definitions.join("apps.foundationdb.org/foundationdbclusters.yaml"),
            ),
            ("-f", definitions.join("cilium.io/ciliumnodes.yaml")),
            ("-f", flux.join("database/base/admins.yaml")),
            ("-k", flux.join("infrastructure/base/controllers/access")),
            (
                "-f",
                optional("foundationdb/controllers/database-admins.yaml"),
            ),
            ("-f", optional("logs/controllers/operators.yaml")),
            ("-f", optional("monitoring/controllers/operators.yaml")),
            ("-f", policies.join("cilium-nodes.yaml")),
            ("-f", policies.join("node-certificates.yaml")),
            ("-f", policies.join("node-roles.yaml")),
            ("-f", policies.join("token-secrets.yaml")),
        ] {
            let mut arguments = "apply --server-side".to_owned();
            if path.starts_with(flux.join("database")) {
                arguments += " --namespace=inferadb";
            }
            master
                .run_on(&format!("{arguments} {option}"), &path)
                .unwrap();
        }
        master
            .run("wait crd --all --for=condition=Established")
            .unwrap();

        // The controller manager would aggregate the role.
        let part = master.json("get clusterrole system:aggregate-to-view");
        let mut view = master.json("get clusterrole view");
        view["rules"] = part["rules"].clone();
        master.send("replace", &view).unwrap();
    }

    pub(super) fn master(&self) -> Kubectl {
        self.user_with_certificate("test", MASTERS_GROUP)
    }

    pub(super) fn user_with_certificate(&self, name: &str, group: &str) -> Kubectl {
        let groups = [group.to_owned()];
        let pair =
            kubernetes_certificate(&self.secrets, name, &groups, time::Duration::HOUR).unwrap();
        let file = tempfile::NamedTempFile::new_in(self.server.folder()).unwrap();
        let (mut file, path) = file.keep().unwrap();
        write!(file, "{}{}", pair.crt, pair.key.as_str()).unwrap();
        self.server.kubectl(
            ["certificate", "key"].map(|part| format!("--client-{part}={}", path.display())),
        )
    }

    pub(super) fn user_with_token(&self, token: &str) -> Kubectl {
        self.server.kubectl([format!("--token={}", token.trim())])
    }

    /// Waits until the audit log has a request of this user.
    pub(super) fn wait_until_logged(&self, name: &str) {
        wait_until("the audit log has the user", || {
            let log = fs::read_to_string(self.server.folder().join("audit-log-path")).unwrap();
            let mut events = log.lines().flat_map(serde_json::from_str::<Json>);
            let found = events.find(|event| event["user"]["username"] == name);
            found.map(drop).ok_or_else(|| name.to_owned())
        });
    }
}

#[track_caller]
pub(super) fn assert_refused(result: &Result<String, String>, reason: &str) {
    assert!(
        result.as_ref().is_err_and(|error| error.contains(reason)),
        "{result:?}"
    );
}

/// The server loads policies in the background.
pub(super) fn wait_until_refused(request: impl Fn() -> Result<String, String>, reason: &str) {
    wait_until("the policy refuses the request", || match request() {
        Err(error) if error.contains(reason) => Ok(()),
        other => Err(format!("{other:?}")),
    });
}
