//! After `make install`, plain Terraform works in every clone, with the committed lock file.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use sandbox::cli_config::{ADDRESS, provider};
use tempfile::TempDir;
use test_support::{program, repository};

const LOCK_FILE: &str = "clone/.terraform.lock.hcl";

/// A person's home directory, without a CLI configuration. Its root module only needs our provider.
struct Laptop {
    home: TempDir,
    tool: PathBuf,
}

impl Laptop {
    fn new(tool: &str) -> Self {
        let laptop = Self {
            home: TempDir::with_prefix("a home ").unwrap(),
            tool: program(tool),
        };
        let script = r#"mkdir clone && cp "$REPOSITORY/terraform/modules/region/versions.tf" clone
            echo 'provider "inferadb" { environment = "test" }' >clone/main.tf"#;
        laptop.run(script).unwrap();
        laptop
    }

    /// Returns the output, as an error if the script fails.
    fn run(&self, script: &str) -> Result<String, String> {
        let output = Command::new("bash")
            .args(["-ec", &format!("exec 2>&1\n{script}")])
            .current_dir(self.home.path())
            .env_clear()
            .envs([("PATH", "/usr/bin:/bin"), ("CHECKPOINT_DISABLE", "1")])
            .envs([("HOME", self.home.path()), ("REPOSITORY", repository())])
            .envs([("TOOL", &self.tool), ("BUILT", &provider().unwrap())])
            .output()
            .unwrap();
        let text = String::from_utf8(output.stdout).unwrap();
        if output.status.success() {
            Ok(text)
        } else {
            Err(text)
        }
    }

    fn terraform(&self, command: &str) -> Result<String, String> {
        self.run(&format!(r#""$TOOL" -chdir=clone {command} -no-color"#))
    }

    /// Installs a build with its own checksum, which writes its name to `started`.
    fn install(&self, build: &str) {
        let script = format!(
            r#"mkdir -p bin target/debug && ln -sf "$(type -P true)" bin/cargo
            printf '#!/bin/sh\ncp "$3" "$2"' >bin/strip && chmod +x bin/strip
            touch target/debug/flux-inferadb
            printf '#!/bin/sh\nprintf {build} >~/started\nexec "$BUILT"' >target/debug/terraform-provider-inferadb
            PATH=~/bin:$PATH CARGO_TARGET_DIR=~/target FROM=source "$REPOSITORY/scripts/install.sh""#
        );
        self.run(&script).unwrap();
    }

    fn read(&self, file: &str) -> String {
        fs::read_to_string(self.home.path().join(file)).unwrap()
    }
}

fn plans_with_the_lock_file_of_a_colleague(tool: &str) {
    let author = Laptop::new(tool);
    author.install("first");
    author.terraform("init").unwrap();
    let lock = author.read(LOCK_FILE);
    assert!(lock.contains(ADDRESS), "{lock}");

    let colleague = Laptop::new(tool);
    fs::write(colleague.home.path().join(LOCK_FILE), &lock).unwrap();
    for build in ["second", "third"] {
        colleague.install(build);
        colleague.terraform("init").unwrap();
        colleague.terraform("plan").unwrap();
        assert_eq!(colleague.read("started"), build);
        assert_eq!(colleague.read(LOCK_FILE), lock);
    }

    colleague.run("rm -r .terraform.d/inferadb").unwrap();
    let error = colleague.terraform("plan").unwrap_err();
    // Terraform 1.11 can close the pipe before it has read the launcher's message.
    let is_lost = error.contains("Failed to read any lines");
    assert!(is_lost || error.contains("INFERADB_PROVIDER"), "{error}");
    let launcher = "exec clone/.terraform/providers/*/*/*/*/*/terraform-provider-*";
    let message = colleague.run(launcher).unwrap_err();
    assert!(message.contains("INFERADB_PROVIDER"), "{message}");
}

#[test]
#[ignore = "needs terraform"]
fn terraform() {
    plans_with_the_lock_file_of_a_colleague("terraform");
}

#[test]
#[ignore = "needs tofu"]
fn opentofu() {
    plans_with_the_lock_file_of_a_colleague("tofu");
}

#[test]
fn git_does_not_ignore_lock_files() {
    let mut git = std::process::Command::new("git");
    git.args([
        "-c",
        "core.excludesFile=/dev/null",
        "check-ignore",
        "--no-index",
        "terraform/accounts/staging/.terraform.lock.hcl",
    ]);
    assert_eq!(
        git.current_dir(repository()).status().unwrap().code(),
        Some(1)
    );
}
