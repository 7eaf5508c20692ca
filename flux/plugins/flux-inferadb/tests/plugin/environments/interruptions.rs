//! A command changes all its files or none, wherever a full disk or a kill stops it.

use std::collections::BTreeMap;
use std::fs::Permissions;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use super::user::User;

const SEED: u64 = 1;

#[test]
#[ignore = "needs kustomize"]
fn survives_an_interruption_at_some_writes() {
    interrupt_each_command(2);
}

#[test]
#[ignore = "exhaustive, needs kustomize"]
fn survives_an_interruption_at_each_write() {
    interrupt_each_command(usize::MAX);
}

fn interrupt_each_command(samples: usize) {
    let user = User::new();
    let library = compile(user.repo.cache());
    let answers = user.answers("trial");
    user.product.commit();
    user.product
        .git(&["config", "uploadpack.allowAnySHA1InWant", "true"]);
    let (home, second) = (user.repo.cache(), user.release());
    let commit = second["commit"].as_str().unwrap();
    let installed = home.join("releases").join(commit);
    std::fs::create_dir_all(&installed).unwrap();
    std::fs::write(installed.join("release.json"), second.to_string()).unwrap();
    let terraform = home.join("terraform");
    let script = "#!/bin/sh\n[ \"$1\" = version ] && echo 'Terraform v1.11.0'\n";
    std::fs::write(&terraform, script).unwrap();
    std::fs::set_permissions(&terraform, Permissions::from_mode(0o755)).unwrap();
    let provider =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/plugin/stored/scripts/provider.sh");
    let command = |line: &str| {
        let mut command = user.command(line);
        command
            .env("INFERADB_HOME", home)
            .env("INFERADB_PROVIDER", &provider)
            .env("TF_BIN", &terraform);
        command
    };
    let journal = user.repo.path().join(".inferadb/.writing");
    for line in [
        &format!("init --no-lock qa {answers} --region eu-central-1"),
        "create app shop --image ghcr.io/acme/shop:1.0.0 --port 8080 --host shop.example.com",
        // This also deletes files.
        "init --no-lock qa --ci none --set tags.team=a",
        // It fails after its writes, because this Terraform only knows its version.
        &format!("upgrade qa --to {commit}"),
    ] {
        let run = |at: usize, fault: &str| {
            user.repo.git(&["reset", "-q", "--hard"]);
            user.repo.git(&["clean", "-qfdx"]);
            let mut command = command(line);
            command
                .process_group(0)
                .env("LD_PRELOAD", &library)
                .env("INTERRUPT_IN", user.repo.path().canonicalize().unwrap())
                .env("INTERRUPT_AT", at.to_string())
                .env("INTERRUPT_WITH", fault);
            (command.output().unwrap(), files(&user))
        };
        let before = files(&user);
        let (clean, after) = run(0, "none");
        assert!(after != before, "{clean:?}");
        let mut points: Vec<usize> = (1..=changes(&clean)).collect();
        assert!(points.len() > 10, "{line} was not observed");
        let random = BuildHasherDefault::<DefaultHasher>::default();
        points.sort_by_key(|at| random.hash_one((SEED, at)));

        for at in points.into_iter().take(samples) {
            let (failed, left) = run(at, "failure");
            let is_right = if left == before {
                failed.status.code() == Some(2)
            } else {
                left == after && failed.status == clean.status
            };
            assert!(is_right, "{line}: failure at {at}: {failed:?}");

            let (killed, left) = run(at, "kill");
            assert_eq!(killed.status.code(), None, "{line}: kill at {at}");
            assert!(left == before || left == after, "{line}: kill at {at}");
            assert!(!journal.exists(), "{line}: kill at {at}");

            let (crashed, left) = run(at, "crash");
            assert_eq!(crashed.status.code(), None, "{line}: crash at {at}");
            for path in before.keys().chain(left.keys()) {
                let is_whole = [before.get(path), after.get(path)].contains(&left.get(path));
                assert!(is_whole, "{line}: crash at {at}: {path}");
            }
            let next = if left == after {
                "init --no-lock qa"
            } else {
                line
            };
            let repeated = command(next).output().unwrap();
            assert!(
                files(&user) == after,
                "{line}: crash at {at}, then {repeated:?}"
            );
            assert!(!journal.exists());
        }
        run(0, "none");
        user.repo.commit();
    }
}

fn compile(folder: &Path) -> PathBuf {
    let (source, library) = (folder.join("interrupt.c"), folder.join("interrupt.so"));
    std::fs::write(&source, include_str!("interrupt.c")).unwrap();
    let mut compiler = Command::new("cc");
    compiler.args(["-std=gnu23", "-shared", "-fPIC", "-o"]);
    assert!(
        compiler
            .args([&library, &source])
            .status()
            .unwrap()
            .success()
    );
    library
}

fn changes(output: &Output) -> usize {
    String::from_utf8_lossy(&output.stderr)
        .matches("[change]")
        .count()
}

fn files(user: &User) -> BTreeMap<String, String> {
    let mut files = user.files();
    // These folders have working files, which each run writes again.
    files.retain(|path, _| !path.starts_with(".inferadb/") && !path.contains("/terraform.d/"));
    files
}
