//! The check of a pull request refuses what the provider refuses, without credentials.

use test_support::built;

use super::user::User;
use crate::repo::Ran;

const FILE: &str = "environments/qa.yaml";

fn check(user: &User) -> Ran {
    let mut plan = user.command("plan qa --offline --base HEAD");
    plan.env("INFERADB_PROVIDER", built("terraform-provider-inferadb"));
    Ran::new(&plan.output().unwrap())
}

#[test]
#[ignore = "needs kustomize"]
fn the_offline_plan_asks_the_provider() {
    let user = User::new();
    user.init_for_apps("production", "digitalocean", "--components monitoring");
    user.repo.commit();
    let ran = check(&user);
    assert_eq!(ran.code, 0, "{}{}", ran.out, ran.err);

    let pool = |name: &str, keys: &str| {
        let values = format!(r#"{{"count":1,"machine_type":"s-2vcpu-4gb"{keys}}}"#);
        format!("regions.fra1.worker_pools.{name}={values}")
    };
    let long_name = "a".repeat(48);
    for (setting, place) in [
        (pool("more", r#","disk_size":100"#), "more.disk_size"),
        (
            pool("more", r#","labels":{"team":"a\u0020b"}"#),
            "more.labels",
        ),
        (
            pool("more", r#","taints":["a\u0020b:NoSchedule"]"#),
            "more.taints",
        ),
        (
            pool("more", r#","extensions":["iscsi-tools"]"#),
            "more.extensions",
        ),
        (pool("more", r#","max_surge":0"#), "more.max_surge"),
        (pool("control-plane", ""), "control-plane.name"),
        (pool(&long_name, ""), "aaa.name"),
        ("talos_version=v1.99.0".to_owned(), "talos_version"),
    ] {
        user.init(&format!("qa --set {setting}"));
        let ran = check(&user);
        assert!(
            ran.code == 2 && ran.err.contains(place),
            "{setting}: {ran:?}"
        );
        assert!(ran.err.contains(FILE), "{ran:?}");
        user.repo.git(&["checkout", "--quiet", "."]);
    }

    // A deployed region could not skip these versions.
    let new = User::new();
    new.init_for_apps(
        "trial",
        "aws",
        "--components monitoring --set kubernetes_version=1.40.0",
    );
    let ran = check(&new);
    assert!(
        ran.code == 2 && ran.err.contains("`kubernetes_version`"),
        "{ran:?}"
    );

    let patch = "patches/qa/talos/control-plane/typo.yaml";
    user.repo.write(patch, "machine:\n  sysctl: {}\n");
    let ran = check(&user);
    assert!(ran.code == 2 && ran.err.contains(patch), "{ran:?}");
}

#[test]
#[ignore = "needs kustomize"]
fn without_the_provider_the_report_says_what_it_has_not_checked() {
    let user = User::with("trial");
    let mut plan = user.command("plan qa --offline --base HEAD");
    let ran = Ran::new(&plan.env("INFERADB_PROVIDER", "none").output().unwrap());
    assert!(
        ran.code == 0 && ran.out.contains("The values were not checked"),
        "{ran:?}"
    );
}
