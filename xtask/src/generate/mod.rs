//! `cargo xtask generate`: all committed files that follow from others.
//!
//! A generator that needs the product's crates is a test, which CI runs in its suite. Such a test
//! only compares. For this command, it puts what has changed into [`OUTPUT`].

mod dashboards;
pub(crate) mod protobuf;
mod slos;
mod sources;

use anyhow::{Context as _, Result, ensure};
use test_support::generated::OUTPUT_VARIABLE;
use toolbox::{Toolbox, run_quietly};
use xshell::{Shell, cmd};

use crate::cargo::Build;
use crate::docs;
use crate::test::{self, Selection};
use crate::workspace::built;

const OUTPUT: &str = ".build/generated";

/// A name, the tools, and a function. That only compares if its second argument is true.
type Generator = (
    &'static str,
    &'static [&'static str],
    fn(&Shell, bool) -> Result<()>,
);

/// Later generators read what earlier ones write.
const GENERATORS: &[Generator] = &[
    ("protobuf code", &[], protobuf::run),
    ("dashboards", &[], dashboards),
    ("provider pages", docs::TOOLS, docs::run),
    ("attributes", &[], attributes),
    ("environments", &[], environments),
    ("tables and examples", &[], tables),
    ("module pages", MODULE_TOOLS, module_pages),
];

/// These build large Go programs, so they only run by name.
const SLOW_GENERATORS: &[Generator] = &[
    ("Kubernetes fields", &[], |sh, _| {
        test::run(sh, &Selection::of(&["api-server"], "that_of_the_server"))
    }),
    ("Talos schema", &["go"], |sh, check| {
        let script = cmd!(sh, "provider/talos/schema/regenerate");
        Ok(script.args(check.then_some("--check")).run()?)
    }),
    ("Sloth rules", &["flux-observability", "sloth"], |sh, _| {
        let options = ["-test.run=RulesOfSLOs"];
        test::go_tests(sh, "observability", "flux-observability", &options)
    }),
];

pub(crate) const MODULE_TOOLS: &[&str] = &["terraform-docs"];

#[derive(clap::Args)]
pub(crate) struct Args {
    /// Run only the generators whose names contain this. `Kubernetes`, `Talos` and `Sloth` only run
    /// by name
    pattern: Option<String>,
    /// Fail if a file is out of date, and write nothing
    #[arg(long)]
    check: bool,
}

pub(crate) fn run(sh: &Shell, args: &Args) -> Result<()> {
    let toolbox = Toolbox::new(sh)?;
    sh.set_var("PATH", toolbox.path()?);
    if !args.check {
        sh.set_var(OUTPUT_VARIABLE, sh.current_dir().join(OUTPUT));
    }
    let mut generators = GENERATORS.to_vec();
    if let Some(pattern) = &args.pattern {
        generators.extend(SLOW_GENERATORS);
        generators.retain(|(name, ..)| name.contains(pattern));
        ensure!(
            !generators.is_empty(),
            "no generator has `{pattern}` in its name"
        );
    }
    for (name, tools, generate) in generators {
        println!("{name}");
        toolbox.provide_all(tools)?;
        sh.remove_path(OUTPUT)?;
        let output = sh.create_dir(OUTPUT)?;
        let result = generate(sh, args.check);
        for file in test_support::folders::files_below(&output) {
            let path = file.strip_prefix(&output)?;
            match sh.read_file(&file)?.as_str() {
                "" => sh.remove_path(path)?,
                content => sh.write_file(path, content)?,
            }
        }
        result?;
    }
    Ok(())
}

fn attributes(sh: &Shell, _check: bool) -> Result<()> {
    test::run(sh, &Selection::of(&["main"], "matches_its_attribute"))
}

fn tables(sh: &Shell, _check: bool) -> Result<()> {
    let suites = ["main", "go-oracles", "other-tools"];
    test::run(sh, &Selection::of(&suites, "is_up_to_date"))
}

/// Generates this repository's own environments as a user does. A test of [`tables`] compares them.
fn environments(sh: &Shell, check: bool) -> Result<()> {
    if check {
        return Ok(());
    }
    Build::WithoutSdks.compile(sh, &["--bin=flux-inferadb"])?;
    let plugin = built(sh, "flux-inferadb");
    for name in ["dev", "production", "staging", "trial"] {
        run_quietly(cmd!(sh, "{plugin} init {name} --yes --no-lock"))?;
    }
    Ok(())
}

pub(crate) fn module_pages(sh: &Shell, check: bool) -> Result<()> {
    let _folder = sh.push_dir("terraform");
    for module in sh.read_dir("modules")?.iter().filter(|path| path.is_dir()) {
        let command = cmd!(sh, "terraform-docs -c .terraform-docs.yml {module}");
        run_quietly(command.args(check.then_some("--output-check"))).context("Run `make docs`")?;
    }
    Ok(())
}

/// Generates Grafana's dashboards, the table of error budgets and k6's thresholds.
fn dashboards(sh: &Shell, check: bool) -> Result<()> {
    for (path, content) in [dashboards::files(sh)?, slos::files(sh)?].concat() {
        if !sh.read_file(&path).is_ok_and(|text| text == content) {
            ensure!(!check, "{path} is out of date. Run `make docs`.");
            sh.write_file(path, content)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn repository() -> Shell {
        let sh = Shell::new().unwrap();
        sh.change_dir(test_support::repository());
        sh
    }

    #[test]
    fn committed_files_are_up_to_date() {
        dashboards(&repository(), true).unwrap();
    }

    #[test]
    fn grafana_has_exactly_the_generated_dashboards() {
        let sh = repository();
        let generated = dashboards::files(&sh).unwrap();
        for (path, _) in &generated {
            let (folder, file) = path.rsplit_once('/').unwrap();
            let kustomization = format!("{folder}/kustomization.yaml");
            assert!(
                sh.read_file(&kustomization).unwrap().contains(file),
                "add {file} to {kustomization}"
            );
        }
        let committed = xshell::cmd!(sh, "git ls-files flux/optional/*.json").read();
        assert_eq!(committed.unwrap().lines().count(), generated.len());
    }
}
