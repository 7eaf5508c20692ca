//! Detects who started the process, and prints what they need to connect to it.

use std::env;
use std::path::{Path, PathBuf};

use serde_json::json;

/// Environment variable and value by which a provider knows that Terraform started it.
const MAGIC_COOKIE: (&str, &str) = (
    "TF_PLUGIN_MAGIC_COOKIE",
    "d602bf8f470bc67ca7faa0386276bbdd4330efaf76d1a219cb4d6991ca9872b2",
);
/// Version of go-plugin's handshake.
const CORE_PROTOCOL_VERSION: u32 = 1;
/// Version of Terraform's plugin protocol.
const PROTOCOL_VERSION: u32 = 5;

/// Who started the process, and how.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum LaunchMode {
    /// Terraform or OpenTofu started it as a plugin.
    Plugin {
        /// The client's certificate in PEM. `None` disables TLS.
        client_certificate: Option<String>,
        socket_directory: PathBuf,
    },
    /// A developer started it with `--debug`. Clients connect with `TF_REATTACH_PROVIDERS`.
    Debug {
        /// Source address of the provider in configurations.
        address: String,
    },
}

impl LaunchMode {
    /// Detects the mode from the process's arguments and environment. Returns `None` if a user
    /// started it without `--debug`.
    pub(super) fn detect(default_address: &str) -> Option<Self> {
        Self::new(default_address, env::args().skip(1), |name| {
            env::var(name).ok().filter(|value| !value.is_empty())
        })
    }

    fn new(
        default_address: &str,
        arguments: impl Iterator<Item = String>,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Option<Self> {
        for argument in arguments {
            // Providers in Go have a boolean flag, so `-debug=true` and `-debug=false` work too.
            let address = match argument.split_once('=').unwrap_or((&argument, "true")) {
                ("-debug" | "--debug", "true") => default_address.to_owned(),
                ("-debug" | "--debug", address) if address.contains('/') => address.to_owned(),
                _ => continue,
            };
            return Some(Self::Debug { address });
        }
        if variable(MAGIC_COOKIE.0).as_deref() != Some(MAGIC_COOKIE.1) {
            return None;
        }
        Some(Self::Plugin {
            client_certificate: variable("PLUGIN_CLIENT_CERT"),
            socket_directory: variable("PLUGIN_UNIX_SOCKET_DIR")
                .map_or_else(env::temp_dir, PathBuf::from),
        })
    }
}

/// Returns the line on stdout that tells go-plugin how to connect.
pub(super) fn handshake_line(socket: &Path, certificate: Option<&str>) -> String {
    let certificate = certificate.unwrap_or_default();
    format!(
        "{CORE_PROTOCOL_VERSION}|{PROTOCOL_VERSION}|unix|{}|grpc|{certificate}\n",
        socket.display()
    )
}

/// Returns the shell assignment that tells Terraform how to connect.
pub(super) fn reattach_config(address: &str, socket: &Path, pid: u32) -> String {
    let config = json!({
        address: {
            "Protocol": "grpc",
            "ProtocolVersion": PROTOCOL_VERSION,
            "Pid": pid,
            "Test": true,
            "Addr": { "Network": "unix", "String": socket.display().to_string() },
        }
    });
    format!("TF_REATTACH_PROVIDERS='{config}'\n")
}

/// Returns the instructions for users who start the program themselves. `provider_usage` is
/// [`Provider::USAGE`](crate::Provider::USAGE).
pub(super) fn usage(provider_name: &str, provider_usage: Option<&str>) -> String {
    let provider_usage = provider_usage.map_or_default(|text| format!("{text}\n\n"));
    format!(
        "This program is the Terraform provider `{provider_name}`. Terraform or OpenTofu starts it.\n\n\
         {provider_usage}To use your own build, add its directory to `dev_overrides` in the CLI configuration:\n\
         https://developer.hashicorp.com/terraform/cli/config/config-file#development-overrides-for-provider-developers\n\n\
         To run it in a debugger, start it with `--debug`.\n"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mode(arguments: &[&str], variables: &[(&str, &str)]) -> Option<LaunchMode> {
        let variable = |name: &str| {
            variables
                .iter()
                .find(|(n, _)| *n == name)
                .map(|(_, value)| (*value).to_owned())
        };
        LaunchMode::new(
            "registry.terraform.io/example/example",
            arguments.iter().map(ToString::to_string),
            variable,
        )
    }

    #[test]
    fn requires_the_magic_cookie() {
        assert_eq!(mode(&[], &[]), None);
        assert_eq!(mode(&[], &[(MAGIC_COOKIE.0, "wrong")]), None);
    }

    #[test]
    fn reads_certificate_and_socket_directory() {
        let variables = [
            MAGIC_COOKIE,
            ("PLUGIN_UNIX_SOCKET_DIR", "/run/x"),
            ("PLUGIN_CLIENT_CERT", "pem"),
        ];
        let expected = LaunchMode::Plugin {
            client_certificate: Some("pem".into()),
            socket_directory: "/run/x".into(),
        };
        assert_eq!(mode(&[], &variables), Some(expected));
    }

    #[test]
    fn debug_does_not_require_the_magic_cookie() {
        let debug = |address: &str| {
            Some(LaunchMode::Debug {
                address: address.into(),
            })
        };
        assert_eq!(
            mode(&["-debug"], &[]),
            debug("registry.terraform.io/example/example")
        );
        assert_eq!(mode(&["--debug=a/b/c"], &[]), debug("a/b/c"));
        for argument in ["--debug=false", "--debugger", "debug"] {
            assert_eq!(mode(&[argument], &[]), None, "{argument}");
        }
    }

    #[test]
    fn handshake_line_has_six_fields() {
        assert_eq!(
            handshake_line(Path::new("/tmp/s"), Some("MII")),
            "1|5|unix|/tmp/s|grpc|MII\n"
        );
        assert_eq!(
            handshake_line(Path::new("/tmp/s"), None),
            "1|5|unix|/tmp/s|grpc|\n"
        );
    }
}
