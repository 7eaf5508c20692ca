//! Generates Rust code from the `.proto` files. Uses protox, so that the build does not require
//! `protoc`.

use std::error::Error;

/// Files in `proto/` to compile, together with their imports.
const FILES: &[&str] = &[
    "cosi/state.proto",
    "talos/cluster.proto",
    "talos/inspect.proto",
    "talos/machine.proto",
    // No service imports this file: its messages are sent inside `Any`.
    "talos/machine/events.proto",
    "talos/resource.proto",
    "talos/security.proto",
    "talos/storage.proto",
    "talos/time.proto",
];

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo:rerun-if-changed=proto");
    let descriptors = protox::compile(FILES, ["proto"])?;
    tonic_prost_build::configure()
        // Callers create the transports (pinned TLS), so `connect` methods are not
        // needed.
        .build_transport(false)
        .compile_fds(descriptors)?;
    Ok(())
}
