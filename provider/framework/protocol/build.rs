//! Generates Rust code from the `.proto` files. Uses protox, so that the build does not require
//! `protoc`.

use std::error::Error;

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo:rerun-if-changed=proto");
    let files = ["health.proto", "plugin.proto", "tfplugin5.proto"];
    tonic_prost_build::configure()
        // Callers create the transports, so `connect` methods are not needed.
        .build_transport(false)
        .compile_fds(protox::compile(files, ["proto"])?)?;
    Ok(())
}
