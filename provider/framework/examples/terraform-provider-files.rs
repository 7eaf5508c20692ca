//! A complete provider. It manages text files in a directory.

use std::io;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use tf_provider::{
    ApplyContext, ConfigureContext, DataSource, DefaultTimeouts, Diagnostic, Diagnostics,
    EphemeralResource, ErasedDataSource, ErasedEphemeralResource, ErasedResource, Lease, Model,
    OpenResult, PlanContext, Provider, ReadContext, ReadResult, Resource, Timeouts, Value, path,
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
    size: Value<i64>,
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

impl Resource for FileResource {
    const NAME: &'static str = "file";
    const TIMEOUTS: DefaultTimeouts = DefaultTimeouts::all(Duration::from_mins(1));
    type ProviderData = Directory;
    type Model = File;
    // This resource needs no private data, neither in the state nor in plans.
    type Private = ();
    type PlannedPrivate = ();

    fn timeouts(model: &File) -> &Value<Timeouts> {
        &model.timeouts
    }

    async fn plan_update(
        &self,
        _cx: &PlanContext<Directory>,
        _private: Option<&()>,
        prior: &File,
        _config: &File,
        plan: &mut File,
    ) -> Result<(), Diagnostics> {
        if plan.content != prior.content {
            plan.size = Value::unknown();
        }
        Ok(())
    }

    async fn create(
        &self,
        cx: &ApplyContext<Self>,
        _planned_private: (),
        plan: File,
    ) -> Result<(File, ()), Diagnostics> {
        let file_path = cx.provider_data.path_of(&plan);
        if fs::try_exists(&file_path).await.unwrap_or(false) {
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
        _private: Option<()>,
        mut state: File,
    ) -> ReadResult<Self> {
        let file_path = cx.provider_data.path_of(&state);
        match fs::read_to_string(&file_path).await {
            Ok(content) => {
                state.size = size(&content);
                state.content = content.into();
                Ok(Some((state, Some(()))))
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(io_error("Cannot read the file", &error).into()),
        }
    }

    async fn update(
        &self,
        cx: &ApplyContext<Self>,
        _private: Option<()>,
        _planned_private: (),
        _prior: File,
        plan: File,
    ) -> Result<(File, ()), Diagnostics> {
        cx.provider_data.write(plan).await
    }

    async fn delete(
        &self,
        cx: &ApplyContext<Self>,
        _private: Option<()>,
        _planned_private: (),
        prior: File,
    ) -> Result<(), Diagnostics> {
        let file_path = cx.provider_data.path_of(&prior);
        match fs::remove_file(&file_path).await {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                Err(io_error("Cannot delete the file", &error).into())
            }
            // A file that is already gone counts as deleted.
            _ => Ok(()),
        }
    }
}

impl Directory {
    fn path_of(&self, file: &File) -> PathBuf {
        self.0.join(file.name.as_str().unwrap_or_default())
    }

    async fn write(&self, mut file: File) -> Result<(File, ()), Diagnostics> {
        let content = file.content.as_str().unwrap_or_default();
        fs::write(self.path_of(&file), content)
            .await
            .map_err(|error| io_error("Cannot write the file", &error))?;
        file.size = size(content);
        Ok((file, ()))
    }
}

fn size(content: &str) -> Value<i64> {
    i64::try_from(content.len()).ok().into()
}

fn io_error(summary: &str, error: &io::Error) -> Diagnostic {
    Diagnostic::error(summary).detail(format!("{error}."))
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
        let cannot_list = |error: io::Error| io_error("Cannot list the directory", &error);
        let mut entries = fs::read_dir(&cx.provider_data.0)
            .await
            .map_err(cannot_list)?;
        let mut names = Vec::new();
        while let Some(entry) = entries.next_entry().await.map_err(cannot_list)? {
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
        let file_path = cx
            .provider_data
            .0
            .join(config.name.as_str().unwrap_or_default());
        let content = fs::read_to_string(file_path)
            .await
            .map_err(|error| io_error("Cannot read the secret", &error).at(path!("name")))?;
        config.content = content.into();
        Ok((config, Lease::default()))
    }
}

#[tokio::main]
async fn main() -> ExitCode {
    tf_provider::serve(Files).await
}
