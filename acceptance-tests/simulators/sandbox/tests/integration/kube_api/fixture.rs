//! An API server with two nodes, and an HTTP/2 client for it.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use bytes::Bytes;
use http::{Request, Response, StatusCode, header};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::client::conn::http2::SendRequest;
use hyper_util::rt::{TokioExecutor, TokioIo};
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose, PKCS_ECDSA_P256_SHA256,
};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer, ServerName};
use rustls::{ClientConfig, RootCertStore};
use sandbox::kube_api::{KubeCluster, NodeRegistration, PORT, ServingIdentity, serve};
use sandbox::ledger::{Audit, Ledger};
use serde_json::{Value as Json, json};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_util::sync::{CancellationToken, DropGuard};

pub(crate) const LIMIT: Duration = Duration::from_secs(20);

pub(crate) type Identity = (Vec<CertificateDer<'static>>, PrivateKeyDer<'static>);

pub(crate) struct Authority {
    pub(crate) pem: String,
    der: CertificateDer<'static>,
    key: KeyPair,
}

impl Authority {
    pub(crate) fn new() -> Self {
        let mut params = CertificateParams::default();
        params
            .distinguished_name
            .push(DnType::OrganizationName, "kubernetes");
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.key_usages = vec![
            KeyUsagePurpose::DigitalSignature,
            KeyUsagePurpose::KeyCertSign,
        ];
        let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).unwrap();
        let certificate = params.self_signed(&key).unwrap();
        Self {
            pem: certificate.pem(),
            der: certificate.der().clone(),
            key,
        }
    }

    pub(crate) fn sign(&self, group: &str, usage: ExtendedKeyUsagePurpose) -> Identity {
        let mut params = CertificateParams::default();
        params.distinguished_name = rcgen::DistinguishedName::new();
        params
            .distinguished_name
            .push(DnType::OrganizationName, group);
        params
            .distinguished_name
            .push(DnType::CommonName, "somebody");
        params.extended_key_usages = vec![usage];
        let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).unwrap();
        let issuer = Issuer::from_ca_cert_der(&self.der, &self.key).unwrap();
        let certificate = params.signed_by(&key, &issuer).unwrap();
        (
            vec![certificate.der().clone()],
            PrivatePkcs8KeyDer::from(key.serialize_der()).into(),
        )
    }

    /// Returns the key as SEC 1, like Talos. PKCS #8 contains that.
    pub(crate) fn key_pem(&self) -> String {
        let document = self.key.serialize_der();
        let start = document
            .windows(5)
            .position(|bytes| bytes == [0x02, 0x01, 0x01, 0x04, 0x20])
            .unwrap()
            - 2;
        let text = BASE64_STANDARD.encode(&document[start..]);
        let lines: Vec<&str> = text
            .as_bytes()
            .chunks(64)
            .map(|line| std::str::from_utf8(line).unwrap())
            .collect();
        format!(
            "-----BEGIN EC PRIVATE KEY-----\n{}\n-----END EC PRIVATE KEY-----\n",
            lines.join("\n")
        )
    }

    pub(crate) fn admin(&self) -> Identity {
        self.sign("system:masters", ExtendedKeyUsagePurpose::ClientAuth)
    }
}

/// An API server with two nodes: `cp-1` (control plane) and `worker-1`.
pub(crate) struct TestCluster {
    pub(crate) address: Ipv4Addr,
    pub(crate) authority: Authority,
    pub(crate) ledger: Ledger,
    _audit: Audit,
    pub(crate) cluster: Arc<KubeCluster>,
    pub(crate) stop: CancellationToken,
    _end: DropGuard,
}

pub(crate) fn registration(name: &str, labels: &[&str]) -> NodeRegistration {
    NodeRegistration {
        name: name.to_owned(),
        labels: labels
            .iter()
            .map(|label| ((*label).to_owned(), String::new()))
            .collect(),
        annotations: BTreeMap::new(),
        taints: Vec::new(),
        internal_ip: Ipv4Addr::new(127, 185, 1, 1),
        external_ip: None,
        provider_id: Some(format!("aws:///us-east-1a/{name}")),
        kubelet_version: "v1.35.4".to_owned(),
        ready: true,
        reason: "KubeletReady".to_owned(),
        message: "kubelet is posting ready status".to_owned(),
    }
}

impl TestCluster {
    pub(crate) async fn new(last: u8) -> Self {
        let address = Ipv4Addr::new(127, 185, 0, last);
        let ledger = Ledger::new();
        let cluster = KubeCluster::new(ledger.clone());
        cluster.register_node(registration(
            "cp-1",
            &["node-role.kubernetes.io/control-plane"],
        ));
        cluster.register_node(registration("worker-1", &[]));
        let authority = Authority::new();
        let stop = CancellationToken::new();
        let identity = ServingIdentity {
            accepted_cas: Vec::new(),
            ca_certificate_pem: authority.pem.clone(),
            ca_key_pem: authority.key_pem(),
            names: vec!["kubernetes".to_owned(), address.to_string()],
            version: "v1.35.4".to_owned(),
        };
        serve(Arc::clone(&cluster), &[address], identity, stop.clone())
            .await
            .unwrap();
        Self {
            address,
            authority,
            _audit: ledger.audit(),
            ledger,
            cluster,
            _end: stop.clone().drop_guard(),
            stop,
        }
    }

    pub(crate) async fn admin(&self) -> Client {
        self.client(Some(self.authority.admin())).await
    }

    /// Returns an HTTP/2 client that only trusts the cluster's CA.
    pub(crate) async fn client(&self, identity: Option<Identity>) -> Client {
        let mut roots = RootCertStore::empty();
        roots.add(self.authority.der.clone()).unwrap();
        let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
        let config = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(roots);
        let mut config = match identity {
            // Sends the certificate even if the server did not ask for one of its CA.
            Some((chain, key)) => config.with_client_auth_cert(chain, key).unwrap(),
            None => config.with_no_client_auth(),
        };
        config.alpn_protocols = vec![b"h2".to_vec()];
        let tcp = TcpStream::connect((self.address, PORT)).await.unwrap();
        let name = ServerName::try_from(self.address.to_string()).unwrap();
        let tls = TlsConnector::from(Arc::new(config))
            .connect(name, tcp)
            .await
            .unwrap();
        assert_eq!(tls.get_ref().1.alpn_protocol(), Some(b"h2".as_slice()));
        let (sender, connection) =
            hyper::client::conn::http2::handshake(TokioExecutor::new(), TokioIo::new(tls))
                .await
                .unwrap();
        tokio::spawn(connection);
        Client { sender }
    }
}

pub(crate) struct Client {
    sender: SendRequest<Full<Bytes>>,
}

impl Client {
    pub(crate) async fn send(
        &mut self,
        method: &str,
        path: &str,
        content: &str,
        body: &Json,
    ) -> hyper::Result<Response<Incoming>> {
        let body = if body.is_null() {
            Bytes::new()
        } else {
            body.to_string().into()
        };
        let request = Request::builder()
            .method(method)
            .uri(format!("https://kubernetes{path}"))
            .header(header::CONTENT_TYPE, content)
            .body(Full::new(body))
            .unwrap();
        tokio::time::timeout(LIMIT, self.sender.send_request(request))
            .await
            .unwrap()
    }

    pub(crate) async fn call(
        &mut self,
        method: &str,
        path: &str,
        content: &str,
        body: &Json,
    ) -> (StatusCode, Json) {
        let response = self.send(method, path, content, body).await.unwrap();
        let status = response.status();
        let body = response.into_body().collect().await.unwrap().to_bytes();
        let text = String::from_utf8(body.to_vec()).unwrap();
        (
            status,
            serde_json::from_str(&text).unwrap_or(Json::String(text)),
        )
    }

    pub(crate) async fn get(&mut self, path: &str) -> (StatusCode, Json) {
        self.call("GET", path, "application/json", &Json::Null)
            .await
    }

    pub(crate) async fn patch(&mut self, path: &str, kind: &str, body: Json) -> (StatusCode, Json) {
        self.call("PATCH", path, &format!("application/{kind}+json"), &body)
            .await
    }

    pub(crate) async fn evict(&mut self, namespace: &str, pod: &str) -> (StatusCode, Json) {
        let body =
            json!({ "apiVersion": "policy/v1", "kind": "Eviction", "metadata": { "name": pod } });
        let path = format!("/api/v1/namespaces/{namespace}/pods/{pod}/eviction");
        self.call("POST", &path, "application/json", &body).await
    }
}

pub(crate) fn names(list: &Json) -> Vec<&str> {
    list["items"]
        .as_array()
        .unwrap()
        .iter()
        .map(|item| item["metadata"]["name"].as_str().unwrap())
        .collect()
}
