//! The API server of a test: that of the sandbox, or a real one.

use std::any::Any;
use std::fs;
use std::net::Ipv4Addr;
use std::sync::LazyLock;

use sandbox::kube_api::{KubeCluster, PORT, ServingIdentity, serve};
use sandbox::ledger::Ledger;
use talos::credentials;
use talos::pki::CertificateAndKey;
use talos::secrets::SecretsBundle;
use test_support::api_server::ApiServer;
use test_support::versions::KUBERNETES;
use tokio_util::sync::CancellationToken;

static SECRETS: LazyLock<SecretsBundle> = LazyLock::new(|| SecretsBundle::generate().unwrap());

pub(crate) struct Server {
    pub(crate) url: String,
    /// PEM certificates that sign the server's certificate.
    pub(crate) authority: String,
    /// Stops the server when it is dropped.
    _running: Box<dyn Any + Send + Sync>,
}

impl Server {
    pub(crate) fn real() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let authority = folder.path().join("clients.crt");
        fs::write(&authority, SECRETS.kubernetes_ca()).unwrap();
        // Without the plugin, pods need no service account.
        let options = [
            ("client-ca-file", authority.to_str().unwrap()),
            ("disable-admission-plugins", "ServiceAccount"),
        ];
        let server = ApiServer::start(folder, &options);
        Self {
            url: server.url(),
            authority: server.certificates(),
            _running: Box::new(server),
        }
    }

    pub(crate) async fn simulated() -> Self {
        let secrets = serde_json::to_value(&*SECRETS).unwrap();
        let stop = CancellationToken::new();
        // Other tests use some of the addresses.
        for number in 1.. {
            let address = Ipv4Addr::new(127, 62, 0, number);
            let identity = ServingIdentity {
                accepted_cas: Vec::new(),
                ca_certificate_pem: SECRETS.kubernetes_ca().to_owned(),
                ca_key_pem: secrets["kubernetes"]["key"].as_str().unwrap().to_owned(),
                names: vec![address.to_string()],
                version: format!("v{KUBERNETES}"),
            };
            if serve(
                KubeCluster::new(Ledger::new()),
                &[address],
                identity,
                stop.clone(),
            )
            .await
            .is_ok()
            {
                let url = format!("https://{address}:{PORT}");
                return Self {
                    url,
                    authority: SECRETS.kubernetes_ca().to_owned(),
                    _running: Box::new(stop.drop_guard()),
                };
            }
        }
        panic!("no address is available");
    }

    /// Returns an administrator's certificate.
    pub(crate) fn administrator() -> CertificateAndKey {
        credentials::kubernetes_certificate(
            &SECRETS,
            "ada",
            &["system:masters".to_owned()],
            time::Duration::minutes(10),
        )
        .unwrap()
    }
}
