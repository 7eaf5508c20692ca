//! Address of the engine, from the settings, the environment and the contexts of the Docker CLI, in
//! the CLI's own order.

use std::net::{IpAddr, Ipv6Addr};
use std::path::{Path, PathBuf};

use clouds::docker::DockerSettings;
use clouds::{Error, Result};
use serde::Deserialize;

use super::naming;

/// Default socket.
const DEFAULT: &str = "unix:///var/run/docker.sock";

/// Length of a SHA-256 in hex.
const DIGEST_LENGTH: usize = 64;

/// Address of the engine and certificates for it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Endpoint {
    /// `unix://…` or `tcp://…`.
    pub(crate) host: String,
    /// Folder with `ca.pem`, `cert.pem` and `key.pem`. `None` for plain TCP.
    pub(crate) certificates: Option<PathBuf>,
}

/// Environment variables of the Docker CLI.
#[derive(Clone, Debug, Default)]
pub(crate) struct Environment {
    pub(crate) host: Option<String>,
    pub(crate) context: Option<String>,
    pub(crate) tls_verify: bool,
    pub(crate) cert_path: Option<PathBuf>,
    /// The Docker CLI's folder. Defaults to `~/.docker`.
    pub(crate) config: Option<PathBuf>,
}

impl Environment {
    pub(crate) fn read() -> Self {
        let set = |name: &str| std::env::var(name).ok().filter(|value| !value.is_empty());
        let home = || set("HOME").map(|home| Path::new(&home).join(".docker"));
        Self {
            host: set("DOCKER_HOST"),
            context: set("DOCKER_CONTEXT"),
            tls_verify: set("DOCKER_TLS_VERIFY").is_some(),
            cert_path: set("DOCKER_CERT_PATH").map(PathBuf::from),
            config: set("DOCKER_CONFIG").map(PathBuf::from).or_else(home),
        }
    }

    /// Returns the folder with the certificates, unless TLS is off.
    fn certificates(&self) -> Option<PathBuf> {
        self.tls_verify
            .then(|| self.cert_path.clone().or_else(|| self.config.clone()))
            .flatten()
    }
}

#[derive(Deserialize)]
struct Config {
    #[serde(rename = "currentContext", default)]
    current_context: Option<String>,
}

#[derive(Deserialize)]
struct Meta {
    #[serde(rename = "Endpoints")]
    endpoints: Endpoints,
}

#[derive(Deserialize)]
struct Endpoints {
    docker: ContextHost,
}

#[derive(Deserialize)]
struct ContextHost {
    #[serde(rename = "Host", default)]
    host: String,
}

impl Endpoint {
    /// Finds the endpoint. Blocks, because it reads files.
    pub(crate) fn find(settings: &DockerSettings, environment: &Environment) -> Result<Self> {
        let mut endpoint = if let Some(host) = &settings.host {
            Self {
                host: host.clone(),
                certificates: environment.certificates(),
            }
        } else if let Some(context) = &settings.context {
            from_context("context", context, environment)?
        } else if let Some(host) = &environment.host {
            Self {
                host: host.clone(),
                certificates: environment.certificates(),
            }
        } else if let Some(context) = environment
            .context
            .clone()
            .or_else(|| current_context(environment))
        {
            from_context("context", &context, environment)?
        } else {
            Self {
                host: DEFAULT.to_owned(),
                certificates: None,
            }
        };
        if settings.cert_path.is_some() {
            endpoint.certificates.clone_from(&settings.cert_path);
        }
        endpoint.check()?;
        Ok(endpoint)
    }

    fn check(&self) -> Result<()> {
        let message = if self.host.starts_with("unix://") || self.host.starts_with("tcp://") {
            return Ok(());
        } else if self.host.starts_with("ssh://") {
            format!(
                "the provider cannot connect to the Docker engine at `{}`, because it does not \
                 support SSH. Run Terraform on the engine's machine, or let the engine listen \
                 with TLS and set `host = \"tcp://HOST:2376\"` and `cert_path`",
                self.host
            )
        } else {
            format!(
                "`{}` is not the address of an engine: expected `unix:///PATH` or \
                 `tcp://HOST:PORT`",
                self.host
            )
        };
        Err(Error::Settings {
            setting: "host",
            message,
        })
    }

    /// Returns where ports are published.
    pub(crate) fn published_address(&self) -> Published {
        let authority = self
            .host
            .strip_prefix("tcp://")
            .and_then(|rest| rest.split(['/', '?']).next())
            .unwrap_or_default();
        let host = match authority
            .strip_prefix('[')
            .and_then(|rest| rest.split_once(']'))
        {
            Some((address, _)) => address,
            None => authority
                .rsplit_once(':')
                .map_or(authority, |(host, _)| host),
        };
        if host.is_empty() || is_loopback(host) {
            return Published {
                bound_to: "127.0.0.1".to_owned(),
                reachable_at: "127.0.0.1".to_owned(),
            };
        }
        // Docker forwards from IPv6 addresses of the host to containers that only have IPv4.
        let any = if host.parse::<Ipv6Addr>().is_ok() {
            "::"
        } else {
            "0.0.0.0"
        };
        Published {
            bound_to: any.to_owned(),
            reachable_at: host.to_owned(),
        }
    }
}

/// Address of published ports.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Published {
    /// Address of the Docker host that they are bound to.
    pub(crate) bound_to: String,
    /// Address at which Terraform reaches them. An IPv6 address has no brackets.
    pub(crate) reachable_at: String,
}

impl Published {
    /// Returns `HOST:PORT` for a port of the host.
    pub(crate) fn with_port(&self, port: u16) -> String {
        let host = &self.reachable_at;
        if host.contains(':') {
            format!("[{host}]:{port}")
        } else {
            format!("{host}:{port}")
        }
    }
}

fn is_loopback(host: &str) -> bool {
    host == "localhost"
        || host
            .parse::<IpAddr>()
            .is_ok_and(|address| address.is_loopback())
}

fn current_context(environment: &Environment) -> Option<String> {
    let text = std::fs::read(environment.config.as_ref()?.join("config.json")).ok()?;
    serde_json::from_slice::<Config>(&text)
        .ok()?
        .current_context
        .filter(|name| !name.is_empty())
}

/// Reads a context. The Docker CLI stores it in folders named after the SHA-256 of its name.
fn from_context(setting: &'static str, name: &str, environment: &Environment) -> Result<Endpoint> {
    if name == "default" {
        return Ok(Endpoint {
            host: environment
                .host
                .clone()
                .unwrap_or_else(|| DEFAULT.to_owned()),
            certificates: environment.certificates(),
        });
    }
    let invalid = |message: String| Error::Settings { setting, message };
    let config = environment.config.as_ref().ok_or_else(|| {
        invalid("the Docker CLI's folder is unknown, because HOME is not set".to_owned())
    })?;
    let id = naming::digest(name, DIGEST_LENGTH);
    let contexts = config.join("contexts");
    let path = contexts.join("meta").join(&id).join("meta.json");
    let text = std::fs::read(&path).map_err(|error| {
        invalid(format!(
            "context `{name}` does not exist (`{}`: {error}); `docker context ls` lists all \
             contexts",
            path.display()
        ))
    })?;
    let meta: Meta = serde_json::from_slice(&text).map_err(|error| {
        invalid(format!(
            "context `{name}` cannot be read from `{}`: {error}",
            path.display()
        ))
    })?;
    let certificates = contexts.join("tls").join(&id).join("docker");
    Ok(Endpoint {
        host: meta.endpoints.docker.host,
        certificates: certificates.is_dir().then_some(certificates),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn environment() -> (tempfile::TempDir, Environment) {
        let folder = tempfile::tempdir().unwrap();
        let config = folder.path().to_owned();
        (
            folder,
            Environment {
                config: Some(config),
                ..Environment::default()
            },
        )
    }

    fn add_context(environment: &Environment, name: &str, host: &str) -> PathBuf {
        let id = naming::digest(name, DIGEST_LENGTH);
        let contexts = environment.config.as_ref().unwrap().join("contexts");
        let meta = contexts.join("meta").join(&id);
        std::fs::create_dir_all(&meta).unwrap();
        let text = serde_json::json!({ "Name": name, "Metadata": {}, "Endpoints": { "docker": { "Host": host } } });
        std::fs::write(meta.join("meta.json"), text.to_string()).unwrap();
        contexts.join("tls").join(&id).join("docker")
    }

    #[test]
    fn follows_the_order_of_the_docker_cli() {
        let (_folder, mut environment) = environment();
        let find = |settings: &DockerSettings, environment: &Environment| {
            Endpoint::find(settings, environment).unwrap().host
        };
        let none = DockerSettings::default();
        assert_eq!(find(&none, &environment), DEFAULT);
        add_context(&environment, "desktop", "unix:///desktop.sock");
        add_context(&environment, "colima", "unix:///colima.sock");
        let config = environment.config.as_ref().unwrap().join("config.json");
        std::fs::write(config, r#"{"currentContext": "desktop", "auths": {}}"#).unwrap();
        assert_eq!(find(&none, &environment), "unix:///desktop.sock");
        environment.context = Some("colima".to_owned());
        assert_eq!(find(&none, &environment), "unix:///colima.sock");
        environment.host = Some("tcp://127.0.0.1:2375".to_owned());
        assert_eq!(find(&none, &environment), "tcp://127.0.0.1:2375");
        let context = DockerSettings {
            context: Some("desktop".to_owned()),
            ..DockerSettings::default()
        };
        assert_eq!(find(&context, &environment), "unix:///desktop.sock");
        let host = DockerSettings {
            host: Some("unix:///own.sock".to_owned()),
            ..context
        };
        assert_eq!(find(&host, &environment), "unix:///own.sock");
    }

    #[test]
    fn uses_certificates_of_a_context() {
        let (_folder, environment) = environment();
        let folder = add_context(&environment, "remote", "tcp://build.example.com:2376");
        std::fs::create_dir_all(&folder).unwrap();
        let settings = DockerSettings {
            context: Some("remote".to_owned()),
            ..DockerSettings::default()
        };
        let endpoint = Endpoint::find(&settings, &environment).unwrap();
        assert_eq!(endpoint.certificates, Some(folder));
        assert_eq!(
            endpoint.published_address(),
            Published {
                bound_to: "0.0.0.0".to_owned(),
                reachable_at: "build.example.com".to_owned()
            }
        );
    }

    #[test]
    fn the_default_context_uses_certificates_like_docker_host() {
        let (_folder, mut environment) = environment();
        environment.host = Some("tcp://build.example.com:2376".to_owned());
        let default = DockerSettings {
            context: Some("default".to_owned()),
            ..DockerSettings::default()
        };
        let certificates =
            |environment: &Environment| Endpoint::find(&default, environment).unwrap().certificates;
        assert_eq!(certificates(&environment), None);
        environment.tls_verify = true;
        assert_eq!(certificates(&environment), environment.config);
        environment.cert_path = Some(PathBuf::from("/certs"));
        assert_eq!(certificates(&environment), environment.cert_path);
    }

    #[test]
    fn refuses_invalid_addresses() {
        let (_folder, environment) = environment();
        let message = |host: &str| {
            let settings = DockerSettings {
                host: Some(host.to_owned()),
                ..DockerSettings::default()
            };
            Endpoint::find(&settings, &environment)
                .unwrap_err()
                .to_string()
        };
        insta::assert_snapshot!(message("ssh://me@build"), @r#"`host`: the provider cannot connect to the Docker engine at `ssh://me@build`, because it does not support SSH. Run Terraform on the engine's machine, or let the engine listen with TLS and set `host = "tcp://HOST:2376"` and `cert_path`"#);
        insta::assert_snapshot!(message("/var/run/docker.sock"), @"`host`: `/var/run/docker.sock` is not the address of an engine: expected `unix:///PATH` or `tcp://HOST:PORT`");
        let settings = DockerSettings {
            context: Some("gone".to_owned()),
            ..DockerSettings::default()
        };
        let message = Endpoint::find(&settings, &environment)
            .unwrap_err()
            .to_string();
        assert!(
            message.contains("context `gone` does not exist")
                && message.contains("docker context ls"),
            "{message}"
        );
    }

    #[test]
    fn published_ports_are_reached_at_the_engines_address() {
        let on = |host: &str| {
            Endpoint {
                host: host.to_owned(),
                certificates: None,
            }
            .published_address()
            .reachable_at
        };
        for local in [
            "unix:///var/run/docker.sock",
            "tcp://localhost:2375",
            "tcp://127.0.0.1:2375",
            "tcp://[::1]:2376",
        ] {
            assert_eq!(on(local), "127.0.0.1", "{local}");
        }
        assert_eq!(on("tcp://192.0.2.7:2376"), "192.0.2.7");
    }

    #[test]
    fn an_ipv6_address_gets_brackets_before_a_port() {
        for host in ["tcp://[2001:db8::7]:2376", "tcp://[2001:db8::7]"] {
            let published = Endpoint {
                host: host.to_owned(),
                certificates: None,
            }
            .published_address();
            assert_eq!(
                (published.bound_to.as_str(), published.reachable_at.as_str()),
                ("::", "2001:db8::7")
            );
            assert_eq!(published.with_port(20001), "[2001:db8::7]:20001");
        }
        let published = Endpoint {
            host: "tcp://192.0.2.7:2376".to_owned(),
            certificates: None,
        }
        .published_address();
        assert_eq!(published.with_port(20001), "192.0.2.7:20001");
    }
}
