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
