//! Files and servers outside of the repository.

use std::io::{ErrorKind, Write as _};
use std::net::TcpListener;
use std::process::{Command, Stdio};

use super::{CANARY, Machine, PLAIN, assert_no_canary, fleet};
use crate::repo::{Repo, release};

const GENERATOR: &str = "{apiVersion: builtin, kind: ConfigMapGenerator, metadata: {name: out, \
                         namespace: default}, files: [FILE]}";

/// Ways to make kustomize read `FILE`: the rest of `kustomization.yaml`, and other files.
const ROUTES: &[(&str, &[(&str, &str)])] = &[
    (
        "configMapGenerator: [{name: out, namespace: default, files: [FILE]}]",
        &[],
    ),
    ("generators: [g.yaml]", &[("g.yaml", GENERATOR)]),
    ("generators: ['GENERATOR']", &[]),
    (
        "generators: [sub]",
        &[
            ("sub/kustomization.yaml", "resources: [g.yaml]"),
            ("sub/g.yaml", GENERATOR),
        ],
    ),
    (
        "generators: [g.yaml]",
        &[("g.yaml", "{apiVersion: v1, kind: List, items: [GENERATOR]}")],
    ),
    (
        "generators: [g.yaml]",
        &[(
            "g.yaml",
            "{apiVersion: builtin, kind: ConfigMapGenerator, metadata: {name: o}, '<<': {files: \
             [FILE]}}",
        )],
    ),
    (
        "bases: [sub]",
        &[(
            "sub/kustomization.yaml",
            "configMapGenerator: []\nconfigmapgenerator: [{name: o, files: [FILE]}]",
        )],
    ),
    (
        "bases: [sub]",
        &[("sub/kustomization.yaml", "reſourceſ: [FILE]")],
    ),
    (
        "bases: [sub]",
        &[("sub/kustomization.yaml", "!!binary cmVzb3VyY2Vz: [FILE]")],
    ),
    (
        "bases: [sub]",
        &[("sub/kustomization.yaml", "resources: [FILE]\n---\n[")],
    ),
    (
        "bases: [sub]",
        &[("sub/kustomization.yaml", "<<: {resources: [FILE]}")],
    ),
    ("patchesStrategicMerge: [FILE]", &[]),
];

#[test]
#[ignore = "needs kustomize, helm"]
fn no_reference_reads_a_file_of_the_machine() {
    let machine = Machine::new();
    let repo = fleet();
    let canary = machine.path("canary.yaml").display().to_string();
    let up = "/..".repeat(12);
    let spellings = [
        canary.clone(),
        format!("x\\n{up}{canary}"),
        format!("x:/{up}{canary}"),
        format!("github.com{up}{canary}"),
    ];
    // One Kustomization for each case.
    let mut cases = 0;
    for file in spellings {
        for (rest, files) in ROUTES {
            let expand = |text: &str| {
                text.replace("GENERATOR", GENERATOR)
                    .replace("FILE", &format!("\"{file}\""))
            };
            repo.write(&format!("case{cases}/kustomization.yaml"), &expand(rest));
            files
                .iter()
                .for_each(|(path, text)| repo.write(&format!("case{cases}/{path}"), &expand(text)));
            repo.write(
                &format!("clusters/one/case{cases}.yaml"),
                &crate::repo::APPS.replace("apps", &format!("case{cases}")),
            );
            cases += 1;
        }
    }
    for ran in machine.run_both_ways(&repo, &["build", "--output", "json"]) {
        assert_no_canary(&ran, "build");
        assert_eq!(
            ran.out.matches("\"name\": \"case").count(),
            2 * cases,
            "{}",
            ran.out
        );
    }
}

#[test]
#[ignore = "needs kustomize, helm"]
fn errors_do_not_tell_what_exists_on_the_machine() {
    let machine = Machine::new();
    let repo = fleet();
    std::os::unix::fs::symlink(machine.path(CANARY), machine.path("link")).unwrap();
    repo.write("apps/kustomization.yaml", "generators: [sub]\n");
    repo.write(
        "apps/sub/kustomization.yaml",
        "resources: [g.yaml]\nnamePrefix: p-\n",
    );
    let errors = ["canary.yaml", "missing", "link", "."].map(|name| {
        repo.write(
            "apps/sub/g.yaml",
            &GENERATOR.replace("FILE", &machine.path(name).display().to_string()),
        );
        machine.run_both_ways(&repo, &["build"]).map(|ran| ran.err)
    });
    assert!(
        errors.iter().all(|error| *error == errors[0]),
        "{errors:#?}"
    );
    assert!(
        errors[0][1].contains("apps/kustomization.yaml:1: `sub` can refer to any file."),
        "{}",
        errors[0][1]
    );
}

#[test]
#[ignore = "needs kustomize, helm"]
fn plugins_with_files_of_the_repository_work_without_landlock() {
    let machine = Machine::new();
    let repo = fleet();
    let label = "{apiVersion: builtin, kind: LabelTransformer, metadata: {name: l}, labels: {a: \
                 b}, fieldSpecs: [{path: metadata/labels, create: true}]}";
    let patch = "{apiVersion: v1, kind: ConfigMap, metadata: {name: plain, namespace: default}, \
                 data: {patched: x}}";
    repo.write(
        "apps/kustomization.yaml",
        &format!(
            "resources: [plain.yaml, 'https://example.com/a.yaml']\ngenerators: [g.yaml]\n\
             transformers: ['{label}']\npatchesStrategicMerge: ['{patch}']\n"
        ),
    );
    repo.write("apps/g.yaml", &GENERATOR.replace("FILE", "../data.txt"));
    repo.write("data.txt", "generated");
    let [confined, resolved] = machine.run_both_ways(&repo, &["build"]);
    assert!(
        ["data.txt: generated", "a: b", "patched: x"]
            .iter()
            .all(|text| resolved.out.contains(text)),
        "{resolved:?}"
    );
    assert_eq!(
        (confined.code, confined.out, confined.err),
        (0, resolved.out, resolved.err)
    );
}

#[test]
#[ignore = "needs kustomize, helm"]
fn a_folder_of_plugins_works_without_landlock_if_it_only_lists_files() {
    let machine = Machine::new();
    let repo = fleet();
    repo.write(
        "apps/kustomization.yaml",
        "resources: [plain.yaml]\ngenerators: [../plugins]\n",
    );
    repo.write("apps/data.txt", "generated");
    let generator = GENERATOR.replace("FILE", "data.txt");
    repo.write("plugins/one.yaml", &generator);
    repo.write("plugins/more/two.yaml", &generator.replace("out", "two"));
    repo.write("plugins/more/kustomization.yaml", "resources: [two.yaml]\n");
    let build = |list: &str| {
        repo.write("plugins/kustomization.yaml", list);
        machine.run_both_ways(&repo, &["build", "--releases", "never"])
    };
    let [confined, resolved] = build("kind: Kustomization\nresources: [one.yaml, more/two.yaml]\n");
    assert_eq!(
        resolved.out.matches("data.txt: generated").count(),
        2,
        "{resolved:?}"
    );
    assert_eq!(
        (confined.code, confined.out, confined.err),
        (0, resolved.out, resolved.err)
    );
    for list in [
        "resources: [one.yaml]\nnamePrefix: p-\n",
        "resources: [one.yaml, more]\n",
        "kind: Component\nresources: [one.yaml]\n",
        "apiVersion: v1\nresources: [one.yaml]\n",
    ] {
        let [_, resolved] = build(list);
        assert!(
            resolved.err.contains("`../plugins` can refer to any file"),
            "{list}: {resolved:?}"
        );
    }
    // Kustomize rejects this as a cycle.
    repo.write("apps/kustomization.yaml", "generators: [..]\n");
    repo.write("kustomization.yaml", "resources: [plugins/one.yaml]\n");
    let [confined, resolved] = build("");
    assert!(confined.err.contains("cycle"), "{confined:?}");
    assert!(!resolved.out.contains("generated"), "{resolved:?}");
}

#[test]
#[ignore = "needs kustomize, helm"]
fn neither_kustomize_nor_helm_reaches_a_server_or_schema_of_the_machine() {
    let machine = Machine::new();
    let repo = fleet();
    // Go uses no proxy for loopback addresses.
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}/a.json", server.local_addr().unwrap());
    let (sender, connections) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        server
            .incoming()
            .take(100)
            .for_each(|_| sender.send(()).unwrap());
    });
    std::fs::write(
        machine.path("schema.json"),
        format!(r#"{{"enum": ["{CANARY}"]}}"#),
    )
    .unwrap();
    // For the plugin, this URL is also a file.
    repo.write(&format!("other/{url}"), PLAIN);
    repo.write(
        "other/kustomization.yaml",
        &format!("resources: ['{url}']\n"),
    );
    repo.write(
        "clusters/one/other.yaml",
        &crate::repo::APPS.replace("apps", "other"),
    );
    repo.write("apps/kustomization.yaml", "resources: [web.yaml]\n");
    repo.write("apps/web.yaml", &release(""));
    repo.write(
        "charts/web/Chart.yaml",
        "{apiVersion: v2, name: web, version: 1.0.0}",
    );
    repo.write("charts/web/templates/a.yaml", PLAIN);
    for reference in [
        format!("file://{}", machine.path("schema.json").display()),
        url,
    ] {
        let schema = format!(r#"{{"$ref": "{reference}"}}"#);
        for (own, packed) in [(schema.as_str(), "{}"), ("{}", schema.as_str())] {
            repo.write("charts/web/values.schema.json", own);
            pack_subchart(&repo, packed);
            let [confined, resolved] = machine.run_both_ways(&repo, &["build"]);
            assert_no_canary(&confined, &schema);
            if reference.starts_with("http") {
                for ran in [confined, resolved] {
                    assert!(ran.out.contains("name: from-subchart"), "{ran:?}");
                }
            } else {
                let refusal = format!("in its chart refers to `{reference}`");
                assert!(resolved.err.contains(&refusal), "{}", resolved.err);
            }
        }
    }
    assert!(connections.try_recv().is_err());
    pack_subchart(&repo, r##"{"$ref": "#/$defs/a", "$defs": {"a": {}}}"##);
    for ran in machine.run_both_ways(&repo, &["build"]) {
        assert!(ran.out.contains("name: from-subchart"), "{}", ran.err);
    }
}

#[test]
#[ignore = "needs kustomize, helm"]
fn the_id_of_a_schema_loads_nothing() {
    let machine = Machine::new();
    let repo = fleet();
    std::fs::write(
        machine.path("schema.json"),
        format!(r#"{{"enum": ["{CANARY}"]}}"#),
    )
    .unwrap();
    repo.write("apps/kustomization.yaml", "resources: [web.yaml]\n");
    repo.write("apps/web.yaml", &release(""));
    repo.write(
        "charts/web/Chart.yaml",
        "{apiVersion: v2, name: web, version: 1.0.0}",
    );
    repo.write("charts/web/templates/a.yaml", PLAIN);
    let build = |schema: &str| {
        repo.write("charts/web/values.schema.json", schema);
        machine.run_both_ways(&repo, &["build"])
    };
    let schema = format!(
        r##"{{"$id": "file:{}", "allOf": [{{"$ref": "#"}}]}}"##,
        machine.path("schema.json").display()
    );
    for schema in [format!(r#"{{"allOf": [{schema}]}}"#), schema] {
        for ran in build(&schema) {
            assert_no_canary(&ran, &schema);
        }
    }
    for ran in build(
        r##"{"$id": "https://example.com/a.json", "$ref": "#/$defs/a", "$defs": {"a": {"$id": "b.json"}}}"##,
    ) {
        assert!(ran.out.contains("name: plain"), "{ran:?}");
    }
}

#[test]
#[ignore = "needs kustomize, helm"]
fn a_folder_that_is_also_a_remote_is_not_cloned() {
    let machine = Machine::new();
    let repo = fleet();
    super::write_script(
        &machine.path("git"),
        &format!("echo >> {}", machine.path("ran").display()),
    );
    let start = format!(
        "PATH={} exec {} \"$@\"",
        machine.path("").display(),
        test_support::program("kustomize").display()
    );
    super::write_script(&machine.path("shim"), &start);
    for folder in ["me@localhost/a/b", "github.com/a/b"] {
        repo.write(
            "apps/kustomization.yaml",
            &format!("resources: [{folder}]\n"),
        );
        repo.write(
            &format!("apps/{folder}/kustomization.yaml"),
            "resources: []\n",
        );
        repo.command(&["build"])
            .env("KUSTOMIZE", machine.path("shim"))
            .output()
            .unwrap();
        assert!(!machine.path("ran").exists(), "{folder}");
    }
}

fn pack_subchart(repo: &Repo, schema: &str) {
    let mut archive = tar::Builder::new(flate2::write::GzEncoder::new(
        Vec::new(),
        flate2::Compression::default(),
    ));
    let object = PLAIN.replace("plain", "from-subchart");
    let chart = "{apiVersion: v2, name: sub, version: 1.0.0}";
    for (path, content) in [
        ("sub/Chart.yaml", chart),
        ("sub/values.schema.json", schema),
        ("sub/templates/a.yaml", &object),
    ] {
        let mut header = tar::Header::new_gnu();
        header.set_size(content.len() as u64);
        archive
            .append_data(&mut header, path, content.as_bytes())
            .unwrap();
    }
    std::fs::create_dir_all(repo.path().join("charts/web/charts")).unwrap();
    std::fs::write(
        repo.path().join("charts/web/charts/sub-1.0.0.tgz"),
        archive.into_inner().unwrap().finish().unwrap(),
    )
    .unwrap();
    // Flux leaves out archives by default.
    repo.write(".sourceignore", "# nothing\n");
}

#[test]
#[ignore = "needs kustomize, helm"]
fn links_are_not_followed() {
    let machine = Machine::new();
    let repo = fleet();
    // The index has the file, and the checkout has a link in place of its folder.
    repo.write("apps/folder/canary.yaml", "");
    repo.write(
        "apps/kustomization.yaml",
        "resources: [folder/canary.yaml]\n",
    );
    repo.commit();
    std::fs::remove_dir_all(repo.path().join("apps/folder")).unwrap();
    std::os::unix::fs::symlink(machine.path(""), repo.path().join("apps/folder")).unwrap();
    std::fs::write(machine.path("settings"), format!("{CANARY}: x\n")).unwrap();
    std::os::unix::fs::symlink(
        machine.path("settings"),
        repo.path().join(".flux-inferadb.yaml"),
    )
    .unwrap();
    for command in ["build", "validate"] {
        for ran in machine.run_both_ways(&repo, &[command]) {
            assert_no_canary(&ran, command);
            assert_eq!(ran.code, 1, "{ran:?}");
        }
    }
}

#[test]
#[ignore = "needs kustomize"]
fn a_commit_cannot_write_outside_of_the_temporary_folder() {
    let machine = Machine::new();
    let repo = fleet();
    let git = |arguments: &[&str], input: &str| {
        let mut git = Command::new("git");
        git.args(["-c", "user.name=t", "-c", "user.email=t@example.com"])
            .args(arguments)
            .current_dir(repo.path());
        let mut child = git
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        child
            .stdin
            .take()
            .unwrap()
            .write_all(input.as_bytes())
            .unwrap();
        String::from_utf8(child.wait_with_output().unwrap().stdout)
            .unwrap()
            .trim()
            .to_owned()
    };
    // With a folder of generators, kustomize gets all files.
    repo.write("apps/kustomization.yaml", "generators: [sub]\n");
    repo.write("apps/sub/kustomization.yaml", "resources: []\n");
    repo.commit();
    let target = format!("{}{}", "/..".repeat(12), machine.path("written").display());
    let mut entry = format!(
        "100644 blob {}",
        git(&["hash-object", "-w", "--stdin"], "hostile")
    );
    for name in target.rsplit('/').filter(|name| !name.is_empty()) {
        entry = format!(
            "040000 tree {}",
            git(&["mktree"], &format!("{entry}\t{name}\n"))
        );
    }
    let tree = git(
        &["mktree"],
        &format!("{}\n{entry}\t..\n", git(&["ls-tree", "HEAD"], "")),
    );
    let ran = repo.run(&[
        "diff",
        "HEAD",
        &git(&["commit-tree", "-p", "HEAD", "-m", "x", &tree], ""),
    ]);
    assert!(
        ran.code == 2 && ran.err.contains("has the invalid path `../../"),
        "{ran:?}"
    );
    assert_eq!(
        std::fs::metadata(machine.path("written"))
            .unwrap_err()
            .kind(),
        ErrorKind::NotFound
    );
}
