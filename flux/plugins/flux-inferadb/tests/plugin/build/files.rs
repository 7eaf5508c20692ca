//! Which files are built, and when they are built again.

use std::process::Stdio;

use serde_json::Value;
use test_support::folders::entries;

use super::{config_map, flux};
use crate::repo::{Repo, kustomization, object};

#[test]
#[ignore = "needs kustomize"]
fn does_not_modify_the_checkout() {
    let repo = Repo::new(&[
        (
            "clusters/one/all.yaml",
            &flux("apps", "./apps", "  namePrefix: p-\n"),
        ),
        ("apps/a.yaml", &config_map("a", "{x: y}")),
    ]);
    repo.commit();
    repo.build(&[]);
    repo.git(&["diff", "--exit-code", "HEAD"]);
    assert!(!repo.path().join("apps/kustomization.yaml").exists());
}

#[test]
#[ignore = "needs kustomize"]
fn renders_equal_folders_once() {
    let cached = |repo: &Repo| entries(repo.cache()).len();
    // Otherwise the cache also has the version of helm, if that is installed.
    let options = ["--releases", "never"];
    let repo = Repo::new(&[("apps/a.yaml", &config_map("a", "{x: y}"))]);
    for cluster in ["one", "two", "three"] {
        repo.write(
            &format!("clusters/{cluster}/all.yaml"),
            &flux("apps", "./apps", ""),
        );
    }
    repo.build(&options);
    // Three roots, one `apps`, and the version of kustomize.
    assert_eq!(cached(&repo), 5);
    repo.build(&options);
    assert_eq!(cached(&repo), 5);
    repo.write("apps/a.yaml", &config_map("a", "{x: z}"));
    let built = repo.build(&options);
    assert_eq!(cached(&repo), 6);
    assert_eq!(
        object(kustomization(&built, "two", "apps"), "ConfigMap", "a")["data"]["x"],
        "z"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn a_folder_of_transformers_is_only_built_again_for_its_own_files() {
    let transformer = "apiVersion: builtin\nkind: PatchTransformer\nmetadata: {name: p}\n\
                       path: patch.yaml\n";
    let repo = Repo::new(&[
        ("clusters/one/all.yaml", &flux("apps", "./apps", "")),
        (
            "apps/kustomization.yaml",
            "resources: [a.yaml]\ntransformers: [../plugins]\n",
        ),
        ("apps/a.yaml", &config_map("a", "{x: original}")),
        ("apps/patch.yaml", &config_map("a", "{x: first}")),
        ("apps/other.yaml", &config_map("a", "{x: other}")),
        ("plugins/kustomization.yaml", "resources: [t.yaml]\n"),
        ("plugins/t.yaml", transformer),
    ]);
    let cached = || entries(repo.cache()).len();
    let value = || {
        let built = repo.build(&["--releases", "never"]);
        object(kustomization(&built, "one", "apps"), "ConfigMap", "a")["data"]["x"].clone()
    };
    assert_eq!(value(), "first");
    let before = cached();
    repo.write("unrelated.yaml", &config_map("b", "{}"));
    assert_eq!(value(), "first");
    assert_eq!(cached(), before, "kustomize ran again");

    repo.write("apps/patch.yaml", &config_map("a", "{x: second}"));
    assert_eq!(value(), "second");
    repo.write("plugins/t.yaml", &transformer.replace("patch.", "other."));
    assert_eq!(value(), "other");
    // Only kustomize knows which file this folder names.
    repo.write(
        "plugins/kustomization.yaml",
        "resources: [t.yaml]\npatches:\n- target: {name: p}\n  \
         patch: '- {op: replace, path: /path, value: patch.yaml}'\n",
    );
    assert_eq!(value(), "second");
    repo.write("apps/patch.yaml", &config_map("a", "{x: third}"));
    assert_eq!(value(), "third");
}

#[test]
#[ignore = "needs kustomize"]
fn finds_files_that_changed_since_the_last_build() {
    let repo = Repo::new(&[
        ("clusters/one/all.yaml", &flux("apps", "./apps", "")),
        ("apps/a.yaml", &config_map("a", "{x: y}")),
    ]);
    repo.commit();
    let names = |folder: &str| {
        let ran = repo.run(&["build", "--output", "json"]);
        assert_eq!((ran.code, ran.err.as_str()), (0, ""), "after {folder}");
        let built = serde_json::from_str(&ran.out).unwrap();
        let objects = kustomization(&built, "one", "apps")["objects"]
            .as_array()
            .unwrap()
            .clone();
        objects
            .iter()
            .map(|object| object["metadata"]["name"].as_str().unwrap().to_owned())
            .collect::<Vec<_>>()
    };
    assert_eq!(names("the first build"), ["a"]);
    repo.write("apps/b.yaml", &config_map("b", "{x: y}"));
    assert_eq!(names("a new file"), ["a", "b"]);
    // The cached list of files does not contain this folder.
    repo.write("late/c.yaml", &config_map("c", "{x: y}"));
    repo.write("clusters/one/all.yaml", &flux("apps", "./late", ""));
    assert_eq!(names("a new folder"), ["c"]);
    repo.write("late/d.yaml", &config_map("d", "{x: y}"));
    repo.write(".gitignore", "d.yaml\n");
    assert_eq!(names("an ignored file"), ["c"]);
    repo.write(".gitignore", "");
    assert_eq!(names("the same file, not ignored"), ["c", "d"]);
    repo.remove("late/c.yaml");
    assert_eq!(names("a deleted file"), ["d"]);
    // Outside of a repository, all files are used.
    repo.write(".gitignore", "d.yaml\n");
    std::fs::remove_dir_all(repo.path().join(".git")).unwrap();
    assert_eq!(
        repo.run(&["build", "--repo", ".", "--output", "json"]).out,
        repo.run(&["build", "--no-cache", "--repo", ".", "--output", "json"])
            .out
    );
    assert_eq!(names("the deleted repository"), ["d"]);
}

#[test]
#[ignore = "needs kustomize"]
fn does_not_download_remote_bases() {
    let repo = Repo::new(&[
        ("clusters/one/all.yaml", &flux("apps", "./apps", "")),
        (
            "apps/kustomization.yaml",
            "resources: [\"https://example.com/manifests.yaml\"]\n",
        ),
    ]);
    let ran = repo.run(&["build"]);
    assert_eq!(ran.code, 0);
    let note = "note: one: Kustomization flux-system/apps is not rendered: \
                apps/kustomization.yaml:1: `https://example.com/manifests.yaml` is remote";
    assert!(ran.err.starts_with(note), "{}", ran.err);
    // Without its root, nothing of a cluster is known.
    repo.write(
        "clusters/one/kustomization.yaml",
        "resources: [\"https://example.com/manifests.yaml\"]\n",
    );
    let ran = repo.run(&["build"]);
    assert!(
        ran.code == 1
            && ran
                .err
                .starts_with("error: one: Kustomization flux-system/flux-system: clusters/one/"),
        "{}",
        ran.err
    );
}

#[test]
#[ignore = "needs kustomize"]
fn a_local_folder_can_replace_a_source() {
    let theirs = Repo::new(&[
        ("deploy/a.yaml", &config_map("a", "{x: theirs}")),
        ("deploy/b.yaml", &config_map("b", "{}")),
    ]);
    let source = "apiVersion: source.toolkit.fluxcd.io/v1\nkind: GitRepository\n\
                  metadata: {name: theirs, namespace: flux-system}\n\
                  spec: {url: \"https://example.com/theirs\", ignore: b.yaml}\n";
    let repo = Repo::new(&[(
        "clusters/one/all.yaml",
        &format!(
            "{source}---\n{}",
            flux("theirs", "./deploy", "").replace("name: flux-system}\n", "name: theirs}\n")
        ),
    )]);
    let without = repo.run(&["build"]);
    assert_eq!(without.code, 0);
    assert!(
        without.err.contains(
            "its source GitRepository/flux-system/theirs is `https://example.com/theirs`. Pass \
             `--download`, or a local folder with `--source \
             GitRepository/flux-system/theirs=DIR`"
        ),
        "{}",
        without.err
    );
    // The path is relative to the working directory.
    let from_there = [
        "build",
        "--output",
        "json",
        "--source",
        "GitRepository/flux-system/theirs=./",
        "--repo",
    ];
    let ran = repo.run_in(
        theirs.path(),
        &[&from_there[..], &[repo.path().to_str().unwrap()]].concat(),
        Stdio::null(),
    );
    let built: Value = serde_json::from_str(&ran.out).unwrap();
    assert_eq!(
        object(kustomization(&built, "one", "theirs"), "ConfigMap", "a")["data"]["x"],
        "theirs"
    );
    let built = repo.build(&[
        "--source",
        &format!(
            "GitRepository/flux-system/theirs={}",
            theirs.path().display()
        ),
    ]);
    let theirs = kustomization(&built, "one", "theirs");
    assert_eq!(object(theirs, "ConfigMap", "a")["data"]["x"], "theirs");
    // The source's `spec.ignore` applies.
    assert_eq!(theirs["objects"].as_array().unwrap().len(), 1);
}

#[test]
#[ignore = "needs kustomize"]
fn leaves_out_ignored_files_and_links() {
    let repo = Repo::new(&[
        ("clusters/one/all.yaml", &flux("apps", "./apps", "")),
        (".sourceignore", "*.skip.yaml\n"),
        ("apps/a.yaml", &config_map("a", "{x: y}")),
        ("apps/b.skip.yaml", &config_map("b", "{x: y}")),
        ("outside.yaml", &config_map("c", "{x: y}")),
    ]);
    std::os::unix::fs::symlink("../outside.yaml", repo.path().join("apps/c.yaml")).unwrap();
    let built = repo.build(&[]);
    let names: Vec<&str> = kustomization(&built, "one", "apps")["objects"]
        .as_array()
        .unwrap()
        .iter()
        .map(|one| one["metadata"]["name"].as_str().unwrap())
        .collect();
    assert_eq!(names, ["a"]);
}

#[test]
#[ignore = "needs kustomize"]
fn rejects_paths_that_the_source_ignores() {
    let repo = Repo::new(&[
        ("clusters/one/all.yaml", &flux("apps", "./apps", "")),
        ("apps/a.yaml", &config_map("a", "{x: y}")),
    ]);
    for (pattern, message) in [
        ("/apps", "path `./apps` does not exist in"),
        ("apps/", "path `./apps` does not exist in"),
    ] {
        repo.write(".sourceignore", pattern);
        let ran = repo.run(&["build"]);
        assert!(
            ran.code == 1 && ran.err.contains(message),
            "{pattern}: {}{}",
            ran.err,
            ran.out
        );
    }
    // If only the files are ignored, the folder exists and is empty.
    repo.write(".sourceignore", "*.yaml\n!/clusters/**");
    assert_eq!(repo.run(&["build"]).code, 0);
}

#[test]
#[ignore = "needs kustomize"]
fn errors_name_the_innermost_file() {
    let files = |inner: &'static str| {
        Repo::new(&[
            ("clusters/one/all.yaml", &flux("apps", "./apps", "")),
            ("apps/kustomization.yaml", "resources: [base]\n"),
            ("apps/base/kustomization.yaml", "resources: [engine]\n"),
            ("apps/base/engine/kustomization.yaml", inner),
            ("apps/base/engine/a.yaml", &config_map("a", "{x: y}")),
        ])
    };
    let ran = files("resorces: [a.yaml]\n").run(&["build"]);
    assert!(
        ran.err.contains("resorces") && !ran.err.contains("is a directory"),
        "{}",
        ran.err
    );
    let repo = files("resources: [a.yaml]\n");
    std::fs::write(
        repo.path().join("apps/base/engine/a.yaml"),
        b"apiVersion: v1\nkind: ConfigMap\nmetadata: {name: \xff}\n",
    )
    .unwrap();
    let ran = repo.run(&["build"]);
    assert!(
        ran.err.contains("apps/base/engine/a.yaml: not valid UTF-8"),
        "{}",
        ran.err
    );
}
