//! The simulated clouds that the quickstart can use.

use sandbox::ledger::Ledger;
use sandbox::{Error, Object, SandboxConfig, digitalocean};

#[derive(Clone, Copy, Debug, clap::ValueEnum)]
pub(crate) enum Cloud {
    Aws,
    #[value(name = "digitalocean")]
    DigitalOcean,
}

impl Cloud {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Aws => "AWS",
            Self::DigitalOcean => "DigitalOcean",
        }
    }

    pub(crate) async fn start(self) -> Result<Sandbox, Error> {
        match self {
            Self::Aws => sandbox::Sandbox::start(SandboxConfig::default()).await.map(Sandbox::Aws),
            Self::DigitalOcean => digitalocean::Sandbox::start(digitalocean::Config::default()).await.map(Sandbox::DigitalOcean),
        }
    }
}

/// Stops when dropped.
pub(crate) enum Sandbox {
    Aws(sandbox::Sandbox),
    DigitalOcean(digitalocean::Sandbox),
}

impl Sandbox {
    pub(crate) fn ledger(&self) -> &Ledger {
        match self {
            Self::Aws(sandbox) => sandbox.ledger(),
            Self::DigitalOcean(sandbox) => sandbox.ledger(),
        }
    }

    pub(crate) fn env(&self) -> Vec<(String, String)> {
        match self {
            Self::Aws(sandbox) => sandbox.env(),
            Self::DigitalOcean(sandbox) => sandbox.env(),
        }
    }

    pub(crate) fn vpc_cidr(&self) -> String {
        match self {
            Self::Aws(sandbox) => sandbox.vpc_cidr().to_string(),
            Self::DigitalOcean(sandbox) => sandbox.vpc_cidr().to_string(),
        }
    }

    pub(crate) async fn inventory(&self) -> Result<Vec<Object>, Error> {
        match self {
            Self::Aws(sandbox) => sandbox.inventory().await,
            Self::DigitalOcean(sandbox) => Ok(sandbox.inventory()),
        }
    }
}
