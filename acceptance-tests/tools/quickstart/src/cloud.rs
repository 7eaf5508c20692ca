//! The simulated clouds that the quickstart can use.

use std::error::Error;

use sandbox_core::Object;
use sandbox_core::ledger::Ledger;

#[derive(Clone, Copy, Debug, clap::ValueEnum)]
pub(crate) enum Cloud {
    #[cfg(feature = "aws")]
    Aws,
    #[value(name = "digitalocean")]
    DigitalOcean,
    #[cfg(feature = "gcp")]
    Gcp,
}

impl Cloud {
    pub(crate) fn name(self) -> &'static str {
        match self {
            #[cfg(feature = "aws")]
            Self::Aws => "AWS",
            Self::DigitalOcean => "DigitalOcean",
            #[cfg(feature = "gcp")]
            Self::Gcp => "Google Cloud",
        }
    }

    pub(crate) fn provider_type(self) -> String {
        format!("{self:?}").to_lowercase()
    }

    pub(crate) async fn start(self) -> Result<Sandbox, Box<dyn Error>> {
        Ok(match self {
            #[cfg(feature = "aws")]
            Self::Aws => {
                let config = sandbox::SandboxConfig::default();
                Sandbox::Aws(sandbox::Sandbox::start(config).await?)
            }
            Self::DigitalOcean => {
                let config = sandbox_digitalocean::Config::default();
                Sandbox::DigitalOcean(sandbox_digitalocean::Sandbox::start(config).await?)
            }
            #[cfg(feature = "gcp")]
            Self::Gcp => {
                let config = sandbox_gcp::Config::default();
                Sandbox::Gcp(sandbox_gcp::Sandbox::start(config).await?)
            }
        })
    }
}

/// Stops when dropped.
pub(crate) enum Sandbox {
    #[cfg(feature = "aws")]
    Aws(sandbox::Sandbox),
    DigitalOcean(sandbox_digitalocean::Sandbox),
    #[cfg(feature = "gcp")]
    Gcp(sandbox_gcp::Sandbox),
}

impl Sandbox {
    pub(crate) fn ledger(&self) -> &Ledger {
        match self {
            #[cfg(feature = "aws")]
            Self::Aws(sandbox) => sandbox.ledger(),
            Self::DigitalOcean(sandbox) => sandbox.ledger(),
            #[cfg(feature = "gcp")]
            Self::Gcp(sandbox) => sandbox.ledger(),
        }
    }

    pub(crate) fn env(&self) -> Vec<(String, String)> {
        match self {
            #[cfg(feature = "aws")]
            Self::Aws(sandbox) => sandbox.env(),
            Self::DigitalOcean(sandbox) => sandbox.env(),
            #[cfg(feature = "gcp")]
            Self::Gcp(sandbox) => sandbox.env(),
        }
    }

    pub(crate) fn vpc_cidr(&self) -> String {
        match self {
            #[cfg(feature = "aws")]
            Self::Aws(sandbox) => sandbox.vpc_cidr().to_string(),
            Self::DigitalOcean(sandbox) => sandbox.vpc_cidr().to_string(),
            #[cfg(feature = "gcp")]
            Self::Gcp(sandbox) => sandbox.vpc_cidr().to_string(),
        }
    }

    #[allow(
        clippy::unused_async,
        clippy::unused_async_trait_impl,
        reason = "only AWS waits"
    )]
    pub(crate) async fn inventory(&self) -> Result<Vec<Object>, Box<dyn Error>> {
        match self {
            #[cfg(feature = "aws")]
            Self::Aws(sandbox) => Ok(sandbox.inventory().await?),
            Self::DigitalOcean(sandbox) => Ok(sandbox.inventory()),
            #[cfg(feature = "gcp")]
            Self::Gcp(sandbox) => Ok(sandbox.inventory()),
        }
    }
}
