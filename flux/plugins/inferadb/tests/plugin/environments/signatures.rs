//! Production refuses unsigned images, and still fails over without the registry.

use serde_json::json;

use super::user::User;

#[test]
#[ignore = "needs kustomize"]
fn only_what_a_region_held_as_a_standby_is_exempt() {
    let user = User::with("production");
    user.init("qa --region eu-west-1 --image-tag v1");
    let held = |region: &str| user.settings(&format!("qa-{region}"))["HELD_IMAGES"].take();
    let both = "ghcr.io/acme/engine:v1,ghcr.io/acme/control:v1";
    assert_eq!(user.settings("qa-fra1")["SIGNATURE_ACTION"], "Deny");
    assert_eq!([held("fra1"), held("dub1")], [json!(""), json!(both)]);

    for file in user.environment().with_active_region("dub1").unwrap() {
        file.write(user.repo.path()).unwrap();
    }
    assert_eq!([held("fra1"), held("dub1")], [both, both]);
    user.init("qa --image-tag engine=v2");
    assert_eq!(held("dub1"), "ghcr.io/acme/control:v1");
}
