//! Protobuf messages and gRPC services of a Terraform plugin, generated from `proto/`.
//!
//! The `.proto` files contain only the messages, fields and methods that the framework uses. They
//! are compatible with the originals: prost ignores unknown fields.

#![allow(clippy::all, clippy::pedantic, reason = "generated code")]

/// Terraform's plugin protocol, version 5.10.
pub mod tfplugin5 {
    tonic::include_proto!("tfplugin5");
}

/// The services that HashiCorp's go-plugin requires of every plugin: broker, controller and stdio.
pub mod plugin {
    tonic::include_proto!("plugin");
}

/// The gRPC health checking protocol.
pub mod health {
    tonic::include_proto!("grpc.health.v1");
}
