//! Machine config patches, applied exactly like Talos does.
//!
//! A patch is a strategic merge patch (documents to merge into the config, with `$patch: delete`)
//! or a JSON patch (RFC 6902). [`Patch::parse`] checks it against the schema of a Talos version.
//! [`diff`] computes the patches that turn one config into another.

mod delete;
mod diff;
mod json_patch;
mod merge;

use crate::config::{DocumentId, Documents, MachineConfig};
use crate::schema::{self, Problem, Schema};
use crate::value::ConfigValue;
use crate::version::TalosVersion;
use crate::yaml::{self, Node, Value, YamlError};

use delete::Deletion;
pub use diff::{NoPatchError, apply_all, diff};
use json_patch::Operation;

/// Since this minor version, a patch can contain several documents that change the same one.
const REPEATED_DOCUMENTS: u16 = 14;

/// An invalid patch.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}{}: {message}", if .path.is_empty() { String::new() } else { format!(", `{}`", .path) })]
pub struct PatchError {
    /// The line in the patch, from 1.
    pub line: usize,
    /// The location in the document, like `machine.network.interfaces[0].mtu`. Empty for the
    /// document itself.
    pub path: String,
    /// What is wrong. Never contains values of the patch, which can be secret.
    pub message: String,
}

/// A valid patch that cannot be applied to a config.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ApplyError {
    /// Talos rejects JSON patches of configs with several documents. Every config since contract
    /// v1.12 has several.
    #[error(
        "JSON patches (RFC 6902) are not supported for configs with several documents, and this \
         config has {0}. Use a strategic merge patch instead."
    )]
    SeveralDocuments(usize),
    /// `$patch: delete` of something that does not exist.
    #[error("`$patch: delete`: `{path}` does not exist in the {document}")]
    NothingToDelete {
        /// The path in the document.
        path: String,
        /// The document.
        document: String,
    },
    /// Two values of different types in a free-form field.
    #[error(
        "`{path}`: the patch has {patch}, but the config has {config}. Use {config} in the patch."
    )]
    Mismatch {
        /// The location.
        path: String,
        /// The type in the patch.
        patch: &'static str,
        /// The type in the config.
        config: &'static str,
    },
    /// An operation of a JSON patch that fails.
    #[error("operation {} (`{op}` at `{path}`): {reason}", .index + 1)]
    Operation {
        /// The index of the operation, from 0.
        index: usize,
        /// The value of `op`.
        op: &'static str,
        /// The value of `path`.
        path: String,
        /// The cause.
        reason: String,
    },
    /// A JSON patch whose result is not a valid config.
    #[error("`{path}`: {message}")]
    InvalidResult {
        /// The location.
        path: String,
        /// What is wrong.
        message: String,
    },
}

/// A patch that is valid for one Talos version. Has no `Debug` because it can contain secrets.
#[derive(Clone, PartialEq, Eq)]
pub struct Patch {
    version: TalosVersion,
    content: Content,
}

#[derive(Clone, PartialEq, Eq)]
enum Content {
    Merge(Vec<PatchDocument>),
    Operations(Vec<Operation>),
}

/// A document of a strategic merge patch. Talos applies the deletions first, then merges the rest.
#[derive(Clone, PartialEq, Eq)]
struct PatchDocument {
    id: DocumentId,
    deletions: Vec<Deletion>,
    rest: Option<ConfigValue>,
}

impl Patch {
    /// Parses a patch. Returns the first problem if it is not valid for this Talos version;
    /// [`Patch::problems`] returns all.
    pub fn parse(text: &str, version: &TalosVersion) -> Result<Self, PatchError> {
        let mut problems = Vec::new();
        match (
            read_content(text, version, &mut problems),
            problems.into_iter().next(),
        ) {
            (Ok(content), None) => Ok(Self {
                version: version.clone(),
                content,
            }),
            (_, Some(problem)) => Err(problem.into()),
            (Err(error), None) => Err(error),
        }
    }

    /// Returns all problems of a patch for this Talos version, ordered by line.
    pub fn problems(text: &str, version: &TalosVersion) -> Vec<PatchError> {
        let mut problems = Vec::new();
        let result = read_content(text, version, &mut problems);
        let mut errors: Vec<PatchError> = problems.into_iter().map(Into::into).collect();
        errors.extend(result.err());
        errors.sort_by_key(|error| error.line);
        errors
    }

    /// Returns whether the patch sets the kubelet's `CredentialProviderConfig`, or a part of it.
    pub fn sets_credential_providers(&self) -> bool {
        const PATH: &[&str] = &["machine", "kubelet", "credentialProviderConfig"];
        match &self.content {
            Content::Merge(documents) => documents.iter().any(|document| {
                let is_separate = document.id.kind == "KubeCredentialProviderConfig";
                document
                    .rest
                    .as_ref()
                    .is_some_and(|rest| is_separate || rest.at(PATH).is_some())
            }),
            Content::Operations(operations) => {
                operations.iter().any(|operation| operation.sets(PATH))
            }
        }
    }

    /// Returns the config with the patch applied.
    pub fn apply_to(&self, config: &MachineConfig) -> Result<MachineConfig, ApplyError> {
        let mut documents = config.documents().clone();
        self.apply(&mut documents)?;
        Ok(MachineConfig::new(documents))
    }

    pub(crate) fn apply(&self, documents: &mut Documents) -> Result<(), ApplyError> {
        match &self.content {
            Content::Merge(patch) => {
                let schema = Schema::new(self.version.minor());
                patch
                    .iter()
                    .try_for_each(|document| document.apply(schema, documents))
            }
            Content::Operations(operations) => {
                json_patch::apply(operations, documents, &self.version)
            }
        }
    }

    /// Merges `right` into `left` with the rules of this patch's Talos version. `expression` is
    /// their type in the schema.
    pub(crate) fn merge(
        &self,
        left: &mut ConfigValue,
        right: &ConfigValue,
        expression: &str,
    ) -> Result<(), ApplyError> {
        merge::value(left, right, expression, Schema::new(self.version.minor()))
    }
}

impl From<Problem> for PatchError {
    fn from(problem: Problem) -> Self {
        Self {
            line: problem.line,
            path: problem.path,
            message: problem.message,
        }
    }
}

impl From<YamlError> for PatchError {
    fn from(error: YamlError) -> Self {
        Self {
            line: error.line,
            path: String::new(),
            message: format!("the patch is not valid YAML: {}", error.message),
        }
    }
}

fn error(line: usize, message: impl Into<String>) -> PatchError {
    PatchError {
        line,
        path: String::new(),
        message: message.into(),
    }
}

fn read_content(
    text: &str,
    version: &TalosVersion,
    problems: &mut Vec<Problem>,
) -> Result<Content, PatchError> {
    let nodes = yaml::parse(text)?;
    match nodes.as_slice() {
        // An empty patch, for example a file with only comments.
        [] => Ok(Content::Merge(Vec::new())),
        [only] if matches!(only.value, Value::List(_)) => Ok(Content::Operations(
            json_patch::read(only, version, problems)?,
        )),
        _ => {
            let schema = Schema::new(version.minor());
            let mut documents: Vec<PatchDocument> = Vec::with_capacity(nodes.len());
            for mut node in nodes {
                let line = node.line;
                let document = PatchDocument::read(&mut node, version, schema, problems)?;
                if !schema.at_least(REPEATED_DOCUMENTS)
                    && documents.iter().any(|other| other.id == document.id)
                {
                    let message = format!("the patch contains the {} twice", document.id);
                    return Err(error(line, message));
                }
                documents.push(document);
            }
            Ok(Content::Merge(documents))
        }
    }
}

impl PatchDocument {
    fn read(
        node: &mut Node,
        version: &TalosVersion,
        schema: Schema,
        problems: &mut Vec<Problem>,
    ) -> Result<Self, PatchError> {
        let id = DocumentId::of_node(node, schema);
        let mut deletions = Vec::new();
        let only_deletions = delete::extract(node, &mut deletions)?;
        if deletions.iter().any(Deletion::is_whole_document) && id.kind.is_empty() {
            let message = "the main document (with `machine` and `cluster`) cannot be deleted. \
                           Delete individual keys instead.";
            return Err(error(node.line, message));
        }
        let rest = if only_deletions {
            None
        } else {
            Some(schema::decode_document(node, version, problems))
        };
        if let Some(kind) = schema.kind(&id.kind) {
            for deletion in &deletions {
                problems.extend(deletion.check(kind.type_name, version));
            }
        } else if only_deletions {
            // Reports the unknown kind.
            schema::decode_document(node, version, problems);
        }
        Ok(Self {
            id,
            deletions,
            rest,
        })
    }

    fn apply(&self, schema: Schema, documents: &mut Documents) -> Result<(), ApplyError> {
        let Some(kind) = schema.kind(&self.id.kind) else {
            return Ok(());
        };
        let all = documents.all_mut();
        let mut position = all
            .iter()
            .position(|document| DocumentId::of_document(document, schema) == self.id);
        for deletion in &self.deletions {
            // Talos ignores deletions in documents that do not exist.
            let Some(index) = position else { break };
            if deletion.is_whole_document() {
                all.remove(index);
                position = None;
            } else {
                deletion.apply(&mut all[index], kind.type_name, schema, &self.id)?;
            }
        }
        match (position, &self.rest) {
            (Some(index), Some(rest)) => {
                merge::document(&mut all[index], rest, kind.type_name, schema)
            }
            (None, Some(rest)) => {
                all.push(rest.clone());
                Ok(())
            }
            (_, None) => Ok(()),
        }
    }
}
