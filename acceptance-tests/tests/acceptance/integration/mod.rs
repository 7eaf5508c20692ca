//! Clusters whose controllers and pods use AWS.

pub(crate) mod cloud_controller;
mod enable;
mod pod_roles;
