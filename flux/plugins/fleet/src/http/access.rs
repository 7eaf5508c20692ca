//! What the user grants to the URLs of a repository.

use reqwest::Url;

/// The mirrors, and the servers that may have private addresses.
#[derive(Clone)]
pub(crate) struct Access {
    /// Each has the format `PREFIX=REPLACEMENT`.
    pub(super) mirrors: Vec<String>,
    /// Each has the format `HOST` or `HOST:PORT`.
    pub(super) allowed_hosts: Vec<String>,
}

impl Access {
    /// Adds what the environment has to the values of the options.
    pub(crate) fn new(mirrors: &[String], allowed_hosts: &[String]) -> Self {
        let with_variable = |options: &[String], variable: &str| -> Vec<String> {
            let more = std::env::var(variable).unwrap_or_default();
            let all = options.iter().map(String::as_str).chain(more.split(','));
            all.filter(|one| !one.is_empty())
                .map(str::to_owned)
                .collect()
        };
        Access {
            mirrors: with_variable(mirrors, "FLUX_INFERADB_MIRRORS"),
            allowed_hosts: with_variable(allowed_hosts, "FLUX_INFERADB_ALLOWED_HOSTS"),
        }
    }

    /// Allows the host and port of a URL.
    pub(crate) fn allow(&mut self, url: &Url) {
        self.allowed_hosts.push(host_and_port(url));
    }

    pub(crate) fn allows(&self, url: &Url) -> bool {
        is_among(url, &self.allowed_hosts)
    }
}

/// Whether a URL has one of the hosts, each of which can have a port.
pub(super) fn is_among(url: &Url, hosts: &[String]) -> bool {
    let names = [url.host_str().unwrap_or_default(), &host_and_port(url)];
    let is_named = |host: &String| names.iter().any(|name| host.eq_ignore_ascii_case(name));
    hosts.iter().any(is_named)
}

fn host_and_port(url: &Url) -> String {
    let host = url.host_str().unwrap_or_default();
    format!("{host}:{}", url.port_or_known_default().unwrap_or_default())
}
