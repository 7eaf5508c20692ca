//! Secret Manager, IAM, Cloud Storage and Cloud DNS.

use serde_json::{Value as Json, json};

use super::Project;

const PROJECT: &str = "/v1/projects/inferadb-sandbox";

#[tokio::test]
async fn secrets_have_unique_names_and_etags() {
    let project = Project::start().await;
    let create = format!("POST {PROJECT}/secrets?secretId=a");
    let secret = project.accepts(&create, &json!({ "replication": { "automatic": {} } }));
    assert_eq!(secret["name"], "projects/123456789012/secrets/a");
    project.refuses(&create, &secret, "409");
    let patch = format!("PATCH {PROJECT}/secrets/a?updateMask=annotations");
    project.accepts(&patch, &secret);
    project.refuses(&patch, &secret, "etag");
    project.refuses(
        &patch,
        &json!({ "annotations": { "inferadb.com/a": "b" } }),
        "invalid",
    );
    project.refuses(
        &patch,
        &json!({ "annotations": { "a": "b".repeat(16 << 10) } }),
        "16KiB",
    );
}

#[tokio::test]
async fn iam_keeps_deleted_ids_and_bindings() {
    let project = Project::start().await;
    let pools = format!("{PROJECT}/locations/global/workloadIdentityPools");
    for (create, body, path, words) in [
        (
            format!("POST {pools}?workloadIdentityPoolId=pool"),
            json!({}),
            format!("{pools}/pool"),
            "409",
        ),
        (
            format!("POST {PROJECT}/roles"),
            json!({ "roleId": "role" }),
            format!("{PROJECT}/roles/role"),
            "marked for deletion",
        ),
    ] {
        project.accepts(&create, &body);
        project.accepts(&format!("DELETE {path}"), &Json::Null);
        project.refuses(&create, &body, words);
    }

    let set = format!("POST {PROJECT}:setIamPolicy");
    let email = "worker@inferadb-sandbox.iam.gserviceaccount.com";
    let old =
        json!({ "policy": project.accepts(&format!("POST {PROJECT}:getIamPolicy"), &json!({})) });
    project.refuses(&set, &old, "withcond");
    let new = json!({ "policy": { "bindings": [{ "role": "roles/viewer", "members": [format!("serviceAccount:{email}")] }] } });
    project.refuses(&set, &new, "does not exist");
    project.accepts(
        &format!("POST {PROJECT}/serviceAccounts"),
        &json!({ "accountId": "worker" }),
    );
    project.accepts(&set, &new);
    assert_eq!(
        project.0.violations(),
        ["`setIamPolicy` has changed the bindings of others"]
    );
    project.refuses(&set, &old, "409");
    project.accepts(
        &format!("DELETE {PROJECT}/serviceAccounts/{email}"),
        &Json::Null,
    );
    assert!(
        project.0.inventory()[0]
            .name
            .starts_with("roles/viewer deleted:")
    );
}

#[tokio::test]
async fn old_generations_keep_a_bucket() {
    let project = Project::start().await;
    project.accepts(
        "POST /storage/v1/b?project=inferadb-sandbox",
        &json!({ "name": "abc", "versioning": { "enabled": true } }),
    );
    let upload = "POST /upload/storage/v1/b/abc/o?uploadType=media&name=a/b&ifGenerationMatch=0";
    let object = project.accepts(upload, &json!(1));
    project.refuses(upload, &json!(2), "412");
    project.accepts("DELETE /storage/v1/b/abc/o/a%2Fb", &Json::Null);
    project.refuses("DELETE /storage/v1/b/abc", &Json::Null, "not empty");
    project.accepts(
        &format!(
            "DELETE /storage/v1/b/abc/o/a%2Fb?generation={}",
            object["generation"].as_str().unwrap()
        ),
        &Json::Null,
    );
    project.accepts("DELETE /storage/v1/b/abc", &Json::Null);
}

#[tokio::test]
async fn a_name_has_one_record_set_with_addresses() {
    let project = Project::start().await;
    let change = format!("POST /dns{PROJECT}/managedZones/inferadb-com-public/changes");
    let record = |list: &str, value: &str| json!({ list: [{ "name": "api.inferadb.com.", "type": "A", "rrdatas": [value] }] });
    project.refuses(&change, &record("additions", "elb.example.com."), "rrdata");
    project.accepts(&change, &record("additions", "192.0.2.1"));
    project.refuses(&change, &record("additions", "192.0.2.2"), "409");
    project.refuses(&change, &record("deletions", "192.0.2.2"), "412");
}
