//! Protobuf messages and gRPC services of a Terraform plugin, generated from `proto/`.
//! After a change there, run `make docs`.
//!
//! The `.proto` files contain only the messages, fields and methods that the framework uses. They
//! are compatible with the originals: prost ignores unknown fields.

#![allow(clippy::all, clippy::pedantic, reason = "generated code")]

/// Terraform's plugin protocol, version 5.10.
pub mod tfplugin5 {
    include!("generated/tfplugin5.rs");
}

/// The services that HashiCorp's go-plugin requires of every plugin: broker, controller and stdio.
pub mod plugin {
    include!("generated/plugin.rs");
}

/// The gRPC health checking protocol.
pub mod health {
    include!("generated/grpc.health.v1.rs");
}
