//! Tests of ephemeral resources.

use protocol_tests::TIMEOUT;
use serde_json::{Value as Json, json};
use tf_provider_protocol::tfplugin5::{
    close_ephemeral_resource, get_metadata, open_ephemeral_resource, renew_ephemeral_resource,
    stop, validate_ephemeral_resource_config,
};

use crate::client::{Client, UNKNOWN, decode, encode, format_diagnostics};

const DRAFT: &str = "notes_draft";

fn open_request(text: &Json) -> open_ephemeral_resource::Request {
    let config = encode(&json!({ "name": "alpha", "text": text, "path": null }));
    open_ephemeral_resource::Request {
        type_name: DRAFT.into(),
        config: Some(config),
        client_capabilities: None,
    }
}

async fn open(client: &mut Client, text: &Json) -> open_ephemeral_resource::Response {
    client
        .provider
        .open_ephemeral_resource(open_request(text))
        .await
        .unwrap()
        .into_inner()
}

async fn renew(
    client: &mut Client,
    private: Option<Vec<u8>>,
) -> renew_ephemeral_resource::Response {
    let request = renew_ephemeral_resource::Request {
        type_name: DRAFT.into(),
        private,
    };
    client
        .provider
        .renew_ephemeral_resource(request)
        .await
        .unwrap()
        .into_inner()
}

async fn close(client: &mut Client, private: Option<Vec<u8>>) -> String {
    let request = close_ephemeral_resource::Request {
        type_name: DRAFT.into(),
        private,
    };
    format_diagnostics(
        &client
            .provider
            .close_ephemeral_resource(request)
            .await
            .unwrap()
            .into_inner()
            .diagnostics,
    )
}

#[tokio::test]
async fn opens_renews_and_closes() {
    let mut client = Client::start_configured().await;
    let file = client.directory.path().join("alpha");
    let opened = open(&mut client, &Json::Null).await;
    assert_eq!(format_diagnostics(&opened.diagnostics), "");
    assert_eq!(
        decode(&opened.result.unwrap()),
        json!({ "name": "alpha", "text": "empty", "path": file })
    );
    assert_eq!(opened.renew_at.unwrap().seconds, 3600);
    assert!(file.exists());

    let renewed = renew(&mut client, opened.private).await;
    assert_eq!(
        format_diagnostics(&renewed.diagnostics),
        "warning: The draft is old."
    );
    let renewed = renew(&mut client, renewed.private).await;
    assert_eq!(
        renewed.renew_at.unwrap().seconds,
        3 * 3600,
        "the private data counts the renewals"
    );
    assert_eq!(close(&mut client, renewed.private).await, "");
    assert!(!file.exists());
}

#[tokio::test]
async fn failed_renewals_keep_the_private_data_for_the_close() {
    let mut client = Client::start_configured().await;
    let opened = open(&mut client, &Json::Null).await;
    std::fs::remove_file(client.directory.path().join("alpha")).unwrap();
    let failed = renew(&mut client, opened.private.clone()).await;
    assert!(format_diagnostics(&failed.diagnostics).starts_with("error: Cannot renew the draft."));
    assert_eq!((failed.private, failed.renew_at), (opened.private, None));
}

#[tokio::test]
async fn stop_requests_interrupt_the_open_but_not_the_close() {
    let mut client = Client::start_configured().await;
    let opened = open(&mut client, &Json::Null).await;
    let file = client.directory.path().join("alpha");
    std::fs::remove_file(&file).unwrap();
    let mut other = client.provider.clone();
    let hanging = tokio::spawn(async move {
        other
            .open_ephemeral_resource(open_request(&json!("hang")))
            .await
            .unwrap()
            .into_inner()
    });
    while !file.exists() {
        tokio::task::yield_now().await;
    }
    client.provider.stop(stop::Request {}).await.unwrap();
    let interrupted = tokio::time::timeout(TIMEOUT, hanging)
        .await
        .unwrap()
        .unwrap();
    assert_eq!(
        format_diagnostics(&interrupted.diagnostics),
        "error: Interrupted. Opening the ephemeral resource `notes_draft` was interrupted. \
         Nothing was changed. Try again."
    );
    assert_eq!(close(&mut client, opened.private).await, "");
    assert!(!file.exists());
}

/// Before a destroy, Terraform opens ephemeral resources as usual. What they need may be gone.
#[tokio::test]
async fn errors_do_not_prevent_a_destroy() {
    for (arguments, severity) in [("", "error"), ("-destroy", "warning")] {
        let mut client = Client::start_with(|command| {
            command.env("TF_CLI_ARGS", arguments);
        })
        .await;
        client.configure().await;
        let config = json!({ "name": "missing/alpha", "text": "a", "path": null });
        let request = open_ephemeral_resource::Request {
            config: Some(encode(&config)),
            ..open_request(&Json::Null)
        };
        let opened = client
            .provider
            .open_ephemeral_resource(request)
            .await
            .unwrap()
            .into_inner();
        let diagnostics = format_diagnostics(&opened.diagnostics);
        assert!(
            diagnostics.starts_with(&format!("{severity}: Cannot write the draft.")),
            "{diagnostics}"
        );
        if severity == "warning" {
            assert_eq!(decode(&opened.result.unwrap()), config);
            assert_eq!(close(&mut client, opened.private).await, "");
        }
    }
}

#[tokio::test]
async fn results_contain_the_configured_values() {
    let mut client = Client::start_configured().await;
    let opened = open(&mut client, &json!("change")).await;
    let diagnostics = format_diagnostics(&opened.diagnostics);
    assert!(
        diagnostics.starts_with("error at text: Provider returned an invalid ephemeral resource."),
        "{diagnostics}"
    );
    assert!(
        !client.directory.path().join("alpha").exists(),
        "the provider closes what Terraform never received"
    );
}

#[tokio::test]
async fn validates_known_values() {
    let mut client = Client::start().await;
    for (name, expected) in [
        (json!(UNKNOWN), ""),
        (
            json!("Alpha"),
            "error at name: Invalid `name`. `Alpha` contains characters other than lowercase \
             letters and hyphens.",
        ),
    ] {
        let config = encode(&json!({ "name": name, "text": null, "path": null }));
        let request = validate_ephemeral_resource_config::Request {
            type_name: DRAFT.into(),
            config: Some(config),
        };
        let response = client
            .provider
            .validate_ephemeral_resource_config(request)
            .await
            .unwrap()
            .into_inner();
        assert_eq!(format_diagnostics(&response.diagnostics), expected);
    }
}

#[tokio::test]
async fn lists_ephemeral_resources_and_rejects_unknown_ones() {
    let mut client = Client::start_configured().await;
    let metadata = client
        .provider
        .get_metadata(get_metadata::Request {})
        .await
        .unwrap()
        .into_inner();
    assert_eq!(metadata.ephemeral_resources[0].type_name, DRAFT);
    let request = open_ephemeral_resource::Request {
        type_name: "notes_song".into(),
        ..open_request(&Json::Null)
    };
    let response = client
        .provider
        .open_ephemeral_resource(request)
        .await
        .unwrap()
        .into_inner();
    assert_eq!(
        format_diagnostics(&response.diagnostics),
        "error: Unknown ephemeral resource. This version of the provider does not have the \
         ephemeral resource `notes_song`."
    );
}
