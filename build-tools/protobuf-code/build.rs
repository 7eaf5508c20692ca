//! Generates Rust code from the `.proto` files. Uses protox, so that it does not require `protoc`.

use std::error::Error;
use std::fs;
use std::path::{Path, PathBuf};

/// The folder of the crate with Talos' API.
const TALOS: &str = "proto";

/// The folder of each crate, and the files in its `proto/` to compile with their imports.
const CRATES: [(&str, &[&str]); 2] = [
    (
        TALOS,
        &[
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
        ],
    ),
    (
        "provider/tf-provider-protocol",
        &["health.proto", "plugin.proto", "tfplugin5.proto"],
    ),
];

fn main() -> Result<(), Box<dyn Error>> {
    let output = PathBuf::from(std::env::var("OUT_DIR")?);
    // It can still have the code of a deleted package.
    fs::remove_dir_all(&output)?;
    for (folder, files) in CRATES {
        let sources = Path::new("../..").join(folder).join("proto");
        println!("cargo:rerun-if-changed={}", sources.display());
        let generated = output.join(folder).join("src/generated");
        fs::create_dir_all(&generated)?;
        tonic_prost_build::configure()
            // Callers create the transports, so `connect` methods are not needed.
            .build_transport(false)
            // The simulated nodes route their requests themselves.
            .build_server(folder != TALOS)
            .out_dir(generated)
            .compile_fds(protox::compile(files, [sources])?)?;
    }
    Ok(())
}
