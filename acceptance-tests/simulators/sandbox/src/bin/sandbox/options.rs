//! Command-line options.

use std::path::PathBuf;
use std::time::Duration;

use clap::Parser;
use clap::value_parser;
use sandbox::NUMBERS;

const DIFFERENCES: &str = "\
Differences from the real clouds:
  - VPCs must be inside SANDBOX_NETWORK, because this computer answers its addresses.
  - Plain HTTP counts as TLS, for example in bucket policies.
  - Security groups apply to load balancers and their targets, not to direct connections to nodes.";

/// Simulate AWS, DigitalOcean, Google Cloud and Talos nodes on this computer, for Terraform and
/// OpenTofu
///
/// The sandbox runs until Ctrl-C. It writes `env.sh`, a script that sets up Terraform and the AWS
/// CLI to use it.
#[derive(Debug, Parser)]
#[command(name = "sandbox", after_help = DIFFERENCES)]
pub(crate) struct Options {
    /// Folder for `env.sh` [default: a temporary folder]
    #[arg(long, value_name = "DIR", value_parser = folder)]
    pub(crate) state_dir: Option<PathBuf>,
    /// Port of the AWS API on 127.0.0.1 [default: a free port]
    #[arg(long, default_value_t, hide_default_value = true)]
    pub(crate) port: u16,
    /// Port of the control API, which lists calls and injects faults [default: a free port]
    #[arg(long, value_name = "PORT", default_value_t, hide_default_value = true)]
    pub(crate) control_port: u16,
    /// Loopback network to use, from 0 to 49 [default: the first free one]
    #[arg(long, value_parser = value_parser!(u8).range(..i64::from(NUMBERS)))]
    pub(crate) number: Option<u8>,
    /// Milliseconds to add to each AWS call
    #[arg(long, value_name = "MS", default_value_t, value_parser = value_parser!(u64).range(..=60_000))]
    latency_ms: u64,
    /// Give all clouds the low limits of a new account
    #[arg(long)]
    pub(crate) new_account: bool,
    /// Number of machines to boot into maintenance mode, for a cluster on `metal`
    #[arg(long, value_name = "COUNT", default_value_t, value_parser = value_parser!(u8).range(..=200))]
    pub(crate) machines: u8,

    /// Install moto and exit
    #[arg(long)]
    pub(crate) prepare: bool,
}

impl Options {
    /// Delay of each AWS call.
    pub(crate) fn latency(&self) -> Duration {
        Duration::from_millis(self.latency_ms)
    }
}

/// Accepts an existing folder, or a new one in an existing folder.
fn folder(value: &str) -> Result<PathBuf, String> {
    let folder = std::path::absolute(value).map_err(|error| error.to_string())?;
    let parent = folder.parent().unwrap_or(&folder);
    if folder.exists() && !folder.is_dir() {
        Err("not a folder".to_owned())
    } else if !parent.is_dir() {
        Err(format!("`{}` does not exist", parent.display()))
    } else {
        Ok(folder)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test")]

    use super::*;

    fn parse(line: &str) -> Result<Options, clap::Error> {
        Options::try_parse_from(std::iter::once("sandbox").chain(line.split_whitespace()))
    }

    #[test]
    fn parses_options() {
        let options = parse("--state-dir /tmp --port 8080 --number 49 --latency-ms 20").unwrap();
        assert_eq!(options.state_dir, Some(PathBuf::from("/tmp")));
        assert_eq!(
            (options.port, options.control_port, options.number),
            (8080, 0, Some(49))
        );
        assert_eq!(
            (options.latency(), options.prepare),
            (Duration::from_millis(20), false)
        );
    }

    #[test]
    fn rejects_invalid_values() {
        let error = |line: &str| parse(line).unwrap_err().to_string();
        assert!(error("--number 50").contains("50 is not in 0..50"));
        assert!(error("--port eighty").contains("invalid value 'eighty' for '--port <PORT>'"));
        assert!(error("--state-dir /dev/null").contains("not a folder"));
        assert!(error("--state-dir /nowhere/at/all").contains("`/nowhere/at` does not exist"));
    }
}
