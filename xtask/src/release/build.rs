//! Compiles the programs of a release for one platform.

use std::path::PathBuf;

use anyhow::{Context as _, Result};
use xshell::{Shell, cmd};

use super::names::{PLUGIN, PROGRAMS_FOLDER, PROVIDER};
use super::platform::Platform;
use crate::workspace::target_dir;

/// Links at a fixed address, as the provider's `build.rs` does with glibc. A program with musl
/// crashes if only the linker knows of that, because rustc chooses its startup code.
const FIXED_ADDRESS: &str = r#"build.rustflags=["-Crelocation-model=static"]"#;

#[derive(clap::Args)]
pub(super) struct Args {
    /// A Rust target, such as `x86_64-unknown-linux-musl`. Defaults to that of rustc
    #[arg(long)]
    target: Option<String>,
    /// Where the programs go, in a folder with the name of the platform
    #[arg(long, value_name = "FOLDER", default_value = PROGRAMS_FOLDER)]
    programs: PathBuf,
}

pub(super) fn run(shell: &Shell, args: &Args) -> Result<()> {
    let mut built = target_dir(shell);
    let mut options = Vec::new();
    if let Some(target) = &args.target {
        cmd!(shell, "rustup target add {target}").run()?;
        options.extend(["--target", target]);
        if target.ends_with("-musl") {
            options.extend(["--config", FIXED_ADDRESS]);
        }
        built.push(target);
    }
    println!(
        "Building in release mode. The first build takes half an hour, most of it for the AWS SDK."
    );
    cmd!(
        shell,
        "cargo build --locked --release {options...} -p {PROVIDER} -p {PLUGIN} --bin {PROVIDER} --bin {PLUGIN}"
    )
    .run()?;
    built.push("release");
    // The target can be another platform than this machine's.
    let platform = Platform::of_program(&shell.read_binary_file(built.join(PLUGIN))?)
        .context("Releases do not support this platform. Build for amd64 or arm64.")?;
    let folder = shell.create_dir(args.programs.join(platform.to_string()))?;
    for program in [PROVIDER, PLUGIN] {
        shell.copy_file(built.join(program), &folder)?;
    }
    println!("The programs are in {}.", folder.display());
    Ok(())
}
