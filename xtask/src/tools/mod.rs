//! Provides the programs and files that tests use in `.build`: a link to an installed program if
//! its version fits, or else a build of the pinned version. [`catalog`] lists them.

mod catalog;
mod charts;
mod command;
mod discovery;
mod go;
mod installed;
mod unavailable;

use std::ffi::OsString;
use std::fs::File;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use clap::builder::PossibleValuesParser;
use xshell::{Shell, cmd};

use self::catalog::{Source, TOOLS, Tool};
pub(crate) use self::command::run_quietly;
use self::go::Module;
pub(crate) use self::installed::{REQUIRED, find, require};
pub(crate) use self::unavailable::Unavailable;

#[derive(clap::Args)]
pub(crate) struct Args {
    /// The tools
    #[arg(required = true, value_parser = PossibleValuesParser::new(TOOLS.iter().map(|tool| tool.name)))]
    names: Vec<String>,
    /// Compile with Go's usual optimizations into .build/bench, so that benchmarks are fair
    #[arg(long)]
    optimized: bool,
}

pub(crate) fn run(sh: &Shell, args: &Args) -> Result<()> {
    let mut toolbox = Toolbox::new(sh);
    if args.optimized {
        toolbox.folder.push("bench");
        toolbox.optimize = true;
    }
    args.names.iter().try_for_each(|name| toolbox.provide(name))
}

/// A folder with tools.
pub(crate) struct Toolbox<'s> {
    sh: &'s Shell,
    folder: PathBuf,
    optimize: bool,
}

impl<'s> Toolbox<'s> {
    pub(crate) fn new(sh: &'s Shell) -> Self {
        Self {
            sh,
            folder: sh.current_dir().join(".build"),
            optimize: false,
        }
    }

    pub(crate) fn program(&self, name: &str) -> PathBuf {
        self.folder.join("bin").join(name)
    }

    /// Returns `PATH` with these programs first.
    pub(crate) fn path(&self) -> Result<OsString> {
        let others = self.sh.var_os("PATH").unwrap_or_default();
        Ok(std::env::join_paths(
            [self.folder.join("bin")]
                .into_iter()
                .chain(std::env::split_paths(&others)),
        )?)
    }

    pub(crate) fn provide_all(&self, names: &[&str]) -> Result<()> {
        names.iter().try_for_each(|name| self.provide(name))
    }

    /// Does nothing if the tool is there and its inputs have not changed. Waits if another process
    /// is providing it.
    pub(crate) fn provide(&self, name: &str) -> Result<()> {
        let tool = TOOLS
            .iter()
            .find(|tool| tool.name == name)
            .with_context(|| format!("there is no tool `{name}`"))?;
        let target = self.folder.join(tool.path());
        let stamp = self.sh.create_dir(self.folder.join("stamps"))?.join(name);
        self.sh.create_dir(self.folder.join("bin"))?;
        let lock = File::create(stamp.with_extension("lock"))?;
        lock.lock()?;

        let installed = self.installed(tool)?;
        let fingerprint = self.fingerprint(tool, installed.as_deref())?;
        if target.exists()
            && self
                .sh
                .read_file(&stamp)
                .is_ok_and(|known| known == fingerprint)
        {
            return Ok(());
        }
        self.sh.remove_path(&stamp)?;
        // The second call also removes a link whose program is gone.
        let _ = std::fs::remove_dir_all(&target).or_else(|_| std::fs::remove_file(&target));
        match installed {
            Some(program) => symlink(program, &target)?,
            None => self
                .build(tool, &target)
                .with_context(|| format!("cannot provide {name}"))?,
        }
        Ok(self.sh.write_file(stamp, fingerprint)?)
    }

    fn installed(&self, tool: &Tool) -> Result<Option<PathBuf>> {
        let pinned = match tool.source {
            // It cannot print its version.
            Source::Hashicorp { .. } => return Ok(find(self.sh, tool.name)),
            Source::Go { folder, package } => Module::new(self.sh, folder).version(package)?,
            _ => String::new(),
        };
        Ok(tool
            .installed
            .as_ref()
            .and_then(|rule| installed::fitting(self.sh, tool.name, rule, &pinned)))
    }

    /// Returns a hash of everything that decides what the tool is.
    fn fingerprint(&self, tool: &Tool, installed: Option<&Path>) -> Result<String> {
        let module = |folder| Module::new(self.sh, folder).files();
        let paths = |paths: &[&str]| paths.iter().map(PathBuf::from).collect::<Vec<_>>();
        let mut hasher = DefaultHasher::new();
        installed.hash(&mut hasher);
        let inputs = match tool.source {
            Source::Go { folder, .. } | Source::GoTests { folder } => {
                [module(folder)?, paths(&["xtask/src/tools/go.rs"])].concat()
            }
            Source::Machinery => module("machinery")?,
            Source::Discovery => [
                module("cloud-clients")?,
                paths(&["xtask/src/tools/discovery.rs"]),
            ]
            .concat(),
            Source::Charts => [module("charts")?, paths(&["xtask/src/tools/charts.rs"])].concat(),
            Source::Cilium => [
                module("charts")?,
                paths(&[
                    "xtask/src/tools/charts.rs",
                    "terraform/talos/cilium-values.yaml",
                    "versions.yaml",
                ]),
            ]
            .concat(),
            Source::Hashicorp { versions, .. } => paths(&[versions]),
            Source::Cargo { version, .. } => {
                version.hash(&mut hasher);
                Vec::new()
            }
        };
        for input in inputs {
            self.sh.read_binary_file(input)?.hash(&mut hasher);
        }
        Ok(format!("{:x}", hasher.finish()))
    }

    fn build(&self, tool: &Tool, target: &Path) -> Result<()> {
        let sh = self.sh;
        let name = tool.name;
        println!("Preparing {name} in .build (once)");
        if !matches!(tool.source, Source::Cargo { .. } | Source::Hashicorp { .. }) {
            require(sh, &["go"])?;
        }
        match tool.source {
            // The tag leaves the SDKs of all clouds out of Prometheus. Other programs ignore it.
            Source::Go { folder, package } => Module::new(sh, folder).compile(
                &["build", "-tags=remove_all_sd"],
                package,
                target,
                self.optimize,
            ),
            Source::GoTests { folder } => Module::new(sh, folder).compile(
                &["test", "-c", "-vet=off"],
                ".",
                target,
                self.optimize,
            ),
            Source::Machinery => {
                let module = Module::new(sh, "machinery");
                let files = module.files()?;
                let versions = files
                    .iter()
                    .filter_map(|file| file.file_name()?.to_str()?.strip_suffix(".mod"));
                versions
                    .filter(|version| version.starts_with('v'))
                    .try_for_each(|version| {
                        module.compile(
                            &["build", &format!("-modfile={version}.mod")],
                            ".",
                            &target.join(version),
                            self.optimize,
                        )
                    })
            }
            Source::Discovery => discovery::copy_all(sh, target),
            Source::Charts => charts::copy_all(sh, target),
            Source::Cilium => {
                self.provide("helm")?;
                let kubernetes = crate::versions::preferred(sh, "kubernetes")?;
                Ok(sh.write_file(
                    target,
                    charts::cilium_patch(sh, &self.program("helm"), &kubernetes)?,
                )?)
            }
            Source::Cargo { version, options } => {
                let root = &self.folder;
                let install = cmd!(
                    sh,
                    "nice cargo install --locked --debug --force --no-track --root {root} {options...} {name}@{version}"
                );
                let install = install
                    .env_remove("CARGO_TARGET_DIR")
                    .env_remove("RUSTC_WORKSPACE_WRAPPER");
                run_quietly(install.env("CARGO_PROFILE_DEV_DEBUG", "0")).map(drop)
            }
            Source::Hashicorp { name, versions } => {
                Ok(symlink(self.download_provider(name, versions)?, target)?)
            }
        }
    }

    /// Returns the program that `terraform init` installs.
    fn download_provider(&self, name: &str, file: &str) -> Result<PathBuf> {
        let sh = self.sh;
        let folder = self.folder.join(format!("hashicorp-{name}"));
        let versions = sh.read_file(file)?;
        let constraint = versions
            .split_once(&format!("\"hashicorp/{name}\""))
            .and_then(|(_, rest)| rest.split('"').nth(1));
        let constraint =
            constraint.with_context(|| format!("{file} has no version of hashicorp/{name}"))?;
        sh.remove_path(&folder)?;
        let requirement =
            format!("{name} = {{ source = \"hashicorp/{name}\", version = \"{constraint}\" }}");
        sh.write_file(
            folder.join("main.tf"),
            format!("terraform {{\nrequired_providers {{\n{requirement}\n}}\n}}\n"),
        )?;
        let how = format!(
            "`terraform init` could not download it, and `terraform-provider-{name}` is not on \
             PATH."
        );
        run_quietly(
            cmd!(sh, "terraform -chdir={folder} init -no-color -input=false")
                .env_remove("TF_DATA_DIR"),
        )
        .context(Unavailable(how))?;
        let found = cmd!(
            sh,
            "find -L {folder}/.terraform -type f -name terraform-provider-{name}*"
        )
        .read()?;
        Ok(found
            .lines()
            .next()
            .context("`terraform init` installed no program")?
            .into())
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    /// Returns a repository that pins kustomize v5.8.1, with this version on `PATH`, and no Go.
    fn with_kustomize(version: &str) -> (Shell, tempfile::TempDir) {
        let sh = Shell::new().unwrap();
        let folder = tempfile::tempdir().unwrap();
        sh.change_dir(folder.path());
        sh.write_file(
            "acceptance-tests/tools/kustomize/go.mod",
            "require sigs.k8s.io/kustomize/kustomize/v5 v5.8.1\n",
        )
        .unwrap();
        sh.write_file("xtask/src/tools/go.rs", "").unwrap();
        // Written by another process: a file that this one has had open may be busy when it runs.
        cmd!(sh, "tee kustomize")
            .stdin(format!("#!/bin/sh\necho {version}\n"))
            .read()
            .unwrap();
        std::fs::set_permissions(
            folder.path().join("kustomize"),
            std::fs::Permissions::from_mode(0o755),
        )
        .unwrap();
        sh.set_var("PATH", folder.path());
        (sh, folder)
    }

    #[test]
    fn links_an_installed_program_that_fits() {
        let (sh, folder) = with_kustomize("v5.8.0");
        Toolbox::new(&sh).provide("kustomize").unwrap();
        assert_eq!(
            folder
                .path()
                .join(".build/bin/kustomize")
                .read_link()
                .unwrap(),
            folder.path().join("kustomize")
        );
    }

    #[test]
    fn compiles_a_program_if_the_installed_one_does_not_fit() {
        let (sh, _folder) = with_kustomize("v5.5.0");
        let error = format!("{:#}", Toolbox::new(&sh).provide("kustomize").unwrap_err());
        assert!(
            error.starts_with(
                "cannot provide kustomize: programs are missing from PATH. Install them:\n  go: "
            ),
            "{error}"
        );
    }

    #[test]
    fn every_go_program_of_another_project_has_a_pinned_version() {
        let sh = Shell::new().unwrap();
        sh.change_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/.."));
        for tool in TOOLS {
            if let Source::Go { folder, package } = tool.source {
                assert_eq!(
                    Module::new(&sh, folder)
                        .version(package)
                        .unwrap()
                        .is_empty(),
                    package == ".",
                    "{}",
                    tool.name
                );
            }
        }
    }
}
