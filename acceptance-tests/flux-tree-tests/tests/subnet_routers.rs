//! The check of the subnet routers, with fixed responses in place of curl.

use std::process::Command;

use serde_json::{Value as Json, json};
use test_support::repository;

const RUN: &str = r#"
curl() {
  case "$*" in
    */oauth/token*) echo '{"access_token": "token"}' ;;
    */tailnet/-/devices*) [ "$(cat)" = 'Authorization: Bearer token' ] && echo "$ANSWER" ;;
  esac
}
echo secret >"$OAUTH/client_secret"
source flux/optional/subnet-routers/with-monitoring/operations/check.sh "$OAUTH" production nyc1
"#;

fn passes(answer: &Json) -> bool {
    let oauth = tempfile::tempdir().unwrap();
    let output = Command::new("bash")
        .args(["-c", RUN])
        .current_dir(repository())
        .env("OAUTH", oauth.path())
        .env("ANSWER", answer.to_string())
        .output();
    output.unwrap().status.success()
}

#[test]
#[ignore = "needs jq"]
fn fails_for_an_offline_router_of_its_region_without_a_successor() {
    let router = |name: &str, is_online: Option<bool>| {
        json!({
            "hostname": format!("production-{name}"),
            "tags": ["tag:subnet-router-production"],
            "connectedToControl": is_online,
        })
    };
    for (other, expected) in [
        (router("nyc1-b", Some(true)), true),
        (router("nyc1-a", Some(false)), true),
        (router("sfo1-a", Some(false)), true),
        (router("nyc1-b", Some(false)), false),
        (router("nyc1-b", None), false),
    ] {
        let answer = json!({ "devices": [router("nyc1-a", Some(true)), other] });
        assert_eq!(passes(&answer), expected, "{other}");
    }
    assert!(!passes(&json!({ "message": "not found" })));
}
