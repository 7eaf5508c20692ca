//! The commands of `flux inferadb` that work on all clusters of a repository, without a cluster.
//! Only `schemas` uses the network.
//!
//! `cli` parses the arguments and `commands` runs the command. Most commands build the clusters
//! first (`fleet`): starting at a cluster's root Kustomization (`clusters`), each Kustomization is
//! rendered by kustomize (`render`) and post-processed as kustomize-controller does (`post_build`).
//! ResourceSets are rendered by `resource_set`, and Helm releases by `helm`. `checks` contains the
//! rules of `validate`, and `network` evaluates network policies for `diff`.

mod cache;
mod checks;
mod cli;
mod clusters;
mod commands;
mod confinement;
mod crd;
mod created_objects;
mod decoys;
pub mod environment;
mod envsubst;
mod error;
mod escape;
mod field_path;
mod fleet;
mod flux_version;
mod git;
mod go_template;
mod graph;
mod helm;
mod installed;
mod listing;
mod location;
mod locator;
mod namespace_overrides;
mod network;
mod object;
pub mod output;
mod parallel;
mod placeholder;
mod post_build;
mod program;
mod progress;
mod re2;
mod referenced_files;
pub mod remote;
mod render;
mod resource_set;
mod schemas;
mod scopes;
mod secret_values;
mod settings_file;
mod sops;
mod source_ignore;
mod sources;
mod tree;
mod unreached;
mod variables;
mod yaml;

pub use cli::Command;
pub use commands::{Status, complete, run};
pub use git::enclosing_repository;
pub use installed::{find_on_path, path_from_env};
