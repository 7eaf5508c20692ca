//! Versions of secrets.

use crate::account::Account;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs aws"]
async fn only_one_of_two_updates_replaces_a_version() {
    let account = Account::start().await;
    let cloud = account.connect().await;
    let store = cloud.secrets().unwrap();
    assert_eq!(store.secret_version("a").await.unwrap(), None);
    store.create_secret("a", "revoked", &[]).await.unwrap();
    let first = store.secret_version("a").await.unwrap().unwrap();

    let (one, other) = tokio::join!(
        store.update_secret("a", "one", &first),
        store.update_secret("a", "other", &first)
    );
    let (winner, version) = match (one.unwrap(), other.unwrap()) {
        (Some(version), None) => ("one", version),
        (None, Some(version)) => ("other", version),
        both => panic!("{both:?}"),
    };
    let late = store.update_secret("a", "revoked", &first).await;
    assert_eq!(late.unwrap(), None);
    assert_eq!(*store.read_secret("a").await.unwrap().unwrap(), winner);

    let next = store.update_secret("a", "next", &version).await.unwrap();
    assert_eq!(store.secret_version("a").await.unwrap(), next);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs aws"]
async fn a_failed_replica_is_an_error_until_it_is_written() {
    const OTHER: &str = "us-west-2";
    let account = Account::start().await;
    let config = account.sdk_config().await.into_builder();
    let config = config.region(aws_config::Region::new(OTHER)).build();
    let standby = aws_sdk_secretsmanager::Client::new(&config);
    let leftover = standby.create_secret().name("a").secret_string("stale");
    leftover.send().await.unwrap();

    let cloud = account.connect().await;
    let store = cloud.secrets().unwrap();
    store.create_secret("a", "current", &[]).await.unwrap();
    let regions = [OTHER.to_owned()];
    for _ in 0..2 {
        let error = store.replicate_secret("a", &regions, false).await;
        let error = error.unwrap_err().to_string();
        assert!(
            error.contains("already exists") && error.contains(OTHER),
            "{error}"
        );
    }

    let delete = standby.delete_secret().secret_id("a");
    delete
        .force_delete_without_recovery(true)
        .send()
        .await
        .unwrap();
    store.replicate_secret("a", &regions, false).await.unwrap();
    let copy = standby.get_secret_value().secret_id("a").send().await;
    assert_eq!(copy.unwrap().secret_string(), Some("current"));
}
