//! Tests of the protocol's requests: plans, applies, imports and so on.

use std::process::Stdio;

use protocol_tests::TIMEOUT;
use serde_json::{Value as Json, json};
use tf_provider_protocol::tfplugin5;
use tokio::process::Command;

use crate::client::{
    Client, State, UNKNOWN, apply_request, decode, encode, format_diagnostics, note,
};

#[tokio::test]
async fn create_plans_have_defaults_and_unknown_computed_attributes() {
    let mut client = Client::start_configured().await;
    let config = note(&json!({ "reader": { "bob": { "until": null, "number": null } } }));
    let planned = client.plan(&Json::Null, &config, &[]).await;
    assert_eq!(planned.diagnostics, "");
    let id = client.directory.path().join("alpha");
    assert_eq!(
        planned.state,
        note(&json!({
            "text": "empty", "id": id, "revision": UNKNOWN, "lines": UNKNOWN,
            "reader": { "bob": { "until": "never", "number": UNKNOWN } },
        }))
    );
    assert_eq!(planned.requires_replace, [] as [String; 0]);
}

#[tokio::test]
async fn creates_return_state_and_private_state() {
    let mut client = Client::start_configured().await;
    let state = client.create(&note(&json!({ "text": "one\ntwo" }))).await;
    assert_eq!(state.state["revision"], 1);
    assert_eq!(
        state.state["lines"]["1"],
        json!({ "text": "two", "length": 3 })
    );
    assert_eq!(
        serde_json::from_slice::<Json>(&state.private).unwrap(),
        json!({ "version": 2, "private": { "secret": "planned by create" } })
    );
    let (read, private) = client.read(&state.state, &state.private).await;
    assert_eq!((read, private), (state.state, state.private));
}

#[tokio::test]
async fn plans_without_changes_equal_the_prior_state() {
    let mut client = Client::start_configured().await;
    let config =
        note(&json!({ "text": "same", "reader": { "bob": { "until": "noon", "number": null } } }));
    let State { state, private, .. } = client.create(&config).await;
    let planned = client.plan(&state, &config, &private).await;
    assert_eq!((planned.diagnostics.as_str(), planned.state), ("", state));
}

#[tokio::test]
async fn updates_keep_unchanged_values_known() {
    let mut client = Client::start_configured().await;
    let State { state, private, .. } = client.create(&note(&json!({ "text": "one" }))).await;
    let planned = client
        .plan(
            &state,
            &note(&json!({ "text": "two", "tags": { "a": "b" } })),
            &private,
        )
        .await;
    assert_eq!(planned.diagnostics, "warning at tags: Tags change.");
    assert_eq!(planned.state["id"], state["id"]);
    assert_eq!(planned.state["revision"], UNKNOWN);
    assert_eq!(planned.requires_replace, [] as [String; 0]);
    let updated = client.apply(&state, &planned).await;
    assert_eq!(updated.diagnostics, "");
    assert_eq!(updated.state["revision"], 2);
    assert_eq!(updated.private, private);
}

#[tokio::test]
async fn changed_attributes_replace_the_resource() {
    let mut client = Client::start_configured().await;
    let before = note(&json!({ "subject": { "title": "a" } }));
    let State { state, private, .. } = client.create(&before).await;
    let both = note(&json!({ "name": "beta", "subject": { "title": "b" } }));
    assert_eq!(
        client.plan(&state, &both, &private).await.requires_replace,
        ["name", "subject.title"]
    );
    let unknown = note(&json!({ "name": UNKNOWN, "subject": { "title": "a" } }));
    assert_eq!(
        client
            .plan(&state, &unknown, &private)
            .await
            .requires_replace,
        ["name"]
    );
    let removed = note(&json!({}));
    assert_eq!(
        client
            .plan(&state, &removed, &private)
            .await
            .requires_replace,
        [] as [String; 0]
    );
}

#[tokio::test]
async fn unknown_dynamic_blocks_stay_unknown() {
    let mut client = Client::start_configured().await;
    let planned = client
        .plan(&Json::Null, &note(&json!({ "reader": UNKNOWN })), &[])
        .await;
    assert_eq!(
        (planned.diagnostics.as_str(), &planned.state["reader"]),
        ("", &json!(UNKNOWN))
    );
}

#[tokio::test]
async fn deletes_receive_the_planned_private_data_of_the_destroy() {
    let mut client = Client::start_configured().await;
    let State { state, private, .. } = client.create(&note(&json!({ "text": "keep" }))).await;
    let planned = client.plan(&state, &Json::Null, &private).await;
    assert_eq!(
        (planned.diagnostics.as_str(), &planned.state),
        ("warning: `alpha` cannot be restored.", &Json::Null)
    );
    let failed = client.apply(&state, &planned).await;
    // With an error and a null state, Terraform keeps the prior state and private state.
    assert_eq!(
        (failed.diagnostics.as_str(), failed.state),
        (
            "error: Cannot delete the note. Planned by destroy.",
            Json::Null
        )
    );
}

#[tokio::test]
async fn deletes_in_a_replacement_receive_the_planned_private_data_of_the_create() {
    let mut client = Client::start_configured().await;
    let State { state, private, .. } = client.create(&note(&json!({ "text": "keep" }))).await;
    // Terraform plans an update, and passes its private data to the plan of the create.
    let renamed = note(&json!({ "name": "beta" }));
    let update = client.plan(&state, &renamed, &private).await;
    let mut planned = client.plan(&Json::Null, &renamed, &update.private).await;
    assert_eq!(
        serde_json::from_slice::<Json>(&planned.private).unwrap()["private"]["secret"],
        "planned by create"
    );
    planned.state = Json::Null;
    assert_eq!(
        client.apply(&state, &planned).await.diagnostics,
        "error: Cannot delete the note. Planned by create."
    );
}

#[tokio::test]
async fn deletes_return_a_null_state() {
    let mut client = Client::start_configured().await;
    let State { state, private, .. } = client.create(&note(&json!({}))).await;
    let planned = client.plan(&state, &Json::Null, &private).await;
    let deleted = client.apply(&state, &planned).await;
    assert_eq!(
        (
            deleted.diagnostics.as_str(),
            deleted.state,
            deleted.private.len()
        ),
        ("", Json::Null, 0)
    );
    assert_eq!(
        client.read(&state, &private).await,
        (Json::Null, Vec::new())
    );
}

/// Terraform plans an update before it destroys a resource, and ends if that plan has an error.
#[tokio::test]
async fn errors_are_warnings_only_in_a_destroy() {
    for (arguments, severity) in [
        ("", "error"),
        ("-destroy", "warning"),
        ("-replace=notes_note.a", "error"),
    ] {
        let mut client = Client::start_with(|command| {
            command.env("TF_CLI_ARGS", arguments);
        })
        .await;
        client.configure().await;
        let State { state, private, .. } = client.create(&note(&json!({}))).await;
        let planned = client
            .plan(&state, &note(&json!({ "text": "refuse" })), &private)
            .await;
        assert_eq!(
            planned.diagnostics,
            format!("{severity} at text: Refused."),
            "{arguments}"
        );
        if severity == "warning" {
            let applied = client.apply(&state, &planned).await;
            assert!(
                applied
                    .diagnostics
                    .starts_with("error: The planned change is not possible."),
                "{}",
                applied.diagnostics
            );
            assert_eq!(applied.state, Json::Null, "Terraform keeps the prior state");
        }
    }
}

#[tokio::test]
async fn errors_prevent_a_destroy_by_default() {
    let mut client = Client::start_with(|command| {
        command
            .env("TF_CLI_ARGS", "-destroy")
            .env("NOTES_WITH_DEFAULTS", "1");
    })
    .await;
    client.configure().await;
    let State { state, private, .. } = client.create(&note(&json!({}))).await;
    let planned = client
        .plan(&state, &note(&json!({ "text": "refuse" })), &private)
        .await;
    assert_eq!(planned.diagnostics, "error at text: Refused.");
}

#[tokio::test]
async fn failed_creates_return_the_last_checkpoint() {
    let mut client = Client::start_configured().await;
    let planned = client
        .plan(&Json::Null, &note(&json!({ "text": "fail" })), &[])
        .await;
    let failed = client.apply(&Json::Null, &planned).await;
    assert_eq!(
        failed.diagnostics,
        "error at text: Failed. Requested by the test."
    );
    assert_eq!(failed.state["revision"], 1);
    assert_ne!(failed.private, [] as [u8; 0]);
}

#[tokio::test]
async fn failed_creates_without_checkpoint_return_a_null_state() {
    let mut client = Client::start_configured().await;
    let planned = client
        .plan(
            &Json::Null,
            &note(&json!({ "name": "no/such/folder" })),
            &[],
        )
        .await;
    let failed = client.apply(&Json::Null, &planned).await;
    assert!(
        failed
            .diagnostics
            .starts_with("error: Cannot write the note."),
        "{}",
        failed.diagnostics
    );
    assert_eq!((failed.state, failed.private.len()), (Json::Null, 0));
}

#[tokio::test]
async fn panics_become_diagnostics() {
    // The logged panic would look like a failure of this test.
    let hide_log = |command: &mut Command| {
        command.stderr(Stdio::null());
    };
    let mut client = Client::start_with(hide_log).await;
    client.configure().await;
    let planned = client
        .plan(&Json::Null, &note(&json!({ "text": "panic" })), &[])
        .await;
    let failed = client.apply(&Json::Null, &planned).await;
    let diagnostics = &failed.diagnostics;
    assert!(
        diagnostics.starts_with("error: The provider crashed. Creating `notes_note` panicked at "),
        "{diagnostics}"
    );
    assert!(
        diagnostics.contains("note.rs:") && diagnostics.contains(": requested by the test."),
        "{diagnostics}"
    );
    assert!(
        diagnostics.ends_with(
            "This is a bug in the provider. Please report it at https://example.com/issues."
        ),
        "{diagnostics}"
    );
    assert_eq!(failed.state["revision"], 1);
    client.create(&note(&json!({ "name": "beta" }))).await;
}

#[tokio::test]
async fn stop_requests_interrupt_operations_and_keep_their_checkpoint() {
    let mut client = Client::start_configured().await;
    let planned = client
        .plan(&Json::Null, &note(&json!({ "text": "hang" })), &[])
        .await;
    let mut other = client.provider.clone();
    let request = apply_request(&Json::Null, &planned);
    let apply = tokio::spawn(async move {
        other
            .apply_resource_change(request)
            .await
            .unwrap()
            .into_inner()
    });
    // The file is written right before the checkpoint.
    let file = client.directory.path().join("alpha");
    while !file.exists() {
        tokio::task::yield_now().await;
    }
    let stopped = client
        .provider
        .stop(tfplugin5::stop::Request {})
        .await
        .unwrap()
        .into_inner();
    assert_eq!(stopped.error, "");
    let response = State::new(tokio::time::timeout(TIMEOUT, apply).await.unwrap().unwrap());
    assert_eq!(
        response.diagnostics,
        "error: Interrupted. Creating `notes_note` was interrupted. If the resource is in the \
         state, it is tainted, and the next apply replaces it. Otherwise, check whether it was \
         partly created."
    );
    // No operation starts after a stop request.
    let planned = client
        .plan(&Json::Null, &note(&json!({ "name": "beta" })), &[])
        .await;
    assert!(
        planned.diagnostics.starts_with("error: Interrupted."),
        "{}",
        planned.diagnostics
    );
    assert!(!client.directory.path().join("beta").exists());
}

#[tokio::test]
async fn operations_time_out() {
    let mut client = Client::start_configured().await;
    let timeouts = json!({ "create": "1s", "read": null, "update": null, "delete": null });
    let planned = client
        .plan(
            &Json::Null,
            &note(&json!({ "text": "hang", "timeouts": timeouts })),
            &[],
        )
        .await;
    let failed = client.apply(&Json::Null, &planned).await;
    assert_eq!(
        failed.diagnostics,
        "error: Timeout. Creating `notes_note` did not complete within 1s. If the resource is in \
         the state, it is tainted, and the next apply replaces it. Otherwise, check whether it \
         was partly created. To allow more time, set `timeouts.create`."
    );
    assert_eq!(failed.state["revision"], 1);
}

#[tokio::test]
async fn validates_known_values() {
    let mut client = Client::start().await;
    for (config, expected) in [
        (
            json!({ "name": "Alpha" }),
            "error at name: Invalid `name`. `Alpha` contains characters other than lowercase \
             letters and hyphens.",
        ),
        (
            json!({ "timeouts": { "create": "soon", "read": null, "update": null, "delete": null } }),
            "error at timeouts.create: Invalid `timeouts.create`. `soon` is not a duration \
             between one second and 100 years. Use hours, minutes and seconds in this order, such \
             as `30m`, `1h30m` or `90s`.",
        ),
        (
            json!({ "text": "alpha" }),
            "error at text: `text` is equal to `name`.",
        ),
        (
            json!({ "name": UNKNOWN, "text": UNKNOWN, "reader": UNKNOWN, "subject": UNKNOWN }),
            "",
        ),
    ] {
        let request = tfplugin5::validate_resource_type_config::Request {
            type_name: "notes_note".into(),
            config: Some(encode(&note(&config))),
            client_capabilities: None,
        };
        let response = client
            .provider
            .validate_resource_type_config(request)
            .await
            .unwrap()
            .into_inner();
        assert_eq!(format_diagnostics(&response.diagnostics), expected);
    }
}

async fn upgrade(client: &mut Client, version: i64, json: &Json) -> Result<Json, String> {
    let request = tfplugin5::upgrade_resource_state::Request {
        type_name: "notes_note".into(),
        version,
        raw_state: Some(tfplugin5::RawState {
            json: json.to_string().into_bytes(),
            ..Default::default()
        }),
    };
    let response = client
        .provider
        .upgrade_resource_state(request)
        .await
        .unwrap()
        .into_inner();
    response
        .upgraded_state
        .as_ref()
        .map(decode)
        .ok_or_else(|| format_diagnostics(&response.diagnostics))
}

#[tokio::test]
async fn drops_removed_attributes_from_the_state() {
    let mut client = Client::start().await;
    let stored = json!({ "name": "alpha", "text": "t", "color": "red", "copies": 2, "lines": { "0": { "text": "t" } } });
    let expected = note(
        &json!({ "text": "t", "copies": 2, "lines": { "0": { "text": "t", "length": null } } }),
    );
    assert_eq!(upgrade(&mut client, 1, &stored).await, Ok(expected));
}

#[tokio::test]
async fn rejects_states_that_it_cannot_upgrade() {
    let mut client = Client::start().await;
    let newer = upgrade(&mut client, 2, &json!({})).await.unwrap_err();
    assert!(
        newer.contains("has schema version 2, but this version of the provider supports at most 1"),
        "{newer}"
    );
    let older = upgrade(&mut client, 0, &json!({})).await.unwrap_err();
    assert!(
        older.contains(
            "has schema version 0, which this version of the provider cannot upgrade to 1"
        ),
        "{older}"
    );
}

#[tokio::test]
async fn upgrades_older_private_states_and_refuses_newer_ones() {
    let mut client = Client::start_configured().await;
    let config = note(&json!({}));
    let State { state, private, .. } = client.create(&config).await;
    let first = json!({ "private": "planned by create" }).to_string();
    assert_eq!(client.read(&state, first.as_bytes()).await.1, private);

    let newer = json!({ "version": 3, "private": { "secret": "a" } }).to_string();
    for config in [config, Json::Null] {
        let errors = client
            .plan(&state, &config, newer.as_bytes())
            .await
            .diagnostics;
        assert!(
            errors.contains("has version 3, but this version"),
            "{errors}"
        );
    }
}

#[tokio::test]
async fn imports_existing_notes() {
    let mut client = Client::start_configured().await;
    std::fs::write(client.directory.path().join("existing"), "text").unwrap();
    let request = |id: &str| tfplugin5::import_resource_state::Request {
        type_name: "notes_note".into(),
        id: id.into(),
        ..Default::default()
    };
    let response = client
        .provider
        .import_resource_state(request("existing"))
        .await
        .unwrap()
        .into_inner();
    let [imported] = response.imported_resources.as_slice() else {
        panic!("{response:?}")
    };
    assert_eq!(imported.type_name, "notes_note");
    assert_eq!(decode(imported.state.as_ref().unwrap())["text"], "text");
    assert_ne!(imported.private, [] as [u8; 0]);

    let response = client
        .provider
        .import_resource_state(request("missing"))
        .await
        .unwrap()
        .into_inner();
    assert_eq!(response.imported_resources, []);
    assert!(format_diagnostics(&response.diagnostics).starts_with("error: Note not found."));
}

#[tokio::test]
async fn reads_data_sources_with_defaults() {
    let mut client = Client::start_configured().await;
    for name in ["a", "b"] {
        client.create(&note(&json!({ "name": name }))).await;
    }
    for (prefix, expected) in [
        (Json::Null, json!({ "prefix": "", "number": 2 })),
        (json!("a"), json!({ "prefix": "a", "number": 1 })),
    ] {
        let request = tfplugin5::read_data_source::Request {
            type_name: "notes_count".into(),
            config: Some(encode(&json!({ "prefix": prefix, "number": null }))),
            ..Default::default()
        };
        let response = client
            .provider
            .read_data_source(request)
            .await
            .unwrap()
            .into_inner();
        assert_eq!(format_diagnostics(&response.diagnostics), "");
        assert_eq!(decode(response.state.as_ref().unwrap()), expected);
    }
}

#[tokio::test]
async fn rejects_unknown_types_and_functions() {
    let mut client = Client::start().await;
    let request = tfplugin5::validate_resource_type_config::Request {
        type_name: "notes_song".into(),
        ..Default::default()
    };
    let response = client
        .provider
        .validate_resource_type_config(request)
        .await
        .unwrap()
        .into_inner();
    assert_eq!(
        format_diagnostics(&response.diagnostics),
        "error: Unknown resource. This version of the provider does not have the resource \
         `notes_song`."
    );
    let request = tfplugin5::call_function::Request {
        name: "sing".into(),
        arguments: Vec::new(),
    };
    let response = client
        .provider
        .call_function(request)
        .await
        .unwrap()
        .into_inner();
    assert_eq!(
        response.error.unwrap().text,
        "Unknown function. This version of the provider does not have the function `sing`"
    );
}

#[tokio::test]
async fn rejects_plans_before_it_is_configured() {
    let mut client = Client::start().await;
    let planned = client.plan(&Json::Null, &note(&json!({})), &[]).await;
    assert!(
        planned
            .diagnostics
            .starts_with("error: The provider is not configured."),
        "{}",
        planned.diagnostics
    );
}

#[tokio::test]
async fn accepts_and_returns_large_values() {
    let mut client = Client::start_configured().await;
    let text = "x".repeat(9 << 20);
    let state = client.create(&note(&json!({ "text": text }))).await;
    assert_eq!(state.state["lines"]["0"]["length"], 9 << 20);
}

#[tokio::test]
async fn rejects_malformed_values() {
    let mut client = Client::start_configured().await;
    for msgpack in [
        vec![0xa5, 0x61],
        vec![0xdf, 0xff, 0xff, 0xff, 0xff],
        vec![0x91; 100_000],
        vec![0x81, 0xa1, 0x78, 0xc0],
    ] {
        let request = tfplugin5::read_resource::Request {
            type_name: "notes_note".into(),
            current_state: Some(tfplugin5::DynamicValue {
                msgpack,
                json: Vec::new(),
            }),
            ..Default::default()
        };
        let response = client
            .provider
            .read_resource(request)
            .await
            .unwrap()
            .into_inner();
        assert!(
            format_diagnostics(&response.diagnostics).starts_with("error: Cannot read a value.")
        );
    }
}

/// Only the first answer is prepared. In debug mode, one process serves many commands.
#[tokio::test]
async fn each_request_gets_the_same_schemas() {
    let mut client = Client::start().await;
    let request = tfplugin5::get_provider_schema::Request {};
    let first = client.provider.get_schema(request).await.unwrap();
    let second = client.provider.get_schema(request).await.unwrap();
    assert_eq!(first.into_inner(), second.into_inner());
}

#[tokio::test]
async fn schema_is_unchanged() {
    let mut client = Client::start().await;
    let schema = client
        .provider
        .get_schema(tfplugin5::get_provider_schema::Request {})
        .await
        .unwrap()
        .into_inner();
    assert!(
        schema
            .server_capabilities
            .is_some_and(|c| c.plan_destroy && c.get_provider_schema_optional)
    );
    let mut lines = Vec::new();
    let blocks = [("provider", schema.provider.as_ref())]
        .into_iter()
        .chain(
            schema
                .resource_schemas
                .iter()
                .map(|(name, schema)| (name.as_str(), Some(schema))),
        )
        .chain(
            schema
                .data_source_schemas
                .iter()
                .map(|(name, schema)| (name.as_str(), Some(schema))),
        )
        .chain(
            schema
                .ephemeral_resource_schemas
                .iter()
                .map(|(name, schema)| (name.as_str(), Some(schema))),
        );
    for (name, schema) in blocks {
        let schema = schema.unwrap();
        lines.push(format!("{name} (version {})", schema.version));
        describe_block(schema.block.as_ref().unwrap(), 1, &mut lines);
    }
    insta::assert_snapshot!(lines.join("\n"));
}

fn describe_block(block: &tfplugin5::schema::Block, depth: usize, lines: &mut Vec<String>) {
    let indent = "  ".repeat(depth);
    lines.push(format!("{indent}\"{}\"", block.description));
    for attribute in &block.attributes {
        let flags = [
            (attribute.required, "required"),
            (attribute.optional, "optional"),
            (attribute.computed, "computed"),
            (attribute.sensitive, "sensitive"),
        ];
        let flags: Vec<&str> = flags
            .iter()
            .filter(|(is_set, _)| *is_set)
            .map(|(_, flag)| *flag)
            .collect();
        let name = &attribute.name;
        let flags = flags.join(" ");
        let description = &attribute.description;
        let ty = String::from_utf8_lossy(&attribute.r#type);
        lines.push(format!("{indent}{name}: {ty} {flags} \"{description}\""));
    }
    for nested in &block.block_types {
        lines.push(format!(
            "{indent}{} {{}} {}",
            nested.type_name,
            nested.nesting().as_str_name()
        ));
        describe_block(nested.block.as_ref().unwrap(), depth + 1, lines);
    }
}
