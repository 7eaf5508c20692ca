//! What `flux inferadb` asks the provider's binary, which has the clouds' SDKs.
//!
//! The plugin starts the provider with [`ARGUMENTS`], and writes one [`Message`] to its standard
//! input. The provider prints one [`Reply`], which has the answer or the problems. Both are JSON.
//! If the provider has another version, it does nothing, and exits with [`MISMATCH_EXIT_CODE`].
//!
//! To add a request, declare it with its answer in one of the modules. The provider then does not
//! compile until it answers.

pub mod account;
pub mod cluster;
mod disruption;
pub mod general;
pub mod home;
pub mod project;
mod reply;
mod request;
mod secret_text;
pub mod secrets;

use std::time::Duration;

use clouds::CloudRegion;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

pub use disruption::{Disruption, MAX_DISRUPTION, PLUGIN_FOLLOWS_FLUX, PREVIEW_DESTROY};
pub use reply::{Outcome, Problem, ProblemKind, Reply};
pub use request::Request;
pub use secret_text::{NewKey, SecretText};

/// The provider's hidden command.
pub const COMMAND: &str = "plugin-request";
/// The version of both programs.
pub const VERSION: &str = env!("CARGO_PKG_VERSION");
/// All arguments of the provider. Other users can read them, so they have no part of a request.
pub const ARGUMENTS: [&str; 2] = [COMMAND, VERSION];
/// The exit code for another version, or an unknown request. An unknown command has the same one.
pub const MISMATCH_EXIT_CODE: u8 = 2;
/// The target of the provider's log lines that the plugin shows during an apply.
pub const PROGRESS_TARGET: &str = "terraform_provider_inferadb::progress";
/// The target of the provider's log lines that say what blocks an apply. The plugin shows them as
/// warnings.
pub const BLOCKER_TARGET: &str = "terraform_provider_inferadb::blocker";

/// A request with its target. `Debug` shows no secret.
#[derive(Debug, Deserialize, Serialize)]
pub enum Message {
    /// About an account, seen from one cloud region.
    Account(CloudRegion, account::AccountRequest),
    /// About the `inferadb_cluster` with this `id`.
    Cluster(String, cluster::ClusterRequest),
    /// Without a target.
    General((), general::GeneralRequest),
    /// About one region of a home.
    Home(CloudRegion, home::HomeRequest),
    /// About a project on Google Cloud. Any region gives the same answers.
    Project(CloudRegion, project::ProjectRequest),
    /// About the secret store of a cloud region.
    Secrets(CloudRegion, secrets::SecretsRequest),
}

impl Message {
    /// Returns the provider's standard input. Fails if a path is not UTF-8.
    pub fn encode(&self) -> serde_json::Result<Zeroizing<String>> {
        serde_json::to_string(self).map(Zeroizing::new)
    }

    /// Returns `None` if the plugin has another version, or if any part is not understood. The
    /// parser's message could quote a secret.
    pub fn decode(plugin_version: &str, input: &str) -> Option<Self> {
        if plugin_version != VERSION {
            return None;
        }
        serde_json::from_str(input).ok()
    }

    /// Returns when the provider gives up.
    pub const fn timeout(&self) -> Duration {
        match self {
            // A month of backups has over 100,000 objects.
            Self::Account(_, account::AccountRequest::DeleteKeptBackups(_))
            | Self::Home(_, home::HomeRequest::DeleteBucket(_)) => Duration::from_hours(1),
            _ => Duration::from_mins(2),
        }
    }
}

#[cfg(test)]
mod tests {
    use clouds::ProviderType;

    use super::secrets::{CreateSecret, GetSecret};
    use super::*;

    fn message() -> Message {
        let request = CreateSecret {
            name: "engine".to_owned(),
            regions: Vec::new(),
            value: "planted".to_owned().into(),
        };
        request.to(CloudRegion::named(ProviderType::Aws, "us-east-1").unwrap())
    }

    #[test]
    fn refuses_the_requests_of_another_build() {
        let input = message().encode().unwrap();
        assert!(Message::decode(VERSION, &input).is_some());
        assert!(Message::decode("0.0.1", &input).is_none());
        for (known, unknown) in [
            ("CreateSecret", "ShredSecret"),
            (r#""name""#, r#""dry_run":true,"name""#),
        ] {
            assert!(Message::decode(VERSION, &input.replace(known, unknown)).is_none());
        }
    }

    #[test]
    fn logs_show_no_secret() {
        let line = format!("{:?}", message());
        assert!(
            line.contains("engine") && !line.contains("planted"),
            "{line}"
        );
    }

    #[test]
    fn silence_is_not_a_missing_secret() {
        let request = GetSecret {
            name: "engine".to_owned(),
        };
        let output = request.reply(None).into_output().unwrap();
        assert!(matches!(GetSecret::read_reply(&output), Some(Ok(None))));
        for output in ["", "null", "{}"] {
            assert!(GetSecret::read_reply(output).is_none());
        }
    }
}
