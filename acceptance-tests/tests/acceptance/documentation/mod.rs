//! The guides and `versions.yaml` say what the provider does.

mod examples;
mod guides;
mod versions;
