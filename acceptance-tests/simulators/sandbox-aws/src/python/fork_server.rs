//! Python processes that load their libraries once, and fork for each connection.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::os::fd::OwnedFd;
use std::process::Stdio;
use std::time::Duration;

use tokio::io::{AsyncBufReadExt, AsyncRead, BufReader};
use tokio::net::TcpStream;
use tokio::process::Command;
use tokio::sync::OnceCell;

use super::{Error, LIMIT};

/// Starts moto servers.
pub(crate) static MOTO: ForkServer = ForkServer::new("serve.py", "SANDBOX_MOTO_PORT");
/// Runs scripts that use boto3.
pub(crate) static SCRIPTS: ForkServer = ForkServer::new("run_scripts.py", "SANDBOX_SCRIPTS_PORT");

/// Starts the Python programs, and returns environment variables with which other processes use
/// them instead of starting their own.
pub async fn share_servers() -> Result<Vec<(&'static str, u16)>, Error> {
    let (moto, scripts) = tokio::try_join!(MOTO.address(), SCRIPTS.address())?;
    Ok(vec![
        (MOTO.variable, moto.port()),
        (SCRIPTS.variable, scripts.port()),
    ])
}

/// A program in [`super::folder`]. It starts at the first connection, and ends with this process.
pub(crate) struct ForkServer {
    program: &'static str,
    /// Environment variable with the port of the same program in another process.
    variable: &'static str,
    process: OnceCell<Process>,
}

struct Process {
    address: SocketAddr,
    /// The process ends when this is closed, even if this process is killed.
    _lifeline: OwnedFd,
}

impl ForkServer {
    const fn new(program: &'static str, variable: &'static str) -> Self {
        Self {
            program,
            variable,
            process: OnceCell::const_new(),
        }
    }

    /// Returns a connection to a new fork.
    pub(crate) async fn connect(&self) -> Result<TcpStream, Error> {
        TcpStream::connect(self.address().await?)
            .await
            .map_err(|source| self.error(source))
    }

    async fn address(&self) -> Result<SocketAddr, Error> {
        match std::env::var(self.variable) {
            Ok(port) => Ok((
                Ipv4Addr::LOCALHOST,
                port.parse()
                    .map_err(|error| self.error(io::Error::other(error)))?,
            )
                .into()),
            Err(_) => Ok(self.process.get_or_try_init(|| self.start()).await?.address),
        }
    }

    pub(crate) fn error(&self, source: io::Error) -> Error {
        Error::Program {
            program: self.program,
            source,
        }
    }

    async fn start(&self) -> Result<Process, Error> {
        let mut command = Command::new(super::interpreter().await?);
        command
            .arg(super::folder().join(self.program))
            .env("PYTHONDONTWRITEBYTECODE", "1");
        command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .process_group(0);
        let start = async {
            let mut child = command.spawn()?;
            let (input, output) = child
                .stdin
                .take()
                .zip(child.stdout.take())
                .ok_or(io::ErrorKind::BrokenPipe)?;
            Ok(Process {
                address: read_address(output, LIMIT).await?,
                _lifeline: input.into_owned_fd()?,
            })
        };
        start.await.map_err(|source| self.error(source))
    }
}

/// Reads the port on which a process listens.
pub(crate) async fn read_address(
    output: impl AsyncRead + Unpin,
    limit: Duration,
) -> io::Result<SocketAddr> {
    let mut line = String::new();
    tokio::time::timeout(limit, BufReader::new(output).read_line(&mut line)).await??;
    let port: u16 = line
        .trim()
        .parse()
        .map_err(|_| io::Error::other("it did not report its port"))?;
    Ok((Ipv4Addr::LOCALHOST, port).into())
}
