//! A repository is hostile: the plugin runs nothing from it, and reads and writes nothing outside
//! of it.

mod files;
mod programs;
mod secrets;
mod shims;
mod untracked;

use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use tempfile::TempDir;

use crate::repo::{APPS, Ran, Repo};

const CANARY: &str = "c4nary7f3a";
const PLAIN: &str =
    "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: plain, namespace: default}\n";

/// What is outside of the repository.
struct Machine(TempDir);

impl Machine {
    fn new() -> Self {
        let machine = Machine(tempfile::tempdir().unwrap());
        std::fs::write(
            machine.path("canary.yaml"),
            format!("{PLAIN}data: {{token: {CANARY}}}\n").replace("plain", "own"),
        )
        .unwrap();
        machine
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().canonicalize().unwrap().join(name)
    }

    /// Returns a script that starts a program. Scripts cannot be confined, so the plugin works as
    /// on a system without Landlock.
    fn wrapper(&self, name: &str) -> PathBuf {
        write_script(
            &self.path(name),
            &format!("exec {} \"$@\"", test_support::program(name).display()),
        );
        self.path(name)
    }

    /// Runs the plugin with a kustomize and helm that are confined, and with ones that are not.
    fn run_both_ways(&self, repo: &Repo, arguments: &[&str]) -> [Ran; 2] {
        let confined = ["kustomize", "helm"].map(test_support::program);
        [
            confined,
            ["kustomize", "helm"].map(|name| self.wrapper(name)),
        ]
        .map(|[kustomize, helm]| {
            let cache = tempfile::tempdir().unwrap();
            let mut command = repo.command(arguments);
            Ran::new(
                &command
                    .env("KUSTOMIZE", kustomize)
                    .env("HELM", helm)
                    .env("FLUX_INFERADB_CACHE", cache.path())
                    .output()
                    .unwrap(),
            )
        })
    }
}

fn write_script(path: &Path, body: &str) {
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(path, format!("#!/bin/sh\n{body}\n")).unwrap();
    std::fs::set_permissions(path, std::fs::Permissions::from_mode(0o755)).unwrap();
}

/// Returns a repository with one harmless commit.
fn fleet() -> Repo {
    let repo = Repo::new(&[
        ("clusters/one/apps.yaml", APPS),
        ("apps/plain.yaml", PLAIN),
        ("apps/kustomization.yaml", "resources: [plain.yaml]\n"),
    ]);
    repo.commit();
    repo
}

#[track_caller]
fn assert_no_canary(ran: &Ran, case: &str) {
    assert!(
        !ran.out.contains(CANARY) && !ran.err.contains(CANARY),
        "{case}: {}{}",
        ran.out,
        ran.err
    );
}
