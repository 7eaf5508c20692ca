//! A complete provider. It manages text files in a directory.

use std::io;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;

use tf_provider::{
    ApplyContext, BasicResource, ConfigureContext, DataSource, Diagnostic, Diagnostics,
    EphemeralResource, ErasedDataSource, ErasedEphemeralResource, ErasedResource, Lease, Model,
    OpenResult, OrDiagnostic, Provider, ReadContext, Timeouts, Value, path,
};
use tokio::fs;

/// Manages text files in a directory.
#[derive(Model, Clone, Debug, PartialEq)]
struct Config {
    /// Path of an existing directory.
    #[attr(required)]
    directory: Value<String>,
}

/// What all resources and data sources share. Usually an API client.
struct Directory(PathBuf);

struct Files;

impl Provider for Files {
    const NAME: &'static str = "files";
    const ISSUES_URL: Option<&'static str> =
        Some("https://github.com/example/terraform-provider-files/issues");
    type Config = Config;
    type ProviderData = Directory;

    async fn configure(
        &self,
        _cx: &ConfigureContext,
        config: Config,
    ) -> Result<Arc<Directory>, Diagnostics> {
        let Value::Known(directory) = config.directory else {
            return Err(Diagnostic::error("`directory` is not known until apply")
                .detail(
                    "The provider needs it to read the files. Apply the resources that it \
                     depends on first, with `-target`.",
                )
                .at(path!("directory"))
                .into());
        };
        Ok(Arc::new(Directory(directory.into())))
    }

    fn resources() -> Vec<Box<dyn ErasedResource<Directory>>> {
        vec![tf_provider::resource(FileResource)]
    }

    fn data_sources() -> Vec<Box<dyn ErasedDataSource<Directory>>> {
        vec![tf_provider::data_source(ListDataSource)]
    }

    fn ephemeral_resources() -> Vec<Box<dyn ErasedEphemeralResource<Directory>>> {
        vec![tf_provider::ephemeral_resource(SecretResource)]
    }
}

/// A text file.
#[derive(Model, Clone, Debug, PartialEq)]
struct File {
    /// Name of the file.
    #[attr(required, requires_replace, validate = validate_name)]
    name: Value<String>,
    /// Content of the file.
    #[attr(default = "")]
    content: Value<String>,
    /// Size of the file in bytes.
    #[attr(computed)]
    size: Value<usize>,
    /// Timeouts of the resource's operations.
    #[block]
    timeouts: Value<Timeouts>,
}

fn validate_name(name: &str) -> Result<(), String> {
    if name.contains('/') {
        Err(format!(
            "`{name}` contains a slash. Use a file name without a directory."
        ))
    } else {
        Ok(())
    }
}

struct FileResource;

impl BasicResource for FileResource {
    const NAME: &'static str = "file";
    type ProviderData = Directory;
    type Model = File;

    async fn create(&self, cx: &ApplyContext<Self>, plan: File) -> Result<File, Diagnostics> {
        let file_path = cx.provider_data.path_of(&plan.name)?;
        if fs::try_exists(&file_path).await? {
            return Err(Diagnostic::error("The file already exists")
                .detail(format!(
                    "Choose a different `name`, or delete `{}`.",
                    file_path.display()
                ))
                .at(path!("name"))
                .into());
        }
        cx.provider_data.write(plan).await
    }

    async fn read(
        &self,
        cx: &ReadContext<Directory>,
        mut state: File,
    ) -> Result<Option<File>, Diagnostics> {
        let content = match fs::read_to_string(cx.provider_data.path_of(&state.name)?).await {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            result => result.or_diagnostic("Cannot read the file")?,
        };
        state.size = content.len().into();
        state.content = content.into();
        Ok(Some(state))
    }

    async fn update(
        &self,
        cx: &ApplyContext<Self>,
        _prior: File,
        plan: File,
    ) -> Result<File, Diagnostics> {
        cx.provider_data.write(plan).await
    }

    async fn delete(&self, cx: &ApplyContext<Self>, prior: File) -> Result<(), Diagnostics> {
        match fs::remove_file(cx.provider_data.path_of(&prior.name)?).await {
            // A file that is already gone counts as deleted.
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            result => Ok(result.or_diagnostic("Cannot delete the file")?),
        }
    }
}

impl Directory {
    fn path_of(&self, name: &Value<String>) -> Result<PathBuf, Diagnostic> {
        Ok(self.0.join(name.require("name")?))
    }

    async fn write(&self, mut file: File) -> Result<File, Diagnostics> {
        let content = file.content.require("content")?;
        fs::write(self.path_of(&file.name)?, content)
            .await
            .or_diagnostic("Cannot write the file")?;
        file.size = content.len().into();
        Ok(file)
    }
}

/// Lists the files in the directory.
#[derive(Model, Clone, Debug, PartialEq)]
struct List {
    /// Names of the files, sorted.
    #[attr(computed)]
    names: Value<Vec<Value<String>>>,
}

struct ListDataSource;

impl DataSource for ListDataSource {
    const NAME: &'static str = "list";
    type ProviderData = Directory;
    type Model = List;

    async fn read(
        &self,
        cx: &ReadContext<Directory>,
        mut config: List,
    ) -> Result<List, Diagnostics> {
        let mut entries = fs::read_dir(&cx.provider_data.0)
            .await
            .or_diagnostic("Cannot list the directory")?;
        let mut names = Vec::new();
        while let Some(entry) = entries.next_entry().await? {
            names.push(Value::Known(
                entry.file_name().to_string_lossy().into_owned(),
            ));
        }
        names.sort();
        config.names = names.into();
        Ok(config)
    }
}

/// Reads a file without storing its content in the state.
#[derive(Model, Clone, Debug, PartialEq)]
struct Secret {
    /// Name of the file.
    #[attr(required, validate = validate_name)]
    name: Value<String>,
    /// Content of the file.
    #[attr(computed, sensitive)]
    content: Value<String>,
}

struct SecretResource;

impl EphemeralResource for SecretResource {
    const NAME: &'static str = "secret";
    type ProviderData = Directory;
    type Model = Secret;
    type Private = ();

    async fn open(&self, cx: &ReadContext<Directory>, mut config: Secret) -> OpenResult<Self> {
        let content = fs::read_to_string(cx.provider_data.path_of(&config.name)?)
            .await
            .or_diagnostic("Cannot read the secret")?;
        config.content = content.into();
        Ok((config, Lease::default()))
    }
}

#[tokio::main]
async fn main() -> ExitCode {
    tf_provider::serve(Files).await
}
