//! `cargo xtask freeze`, which adds the next folder to `acceptance-tests/stored`.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use sha2::{Digest as _, Sha256};
use test_support::folders::files_below;
use xshell::{Shell, cmd};

use crate::test::{self, Selection};
use crate::workspace::target_dir;

const FOLDER: &str = "acceptance-tests/stored";
const DIGESTS: &str = "acceptance-tests/stored/digests";
const PROGRAMS: [&str; 2] = ["terraform-provider-inferadb", "flux-inferadb"];

#[derive(clap::Args)]
pub(crate) struct Args {
    /// The commit whose programs write the folder
    commit: String,
    /// A folder with that commit's provider and plugin, instead of a build
    #[arg(long, value_name = "FOLDER")]
    programs: Option<PathBuf>,
}

pub(crate) fn run(sh: &Shell, Args { commit, programs }: Args) -> Result<()> {
    let revision = format!("{commit}^{{commit}}");
    let commit = cmd!(sh, "git rev-parse --verify --end-of-options {revision}").read()?;
    let name = names()
        .find(|name| !sh.path_exists(folder(name)))
        .context("no number is free")?;

    let work = sh.create_temp_dir()?;
    let checkout = work.path().join("checkout");
    cmd!(sh, "git clone --quiet --no-checkout . {checkout}").run()?;
    cmd!(sh, "git -C {checkout} checkout --quiet {commit}").run()?;
    let programs = match programs {
        Some(folder) => std::path::absolute(folder)?,
        None => build(sh, &checkout)?,
    };
    for program in PROGRAMS.map(|name| programs.join(name)) {
        ensure!(program.is_file(), "{} is missing", program.display());
    }

    // Until it is complete, the folder is where no test finds it.
    let unfinished = target_dir(sh).join("freeze").join(&name);
    sh.remove_path(&unfinished)?;
    sh.write_file(unfinished.join("commit"), format!("{commit}\n"))?;
    sh.set_var("INFERADB_FREEZE_FOLDER", &unfinished);
    sh.set_var("INFERADB_FREEZE_CHECKOUT", &checkout);
    sh.set_var("INFERADB_FREEZE_PROGRAMS", &programs);
    test::run(sh, &Selection::of(&["freeze"], ""))?;

    cmd!(sh, "mv {unfinished} {FOLDER}").run()?;
    sh.write_file(DIGESTS, sh.read_file(DIGESTS)? + &digest_line(sh, &name)?)?;
    println!("Wrote {FOLDER}/{name}. Add the format to docs/reference/stored-formats.md.");
    Ok(())
}

/// Builds the programs with the toolchain and the libraries of their commit. Returns their folder.
fn build(sh: &Shell, checkout: &Path) -> Result<PathBuf> {
    let target = target_dir(sh).join("freeze/target");
    let _folder = sh.push_dir(checkout);
    cmd!(sh, "cargo build --locked --workspace")
        .args(PROGRAMS.map(|name| format!("--bin={name}")))
        .env("CARGO_TARGET_DIR", &target)
        // `cargo xtask` passes on today's toolchain, which would override the checkout's.
        .env_remove("RUSTUP_TOOLCHAIN")
        .run()?;
    Ok(target.join("debug"))
}

/// Fails if a file of a frozen folder was changed, added or deleted.
pub(crate) fn check_unchanged(sh: &Shell) -> Result<()> {
    let recorded = sh.read_file(DIGESTS)?;
    for name in names().take_while(|name| sh.path_exists(folder(name)) || recorded.contains(name)) {
        let line = digest_line(sh, &name)?;
        ensure!(
            recorded.contains(&line),
            "{FOLDER}/{name} does not match {DIGESTS}. A frozen folder never changes: restore it, \
             and make today's code read it."
        );
    }
    Ok(())
}

/// Returns the names of the folders, the oldest first.
fn names() -> impl Iterator<Item = String> {
    (1..=u8::MAX).map(|number| format!("format-{number}"))
}

fn folder(name: &str) -> PathBuf {
    Path::new(FOLDER).join(name)
}

/// Returns a folder's line in [`DIGESTS`].
fn digest_line(sh: &Shell, name: &str) -> Result<String> {
    let folder = sh.current_dir().join(folder(name));
    ensure!(folder.is_dir(), "{FOLDER}/{name} is missing. Restore it.");
    let mut files = files_below(&folder);
    files.sort();
    let mut digest = Sha256::new();
    for file in files {
        digest.update(file.strip_prefix(&folder)?.as_os_str().as_encoded_bytes());
        digest.update(Sha256::digest(sh.read_binary_file(&file)?));
    }
    Ok(format!("{name} {}\n", hex::encode(digest.finalize())))
}
