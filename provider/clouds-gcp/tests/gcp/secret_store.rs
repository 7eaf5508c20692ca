//! The secrets of an environment.

use futures_util::future::join_all;
use sandbox_core::ledger::{Fault, Injection, Matcher};
use serde_json::json;

use crate::fixture::{Run, start};
use crate::permissions::assert_allowed;

#[tokio::test]
#[ignore = "needs gcp"]
async fn only_one_of_several_writers_replaces_a_version() {
    let sandbox = start().await;
    let run = Run::new(&sandbox);
    let store = run.cloud.secrets().unwrap();
    let values = ["a", "b", "c"];
    let read = async || store.read_secret("engine").await.unwrap().unwrap();
    assert_eq!(store.secret_version("engine").await.unwrap(), None);
    assert_eq!(store.update_secret("engine", "a", "1").await.unwrap(), None);

    let created = join_all(values.map(|value| store.create_secret("engine", value, &[]))).await;
    let winners: Vec<_> = values
        .iter()
        .zip(created)
        .filter(|(_, it)| *it.as_ref().unwrap())
        .map(|(value, _)| *value)
        .collect();
    assert_eq!(winners, [read().await.as_str()]);

    let first = &store.secret_version("engine").await.unwrap().unwrap();
    let updated = join_all(values.map(|value| store.update_secret("engine", value, first))).await;
    let winners: Vec<_> = values
        .iter()
        .zip(updated)
        .filter_map(|(value, it)| Some((*value, it.unwrap()?)))
        .collect();
    let current = store.secret_version("engine").await.unwrap().unwrap();
    assert_eq!(winners, [(read().await.as_str(), current)]);
    assert_eq!(
        store.update_secret("engine", "late", first).await.unwrap(),
        None
    );
    assert_eq!(sandbox.violations(), Vec::<String>::new());
    assert_allowed(&sandbox);
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn lists_only_the_secrets_of_the_store() {
    let sandbox = start().await;
    sandbox.configure(|config| config.listing_delay = std::time::Duration::ZERO);
    let run = Run::new(&sandbox);
    let store = run.cloud.secrets().unwrap();
    for name in ["slack", "apps/shop", "inferadb-node-1"] {
        assert!(store.create_secret(name, "{}", &[]).await.unwrap());
    }
    for (prefix, expected) in [
        ("", vec!["apps/shop", "slack"]),
        ("apps/", vec!["apps/shop"]),
    ] {
        let listed = store.list_secrets(prefix).await.unwrap();
        assert!(listed.iter().all(|secret| secret.changed.is_some()));
        let names: Vec<&str> = listed.iter().map(|secret| secret.name.as_str()).collect();
        assert_eq!(names, expected);
    }
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn names_the_replicas_only_if_a_policy_restricts_locations() {
    let sandbox = start().await;
    let run = Run::new(&sandbox);
    let store = run.cloud.secrets().unwrap();
    let regions = ["us-east4", "us-west1"].map(str::to_owned);
    let replication = async |name: &str| {
        assert!(store.create_secret(name, "{}", &regions).await.unwrap());
        sandbox.documents()[&format!("secrets/{name}")]["replication"].clone()
    };
    assert_eq!(replication("free").await, json!({ "automatic": {} }));
    sandbox.configure(|config| config.allows_global_secrets = false);
    assert_eq!(
        replication("restricted").await["userManaged"]["replicas"],
        json!([{ "location": "us-east4" }, { "location": "us-west1" }])
    );
}

/// It waits for the claim's 20 seconds.
#[tokio::test]
#[ignore = "slow, needs gcp"]
async fn takes_over_from_a_writer_that_has_failed() {
    let sandbox = start().await;
    let run = Run::new(&sandbox);
    let store = run.cloud.secrets().unwrap();
    let refusal = Injection::Fault(Fault::Refuse {
        code: "forbidden".to_owned(),
        message: "no".to_owned(),
    });
    let add = Matcher::cloud("secretmanager", "secrets.addVersion");
    sandbox.ledger().inject(add, refusal, Some(1));
    store
        .create_secret("engine", "lost", &[])
        .await
        .unwrap_err();
    assert_eq!(store.list_secrets("").await.unwrap(), []);
    assert!(store.create_secret("engine", "second", &[]).await.unwrap());
    assert_eq!(
        *store.read_secret("engine").await.unwrap().unwrap(),
        "second"
    );
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn creates_and_revokes_hmac_keys_unless_a_policy_forbids_them() {
    let sandbox = start().await;
    let run = Run::new(&sandbox);
    let project = run.cloud.project_api().unwrap();
    let account = json!({ "accountId": "fdb-backup-nyc1" });
    let accounts = "/v1/projects/inferadb-sandbox/serviceAccounts";
    sandbox.call("POST", accounts, &account).unwrap();

    let (id, _) = project.create_hmac_key("fdb-backup-nyc1").await.unwrap();
    assert_eq!(
        project.hmac_keys("fdb-backup-nyc1").await.unwrap(),
        [id.as_str()]
    );
    assert_eq!(project.hmac_keys("fdb-backup-sfo1").await.unwrap(), [""; 0]);
    let update = Matcher::cloud("storage", "hmacKeys.update");
    sandbox
        .ledger()
        .inject(update, Injection::LoseAnswer, Some(1));
    for _ in 0..2 {
        project.delete_hmac_key(&id).await.unwrap();
    }
    assert_eq!(sandbox.inventory().len(), 1);

    sandbox.configure(|config| config.allows_account_keys = false);
    let refused = project.create_hmac_key("fdb-backup-nyc1").await;
    let error = refused.err().unwrap().to_string();
    assert!(error.contains("Exempt the project"), "{error}");
    assert_eq!(sandbox.violations(), Vec::<String>::new());
    assert_allowed(&sandbox);
}
