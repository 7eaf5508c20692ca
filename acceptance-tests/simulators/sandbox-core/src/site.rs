//! What the clouds of a sandbox share: loopback addresses, the ledger, the nodes and the Image
//! Factory.

use std::net::{Ipv4Addr, TcpListener};
use std::sync::Arc;

use ipnet::Ipv4Net;

use crate::image_factory::ImageFactory;
use crate::image_factory::disk::DiskImageSize;
use crate::instance_host::{InstanceHost, NoHost, Platform};
use crate::ledger::{Audit, Ledger};
use crate::nodes::{NodeHost, Timing};

/// Maximum number of sandboxes on a computer.
pub const NUMBERS: u8 = 50;
/// A sandbox reserves its number by listening on this port.
const NUMBER_PORT: u16 = 40_017;

/// Refuses a VPC or subnet outside the allowed network, with a message for the user. The provider
/// would connect to its addresses, where no simulated node answers. `None` allows any.
pub fn check_network(allowed: Option<Ipv4Net>, requested: Ipv4Net) -> Result<(), String> {
    match allowed {
        Some(allowed) if !allowed.contains(&requested) => Err(format!(
            "The CIDR '{requested}' is invalid in this sandbox: its nodes listen on addresses of \
             this machine, so a network must lie in {allowed} (SANDBOX_NETWORK)."
        )),
        _ => Ok(()),
    }
}

/// Error of starting a sandbox.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The server with this name cannot be started.
    #[error("cannot start the simulated {0}: {1}")]
    Server(&'static str, #[source] std::io::Error),
    /// The number is too high.
    #[error("sandbox number {0} does not exist: numbers are 0 to {last}", last = NUMBERS - 1)]
    UnknownNumber(u8),
    /// The number is in use.
    #[error(
        "sandbox number {0} is taken by another sandbox, or its addresses are not available \
         ({1}). Omit the number to use the first free one"
    )]
    NumberTaken(u8, std::io::Error),
    /// All numbers are in use.
    #[error(
        "no sandbox number is free: {NUMBERS} sandboxes are running, or their addresses are not \
         available ({0})"
    )]
    NoNumber(std::io::Error),
}

/// A reserved number. Dropping it releases the number.
struct Number {
    value: u8,
    _held: TcpListener,
}

impl Number {
    fn reserve(number: Option<u8>) -> Result<Self, Error> {
        let reserve_number = |value| {
            let listener = TcpListener::bind((Ipv4Addr::new(127, 255, value, 1), NUMBER_PORT));
            listener.map(|listener| Self {
                value,
                _held: listener,
            })
        };
        match number {
            Some(value) if value >= NUMBERS => Err(Error::UnknownNumber(value)),
            Some(value) => reserve_number(value).map_err(|error| Error::NumberTaken(value, error)),
            None => {
                // If no number is free, the error of the last one explains why.
                let last = || reserve_number(NUMBERS - 1).map_err(Error::NoNumber);
                (0..NUMBERS - 1)
                    .find_map(|value| reserve_number(value).ok())
                    .map_or_else(last, Ok)
            }
        }
    }
}

/// The shared parts. They stop when the last cloud is dropped.
pub struct Site {
    /// The calls to all clouds and nodes.
    pub ledger: Ledger,
    /// The nodes of all clouds.
    pub nodes: NodeHost,
    /// The source of their images.
    pub image_factory: ImageFactory,
    number: Number,
    _audit: Audit,
}

impl Site {
    /// Reserves a number, by default the first free one, and starts the shared parts.
    pub async fn start(
        number: Option<u8>,
        ledger: Ledger,
        timing: &Timing,
        size: DiskImageSize,
    ) -> Result<Arc<Self>, Error> {
        let number = Number::reserve(number)?;
        let nodes = NodeHost::new(ledger.clone(), *timing);
        let image_factory = ImageFactory::start(nodes.schematics(), size, ledger.clone())
            .await
            .map_err(|error| Error::Server("Image Factory", error))?;
        Ok(Arc::new(Self {
            _audit: ledger.audit(),
            ledger,
            nodes,
            image_factory,
            number,
        }))
    }

    /// Starts the shared parts for a cloud that runs alone.
    pub async fn with_defaults() -> Result<Arc<Self>, Error> {
        Self::start(
            None,
            Ledger::new(),
            &Timing::default(),
            DiskImageSize::Small,
        )
        .await
    }

    /// Returns what runs a cloud's instances.
    pub fn host(&self, runs_nodes: bool) -> Arc<dyn InstanceHost> {
        if runs_nodes {
            Arc::new(self.nodes.clone())
        } else {
            Arc::new(NoHost)
        }
    }

    /// Returns the network of the VPCs: `127.10.0.0/16` for the first sandbox. Public addresses
    /// start with `127.110`.
    pub fn network(&self) -> Ipv4Net {
        Ipv4Net::new_assert(Ipv4Addr::new(127, 10 + self.number.value, 0, 0), 16)
    }

    /// Returns the base address of a cloud's load balancers: `127.200.0.0` for AWS in the first
    /// sandbox.
    pub fn load_balancers(&self, cloud: Platform) -> Ipv4Addr {
        Ipv4Addr::new(127, 200 + self.number.value, 64 * cloud as u8, 0)
    }
}
