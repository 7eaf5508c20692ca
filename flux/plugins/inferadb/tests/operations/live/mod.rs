//! Tests against a real API server with the real CRDs, which refuses objects with fields that they do not have.

mod cluster;
mod status;
mod support_bundle;
