//! What a GitRepository or an OCIRepository selects.

use serde_json::Value;

use super::git::{GitReference, https_url, is_object_id};
use super::oci::{OciReference, repository_url};
use super::{Downloads, Snapshot};
use crate::error::Result;
use crate::http::failed;

/// A Flux source that can be downloaded.
pub(crate) enum RemoteSource {
    Git {
        url: String,
        reference: GitReference,
        has_submodules: bool,
    },
    Oci {
        url: String,
        reference: OciReference,
        media_type: Option<String>,
    },
}

impl RemoteSource {
    /// Returns nothing for other kinds, and for URLs and digests that Flux refuses too.
    pub(crate) fn of(kind: &str, spec: &Value) -> Option<Self> {
        let url = spec["url"].as_str()?;
        match kind {
            "GitRepository" => Some(RemoteSource::Git {
                url: https_url(url)?,
                reference: git_reference(&spec["ref"]),
                has_submodules: spec["recurseSubmodules"] == true,
            }),
            "OCIRepository" if url.starts_with("oci://") => Some(RemoteSource::Oci {
                url: repository_url(url, spec["insecure"] == true),
                reference: Some(OciReference::of_source(&spec["ref"]))
                    .filter(OciReference::is_valid)?,
                media_type: spec["layerSelector"]["mediaType"]
                    .as_str()
                    .map(str::to_owned),
            }),
            _ => None,
        }
    }

    /// Whether it is meant to get new content while its `spec` stays the same.
    pub(crate) fn is_moving(&self) -> bool {
        match self {
            RemoteSource::Git {
                reference: GitReference::Name(name),
                ..
            } => !is_object_id(name) && !name.starts_with("refs/tags/"),
            RemoteSource::Git { .. } => true,
            RemoteSource::Oci { reference, .. } => reference.is_moving(),
        }
    }
}

/// Reads `spec.ref`, with the precedence of source-controller.
fn git_reference(reference: &Value) -> GitReference {
    let text = |field: &str| reference[field].as_str().filter(|text| !text.is_empty());
    match (text("commit").or(text("name")), text("semver"), text("tag")) {
        (Some(name), ..) => GitReference::Name(name.to_owned()),
        (_, Some(range), _) => GitReference::Range(range.to_owned()),
        (_, _, Some(tag)) => GitReference::Name(format!("refs/tags/{tag}")),
        _ => GitReference::Name(format!("refs/heads/{}", text("branch").unwrap_or("master"))),
    }
}

impl Downloads {
    /// Returns the files of a source, before its patterns exclude any.
    pub(crate) fn source(&self, source: &RemoteSource) -> Result<Snapshot> {
        match source {
            RemoteSource::Git {
                url,
                reference,
                has_submodules,
            } => {
                let snapshot = self.commit(url, reference)?;
                if *has_submodules && snapshot.tree.has_file(".gitmodules") {
                    return Err(failed(url, "it has submodules, which are not downloaded"));
                }
                Ok(snapshot)
            }
            RemoteSource::Oci {
                url,
                reference,
                media_type,
            } => self.oci_artifact(url, reference, media_type.as_deref()),
        }
    }
}
