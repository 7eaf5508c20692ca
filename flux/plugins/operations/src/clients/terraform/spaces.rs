//! Terraform's backend `s3` on DigitalOcean's Spaces.

use std::path::PathBuf;

use clouds::digitalocean::StoredKey;
use inferadb_environment::Backend;
use inferadb_terminal::PAGES;
use inferadb_terminal::error::{Error, Result};

use super::Terraform;
use crate::clients::provider::{HomeRegion, Provider};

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
    /// The file with the key, unless variables have it.
    key_file: Option<PathBuf>,
}

impl Terraform {
    /// Gives the backend the key and the endpoint that the provider uses.
    /// `stored` is a team with its key.
    pub(crate) fn with_spaces_backend(
        mut self,
        backend: Backend,
        provider: &Provider,
        stored: Option<(&str, &StoredKey)>,
    ) -> Self {
        let values = match stored {
            Some((_, key)) => [&key.id, &*key.secret].map(Into::into),
            None => CREDENTIALS.map(|(ours, _)| std::env::var_os(ours).unwrap_or_default()),
        };
        for ((_, theirs), value) in CREDENTIALS.into_iter().zip(values) {
            self.variables.push((theirs.into(), value));
        }
        self.variables
            .extend(CLEARED.map(|name| (name.into(), "".into())));
        self.spaces = Some(Spaces {
            backend,
            provider: provider.clone(),
            key_file: stored.and_then(|(team, _)| StoredKey::file(team)),
        });
        self
    }

    /// Keeps a copy of a state in Spaces. The buckets of other homes keep versions themselves.
    pub(super) async fn copy_state(&self) -> Result<()> {
        let Some(Spaces {
            backend, provider, ..
        }) = &self.spaces
        else {
            return Ok(());
        };
        let home = HomeRegion::new(provider, backend.home, &backend.region);
        let copied = home.copy_state(&backend.bucket, &backend.key).await;
        copied.map_err(|error| error.context("cannot keep a copy of the state"))
    }

    /// Returns what a person must put before a command of Terraform.
    pub(super) fn backend_variables(&self) -> String {
        let assign = |(ours, theirs)| format!("{theirs}=${ours} ");
        let Some(spaces) = &self.spaces else {
            return String::new();
        };
        let file = spaces.key_file.as_ref();
        let source = file.map(|file| format!(". '{}' && ", file.display()));
        source.unwrap_or_default() + &CREDENTIALS.map(assign).concat()
    }

    /// Returns the options of `init` for the backend.
    pub(super) fn backend_options(&self) -> Result<Vec<String>> {
        let Some(Spaces {
            backend, key_file, ..
        }) = &self.spaces
        else {
            return Ok(Vec::new());
        };
        let variable = |name| std::env::var(name).ok().filter(|value| !value.is_empty());
        // The backend would look for credentials of AWS instead.
        if key_file.is_none()
            && let Some((name, _)) = CREDENTIALS.iter().find(|(it, _)| variable(*it).is_none())
        {
            return Err(
                Error::new("Terraform's state needs a Spaces key").next(format!(
                    "Set `{name}`, as {PAGES}/docs/deploy/cluster-on-digitalocean.md describes. \
                     Or let `flux inferadb bootstrap` create a key, on a terminal."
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
