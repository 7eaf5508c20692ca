//! Tests against a real API server. It has the real CRDs, so it refuses unknown fields.

mod artifact;
mod cluster;
mod controllers;
mod secrets;
mod standby;
mod status;
mod support_bundle;
