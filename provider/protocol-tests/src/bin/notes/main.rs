//! The provider that the tests start. It keeps notes in a directory, and misbehaves on request: see
//! `note.rs`.

#![expect(
    clippy::unused_async_trait_impl,
    reason = "it has no backend to wait for, but must use `async fn` as real providers do"
)]

mod draft;
mod model;
mod note;

use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;

use tf_provider::{
    ConfigureContext, DataSource, Diagnostic, Diagnostics, ErasedDataSource,
    ErasedEphemeralResource, ErasedResource, Provider, ReadContext, Value, path,
};

use draft::DraftResource;
use model::{Config, Count};
use note::NoteResource;

pub(crate) struct Directory(PathBuf);

impl Directory {
    fn file(&self, name: &Value<String>) -> PathBuf {
        self.0.join(name.as_str().unwrap_or_default())
    }
}

struct Notes;

impl Provider for Notes {
    const NAME: &'static str = "notes";
    const ISSUES_URL: Option<&'static str> = Some("https://example.com/issues");
    const LOG_TARGETS: &'static [&'static str] = &["notes"];
    const DESTROYS_DESPITE_ERRORS: bool = true;
    type Config = Config;
    type ProviderData = Directory;

    async fn configure(
        &self,
        _cx: &ConfigureContext,
        config: Config,
    ) -> Result<Arc<Directory>, Diagnostics> {
        if config.directory.is_unknown() {
            return Err(Diagnostic::error("`directory` is not known until apply")
                .detail("Apply the resources that it depends on first.")
                .at(path!("directory"))
                .into());
        }
        let directory = config.directory.into_known().unwrap_or_default();
        tracing::info!(%directory, "configured");
        Ok(Arc::new(Directory(directory.into())))
    }

    fn resources() -> Vec<Box<dyn ErasedResource<Directory>>> {
        vec![tf_provider::resource(NoteResource)]
    }

    fn data_sources() -> Vec<Box<dyn ErasedDataSource<Directory>>> {
        vec![tf_provider::data_source(CountDataSource)]
    }

    fn ephemeral_resources() -> Vec<Box<dyn ErasedEphemeralResource<Directory>>> {
        vec![tf_provider::ephemeral_resource(DraftResource)]
    }
}

/// The same provider with the framework's defaults.
struct WithDefaults;

impl Provider for WithDefaults {
    const NAME: &'static str = Notes::NAME;
    type Config = Config;
    type ProviderData = Directory;

    async fn configure(
        &self,
        cx: &ConfigureContext,
        config: Config,
    ) -> Result<Arc<Directory>, Diagnostics> {
        Notes.configure(cx, config).await
    }

    fn resources() -> Vec<Box<dyn ErasedResource<Directory>>> {
        Notes::resources()
    }
}

struct CountDataSource;

impl DataSource for CountDataSource {
    const NAME: &'static str = "count";
    type ProviderData = Directory;
    type Model = Count;

    async fn read(
        &self,
        cx: &ReadContext<Directory>,
        mut config: Count,
    ) -> Result<Count, Diagnostics> {
        let cannot_list = |error: std::io::Error| {
            Diagnostic::error("Cannot list the notes").detail(format!("{error}."))
        };
        let mut entries = tokio::fs::read_dir(&cx.provider_data.0)
            .await
            .map_err(cannot_list)?;
        let mut number = 0;
        while let Some(entry) = entries.next_entry().await.map_err(cannot_list)? {
            let prefix = config.prefix.as_str().unwrap_or_default();
            number += i64::from(entry.file_name().to_string_lossy().starts_with(prefix));
        }
        config.number = number.into();
        Ok(config)
    }
}

#[tokio::main]
async fn main() -> ExitCode {
    if std::env::var_os("NOTES_WITH_DEFAULTS").is_some() {
        return tf_provider::serve(WithDefaults).await;
    }
    tf_provider::serve(Notes).await
}
