//! The Rust code of the `.proto` files. It is committed, so that no build compiles its generators.

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

const FOLDERS: [&str; 2] = [
    "proto/src/generated",
    "provider/tf-provider-protocol/src/generated",
];

pub(crate) fn run(sh: &Shell, check: bool) -> Result<()> {
    let generated = cmd!(sh, "cargo run --quiet --locked --bin protobuf-code").read()?;
    for folder in FOLDERS {
        let new = format!("{generated}/{folder}");
        let diff = cmd!(sh, "git diff --no-index --quiet {folder} {new}");
        // Cargo would compile unchanged files again.
        if diff.quiet().run().is_ok() {
            continue;
        }
        ensure!(!check, "{folder} is out of date. Run `make docs`.");
        sh.remove_path(folder)?;
        sh.create_dir(folder)?;
        for file in sh.read_dir(new)? {
            sh.copy_file(file, folder)?;
        }
    }
    Ok(())
}
