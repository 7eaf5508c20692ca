//! Apps and InferaDB get their secrets from Vault. `make test-apps` runs the guide.

use serde_json::{Value, json};

use super::SHOP;
use crate::environments::user::User;

const VAULT: &str = "--set vault.url=https://vault.example.com";
const STORE: &str = "vault.inferadb.com";

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn only_the_app_with_the_key_reads_vault() {
    for (home, others) in [("aws", 1), ("digitalocean", 0)] {
        let user = User::new();
        user.init_for_apps("trial", home, &format!("--components {VAULT}"));
        user.succeeds(SHOP);
        user.succeeds("create app blog --image ghcr.io/acme/blog:1 --user 1000");
        user.init("qa --force --set apps.shop.vault=true");
        user.validates();
        let objects = user.objects("qa-fra1");
        let mut secrets = objects.of_kind("ExternalSecret");
        secrets.retain(|secret| secret["metadata"]["name"] == "env");
        let (own, rest): (Vec<&Value>, Vec<_>) = secrets
            .into_iter()
            .partition(|secret| secret["spec"]["secretStoreRef"]["name"] == STORE);
        assert_eq!((own.len(), rest.len()), (1, others), "{home}");
        assert_eq!(own[0]["metadata"]["namespace"], "shop");
        let source = json!([{ "extract": { "key": "qa/shop/env" } }]);
        assert_eq!(own[0]["spec"]["dataFrom"], source);
        assert_eq!(own[0]["spec"]["target"]["deletionPolicy"], Value::Null);

        let ran = user.run("secrets set qa shop SECRET_KEY");
        let advice = "vault kv patch -mount=secret qa/shop/env";
        assert!(ran.code == 2 && ran.err.contains(advice), "{ran:?}");
    }
}

#[test]
#[ignore = "needs kustomize"]
fn no_key_of_inferadb_stays_in_the_home() {
    let user = User::with("production");
    let change = format!("qa {VAULT} --set vault.inferadb=true");
    user.refuses(&change, "`vault.inferadb` cannot change");
    user.init(&format!("{change} --force"));
    let objects = user.objects("qa-fra1");
    let mut count = 0;
    for secret in objects.of_kind("ExternalSecret") {
        let is_from_vault = secret["spec"]["secretStoreRef"]["name"] == STORE;
        for item in secret["spec"]["data"].as_array().into_iter().flatten() {
            let key = item["remoteRef"]["key"].as_str().unwrap();
            assert!(!["engine", "control"].contains(&key), "{secret}");
            assert_eq!(key.starts_with("qa/inferadb/"), is_from_vault, "{secret}");
            count += usize::from(is_from_vault);
        }
    }
    assert_eq!(count, 7);
    user.repo.commit();
    user.edit("environments/qa.yaml", "inferadb: true", "inferadb: false");
    user.refuses("qa", "`vault.inferadb` cannot change");
}

#[test]
fn a_key_that_could_not_take_effect_is_refused() {
    let user = User::with("trial");
    user.refuses("qa --set apps.shop.vault=true", "Set `vault.url`");
    user.refuses(
        &format!(r#"qa {VAULT} --set apps.shop={{"vault":true,"secrets":["KEY"]}}"#),
        "no command writes to Vault",
    );
    user.refuses("qa --set vault.url=http://vault.example.com", "vault.url");
}
