//! The namespaces in which VMs run, so that no link, route or process outlives them.

use std::io;
use std::process::ExitStatus;
use std::time::Duration;

use tokio::fs::read_link;
use tokio::process::Command;

/// The link to the network of this computer.
pub(super) const UPLINK: &str = "uplink";

/// Set for the program that [`Namespace::run`] starts.
const VARIABLE: &str = "INFERADB_SANDBOX_NAMESPACE";

/// Proof that this process may change its network.
pub struct Namespace(());

impl Namespace {
    /// Returns a value if [`Namespace::run`] has started this process.
    pub fn current() -> Option<Self> {
        std::env::var_os(VARIABLE).map(|_| Self(()))
    }

    /// Runs this program again with these arguments, in new namespaces.
    ///
    /// slirp4netns connects them to the internet. In there, this computer's loopback address is
    /// `10.0.2.2`, and its name server is `10.0.2.3`.
    pub async fn run(arguments: &[&str]) -> io::Result<ExitStatus> {
        let mut program = Command::new("unshare")
            .args(["--net", "--pid", "--mount-proc", "--kill-child"])
            .arg(std::env::current_exe()?)
            .args(arguments)
            .env(VARIABLE, "1")
            .kill_on_drop(true)
            .spawn()?;
        let process = program.id().unwrap_or_default();
        let connect = async {
            let outside = read_link("/proc/self/ns/net").await?;
            while read_link(format!("/proc/{process}/ns/net")).await? == outside {
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
            let mut uplink = Command::new("slirp4netns");
            uplink.args(["--configure", "--mtu=65520", &process.to_string(), UPLINK]);
            super::run(uplink.kill_on_drop(true)).await?;
            Err(io::Error::other("slirp4netns has ended"))
        };
        tokio::select! {
            biased;
            status = program.wait() => status,
            lost = connect => lost,
        }
    }
}
