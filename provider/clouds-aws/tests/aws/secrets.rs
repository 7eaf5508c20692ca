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
