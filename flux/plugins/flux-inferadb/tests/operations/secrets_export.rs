//! `secrets export`, and the way back into an empty account.

use std::fs::File;

use serde_json::{Value, json};
use test_support::program;

use crate::workspace::{Run, Workspace};

fn secrets() -> Value {
    json!({
        "control": { "master_key": "planted-master", "private_key": "planted\ncontrol" },
        "engine": { "private_key": "planted-engine" },
        "foundationdb-ca": { "certificate": "planted-certificate", "key": "planted-ca" },
        "slack": { "token": "planted-slack" },
    })
}

fn account(secrets: &Value) -> Workspace {
    let workspace = Workspace::new();
    workspace.add_cluster("prod-nyc1", &[]);
    for (key, value) in secrets.as_object().unwrap() {
        workspace.write(&format!("provider/store/{key}"), &value.to_string());
    }
    workspace
}

fn stored(workspace: &Workspace) -> Value {
    let read = |key: &str| -> Value {
        serde_json::from_str(&workspace.read(&format!("provider/store/{key}"))).unwrap()
    };
    let keys = workspace.shell("ls provider/store");
    keys.lines().map(|key| (key, read(key))).collect()
}

fn import(workspace: &Workspace, input: &str) -> Run {
    let input = File::open(workspace.write("input", input)).unwrap();
    Run::of(workspace.command("secrets import prod").stdin(input)).hides(&["planted"])
}

#[test]
#[ignore = "needs age"]
fn each_recipient_can_fill_an_empty_account() {
    let lost = account(&secrets());
    let age = program("age").display().to_string();
    let [first, second] = ["first", "second"].map(|name| {
        lost.shell(&format!(
            "'{age}-keygen' -o {name} && '{age}-keygen' -y {name}"
        ))
    });
    let export = format!("secrets export prod --file keys.age --recipient {first}");
    lost.run(&format!("{export} --recipient typo")).exits(2);
    lost.write("provider/prod-nyc1.error", "error: No credentials");
    lost.run("status").says("an export of the secrets");
    lost.run(&format!("{export} --recipient {second}"))
        .exits(0)
        .hides(&["planted"]);
    lost.run("status").hides(&["would lack"]);
    lost.run(&export).exits(2).says("cannot create `keys.age`");
    assert_eq!(
        lost.shell("grep -rl planted . | grep -v provider/store || true"),
        ""
    );

    for identity in ["first", "second"] {
        let new = account(&json!({}));
        let decrypted = lost.shell(&format!("'{age}' --decrypt --identity {identity} keys.age"));
        import(&new, &decrypted).exits(0);
        assert_eq!(stored(&new), secrets());
    }
}

#[test]
fn exports_nothing_without_the_master_key() {
    let mut secrets = secrets();
    secrets["control"] = json!({ "private_key": "planted" });
    let workspace = account(&secrets);
    workspace
        .run("secrets export prod --file keys.age --recipient age1")
        .exits(2)
        .says("no `master_key`");
    assert!(!workspace.path("keys.age").exists());
}

#[test]
fn an_import_changes_no_existing_secret() {
    let export = json!({ "environment": "prod", "secrets": secrets() }).to_string();
    let rotated = json!({ "control": { "master_key": "planted-master", "private_key": "new" } });
    let workspace = account(&rotated);
    for (old, new, message) in [
        ("planted-master", "planted-other", "has another master key"),
        ("prod", "staging", "the secrets of staging"),
        ("master_key", "planted", "not a decrypted export"),
        ("slack", "../planted", "not a decrypted export"),
        ("{", "", "not a decrypted export"),
        ("slack", "later", "`later`, which only a later release"),
        (
            r#""environment""#,
            r#""later": "planted", "environment""#,
            "`later`, which only a later release",
        ),
        (
            r#""secrets""#,
            r#""format": 99, "renamed""#,
            "the format 99, which only a later release",
        ),
    ] {
        import(&workspace, &export.replace(old, new))
            .exits(2)
            .says(message);
        assert_eq!(stored(&workspace), rotated);
    }
    import(&workspace, &export)
        .exits(0)
        .says("Created engine, foundationdb-ca, slack.\nKept the existing control.");
    assert_eq!(stored(&workspace)["control"], rotated["control"]);
}

/// The decrypted export of a frozen format.
const RECORD: &str = "records/export.json";
/// An `age` that encrypts nothing.
const PLAIN_AGE: &str = "#!/bin/sh\ncat\n";

mod stored {
    use test_support::stored::formats;

    use super::*;

    #[test]
    fn the_export_of_each_format_is_imported_and_exported_without_loss() {
        for format in formats() {
            let path = format.folder.join(RECORD);
            let workspace = Workspace::new();
            workspace.add_cluster("production-nyc1", &[]);
            workspace.install("age", PLAIN_AGE);
            let mut import = workspace.command("secrets import production");
            Run::of(import.stdin(File::open(&path).unwrap())).exits(0);

            let text = std::fs::read_to_string(path).unwrap();
            let text = text.replace(r#""auth_key":"#, r#""client_secret":"#);
            let mut expected: Value = serde_json::from_str(&text).unwrap();
            assert!(expected["secrets"]["tailscale-router"]["client_secret"].is_string());
            assert_eq!(stored(&workspace), expected["secrets"], "{}", format.name);

            workspace
                .run("secrets export production --recipient age1 --file again")
                .exits(0);
            expected["format"] = json!(2);
            let again: Value = serde_json::from_str(&workspace.read("again")).unwrap();
            assert_eq!(again, expected, "{}", format.name);
        }
    }
}

mod freeze {
    use std::fs;

    use regex::Regex;
    use test_support::stored::Freezing;

    use super::*;

    const CATALOG: &str = "flux/plugins/operations/src/secrets/secret_store/catalog.rs";

    /// Fills the store with each key and property of the commit's catalog.
    fn fill_store(workspace: &Workspace, catalog: &str) {
        let entries = r#"(?s)key: "([a-z-]+)",.*?generated:(.*?)\},|asked\(\s*"([a-z-]+)",(.*?)\]"#;
        for entry in Regex::new(entries).unwrap().captures_iter(catalog) {
            let (_, [key, names]) = entry.extract();
            let names = names.split('"').skip(1).step_by(2);
            let properties: Value = names
                .map(|name| (name, format!("example {name}\nof {key}")))
                .collect();
            workspace.write(&format!("provider/store/{key}"), &properties.to_string());
        }
    }

    #[test]
    #[ignore = "needs freeze"]
    fn export() {
        let freezing = Freezing::from_environment();
        let workspace = Workspace::new();
        workspace.shell(&format!(
            "tar -C '{}' -c environments flux/clusters | tar -x",
            freezing.checkout.display()
        ));
        let file: Value =
            serde_saphyr::from_str(&workspace.read("environments/production.yaml")).unwrap();
        workspace.edit_account(|account| {
            file["account"]
                .as_str()
                .unwrap()
                .clone_into(&mut account.id);
        });
        let catalog = fs::read_to_string(freezing.checkout.join(CATALOG)).unwrap();
        fill_store(&workspace, &catalog);
        workspace.install("age", PLAIN_AGE);

        let plugin = freezing.programs.join("flux-inferadb");
        let run = |arguments: &str| Run::of(&mut workspace.command_of(&plugin, arguments)).exits(0);
        let has_option = run("secrets export --help").stdout.contains("--env ");
        let option = if has_option { "--env" } else { "" };
        run(&format!(
            "secrets export {option} production --recipient age1 --file export"
        ));
        let path = freezing.format.folder.join(RECORD);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, workspace.read("export")).unwrap();
    }
}
