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

    user.fail_over("dub1");
    assert_eq!([held("fra1"), held("dub1")], [both, both]);
    user.init("qa --image-tag engine=v2");
    assert_eq!(held("dub1"), "ghcr.io/acme/control:v1");
}

#[test]
#[ignore = "needs kustomize"]
fn a_failover_ignores_pending_tags_and_typos() {
    let user = User::with("production");
    user.init("qa --region eu-west-1 --image-tag v1");
    user.deploy();
    user.repo.commit();
    user.product.commit();
    let ran = user.run(&format!(
        "init qa --no-lock --image-tag v2 --set release={}",
        user.release()
    ));
    assert!(
        ran.code == 0 && ran.err.contains("qa-dub1 still follows release"),
        "{ran:?}"
    );
    user.edit("environments/qa.yaml", "\nemail:", "\nemial:");
    user.fail_over("dub1");
    let verified = ["ghcr.io/acme/engine:v1", "ghcr.io/acme/control:v1"];
    assert_eq!(
        user.yaml("environments/qa.roles.yaml")["held_images"],
        json!(verified)
    );
    for cluster in ["qa-dub1", "qa-fra1"] {
        assert_eq!(user.settings(cluster)["HELD_IMAGES"], verified.join(","));
    }
}
