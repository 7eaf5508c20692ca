//! Where the smoke test sends its requests, and which certificates it trusts.

use std::path::PathBuf;

use clap::Args;
use http::Uri;
use http::uri::{Authority, Scheme};
use inferadb_environment::GATEWAY_NAMESPACE;
use inferadb_environment::settings::{name_for, secret_of};
use inferadb_terminal::error::{Error, Result};
use rustls::RootCertStore;

use crate::clients::certificates;
use crate::clients::inventory::{Cluster, SETTINGS};
use crate::clients::kubernetes::{Kubernetes, Object, kinds};

const INFERADB_SECRET: &str = "public-tls";
const HTTPS_PORT: u16 = 443;
const HTTP_PORT: u16 = 80;

/// Options that send the smoke test somewhere else.
#[derive(Args, Clone, Debug, Default)]
#[command(next_help_heading = "Smoke test options")]
pub struct TargetArgs {
    /// URL of InferaDB [default: the cluster's public name]
    #[arg(long, value_name = "URL", value_parser = parse_url)]
    pub url: Option<Uri>,
    /// Address to connect to instead of the URL's, such as a load balancer that DNS does not point
    /// to yet
    #[arg(long, value_name = "HOST[:PORT]")]
    pub connect_to: Option<Authority>,
    /// PEM file with the CAs to trust [default: the public CAs, or the cluster's own issuer if it
    /// is not public]
    #[arg(long, value_name = "FILE")]
    pub ca_file: Option<PathBuf>,
}

/// What to test in a cluster.
pub struct Target {
    pub(super) cluster: Cluster,
    pub(super) inferadb: Option<Endpoint>,
    /// Each host of the user's apps, with the name of its app.
    pub(super) apps: Vec<(String, Endpoint)>,
}

/// One public name.
pub(super) struct Endpoint {
    pub(super) url: Origin,
    /// Where the connection goes.
    pub(super) address: Origin,
    pub(super) trusted: RootCertStore,
    /// Where `trusted` comes from, such as `the public CAs`.
    pub(super) trust_source: String,
}

/// A URL without a path.
pub(super) struct Origin {
    pub(super) is_tls: bool,
    pub(super) host: String,
    port: Option<u16>,
}

impl Origin {
    /// Returns the URL of one of a cluster's names.
    fn of(cluster: &Cluster, host: String) -> Self {
        let mut ports = cluster.provider_type.descriptor().ingress_ports.iter();
        Self {
            is_tls: true,
            host,
            port: ports.find_map(|&(port, on_host)| (port == HTTPS_PORT).then_some(on_host)),
        }
    }

    /// Returns the host without the brackets of an IPv6 address.
    pub(super) fn name(&self) -> &str {
        self.host.trim_matches(['[', ']'])
    }

    pub(super) fn port(&self) -> u16 {
        self.port
            .unwrap_or(if self.is_tls { HTTPS_PORT } else { HTTP_PORT })
    }

    pub(super) fn authority(&self) -> String {
        self.port
            .map_or_else(|| self.host.clone(), |port| format!("{}:{port}", self.host))
    }
}

impl std::fmt::Display for Origin {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            f,
            "{}://{}",
            if self.is_tls { "https" } else { "http" },
            self.authority()
        )
    }
}

impl Target {
    /// Finds the endpoints of the database's clients. It only needs the provider and the Kubernetes
    /// API if the issuer of a certificate is not public.
    pub async fn of(cluster: &Cluster, args: &TargetArgs) -> Result<Self> {
        let url = args.url.as_ref().map(|url| Origin {
            is_tls: url.scheme() == Some(&Scheme::HTTPS),
            host: url.host().unwrap_or_default().to_owned(),
            port: url.port_u16(),
        });
        let inferadb = if let Some(services) = &cluster.inferadb {
            let secret = (!services.has_public_issuer).then_some(INFERADB_SECRET);
            Some(Endpoint::find(cluster, args, url, secret).await?)
        } else {
            None
        };
        let mut target = Self {
            cluster: cluster.clone(),
            inferadb,
            apps: Vec::new(),
        };
        target.add_apps(args, true).await?;
        Ok(target)
    }

    /// Also finds the endpoints of the other apps. A recovery of the database does not test them,
    /// because it must end even if one is broken.
    pub async fn with_apps(cluster: &Cluster, args: &TargetArgs) -> Result<Self> {
        let mut target = Self::of(cluster, args).await?;
        target.add_apps(args, false).await?;
        Ok(target)
    }

    async fn add_apps(&mut self, args: &TargetArgs, with_database: bool) -> Result<()> {
        let cluster = &self.cluster;
        let apps = cluster.apps.iter();
        for (app, entry) in apps.filter(|(_, it)| it.database == with_database) {
            for host in &entry.hosts {
                // Let's Encrypt cannot reach Docker.
                let secret = cluster.is_on_docker().then(|| secret_of(host));
                let url = Some(Origin::of(cluster, name_for(host)));
                let endpoint = Endpoint::find(cluster, args, url, secret.as_deref()).await?;
                self.apps.push((app.clone(), endpoint));
            }
        }
        Ok(())
    }

    pub(super) fn inferadb(&self) -> Result<&Endpoint> {
        let missing = || Error::new(format!("{} does not run InferaDB", self.cluster.name));
        self.inferadb.as_ref().ok_or_else(missing)
    }
}

impl Endpoint {
    /// `secret` has the certificate, unless clients trust its issuer. Without `url`, this is
    /// InferaDB's public name.
    async fn find(
        cluster: &Cluster,
        args: &TargetArgs,
        url: Option<Origin>,
        secret: Option<&str>,
    ) -> Result<Self> {
        let is_complete = url
            .as_ref()
            .is_some_and(|url| !url.is_tls || args.ca_file.is_some());
        let gateway = match secret.filter(|_| !is_complete) {
            Some(secret) => Some(Gateway::read(cluster, secret).await.map_err(|error| {
                error.context(format!("cannot read the CA of `{}`", cluster.name))
            })?),
            None => None,
        };
        let url = url.map_or_else(|| public_url(cluster, gateway.as_ref()), Ok)?;
        let (host, port) = match &args.connect_to {
            Some(address) => (address.host(), address.port_u16().or(url.port)),
            // Not every resolver knows that these names are this machine (RFC 6761).
            None if url.host.ends_with(".localhost") => ("127.0.0.1", url.port),
            None => (url.host.as_str(), url.port),
        };
        let address = Origin {
            is_tls: url.is_tls,
            host: host.to_owned(),
            port,
        };
        if !address.is_tls && !matches!(host, "localhost" | "127.0.0.1" | "[::1]") {
            return Err(Error::new(format!(
                "the test would send a password to {address} without TLS"
            ))
            .next("Use `https`."));
        }
        let (certificates, trust_source) = if let Some(path) = &args.ca_file {
            let pem = tokio::fs::read(path)
                .await
                .and_then(|bytes| Ok(user_files::decode(&bytes)?))
                .map_err(|error| Error::file("read", path, error))?;
            (
                certificates::from_pem(pem.as_bytes()),
                format!("`{}`", path.display()),
            )
        } else if !url.is_tls {
            (Vec::new(), String::new())
        } else if let Some(gateway) = gateway {
            (
                certificates::from_pem(&gateway.chain),
                "the cluster's issuer".to_owned(),
            )
        } else {
            let public = tokio::task::spawn_blocking(rustls_native_certs::load_native_certs).await;
            (
                public.map_or_default(|public| public.certs),
                "this machine's CAs".to_owned(),
            )
        };
        let mut trusted = RootCertStore::empty();
        trusted.add_parsable_certificates(certificates);
        if url.is_tls && trusted.is_empty() {
            return Err(
                Error::new(format!("found no certificate of {trust_source}"))
                    .next("Pass a PEM file with `--ca-file`."),
            );
        }
        Ok(Self {
            url,
            address,
            trusted,
            trust_source,
        })
    }
}

fn public_url(cluster: &Cluster, gateway: Option<&Gateway>) -> Result<Origin> {
    let address = gateway.and_then(|gateway| gateway.address.as_ref());
    let in_cluster = |key| address?.text(&format!("/data/{key}"));
    let in_git = cluster.inferadb.as_ref().map(|it| it.dns_record.as_str());
    let record = in_cluster("DNS_RECORD").or(in_git).ok_or_else(|| {
        Error::new(format!("`{}` has no public name", cluster.name)).next("Pass `--url`.")
    })?;
    let zone = in_cluster("DNS_ZONE").or(cluster.domain.as_deref());
    let zone = zone.unwrap_or("localhost");
    Ok(Origin::of(cluster, format!("{record}.{zone}")))
}

/// What only the cluster knows about its gateway.
struct Gateway {
    /// The CA of its certificate, and the certificate's chain, because ACME issuers store no CA.
    chain: Vec<u8>,
    /// Settings that replace those in Git, if the name is that of the load balancer.
    address: Option<Object>,
}

impl Gateway {
    async fn read(cluster: &Cluster, secret: &str) -> Result<Self> {
        let api = Kubernetes::connect(cluster).await?;
        let secret = api
            .get(kinds::SECRET, Some(GATEWAY_NAMESPACE), secret)
            .await?
            .ok_or_else(|| {
                Error::new("the gateway has no certificate yet").next(format!(
                    "Run `flux inferadb status {}` to see why.",
                    cluster.environment
                ))
            })?;
        let parts = ["ca.crt", "tls.crt"]
            .map(|key| secret.secret_value(key).map_or_default(|pem| pem.to_vec()));
        let address = if cluster.is_in_git() {
            "cluster-address"
        } else {
            SETTINGS
        };
        Ok(Self {
            chain: parts.join(&b'\n'),
            address: api
                .get(kinds::CONFIG_MAP, Some("flux-system"), address)
                .await?,
        })
    }
}

fn parse_url(text: &str) -> std::result::Result<Uri, String> {
    let is_origin = |url: &Uri| {
        matches!(url.scheme_str(), Some("http" | "https"))
            && url.path() == "/"
            && url.query().is_none()
            && !text.contains('@')
    };
    text.parse()
        .ok()
        .filter(is_origin)
        .ok_or_else(|| "use a URL without a path, such as `https://api.example.com`".to_owned())
}
