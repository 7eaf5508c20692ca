//! Tests with the real CRDs, so that the API server refuses fields that they do not have.

mod cluster;
mod controllers;
mod secrets;
mod status;
mod support_bundle;
