//! Protobuf messages and gRPC clients, generated from `proto/`.
//! After a change there, run `make docs`.
//!
//! The `.proto` files contain only the messages, fields and methods that this repository uses. They
//! are compatible with the originals: prost ignores unknown fields.

/// The Talos API, v1.8 to v1.14. Nodes serve it on port 50000 (apid), and `security` on port 50001
/// (trustd).
#[allow(missing_docs, unreachable_pub, clippy::all, clippy::pedantic)]
pub mod talos {
    /// Health checks of clusters.
    pub mod cluster {
        include!("generated/cluster.rs");
    }

    /// Messages that all services share: response metadata and data streams.
    pub mod common {
        include!("generated/common.rs");
    }

    /// Controllers of a node.
    pub mod inspect {
        include!("generated/inspect.rs");
    }

    /// Management of a node: machine configuration, etcd, lifecycle, services and files.
    pub mod machine {
        include!("generated/machine.rs");
    }

    /// Specs of COSI resources.
    pub mod resource {
        include!("generated/talos.resource.rs");
    }

    /// The trustd service, which signs certificates for workers.
    pub mod security {
        include!("generated/securityapi.rs");
    }

    /// Disks of a node.
    pub mod storage {
        include!("generated/storage.rs");
    }

    /// Clock of a node.
    pub mod time {
        include!("generated/time.rs");
    }

    /// `google.rpc.Status`, at the path where the generated code expects it.
    pub mod google {
        /// The gRPC error model.
        pub mod rpc {
            include!("generated/google.rpc.rs");
        }
    }
}

/// COSI, the API for the resources of Talos' controllers.
pub mod cosi {
    /// Resources and the state service.
    #[allow(missing_docs, unreachable_pub, clippy::all, clippy::pedantic)]
    pub mod resource {
        include!("generated/cosi.resource.rs");
    }
}
