//! Corner cases of values and plans, with the real CLIs.

use std::path::Path;

use serde_json::{Value as Json, json};

use crate::workspace::{Setup, Workspace, output};

/// The cases that every CLI supports.
const CASES: [fn(Setup<'_>); 6] = [
    blocks,
    spellings,
    dynamic_values,
    invalid_input,
    write_only,
    functions,
];

/// Runs all cases with the provider in `programs`.
pub(crate) fn run_all(programs: &Path) {
    let setup = Setup {
        cli: "terraform-query",
        programs,
    };
    for case in CASES {
        case(setup);
    }
    query(setup);
}

fn built(cli: &str) -> Setup<'_> {
    let programs = Path::new(env!("CARGO_BIN_EXE_edge")).parent().unwrap();
    Setup { cli, programs }
}

#[test]
#[ignore = "needs terraform"]
fn with_terraform() {
    for case in CASES {
        case(built("terraform"));
    }
}

#[test]
#[ignore = "needs tofu"]
fn with_opentofu() {
    for case in CASES {
        case(built("tofu"));
    }
}

#[test]
#[ignore = "needs terraform-query"]
fn queries_lead_to_imports_by_identity() {
    query(built("terraform-query"));
}

fn values(body: &str) -> String {
    format!("resource \"edge_values\" \"it\" {{;{body};}};")
}

fn attributes(state: &Json) -> &Json {
    &state["resources"][0]["instances"][0]["attributes"]
}

#[track_caller]
fn assert_contains(text: &str, part: &str) {
    assert!(text.contains(part), "`{part}` is not in: {text}");
}

fn blocks(setup: Setup<'_>) {
    let workspace = Workspace::new(setup);
    let rule = |name: &str| {
        format!(
            r#"in_list {{ name = "{name}" }};in_set {{ name = "{name}" }};in_map "{name}" {{}};"#
        )
    };
    let route =
        |name: &str, target: &str| format!(r#"keyed {{;name = "{name}";target = "{target}";}};"#);
    let both = [rule("a"), rule("b"), route("a", "1"), route("b", "2")].concat();
    workspace.converge(&values(&format!(r#"{both}text = "a""#)));
    let second = [rule("b"), route("b", "3")].concat();
    let state = workspace.converge(&values(&format!(r#"{second}text = "b""#)));
    let state = attributes(&state);
    assert_eq!(state["in_list"][0]["id"], "id-b");
    assert_eq!(state["in_set"][0]["id"], "id-b");
    assert_eq!(state["keyed"][0]["first_target"], "2");
    assert_eq!(state["etag"], "v-b");
}

fn spellings(setup: Setup<'_>) {
    let workspace = Workspace::new(setup);
    let config = |ipv6: &str| {
        let body = format!(
            r#"float = 1 - 0.99;floats = [1 / 3, 0.1];exact = 1 / 3;text = "café";ipv6 = "{ipv6}"
            sparse = ["a", null];old = "a";in_set {{ weight = 1 / 3 }};in_list {{ weight = 2 / 3 }}"#
        );
        values(&body) + r#"output "all" { value = [edge_values.it.float, edge_values.it.in_set] }"#
    };
    let state = workspace.converge(&config("0:0:0:0:0:0:0:1"));
    assert_eq!(attributes(&state)["ipv6"], "0:0:0:0:0:0:0:1");
    workspace.configure(&config("0::1"));
    let plan = workspace.run("plan -detailed-exitcode");
    assert_contains(&plan, "Warning: `old` is deprecated");
    assert_contains(&plan, "Use `text`.");
}

fn dynamic_values(setup: Setup<'_>) {
    let workspace = Workspace::new(setup);
    for (expression, copy) in [
        (
            r#"{ a = [1, "b", null], c = toset([true]) }"#,
            json!({ "a": [1, "b", null], "c": [true] }),
        ),
        ("tostring(null)", Json::Null),
        ("[terraform_data.later.output]", json!(["later"])),
    ] {
        let later = format!(
            r#"resource "terraform_data" "later" {{;input = "later";triggers_replace = {};}}"#,
            copy.is_array()
        );
        let state = workspace.converge(&(values(&format!("any = {expression}")) + &later));
        assert_eq!(
            attributes(&state)["any_copy"]["value"],
            copy,
            "{expression}"
        );
    }
}

fn invalid_input(setup: Setup<'_>) {
    let workspace = Workspace::new(setup);
    let route = r#"keyed {;name = "a";target = "b";};"#;
    let body = format!(
        r#"pin = 1234 + 0.5;list = ["a", null];in_set {{}};in_set {{ name = "none" }};{route}{route}"#
    );
    workspace.configure(&values(&body));
    let errors = workspace.fail("validate");
    for summary in [
        "`pin` is not a valid integer",
        "`list` contains null",
        "Duplicate `in_set` block",
        "Duplicate `keyed` block",
    ] {
        assert_contains(&errors, summary);
    }
    assert!(!errors.contains("1234.5"), "{errors}");

    let errors = output(
        workspace.command("validate").env("EDGE_WITH_TWIN", "1"),
        false,
    );
    assert_contains(&errors, "Two resources have the name `edge_account`");
}

fn write_only(setup: Setup<'_>) {
    let workspace = Workspace::new(setup);
    let account = |name: &str, version: u32| {
        format!(
            r#"variable "password" {{ ephemeral = true }}
            resource "edge_account" "it" {{;realm = "main";name = "{name}"
            password = var.password;password_version = {version};device {{ password = var.password }};}}"#
        )
    };
    let received = || {
        let state = workspace.read("terraform.tfstate");
        assert!(!state.contains("planted"), "{state}");
        attributes(&serde_json::from_str(&state).unwrap())["received"].clone()
    };
    workspace.configure(&account("ada", 1));
    workspace.run("apply -auto-approve -var=password=planted");
    assert_eq!(received(), 14);
    workspace.run("plan -detailed-exitcode -var=password=planted-2");

    workspace.configure(&account("ada", 2));
    workspace.run("plan -out=plan -var=password=planted-2");
    assert!(!workspace.run("show -json plan").contains("planted-by"));
    workspace.run("apply -var=password=planted-2 plan");
    assert_eq!(received(), 18);

    // The state is now a checkpoint.
    workspace.configure(&account("broken", 2));
    let errors = workspace.fail("apply -auto-approve -var=password=planted-33");
    assert_contains(&errors, "The account is broken");
    assert_eq!(received(), 20);
}

fn functions(setup: Setup<'_>) {
    let workspace = Workspace::new(setup);
    let calls =
        "[provider::edge::sum(null), provider::edge::sum(9, 1, 2), provider::edge::wrap([1, {}])]";
    let state = workspace.converge(&format!(r#"output "all" {{ value = {calls} }}"#));
    assert_eq!(
        state["outputs"]["all"]["value"],
        json!([0, 3, { "value": [1, {}] }])
    );

    workspace.configure(
        r#"output "a" { value = provider::edge::sum(2, 1, 2) }
        output "b" { value = provider::edge::sum(null, 1, 256) }"#,
    );
    let errors = workspace.fail("plan");
    assert_contains(&errors, r#""limit" parameter: The sum is too large."#);
    assert_contains(
        &errors,
        r#""terms" parameter: `terms[1]` is not a valid integer."#,
    );
}

fn query(setup: Setup<'_>) {
    let workspace = Workspace::new(setup);
    let list = |settings: &str| {
        let block = format!("list \"edge_account\" \"all\" {{\nprovider = edge\n{settings}\n}}\n");
        workspace.write("main.tfquery.hcl", &block);
    };
    workspace.configure(r#"provider "edge" {}"#);
    list("limit = 1\ninclude_resource = true\nconfig { realm = \"other\" }");
    let found = workspace.run("query -json");
    assert_contains(&found, r#""identity":{"name":"ada","realm":"other"}"#);
    assert_contains(&found, "It shows 1 of 3");
    assert!(
        !found.contains("planted") && !found.contains("recovery-code"),
        "{found}"
    );

    list("");
    let found = workspace.run("query -generate-config-out=generated.tf");
    assert_contains(&found, "`main/broken` is not listed");
    assert_contains(
        &workspace.run("apply -auto-approve"),
        "2 imported, 0 added, 0 changed",
    );
    workspace.run("plan -detailed-exitcode");
    let state: Json = serde_json::from_str(&workspace.read("terraform.tfstate")).unwrap();
    assert_eq!(
        state["resources"][1]["instances"][0]["identity"],
        json!({ "name": "bob", "realm": "main" })
    );
}
