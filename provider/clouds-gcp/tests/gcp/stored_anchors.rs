//! Anchors that other releases of the provider have written.

use clouds::{Error, ResourceKind, tags};
use sandbox_gcp::Sandbox;
use serde_json::{Value as Json, json};

use crate::fixture::{Run, destroy, start};

const SECRET: &str = "secrets/inferadb-region-test-nyc1-us-east4";
const ANNOTATION: &str = "inferadb-anchor";

fn data(sandbox: &Sandbox) -> Json {
    let secret = &sandbox.documents()[SECRET];
    let annotations = secret["annotations"].as_object().unwrap();
    assert_eq!(Vec::from_iter(annotations.keys()), [ANNOTATION]);
    annotations[ANNOTATION].as_str().unwrap().parse().unwrap()
}

fn store(sandbox: &Sandbox, annotation: &str, data: &Json) {
    let mut secret = sandbox.documents().remove(SECRET).unwrap();
    secret["annotations"] = json!({ annotation: data.to_string() });
    sandbox.put_document(SECRET, secret);
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn opens_older_anchors_and_keeps_what_newer_ones_add() {
    let sandbox = start().await;
    Run::new(&sandbox).region().await.unwrap();
    let anchors = async || {
        let cloud = Run::new(&sandbox).cloud;
        cloud.anchors(ResourceKind::Region).await.unwrap()
    };
    let created = anchors().await;
    assert_eq!(created.len(), 1);

    let mut stored = data(&sandbox);
    stored["added"] = json!(1);
    stored["network"]["added"] = json!(2);
    stored["dns"][0]["added"] = json!(3);
    store(&sandbox, "inferadb-record", &stored);
    assert_eq!(anchors().await, created);

    let next = Run::new(&sandbox);
    next.region().await.unwrap();
    stored["tags"][tags::OWNERSHIP_ID] = json!(next.owner.0);
    assert_eq!(data(&sandbox), stored);

    // The list still has it, because the project can have environments of several releases.
    let mut newer = stored.clone();
    newer["tags"][tags::VERSION] = json!("2");
    store(&sandbox, ANNOTATION, &newer);
    let result = anchors().await[0].check_version();
    assert!(matches!(result, Err(Error::NewerVersion { .. })));

    store(&sandbox, "inferadb-record", &stored);
    destroy(&sandbox).await;
}
