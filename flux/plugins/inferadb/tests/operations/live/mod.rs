//! Tests against a real API server. It has the real CRDs, so it refuses unknown fields.

mod cluster;
mod controllers;
mod secrets;
mod status;
mod support_bundle;
