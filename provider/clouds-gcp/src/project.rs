//! The number of the project, and the HMAC keys of its service accounts.

use std::time::Duration;

use bytes::Bytes;
use clouds::poll::Poll;
use clouds::{Error, ProjectApi, Result};
use clouds_macros::async_trait;
use http::Method;
use serde_json::json;
use zeroize::Zeroizing;

use crate::client::Gcp;
use crate::failure::if_exists;
use crate::rest::{Request, text};

fn keys<'a>(cloud: &'a Gcp, operation: &'static str, method: Method) -> Request<'a> {
    let path = format!("projects/{}/hmacKeys", cloud.project());
    cloud.storage.request(operation, method, &path)
}

fn email(cloud: &Gcp, account: &str) -> String {
    format!("{account}@{}.iam.gserviceaccount.com", cloud.project())
}

/// Adds the next step to the error of an organization policy that forbids keys. Organizations that
/// were created since May 2024 have it by default.
fn explain_policy(error: Error) -> Error {
    match error {
        Error::Failed {
            operation,
            object,
            message,
        } if message.contains("disableServiceAccountKeyCreation") => Error::Failed {
            operation,
            object,
            message: format!(
                "{message}. FoundationDB needs an HMAC key for its backups. Exempt the project \
                 from this organization policy, as \
                 https://github.com/inferadb/deploy/blob/main/docs/deploy/inferadb-on-gcp.md \
                 describes"
            ),
        },
        other => other,
    }
}

#[async_trait]
impl ProjectApi for Gcp {
    async fn number(&self) -> Result<String> {
        self.project_number().await.map(str::to_owned)
    }

    async fn hmac_keys(&self, account: &str) -> Result<Vec<String>> {
        let request = keys(self, "storage.hmacKeys.list", Method::GET)
            .query("serviceAccountEmail", &email(self, account));
        let all = if_exists(request.pages("items").await)?.unwrap_or_default();
        let active = all.iter().filter(|key| key["state"] == "ACTIVE");
        Ok(active.map(|key| text(&key["accessId"])).collect())
    }

    /// Cloud Storage learns of a new service account with a delay.
    async fn create_hmac_key(&self, account: &str) -> Result<(String, Zeroizing<String>)> {
        let request = keys(self, "storage.hmacKeys.create", Method::POST)
            .query("serviceAccountEmail", &email(self, account))
            .body(Bytes::new());
        let mut poll = Poll::new(Duration::from_mins(1), Duration::from_secs(5));
        let key = loop {
            let created = request.clone().send().await;
            if !matches!(created, Err(Error::NotFound { .. })) || !poll.pause().await {
                break created.map_err(explain_policy)?;
            }
        };
        let secret = Zeroizing::new(text(&key["secret"]));
        Ok((text(&key["metadata"]["accessId"]), secret))
    }

    /// Only an inactive key can be deleted.
    async fn delete_hmac_key(&self, id: &str) -> Result<()> {
        let deactivate = keys(self, "storage.hmacKeys.update", Method::PUT)
            .segment(id)
            .json(&json!({ "state": "INACTIVE" }));
        // The deactivation fails for a key that is already inactive, so its error counts only if
        // the deletion fails too.
        let deactivated = if_exists(deactivate.send().await);
        let delete = keys(self, "storage.hmacKeys.delete", Method::DELETE).segment(id);
        match if_exists(delete.send().await) {
            Ok(_) => Ok(()),
            Err(error) => deactivated.and(Err(error)),
        }
    }
}
