//! The ephemeral resource `notes_draft`: a file that is deleted when it is closed. Its text makes
//! it misbehave: `hang` waits after the file is written, and `change` returns another text.

use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use tf_provider::{Diagnostic, Diagnostics, EphemeralResource, Lease, OpenResult, ReadContext};

use crate::Directory;
use crate::model::Draft;

#[derive(Serialize, Deserialize)]
pub(crate) struct Private {
    path: PathBuf,
    renewals: u64,
}

pub(crate) struct DraftResource;

/// Returns the lease after a number of renewals. Each is an hour longer than the previous one.
fn lease(path: PathBuf, renewals: u64) -> Lease<Private> {
    let renew_at = SystemTime::UNIX_EPOCH + Duration::from_hours(renewals + 1);
    Lease {
        renew_at: Some(renew_at),
        private: Private { path, renewals },
    }
}

fn io_error(summary: &str, error: &std::io::Error) -> Diagnostics {
    Diagnostic::error(summary)
        .detail(format!("{error}."))
        .into()
}

impl EphemeralResource for DraftResource {
    const NAME: &'static str = "draft";
    type ProviderData = Directory;
    type Model = Draft;
    type Private = Private;

    async fn open(&self, cx: &ReadContext<Directory>, mut config: Draft) -> OpenResult<Self> {
        let path = cx.provider_data.file(&config.name);
        let text = config.text.as_str().unwrap_or_default();
        tokio::fs::write(&path, text)
            .await
            .map_err(|error| io_error("Cannot write the draft", &error))?;
        match text {
            "hang" => std::future::pending::<()>().await,
            "change" => config.text = "changed".into(),
            _ => {}
        }
        config.path = path.display().to_string().into();
        Ok((config, lease(path, 0)))
    }

    async fn renew(
        &self,
        cx: &ReadContext<Directory>,
        private: Private,
    ) -> Result<Lease<Private>, Diagnostics> {
        tokio::fs::metadata(&private.path)
            .await
            .map_err(|error| io_error("Cannot renew the draft", &error))?;
        cx.warn(Diagnostic::warning("The draft is old"));
        Ok(lease(private.path, private.renewals + 1))
    }

    async fn close(
        &self,
        _cx: &ReadContext<Directory>,
        private: Private,
    ) -> Result<(), Diagnostics> {
        tokio::fs::remove_file(&private.path)
            .await
            .map_err(|error| io_error("Cannot delete the draft", &error))
    }
}
