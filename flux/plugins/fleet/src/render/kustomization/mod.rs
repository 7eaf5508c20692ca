//! Renders a Flux Kustomization as kustomize-controller does, up to the output of
//! `kustomize build`. `post_build` does the rest.
//!
//! Start reading in `renderer`. `kustomization_file` generates the `kustomization.yaml` that Flux
//! builds, and `input_files` finds the files that it uses.

mod build_error;
mod document;
mod input_files;
mod kustomization_fields;
mod kustomization_file;
mod kustomize;
mod merged_lists;
mod origins;
mod plugin_folder;
mod references;
mod remote;
mod remote_base;
mod rendered;
mod renderer;

pub(crate) use document::Document;
pub(crate) use kustomization_fields::unknown_fields;
pub(crate) use kustomization_file::{
    KUSTOMIZATION_FILE_NAMES, is_kustomization_file, kustomization_files,
};
pub(crate) use kustomize::{Kustomize, VERSION};
pub(crate) use origins::origins_of;
pub(crate) use references::fold_case;
pub(crate) use remote::RemoteReference;
pub(crate) use rendered::Rendered;
pub(crate) use renderer::{PreparedBuild, Renderer};
