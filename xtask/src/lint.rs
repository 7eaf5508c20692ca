//! `make lint` and `make fmt`.

use anyhow::{Context as _, Result};
use toolbox::Toolbox;
use xshell::{Shell, cmd};

use crate::cargo::Build;
use crate::generate::{MODULE_TOOLS, module_pages, protobuf};
use crate::report::Report;
use crate::workspace::files;
use crate::{docs, freeze, links, messages, preflight, site};

type Check = fn(&Shell) -> Result<()>;

/// The name, the tools and the function of each linter.
const LINTERS: &[(&str, &[&str], Check)] = &[
    ("rustfmt", &[], rustfmt),
    (
        "terraform fmt and tflint",
        &["terraform", "tflint"],
        terraform,
    ),
    ("actionlint", &["actionlint", "shellcheck"], workflows),
    ("shellcheck", &["shellcheck"], shell),
    ("Vale", &["vale"], words),
    ("links", &["lychee"], links),
    ("site", site::TOOLS, site::build),
    ("cargo-deny", &["cargo-deny"], dependencies),
    ("cargo-machete", &["cargo-machete"], unused_dependencies),
    ("import cycles", &[], |sh| {
        Ok(cmd!(sh, "xtask/scripts/import-cycles.sh").quiet().run()?)
    }),
    ("frozen folders", &[], freeze::check_unchanged),
    ("clippy", &[], clippy),
    ("protobuf code", &[], |sh| protobuf::run(sh, true)),
    ("module pages", MODULE_TOOLS, |sh| module_pages(sh, true)),
    ("provider documentation", docs::TOOLS, |sh| {
        docs::run(sh, true)
    }),
];

/// Runs the linters whose names contain `pattern`.
pub(crate) fn run(sh: &Shell, pattern: &str) -> Result<()> {
    let toolbox = Toolbox::new(sh)?;
    let _path = sh.push_env("PATH", toolbox.path()?);
    let mut report = Report::default();
    for (name, tools, check) in LINTERS.iter().filter(|(name, ..)| name.contains(pattern)) {
        report.step(name, || {
            toolbox.provide_all(tools)?;
            check(sh)
        });
    }
    report.finish()
}

pub(crate) fn format(sh: &Shell) -> Result<()> {
    cmd!(sh, "cargo fmt --all").run()?;
    Toolbox::new(sh)?.provide("terraform")?;
    Ok(cmd!(sh, ".build/bin/terraform fmt -recursive examples terraform").run()?)
}

fn rustfmt(sh: &Shell) -> Result<()> {
    let check = cmd!(sh, "cargo fmt --all --check").quiet().run();
    check
        .ok()
        .context("files are not formatted. Run `make fmt`.")
}

fn clippy(sh: &Shell) -> Result<()> {
    let wrapper = sh.var("RUSTC_WORKSPACE_WRAPPER");
    // CI lints while it compiles.
    if wrapper.is_ok_and(|wrapper| wrapper.ends_with("/rustc-with-clippy")) {
        return Build::Full.compile(sh, &["--all-targets"]);
    }
    preflight::memory(sh, preflight::Profile::Debug)?;
    Ok(cmd!(
        sh,
        "cargo clippy --locked --workspace --all-targets -- --deny warnings"
    )
    .run()?)
}

fn terraform(sh: &Shell) -> Result<()> {
    let format = cmd!(
        sh,
        "terraform fmt -check -diff -recursive examples terraform"
    );
    format.quiet().env_remove("TF_CLI_CONFIG_FILE").run()?;
    let _folder = sh.push_dir("terraform");
    let settings = sh.current_dir().join(".tflint.hcl");
    let tflint = cmd!(sh, "tflint --recursive --config {settings}");
    Ok(tflint
        .arg("--minimum-failure-severity=notice")
        .quiet()
        .run()?)
}

fn workflows(sh: &Shell) -> Result<()> {
    cmd!(sh, "actionlint").quiet().run()?;
    let example = "examples/pipeline/terraform.yaml";
    Ok(cmd!(sh, "actionlint {example}").quiet().run()?)
}

/// The terms are in `.vale/InferaDB`.
fn words(sh: &Shell) -> Result<()> {
    let mut patterns = vec![
        "*.go", "*.md", "*.py", "*.rs", "*.sh", "*.tf", "*.tmpl", "*.yaml",
    ];
    patterns.push(":!terraform/talos/patches/*/cilium*.yaml");
    patterns.push(":!*/src/generated/*");
    let vale = cmd!(sh, "vale --output line").args(files(sh, &patterns)?);
    vale.quiet().run().ok().context("Vale failed")
}

fn links(sh: &Shell) -> Result<()> {
    let mut pages = files(sh, &["*.md"])?;
    pages.push(messages::collect_links(sh)?);
    links::check(sh, &pages)
}

fn shell(sh: &Shell) -> Result<()> {
    let mut scripts = files(sh, &[":!*.tftpl", ":!examples"])?;
    scripts.retain(|path| {
        let text = sh.read_file(path).unwrap_or_default();
        let is_shebang = |line: &str| line.starts_with("#!") && line.ends_with("sh");
        path.rsplit('.').next() == Some("sh") || text.lines().next().is_some_and(is_shebang)
    });
    let shellcheck = cmd!(sh, "shellcheck --external-sources {scripts...}");
    shellcheck.quiet().run().ok().context("shellcheck failed")
}

/// Leaves advisories to the workflow Scan, because they change from day to day.
fn dependencies(sh: &Shell) -> Result<()> {
    let deny = cmd!(sh, "cargo-deny --locked check --hide-inclusion-graph");
    Ok(deny.args(["bans", "licenses", "sources"]).quiet().run()?)
}

/// It does not check dev-dependencies: with `--with-metadata`, it takes eight times as long.
fn unused_dependencies(sh: &Shell) -> Result<()> {
    let machete = cmd!(sh, "cargo-machete --skip-target-dir").quiet().run();
    machete.ok().context("dependencies are unused")
}
