//! Commands neither damage nor misread what a user has written.

use std::fs;
use std::process::{Command, Stdio};

use inferadb_environment::Draft;
use inferadb_fleet::repository::tree::Tree;
use regex::Regex;
use serde_json::json;

use super::user::User;

const FILE: &str = "environments/qa.yaml";

fn create(app: &str) -> String {
    format!("create app {app} --image ghcr.io/acme/{app}:1 --port 80 --host {app}.Example.com")
}

#[test]
#[ignore = "needs kustomize"]
fn replaces_no_file_that_git_ignores() {
    let user = User::new();
    let own = "\u{feff}.env\r\nrenovate.json\r\n.gitignore\r\n";
    user.repo
        .write(".gitignore", &format!("{own}accounts/\r\n"));
    user.repo.write("renovate.json", "mine");
    let arguments = format!("qa {} --region eu-central-1", user.answers("trial"));
    user.refuses(&arguments, "because of `.gitignore:4:accounts/");

    user.repo.write(".gitignore", own);
    user.init(&arguments);
    assert_eq!(user.read("renovate.json"), "mine");
    assert!(
        user.read(".gitignore")
            .starts_with("\u{feff}/.inferadb/\r\n")
    );
    user.repo.git(&["check-ignore", "-q", ".env"]);

    user.succeeds(&create("site"));
    let list = user.read("apps/qa/site/kustomization.yaml");
    user.repo.write(".git/info/exclude", "site\n");
    user.refuses("qa", "`.git/info/exclude:1:site`");
    assert_eq!(user.read("apps/qa/site/kustomization.yaml"), list);
}

#[test]
#[ignore = "needs kustomize"]
fn loses_no_change_of_another_command_or_an_editor() {
    let user = User::with("trial");
    let apps = ["one", "two", "three"];
    let start = |app| {
        user.command(&create(app))
            .stdout(Stdio::null())
            .spawn()
            .unwrap()
    };
    for mut command in apps.map(start) {
        assert!(command.wait().unwrap().success());
    }
    for app in apps {
        let hosts = &user.yaml(FILE)["apps"][app]["hosts"];
        assert_eq!(*hosts, json!([format!("{app}.example.com")]));
    }
    assert!(user.init("qa").contains("up to date"));

    user.repo.git(&["config", "core.autocrlf", "true"]);
    user.repo
        .write(FILE, &user.read(FILE).replace('\n', "\r\n"));
    user.init("qa --set tags.team=a");

    let draft = Draft::open(user.repo.path(), "qa").unwrap().unwrap();
    user.edit(FILE, "\nregions:", "\n# mine\nregions:");
    let error = draft.save(user.repo.path()).unwrap_err().to_string();
    assert!(error.contains("has changed while"), "{error}");
}

#[test]
#[ignore = "needs kustomize"]
fn reads_a_file_whole_in_each_spelling() {
    let user = User::with("trial");
    let (text, values) = (user.read(FILE), user.yaml(FILE));
    let talos = values["talos_version"].as_str().unwrap();
    let other = format!("\u{feff}{text}")
        .replace(
            &format!("talos_version: {talos}"),
            &format!("talos_version: {}", &talos[1..]),
        )
        .replace("kubernetes_version: ", "kubernetes_version: v");
    let utf16: Vec<u8> = other.encode_utf16().flat_map(u16::to_le_bytes).collect();
    fs::write(user.repo.path().join(FILE), utf16).unwrap();
    assert!(user.init("qa").contains("up to date"));

    for (more, message) in [
        ("---\ntags: { a: b }\n", "a second document starts here"),
        ("tags: { a: 2024.10 }\n", "Put it in quotes"),
        (
            "registry_mirrors: { docker.io: 'a.example.com:5000' }\n",
            "it has a port",
        ),
    ] {
        user.repo.write(FILE, &format!("{text}{more}"));
        user.refuses("qa", message);
    }
    user.repo.write(
        FILE,
        &format!("{text}tags:\n  no: a # mine\n  2024.10: b\n"),
    );
    let mut init = user.command(
        "init --no-lock qa --set tags.a.b=1.10 --set registry_mirrors.docker.io=https://a.example.com/",
    );
    assert!(
        init.args(["--set", "tags.c=ticket #42"])
            .output()
            .unwrap()
            .status
            .success()
    );
    let settings = inferadb_environment::read_values(FILE, &user.read(FILE)).unwrap();
    let tags = json!({ "no": "a", "2024.10": "b", "a.b": "1.10", "c": "ticket #42" });
    assert_eq!(settings["tags"], tags);
    assert_eq!(
        settings["registry_mirrors"],
        json!({ "docker.io": "a.example.com" })
    );

    user.refuses(
        &format!("no {}", user.answers("dev")),
        "YAML does not read `no`",
    );
    user.repo.write(
        "patches/qa/controllers.yaml",
        "- patch: a\n---\n- patch: b\n",
    );
    user.refuses(
        "qa",
        "patches/qa/controllers.yaml:3: invalid YAML: a second document",
    );
}

#[test]
#[ignore = "needs kustomize"]
fn plans_the_change_that_removes_a_second_document() {
    let user = User::with("trial");
    let text = user.read(FILE);
    user.repo
        .write(FILE, &format!("{text}---\ntags: {{ a: b }}\n"));
    user.repo.commit();
    user.repo.write(FILE, &text);
    user.succeeds("plan qa --offline --base HEAD");
}

#[test]
#[ignore = "needs kustomize"]
fn a_deployed_region_called_no_stays_text() {
    let user = User::new();
    let options = "--components monitoring --set alerts.slack=true --region-name norway";
    user.init_for_apps("trial", "digitalocean", options);
    user.succeeds(&create("shop"));
    for (path, text) in user.files() {
        fs::remove_file(user.repo.path().join(&path)).unwrap();
        let [path, text] = [path, text].map(|text| text.replace("norway", "no"));
        let text = text.replace(": no\n", ": 'no'\n").replace("[no]", "['no']");
        user.repo.write(&path, &text);
    }
    user.deploy();
    let objects = json!(user.objects("qa-no").0).to_string();
    assert!(objects.contains(r#""region":"no""#) && objects.contains(r#""value":"no""#));

    let tree = Tree::from_folder(user.product.path()).unwrap();
    let whole_value = Regex::new(r#"(?m)(: |- |, |\[)["']?\$\{REGION\}["']?( #|$|,|\])"#).unwrap();
    for path in tree.files_below("flux") {
        assert!(!whole_value.is_match(&tree.text(path).unwrap()), "{path}");
    }
}

#[test]
#[ignore = "needs kustomize"]
fn reads_only_a_sample_of_unrelated_data() {
    let user = User::with("trial");
    for number in 0..300 {
        for extension in ["json", "yaml"] {
            let path = format!("fixtures/{number:03}.{extension}");
            user.repo.write(&path, &format!("[{path:?}]"));
        }
    }
    user.repo.commit();
    // Reading one of these files in the commit would fail the command.
    for path in ["fixtures/001.json", "fixtures/001.yaml"] {
        let mut git = Command::new("git");
        git.args(["hash-object", path])
            .current_dir(user.repo.path());
        let id = String::from_utf8(git.output().unwrap().stdout).unwrap();
        let object = format!(".git/objects/{}/{}", &id[..2], id[2..].trim_end());
        fs::remove_file(user.repo.path().join(object)).unwrap();
    }
    user.succeeds("diff HEAD --skip-rule schema-missing");
    user.succeeds("plan qa --offline --base HEAD --out plan.json");
    assert!(user.yaml("plan.json").is_object());
}
