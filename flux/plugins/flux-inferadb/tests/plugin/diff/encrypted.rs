//! Values that SOPS encrypted.

use super::{assert_reports, config_map, diff_with, fleet};

const DECRYPTS: &str = "  decryption: {provider: sops}\n";
const MAC: &str = "ENC[AES256_GCM,data:mac,iv:aXY=,tag:dGFn,type:str]";

fn encrypted(data: &str, kind: &str) -> String {
    format!("ENC[AES256_GCM,data:{data},iv:aXY=,tag:dGFn,type:{kind}]")
}

#[test]
#[ignore = "needs kustomize"]
fn a_changed_ciphertext_is_a_masked_change() {
    let password = encrypted("b2xk", "str");
    let user = encrypted("dXNlcg", "str");
    let secret = format!(
        "apiVersion: v1\nkind: Secret\nmetadata: {{name: db, namespace: flux-system}}\nstringData:\n  password: {password}\n  user: {user}\nsops:\n  mac: {MAC}\n  age: [{{recipient: first}}]\n"
    );
    let more = format!("{DECRYPTS}  postBuild: {{substituteFrom: [{{kind: Secret, name: db}}]}}\n");
    let repo = fleet(
        &more,
        &[
            ("apps/secret.yaml", &secret),
            ("apps/a.yaml", &config_map("a", "{url: 'db://${password}'}")),
        ],
    );
    let ran = diff_with(
        &repo,
        ("apps/secret.yaml", "b2xk", "bmV3"),
        &["--exit-code"],
    );
    let secret =
        "-  password: '*** (before)'\n      +  password: '*** (after)'\n         user: '***'\n";
    assert_reports(
        &ran,
        1,
        &[
            "~ changed: Secret flux-system/db",
            secret,
            "~ changed: ConfigMap x/a",
            "+  url: '*** (after)'",
        ],
    );
    assert!(
        !ran.out.contains("bmV3") && !ran.out.contains("placeholder"),
        "{}",
        ran.out
    );
    // The cluster may not have the new key.
    let ran = diff_with(&repo, ("apps/secret.yaml", "first", "second"), &[]);
    assert_reports(
        &ran,
        2,
        &["has encrypted files; its changes are not compared\n      changed: apps/secret.yaml\n"],
    );
}

#[test]
#[ignore = "needs kustomize"]
fn a_changed_file_of_a_generator_renames_its_secret() {
    let text = encrypted("b2xk", "str");
    let number = encrypted("b2xk", "int");
    let files = [
        ("apps/a.env", format!("A={text}\nsops_mac={MAC}\n")),
        ("apps/b.yaml", format!("b: {text}\nsops:\n  mac: {MAC}\n")),
        ("apps/c.yaml", format!("c: {number}\nsops:\n  mac: {MAC}\n")),
        (
            "apps/d.key",
            format!("{{\"data\": \"{text}\", \"sops\": {{\"mac\": \"{MAC}\"}}}}"),
        ),
        (
            "apps/e.json",
            format!("{{\"e\": \"{text}\", \"sops\": {{\"mac\": \"{MAC}\"}}}}"),
        ),
        (
            "apps/f.ini",
            format!("[f]\nf = {text}\n[sops]\nmac = {MAC}\n"),
        ),
    ];
    let generator = "namespace: x\nresources: []\n\
                     secretGenerator: [{name: s, envs: [a.env], files: [b.yaml, c.yaml, d.key, e.json, f.ini]}]\n";
    let all = files
        .iter()
        .map(|(path, text)| (*path, text.as_str()))
        .chain([("apps/kustomization.yaml", generator)]);
    let repo = fleet(DECRYPTS, &all.collect::<Vec<_>>());
    for (path, _) in &files {
        assert_reports(
            &diff_with(&repo, (path, "b2xk", "bmV3"), &["--exit-code"]),
            1,
            &["- deleted: Secret x/s-", "+ created: Secret x/s-"],
        );
    }
}

#[test]
#[ignore = "needs kustomize"]
fn encrypted_values_of_any_type_and_kind_are_compared() {
    let [text, number, flag] = [("dGV4", "str"), ("bnVt", "int"), ("Ym9v", "bool")]
        .map(|(data, kind)| encrypted(data, kind));
    let thing = format!(
        "apiVersion: example.com/v1\nkind: Thing\nmetadata: {{name: t, namespace: x}}\nspec:\n  a: {text}\n  b: {number}\n  c: {flag}\nsops:\n  mac: {MAC}\n"
    );
    let repo = fleet(DECRYPTS, &[("apps/thing.yaml", &thing)]);
    for data in ["dGV4", "bnVt", "Ym9v"] {
        let ran = diff_with(&repo, ("apps/thing.yaml", data, "bmV3"), &["--exit-code"]);
        assert_reports(
            &ran,
            1,
            &["~ changed: Thing.example.com x/t", "'*** (after)'"],
        );
    }
}
