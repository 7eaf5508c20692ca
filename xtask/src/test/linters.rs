//! The linters.

use anyhow::{Context as _, Result};
use xshell::{Shell, cmd};

use crate::workspace::files;

/// What the linters need, apart from shellcheck and cargo-deny.
pub(super) const TOOLS: &[&str] = &["tflint", "actionlint", "vale"];

pub(super) fn clippy(sh: &Shell) -> Result<()> {
    // CI lints while it compiles, so only the benchmarks are left.
    if sh
        .var("RUSTC_WORKSPACE_WRAPPER")
        .is_ok_and(|wrapper| wrapper.ends_with("/rustc-with-clippy"))
    {
        return Ok(cmd!(sh, "cargo build --locked --workspace --all-targets").run()?);
    }
    Ok(cmd!(
        sh,
        "cargo clippy --locked --workspace --all-targets -- --deny warnings"
    )
    .run()?)
}

pub(super) fn terraform(sh: &Shell) -> Result<()> {
    cmd!(
        sh,
        "terraform fmt -check -diff -recursive examples terraform"
    )
    .quiet()
    .env_remove("TF_CLI_CONFIG_FILE")
    .run()?;
    let tflint = sh.current_dir().join(".build/bin/tflint");
    let settings = sh.current_dir().join("terraform/.tflint.hcl");
    let _folder = sh.push_dir("terraform");
    Ok(cmd!(
        sh,
        "{tflint} --recursive --config {settings} --minimum-failure-severity=notice"
    )
    .quiet()
    .run()?)
}

pub(super) fn workflows(sh: &Shell) -> Result<()> {
    Ok(cmd!(sh, ".build/bin/actionlint").quiet().run()?)
}

/// The terms are in `.vale/InferaDB`.
pub(super) fn words(sh: &Shell) -> Result<()> {
    let patterns = [
        "*.go",
        "*.md",
        "*.py",
        "*.rs",
        "*.sh",
        "*.tf",
        "*.tmpl",
        "*.yaml",
        ":!terraform/talos/patches/common/cilium.yaml",
    ];
    let files = files(sh, &patterns)?;
    cmd!(sh, ".build/bin/vale --output line {files...}")
        .quiet()
        .run()
        .ok()
        .context("Vale failed")
}

pub(super) fn shell(sh: &Shell) -> Result<()> {
    let is_script = |path: &String| {
        let first_line = sh
            .read_file(path)
            .ok()
            .and_then(|text| Some(text.lines().next()?.to_owned()))
            .unwrap_or_default();
        path.rsplit('.').next() == Some("sh")
            || (first_line.starts_with("#!") && first_line.ends_with("sh"))
    };
    let scripts: Vec<String> = files(sh, &[":!*.tftpl", ":!examples"])?
        .into_iter()
        .filter(is_script)
        .collect();
    cmd!(sh, "shellcheck --external-sources {scripts...}")
        .quiet()
        .run()
        .ok()
        .context("shellcheck failed")
}

/// `make scan` checks for advisories, which change from day to day.
pub(super) fn dependencies(sh: &Shell) -> Result<()> {
    Ok(cmd!(
        sh,
        "cargo deny --locked check --hide-inclusion-graph bans licenses sources"
    )
    .quiet()
    .run()?)
}
