//! The phases that `bootstrap` and `apply` share.
//!
//! `checks` changes nothing. After the question, the phases of a `run` follow in the order of
//! [`Phase`]. Each looks at what exists before it acts, so there is no progress to store, and a
//! second run changes nothing.

pub(crate) mod agent_image;
mod app_secrets;
pub(crate) mod checks;
pub(crate) mod delegation;
mod docker_host;
pub(crate) mod flux;
mod git;
pub(crate) mod images;
pub(crate) mod infrastructure;
pub(crate) mod keys;
mod manifests;
pub(crate) mod prerequisites;
mod quotas;
mod run;
mod secrets;

pub(crate) use checks::Checked;
pub(crate) use git::require_git_credentials;
pub(crate) use run::{Options, Phase, Run};
