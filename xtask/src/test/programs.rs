//! The test programs that a run compiles: all of a build, or the one that `TEST=PROGRAM/` names.

use anyhow::{Result, bail};
use serde::Deserialize;
use xshell::{Shell, cmd};

use crate::cargo::Build;
use crate::preflight;

#[derive(Deserialize)]
struct Metadata {
    packages: Vec<Package>,
}

#[derive(Deserialize)]
struct Package {
    name: String,
    targets: Vec<Target>,
}

#[derive(Deserialize)]
struct Target {
    name: String,
    kind: Vec<String>,
    test: bool,
}

/// A test program.
#[derive(Debug)]
pub(super) struct Program {
    /// Its name in nextest's output: `PACKAGE`, `PACKAGE::TEST` or `PACKAGE::bin/NAME`.
    id: String,
    package: String,
    /// Cargo's option that selects it in its package.
    target: String,
}

impl Program {
    fn of(package: &Package, Target { name, kind, test }: &Target) -> Option<Self> {
        let (suffix, target) = match kind.first()?.as_str() {
            "lib" | "proc-macro" => (String::new(), "--lib".to_owned()),
            "test" => (format!("::{name}"), format!("--test={name}")),
            kind => (format!("::{kind}/{name}"), format!("--{kind}={name}")),
        };
        test.then(|| Self {
            id: format!("{}{suffix}", package.name),
            package: package.name.clone(),
            target,
        })
    }

    /// Finds a program by its ID, or by the last part of it if that is unique.
    pub(super) fn find(sh: &Shell, name: &str) -> Result<Self> {
        let metadata = cmd!(sh, "cargo metadata --no-deps --format-version=1").read()?;
        let Metadata { packages } = serde_json::from_str(&metadata)?;
        let mut all = Vec::new();
        for package in &packages {
            all.extend(
                package
                    .targets
                    .iter()
                    .filter_map(|it| Self::of(package, it)),
            );
        }
        if let Some(index) = all.iter().position(|program| program.id == name) {
            return Ok(all.swap_remove(index));
        }
        let has_name = |program: &Self| program.id.rsplit([':', '/']).next() == Some(name);
        let (mut matching, others): (Vec<_>, Vec<_>) = all.into_iter().partition(has_name);
        let (problem, choices) = match matching.len() {
            1 => return Ok(matching.remove(0)),
            0 => ("no test program has", others),
            _ => ("several test programs have", matching),
        };
        let mut ids: Vec<String> = choices.into_iter().map(|program| program.id).collect();
        ids.sort();
        bail!(
            "{problem} the name `{name}`. Use one of these:\n  {}",
            ids.join("\n  ")
        )
    }
}

/// What a run compiles.
#[derive(Clone, Copy)]
pub(super) struct Programs<'p> {
    pub(super) build: Build,
    pub(super) only: Option<&'p Program>,
}

impl Programs<'_> {
    /// Returns the options with which Cargo and nextest select the test programs.
    pub(super) fn options(self) -> Vec<String> {
        match self.only {
            None => self
                .build
                .options()
                .iter()
                .map(|&it| it.to_owned())
                .collect(),
            Some(program) => vec![
                "--locked".to_owned(),
                "--no-default-features".to_owned(),
                "--package=unified-features".to_owned(),
                format!("--package={}", program.package),
                program.target.clone(),
            ],
        }
    }

    pub(super) fn compile(self, sh: &Shell) -> Result<()> {
        let Some(program) = self.only else {
            return self.build.compile(sh, &["--bins", "--tests", "--examples"]);
        };
        if program.package == "clouds-aws" {
            preflight::memory(sh, preflight::Profile::Debug)?;
        }
        let build = cmd!(sh, "cargo test --no-run").args(self.options());
        Ok(build.quiet().run()?)
    }

    /// Compiles what the tests start, such as the provider. The other build may have replaced that
    /// at the same path. Unit tests start none of our programs.
    pub(super) fn compile_subjects(self, sh: &Shell) -> Result<()> {
        match self.only {
            Some(program) if !program.target.starts_with("--test=") => Ok(()),
            _ => self.build.compile(sh, &["--bins"]),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_selects_exactly_one_program() {
        let sh = Shell::new().unwrap();
        for (name, package, target) in [
            ("resources", "resources", "--lib"),
            ("acceptance", "acceptance-tests", "--test=acceptance"),
            ("xtask", "xtask", "--bin=xtask"),
            ("xtask::integration", "xtask", "--test=integration"),
        ] {
            let program = Program::find(&sh, name).unwrap();
            assert_eq!((&*program.package, &*program.target), (package, target));
        }
        for (name, problem) in [("integration", "several"), ("providers", "no test")] {
            let error = Program::find(&sh, name).unwrap_err().to_string();
            assert!(error.starts_with(problem), "{error}");
            assert!(error.contains("\n  xtask::integration"), "{error}");
        }
    }
}
