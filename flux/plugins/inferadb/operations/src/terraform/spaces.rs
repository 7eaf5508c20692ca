//! Terraform's backend `s3` on DigitalOcean's Spaces.

use inferadb_environment::Backend;
use inferadb_terminal::PAGES;
use inferadb_terminal::error::{Error, Result};

use super::Terraform;
use crate::provider::{HomeRegion, Provider};

/// The backend only reads credentials under AWS' names.
const CREDENTIALS: [(&str, &str); 2] = [
    ("SPACES_ACCESS_KEY_ID", "AWS_ACCESS_KEY_ID"),
    ("SPACES_SECRET_ACCESS_KEY", "AWS_SECRET_ACCESS_KEY"),
];
/// What the user may have set for AWS. It would replace the key, or be sent with it.
const CLEARED: [&str; 3] = ["AWS_DEFAULT_PROFILE", "AWS_PROFILE", "AWS_SESSION_TOKEN"];

/// A state in Spaces.
pub(super) struct Spaces {
    backend: Backend,
    provider: Provider,
}

impl Terraform {
    /// Gives the backend the key and the endpoint that the provider uses.
    pub(crate) fn with_spaces_backend(mut self, backend: Backend, provider: &Provider) -> Self {
        for (ours, theirs) in CREDENTIALS {
            let value = std::env::var_os(ours).unwrap_or_default();
            self.variables.push((theirs.into(), value));
        }
        self.variables
            .extend(CLEARED.map(|name| (name.into(), "".into())));
        let provider = provider.clone();
        self.spaces = Some(Spaces { backend, provider });
        self
    }

    /// Keeps a copy of a state in Spaces. The buckets of other homes keep versions themselves.
    pub(super) async fn copy_state(&self) -> Result<()> {
        let Some(Spaces { backend, provider }) = &self.spaces else {
            return Ok(());
        };
        let home = HomeRegion::new(provider, backend.home, &backend.region);
        let copied = home.copy_state(&backend.bucket, &backend.key).await;
        copied.map_err(|error| error.context("cannot keep a copy of the state"))
    }

    /// Returns what a person must put before a command of Terraform.
    pub(super) fn backend_variables(&self) -> String {
        let assign = |(ours, theirs)| format!("{theirs}=${ours} ");
        let needed = self.spaces.as_ref().map(|_| CREDENTIALS.map(assign));
        needed.unwrap_or_default().concat()
    }

    /// Returns the options of `init` for the backend.
    pub(super) fn backend_options(&self) -> Result<Vec<String>> {
        let Some(Spaces { backend, .. }) = &self.spaces else {
            return Ok(Vec::new());
        };
        let variable = |name| std::env::var(name).ok().filter(|value| !value.is_empty());
        // The backend would look for credentials of AWS instead.
        if let Some((name, _)) = CREDENTIALS.iter().find(|(it, _)| variable(*it).is_none()) {
            return Err(
                Error::new("Terraform's state needs a Spaces key").next(format!(
                    "Set `{name}`, as {PAGES}/docs/deploy/cluster-on-digitalocean.md describes."
                )),
            );
        }
        let endpoint = variable("SPACES_ENDPOINT_URL").map(|template| {
            let url = template
                .replace(' ', "")
                .replace("{{.Region}}", &backend.region);
            format!(
                "-backend-config=endpoints={{s3={}}}",
                serde_json::json!(url)
            )
        });
        Ok(Vec::from_iter(endpoint))
    }
}
