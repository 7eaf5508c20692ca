//! The Terraform provider `inferadb`: regions, Talos clusters and FoundationDB backup stores.
//!
//! | module | content |
//! | --- | --- |
//! | `provider` | the provider block and the list of resources: start reading here |
//! | `region`, `cluster`, `backup`, `flux` | the resources, each with its schema in `model` |
//! | `machine` | machines in maintenance mode, and their data source |
//! | `lists`, `functions` | what `terraform query` finds, and the provider's functions |
//! | `cilium` | the Cilium of this release, and the patch that stands for it |
//! | `credentials`, `cli` | short-lived credentials for clusters, as ephemeral resources and as commands for people |
//! | `cli::requests` | the answers to the Flux plugin |
//! | `provider_data`, `planned_resources` | what the resources share during a run: settings, connections and plans |
//! | `cloud_settings`, `capabilities` | settings for each cloud, and features that a cloud does not support |
//! | `ownership` | how a resource finds its cloud resources, adopts them, and leaves those of others alone |
//! | `deletion_protection` | the attribute of that name, which is also a tag in the cloud |
//! | `safeguards`, `destructive_plans` | what stops a run before it does harm |
//! | `gate` | the order of the disruptive updates of several clusters |
//! | `quotas` | warnings about the limits of an account |
//! | `diagnostics` | cloud errors as users see them |
//! | `firewall` | CIDR blocks that a firewall allows, and warnings about its limits |
//! | `ids`, `names`, `cidr`, `tags`, `values` | formats and conversions |
//!
//! The `clouds` crate is the interface to the clouds, and the program in `provider/terraform-provider-inferadb` passes
//! their implementations to [`run`]. The `talos` crate generates machine configs and controls
//! nodes.

mod backup;
mod capabilities;
mod cidr;
mod cilium;
mod cli;
mod cloud_blocks;
mod cloud_settings;
mod cluster;
mod credentials;
mod deletion_protection;
mod destructive_plans;
mod diagnostics;
mod firewall;
mod flux;
mod functions;
mod gate;
mod ids;
mod lists;
mod machine;
mod names;
mod ownership;
mod planned_resources;
mod provider;
mod provider_data;
mod quotas;
mod region;
mod safeguards;
mod tags;
mod values;

use std::process::ExitCode;

pub use cloud_settings::{Connector, Connectors};

/// In debug builds, the deeply nested futures of the cloud SDKs overflow the default stack of 2
/// MiB.
const THREAD_STACK: usize = 16 << 20;

/// Returns the managed resources, so that `make fuzz` can use their schemas and validators.
pub fn resources() -> Vec<Box<dyn tf_provider::ErasedResource<impl Sized>>> {
    <provider::Inferadb as tf_provider::Provider>::resources()
}

/// Serves Terraform, or runs the command in the program's arguments.
pub fn run(connectors: Connectors) -> ExitCode {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .thread_stack_size(THREAD_STACK)
        .build();
    match runtime {
        // On a thread of the runtime, because the main thread has a smaller stack.
        Ok(runtime) if cli::is_requested() => runtime.block_on(async {
            tokio::spawn(cli::run(connectors))
                .await
                .unwrap_or(ExitCode::FAILURE)
        }),
        Ok(runtime) => runtime.block_on(tf_provider::serve(provider::Inferadb { connectors })),
        // Terraform reports that the plugin did not start.
        Err(_) => ExitCode::FAILURE,
    }
}
