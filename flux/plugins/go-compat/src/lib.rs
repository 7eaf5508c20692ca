//! Ports of the Go libraries that Flux and Kubernetes use. Their results must equal Go's, so no
//! Rust library can replace them. Tests compare them with the originals. The repository's
//! `NOTICE` names their authors and licenses.
//!
//! Nothing here reads files, or knows about repositories.

pub mod built_in;
pub mod crd;
pub mod envsubst;
pub mod field_path;
pub mod labels;
pub mod re2;
pub mod template;
pub mod yaml;
