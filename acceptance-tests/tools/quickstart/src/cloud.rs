//! The simulated clouds that the quickstart can use.

use sandbox::ledger::Ledger;
use sandbox::{Error, Object, SandboxConfig, digitalocean, gcp};

#[derive(Clone, Copy, Debug, clap::ValueEnum)]
pub(crate) enum Cloud {
    Aws,
    #[value(name = "digitalocean")]
    DigitalOcean,
    Gcp,
}

impl Cloud {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Aws => "AWS",
            Self::DigitalOcean => "DigitalOcean",
            Self::Gcp => "Google Cloud",
        }
    }

    pub(crate) fn provider_type(self) -> String {
        format!("{self:?}").to_lowercase()
    }

    pub(crate) async fn start(self) -> Result<Sandbox, Error> {
        match self {
            Self::Aws => sandbox::Sandbox::start(SandboxConfig::default())
                .await
                .map(Sandbox::Aws),
            Self::DigitalOcean => digitalocean::Sandbox::start(digitalocean::Config::default())
                .await
                .map(Sandbox::DigitalOcean),
            Self::Gcp => gcp::Sandbox::start(gcp::Config::default())
                .await
                .map(Sandbox::Gcp),
        }
    }
}

/// Stops when dropped.
pub(crate) enum Sandbox {
    Aws(sandbox::Sandbox),
    DigitalOcean(digitalocean::Sandbox),
    Gcp(gcp::Sandbox),
}

impl Sandbox {
    pub(crate) fn ledger(&self) -> &Ledger {
        match self {
            Self::Aws(sandbox) => sandbox.ledger(),
            Self::DigitalOcean(sandbox) => sandbox.ledger(),
            Self::Gcp(sandbox) => sandbox.ledger(),
        }
    }

    pub(crate) fn env(&self) -> Vec<(String, String)> {
        match self {
            Self::Aws(sandbox) => sandbox.env(),
            Self::DigitalOcean(sandbox) => sandbox.env(),
            Self::Gcp(sandbox) => sandbox.env(),
        }
    }

    pub(crate) fn vpc_cidr(&self) -> String {
        match self {
            Self::Aws(sandbox) => sandbox.vpc_cidr().to_string(),
            Self::DigitalOcean(sandbox) => sandbox.vpc_cidr().to_string(),
            Self::Gcp(sandbox) => sandbox.vpc_cidr().to_string(),
        }
    }

    pub(crate) async fn inventory(&self) -> Result<Vec<Object>, Error> {
        match self {
            Self::Aws(sandbox) => sandbox.inventory().await,
            Self::DigitalOcean(sandbox) => Ok(sandbox.inventory()),
            Self::Gcp(sandbox) => Ok(sandbox.inventory()),
        }
    }
}
