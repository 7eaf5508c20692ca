//! The kustomize program, and the output of `build`.

use super::config_map;
use crate::repo::Repo;

#[test]
#[ignore = "needs kustomize"]
fn the_path_of_kustomize_can_be_relative() {
    let repo = Repo::new(&[("clusters/one/a.yaml", &config_map("a", "{x: y}"))]);
    std::os::unix::fs::symlink(test_support::program("kustomize"), repo.path().join("here"))
        .unwrap();
    let ran = repo.run(&["build", "--kustomize", "./here"]);
    assert_eq!((ran.code, ran.err.as_str()), (0, ""));
}

#[test]
#[ignore = "needs kustomize"]
fn warns_about_old_versions_of_kustomize() {
    let repo = Repo::new(&[("clusters/one/a.yaml", &config_map("a", "{x: y}"))]);
    let kustomize = test_support::program("kustomize");
    let script = format!(
        "#!/bin/sh\nif [ \"$1\" = version ]; then echo v5.5.0; else exec {} \"$@\"; fi\n",
        kustomize.display()
    );
    repo.write("old", &script);
    std::fs::set_permissions(
        repo.path().join("old"),
        std::os::unix::fs::PermissionsExt::from_mode(0o755),
    )
    .unwrap();
    let ran = repo.run(&["build", "--kustomize", "./old"]);
    assert_eq!(ran.code, 0, "{}", ran.err);
    assert!(
        ran.err
            .contains("old` is kustomize v5.5.0, but Flux 2.9 uses v5.8.1."),
        "{}",
        ran.err
    );
}

#[test]
#[ignore = "needs kustomize"]
fn rejects_programs_that_are_not_kustomize() {
    let repo = Repo::new(&[("clusters/one/a.yaml", &config_map("a", "{x: y}"))]);
    let ran = repo.run(&["build", "--kustomize", "/bin/true"]);
    assert!(
        ran.code == 2 && ran.err.contains("`/bin/true` is not kustomize"),
        "{}",
        ran.err
    );
}

#[cfg(target_os = "linux")] // for /dev/full
#[test]
#[ignore = "needs kustomize"]
fn fails_if_the_output_cannot_be_written() {
    let repo = Repo::new(&[("clusters/one/a.yaml", &config_map("a", "{x: y}"))]);
    let output = std::process::Command::new(env!("CARGO_BIN_EXE_flux-inferadb"))
        .arg("build")
        .current_dir(repo.path())
        .env("KUSTOMIZE", test_support::program("kustomize"))
        .env("FLUX_INFERADB_CACHE", repo.cache())
        .stdout(
            std::fs::OpenOptions::new()
                .write(true)
                .open("/dev/full")
                .unwrap(),
        )
        .output()
        .unwrap();
    let message = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(
        output.status.code() == Some(2) && message.contains("cannot write the output"),
        "{message}"
    );
}
