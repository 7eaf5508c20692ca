//! Errors. A message names the problem, and then the next step as a sentence of its own.

use std::path::PathBuf;

use inferadb_go_compat::envsubst::EnvsubstError;
use inferadb_go_compat::yaml::YamlError;
use inferadb_terminal::process::ProcessError;

use crate::kubernetes::object::ObjectId;
use crate::secrets::placeholder::PLACEHOLDER;

/// Why a command, or the build of a Kustomization or Helm release, failed.
#[expect(missing_docs, reason = "each variant has its message")]
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("cannot read `{}`: {source}", .path.display())]
    Read {
        path: PathBuf,
        source: std::io::Error,
    },
    #[error("cannot write `{}`: {source}", .path.display())]
    Write {
        path: PathBuf,
        source: std::io::Error,
    },
    #[error("{path}:{line}: invalid YAML: {message}", line = .source.line, message = .source.message)]
    Yaml { path: String, source: YamlError },
    /// A kustomization.yaml refers to a missing file or folder.
    #[error("{path}:{line}: `{reference}` does not exist. Correct the path, or add the file.")]
    NoFile {
        path: String,
        line: usize,
        reference: String,
    },
    /// A kustomization.yaml refers to a file that is in the repository, but not in the artifact.
    #[error(
        "{path}:{line}: `{reference}` is excluded from the source by `.sourceignore`, \
         `spec.ignore` or the default patterns of Flux. Include it with a `!` pattern in \
         `.sourceignore`."
    )]
    IgnoredFile {
        path: String,
        line: usize,
        reference: String,
    },
    #[error(
        "{path}:{line}: `{reference}` is outside of the source, where Flux cannot read it. Copy \
         it into the repository, and use a relative path."
    )]
    Outside {
        path: String,
        line: usize,
        reference: String,
    },
    /// A FluxInstance, or the Kustomization of `flux bootstrap`, syncs another folder than its own.
    #[error(
        "{path}:{line}: the cluster syncs `{synced}` instead of its own folder. Set the path to \
         `{folder}`."
    )]
    OtherFolder {
        path: String,
        line: usize,
        synced: String,
        folder: String,
    },
    /// A cluster syncs a path that only exists below a folder, which may be a repository of its
    /// own.
    #[error(
        "{path}:{line}: the cluster syncs `{synced}`, which exists only in `{root}`. If that folder \
         is the root of the repository that Flux syncs, pass `--repo {root}`. Otherwise, put \
         `{root}/` before the path."
    )]
    OtherRoot {
        path: String,
        line: usize,
        synced: String,
        root: String,
    },
    /// A cluster syncs a path that does not exist, and its own folder is unknown.
    #[error(
        "{path}:{line}: the cluster syncs `{synced}`, which does not exist in the repository. \
         Correct the path."
    )]
    NoSyncedFolder {
        path: String,
        line: usize,
        synced: String,
    },
    #[error("{0}: {1}.")]
    Encoding(String, user_files::NotText),
    /// An invalid argument, or another error with a complete message.
    #[error("{0}")]
    Usage(String),
    #[error("unknown cluster `{name}`. Available: {known}.")]
    UnknownCluster { name: String, known: String },
    #[error(transparent)]
    Process(#[from] ProcessError),
    #[error("cannot download {url}: {why}")]
    Download { url: String, why: String },
    /// A server has answered, and does not have the version that a manifest asks for.
    #[error("{0}")]
    Absent(String),
    #[error("cannot download {url}: HTTP {status}. {advice}", advice = status_advice(*.status))]
    HttpStatus { url: String, status: u16 },
    #[error("cannot reach {url}: {why}. Check the network and HTTPS_PROXY, or use `--mirror`.")]
    Unreachable { url: String, why: String },
    #[error("kustomize build failed: {0}")]
    Kustomize(String),
    /// The same, if the cause can be located.
    #[error("{path}:{line}: kustomize build failed: {message}")]
    KustomizeAt {
        path: String,
        line: usize,
        message: String,
    },
    #[error(
        "path `{path}` does not exist in {source_name}. Set `spec.path` relative to the root of \
         the source, and check that neither `.sourceignore` nor `spec.ignore` excludes the \
         folder."
    )]
    NoPath { path: String, source_name: String },
    /// A path is in the repository, but not in the artifact.
    #[error(
        "`{0}` is not in the artifact of the source. Add its folder to the source's \
         `sparseCheckout`."
    )]
    Sparse(String),
    #[error(
        "`{0}` is a symbolic link, which Flux leaves out of the artifact. Replace it with a copy, \
         or refer to its target."
    )]
    Link(String),
    /// A path is in a source that another one includes, and that is not available.
    #[error(
        "its source includes {source_name} at `{path}`, which is not downloaded. Pass \
         `--download`, or a local folder with `--source {source_name}=DIR`."
    )]
    Included { path: String, source_name: String },
    /// Source-controller cannot create the artifact.
    #[error("its source fails: {0}")]
    Source(String),
    /// A field of a Kustomization or kustomization.yaml has the wrong type.
    #[error("{path}: `{field}` has the wrong type. Expected: {expected}.")]
    Type {
        path: String,
        field: String,
        expected: &'static str,
    },
    #[error("component `{0}` must be a relative path in the source")]
    Component(String),
    /// `failure` says why the download has failed, if there was one.
    #[error("{path}:{line}: `{reference}` is remote{rest}", rest = remote_advice(.failure.as_deref()))]
    Remote {
        path: String,
        line: usize,
        reference: String,
        failure: Option<String>,
    },
    #[error("object without apiVersion, kind or name: {0}")]
    NotAnObject(String),
    #[error(
        "post build failed for `{object}`: after substitution, another object has the same kind, \
         namespace and name"
    )]
    Twice { object: Box<ObjectId> },
    #[error("post build failed for `{object}`: {source}")]
    Envsubst {
        object: Box<ObjectId>,
        source: EnvsubstError,
    },
    /// Substitution has produced invalid YAML. `variable` is the cause, if that can be found.
    #[error("post build failed for `{object}`: invalid YAML after substitution: {source}. {advice}", advice = quote_advice(.variable.as_deref()))]
    Substituted {
        object: Box<ObjectId>,
        source: YamlError,
        variable: Option<String>,
    },
    #[error(
        "post build failed for `{object}`: invalid variable name `{name}`. Use letters, digits \
         and `_`, and do not start with a digit."
    )]
    VariableName { object: Box<ObjectId>, name: String },
    /// A ConfigMap in `substituteFrom` does not exist, but one with a similar name or namespace.
    #[error(
        "{kind} `{namespace}/{name}` in `substituteFrom` does not exist, but `{similar}` does. \
         Correct the name, set `optional`, or pass its values with `--vars` if it exists only in \
         the cluster."
    )]
    NoVariables {
        kind: String,
        namespace: String,
        name: String,
        similar: String,
    },
    /// A ConfigMap or Secret in `substituteFrom` is not in the repository.
    #[error(
        "{kind} `{namespace}/{name}` is not in the repository, so its variables are set to the \
         string \"{PLACEHOLDER}\". Pass a {kind} with its keys with `--vars`."
    )]
    UnknownVariables {
        kind: String,
        namespace: String,
        name: String,
        /// The variables that the Kustomization uses, and that nothing else defines.
        variables: Vec<String>,
    },
    #[error("`{0}` is encrypted with SOPS, but its Kustomization has no `spec.decryption`")]
    Encrypted(Box<ObjectId>),
    #[error(
        "source {0} does not exist. Correct the name. If it exists only in the cluster, pass a \
         local folder with `--source {0}=DIR`."
    )]
    NoSource(String),
    /// The source of a Kustomization is in another namespace, which a multi-tenant cluster forbids.
    #[error(
        "source {source_name} is in another namespace, and this cluster forbids such references. \
         Use a source in the namespace `{namespace}`."
    )]
    OtherNamespace {
        source_name: String,
        namespace: String,
    },
    /// A Kustomization, ResourceSet or Helm release cannot be rendered on this machine. It may be
    /// correct.
    #[error("{0}")]
    NotRendered(String),
    #[error("{0}")]
    ResourceSet(String),
    #[error("its ArtifactGenerator fails: {0}")]
    ArtifactGenerator(String),
    #[error("invalid values: {0}")]
    Values(String),
    #[error("{0}")]
    Chart(String),
    #[error("post-rendering failed: {0}")]
    PostRender(String),
    #[error("helm template failed: {0}")]
    Helm(String),
    /// A Kustomization or ResourceSet that two others create, each with a different `spec`.
    #[error("{kind} `{name}` is created by both {first} and {second}. Remove it from one of them.")]
    TwoParents {
        kind: String,
        name: String,
        first: String,
        second: String,
    },
}

impl Error {
    /// Returns the file and line that the message starts with.
    pub(crate) fn location(&self) -> Option<(&str, usize)> {
        match self {
            Error::Yaml { path, source } => Some((path, source.line)),
            Error::NoFile { path, line, .. }
            | Error::IgnoredFile { path, line, .. }
            | Error::KustomizeAt { path, line, .. }
            | Error::Outside { path, line, .. }
            | Error::OtherFolder { path, line, .. }
            | Error::OtherRoot { path, line, .. }
            | Error::NoSyncedFolder { path, line, .. }
            | Error::Remote { path, line, .. } => Some((path, *line)),
            Error::Encoding(path, cause) => Some((path, cause.line)),
            Error::Type { path, .. } => Some((path, 1)),
            _ => None,
        }
    }

    /// Whether the cause may only be that nothing is downloaded.
    pub(crate) fn needs_network(&self) -> bool {
        matches!(
            self,
            Error::NotRendered(_) | Error::Remote { .. } | Error::Included { .. }
        )
    }

    /// Returns an error with the same message, for a download that several parts need.
    pub(crate) fn duplicate(&self) -> Self {
        match self {
            Error::Unreachable { url, why } => Error::Unreachable {
                url: url.clone(),
                why: why.clone(),
            },
            Error::Absent(message) => Error::Absent(message.clone()),
            other => Error::Usage(other.to_string()),
        }
    }

    /// Returns the message with a period at its end, so that another sentence can follow.
    pub(crate) fn sentence(&self) -> String {
        format!("{}.", self.to_string().trim_end_matches(['.', '\n']))
    }

    /// Whether it only says that some variables are placeholders.
    pub(crate) fn is_about_variables(&self) -> bool {
        matches!(self, Error::UnknownVariables { .. })
    }

    /// Whether Helm has found that the values of a release do not match the chart's schema.
    pub(crate) fn is_about_values_schema(&self) -> bool {
        matches!(self, Error::Helm(message) if message.contains("specifications of the schema"))
    }

    /// Whether Flux would not find the version either. It asks for another one than a placeholder.
    pub(crate) fn is_absent(&self) -> bool {
        matches!(self, Error::Absent(message) if !message.contains(PLACEHOLDER))
    }

    /// Replaces the path of the file.
    pub(crate) fn with_path(mut self, replace: impl Fn(&str) -> String) -> Self {
        match &mut self {
            Error::Yaml { path, .. }
            | Error::NoFile { path, .. }
            | Error::IgnoredFile { path, .. }
            | Error::KustomizeAt { path, .. }
            | Error::Outside { path, .. }
            | Error::Encoding(path, _)
            | Error::Type { path, .. }
            | Error::Remote { path, .. } => *path = replace(path),
            _ => {}
        }
        self
    }
}

fn status_advice(status: u16) -> &'static str {
    match status {
        401 | 403 | 404 => {
            "Check that this version exists. If it is private, add a login to \
             FLUX_INFERADB_CREDENTIALS."
        }
        _ => "Try again later.",
    }
}

fn remote_advice(failure: Option<&str>) -> String {
    match failure {
        Some(failure) => format!(": {failure}"),
        None => ". Pass `--download`, or copy it into the repository.".to_owned(),
    }
}

/// Kustomize removes quotes that are not necessary, so quotes in the manifest do not help.
fn quote_advice(variable: Option<&str>) -> String {
    let name = variable.unwrap_or("NAME");
    format!(
        "Include quotes in the variable's value, as in `{name}: '\"VALUE\"'`. Quoting \
         `${{{name}}}` in the manifest does not help, because Kustomize removes those quotes."
    )
}

/// The result of a command, or of a build.
pub type Result<T, E = Error> = std::result::Result<T, E>;
