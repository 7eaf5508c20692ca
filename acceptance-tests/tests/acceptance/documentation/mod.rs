//! The guides and `versions.yaml` say what the provider does.

mod guides;
mod versions;
