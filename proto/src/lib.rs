//! Protobuf messages and gRPC services, generated from `proto/`.
//!
//! The `.proto` files contain only the messages, fields and methods that this repository uses. They
//! are compatible with the originals: prost ignores unknown fields.

/// The Talos API, v1.8 to v1.14. Nodes serve it on port 50000 (apid), and `security` on port 50001
/// (trustd).
#[allow(missing_docs, unreachable_pub, clippy::all, clippy::pedantic)]
pub mod talos {
    /// Health checks of clusters.
    pub mod cluster {
        tonic::include_proto!("cluster");
    }

    /// Messages that all services share: response metadata and data streams.
    pub mod common {
        tonic::include_proto!("common");
    }

    /// Controllers of a node.
    pub mod inspect {
        tonic::include_proto!("inspect");
    }

    /// Management of a node: machine configuration, etcd, lifecycle, services and files.
    pub mod machine {
        tonic::include_proto!("machine");
    }

    /// Specs of COSI resources.
    pub mod resource {
        tonic::include_proto!("talos.resource");
    }

    /// The trustd service, which signs certificates for workers.
    pub mod security {
        tonic::include_proto!("securityapi");
    }

    /// Disks of a node.
    pub mod storage {
        tonic::include_proto!("storage");
    }

    /// Clock of a node.
    pub mod time {
        tonic::include_proto!("time");
    }

    /// `google.rpc.Status`, at the path where the generated code expects it.
    pub mod google {
        /// The gRPC error model.
        pub mod rpc {
            tonic::include_proto!("google.rpc");
        }
    }
}

/// COSI, the API for the resources of Talos' controllers.
pub mod cosi {
    /// Resources and the state service.
    #[allow(missing_docs, unreachable_pub, clippy::all, clippy::pedantic)]
    pub mod resource {
        tonic::include_proto!("cosi.resource");
    }
}
