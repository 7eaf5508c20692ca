//! The Rust code of the `.proto` files. It is committed, so that no build compiles its generators.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use xshell::{Shell, cmd};

const FOLDERS: [&str; 2] = [
    "proto/src/generated",
    "provider/tf-provider-protocol/src/generated",
];

/// Returns a folder that has the current code in [`FOLDERS`].
fn generate(sh: &Shell) -> Result<PathBuf> {
    let generator = cmd!(sh, "cargo run --quiet --locked --bin protobuf-code");
    Ok(generator.read()?.into())
}

pub(crate) fn write(sh: &Shell) -> Result<()> {
    let generated = generate(sh)?;
    // Cargo would compile unchanged files again.
    if compare(sh, &generated).is_ok() {
        return Ok(());
    }
    for folder in FOLDERS {
        sh.remove_path(folder)?;
        sh.create_dir(folder)?;
        for file in sh.read_dir(generated.join(folder))? {
            sh.copy_file(file, folder)?;
        }
    }
    Ok(())
}

pub(crate) fn check(sh: &Shell) -> Result<()> {
    compare(sh, &generate(sh)?)
}

fn compare(sh: &Shell, generated: &Path) -> Result<()> {
    FOLDERS.into_iter().try_for_each(|folder| {
        let diff = cmd!(
            sh,
            "git diff --no-index --quiet {folder} {generated}/{folder}"
        );
        let is_equal = diff.quiet().run().ok();
        is_equal.with_context(|| format!("{folder} is out of date. Run `make docs`."))
    })
}
