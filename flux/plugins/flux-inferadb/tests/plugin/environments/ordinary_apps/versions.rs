//! An app's version goes from staging to production. `make test-apps` runs the guide with the real
//! controllers.

use std::io::Write as _;
use std::process::{Command, Stdio};

use serde_json::{Value, json};

use crate::environments::user::User;
use crate::repo::Ran;

const FOLLOWS: &str =
    r#"--set apps.shop.follows={"image":"ghcr.io/acme/shop","tags":"^main-[0-9]+$"}"#;
const OVERLAY: &str = "apps/live/shop/kustomization.yaml";

/// Returns the staging `qa` and the production `live`, which share the manifests of `shop`.
fn with_shop() -> User {
    let user = User::new();
    user.init_for_apps("staging", "aws", "--components");
    user.init(&format!(
        "live --components --region eu-central-1 --domain example.org --yes {}",
        user.answers("trial").replace("trial", "production")
    ));
    let create = "create app shop --port 8000 --user 1000 --image ghcr.io/acme/shop";
    user.succeeds(&format!(
        "{create}:1.10 --env qa --host example.com --base --egress example.net"
    ));
    user.succeeds(&format!("{create}:1.0.0 --env live --host example.org"));
    user
}

fn container(user: &User, cluster: &str) -> Value {
    let objects = user.objects(cluster);
    objects.get("Deployment", "shop")["spec"]["template"]["spec"]["containers"][0].clone()
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn each_environment_has_only_its_version_and_its_host() {
    let user = with_shop();
    let script = "args: ['echo ${HOME}']\n          envFrom:";
    user.edit("apps/base/shop/deployment.yaml", "envFrom:", script);
    let patch = "- { target: { kind: PriorityClass }, patch: '- {op: add, path: /description, value: \"In ${REGION}\"}' }";
    user.repo.write("patches/qa/controllers.yaml", patch);
    user.init(&format!("qa --force {FOLLOWS}"));
    user.validates();
    for (cluster, tag, host) in [
        ("qa-fra1", "1.10", "example.com"),
        ("live-fra1", "1.0.0", "example.org"),
    ] {
        let container = container(&user, cluster);
        assert_eq!(container["image"], format!("ghcr.io/acme/shop:{tag}"));
        assert_eq!(container["args"], json!(["echo ${HOME}"]));
        let probe = &container["readinessProbe"]["httpGet"];
        assert_eq!(
            probe["httpHeaders"],
            json!([{ "name": "Host", "value": host }])
        );
    }
    let live = user.objects("live-fra1");
    assert_eq!(
        live.get("NetworkPolicy", "shop-outside")["metadata"]["namespace"],
        "shop"
    );
    let objects = user.objects("qa-fra1");
    let provider = objects.get("ResourceSetInputProvider", "version-shop");
    assert_eq!(provider["spec"]["filter"]["includeTag"], "^main-[0-9]+$");
    // The root has no such variable, and must leave it to the layer.
    assert_eq!(
        objects.of_kind("PriorityClass")[0]["description"],
        "In fra1"
    );

    user.refuses(&format!("live {FOLLOWS}"), "only runs the versions in Git");
    user.refuses("qa --set apps.shop.follows.tags=(", "no regular expression");
    user.refuses(
        "qa --set apps.shop.follows.tags=null",
        "set `semver` or `tags`",
    );
    user.refuses("qa --set apps.shop.follows.semver=latest", "no range");
    user.init("qa --set apps.shop.follows.image=ghcr.io/acme/sho");
    user.finds("no pod in its manifests has that image");

    user.repo.commit();
    user.init("qa --set apps.shop.follows=null");
    assert!(!user.files().contains_key("scripts/promote-from-qa.sh"));
    user.deploy();
    let diff = user.run("diff HEAD --cluster qa-fra1").out;
    assert!(
        diff.contains("ResourceSet") && !diff.contains("LOSE DATA"),
        "{diff}"
    );
}

#[test]
fn an_option_that_the_base_would_ignore_is_refused() {
    let user = User::new();
    user.init_for_apps("staging", "aws", "--components");
    let create = "create app shop --host example.com --image ghcr.io/acme/shop";
    user.succeeds(&format!("{create}:1 --port 8000 --base"));
    std::fs::remove_dir_all(user.repo.path().join("apps/qa")).unwrap();
    user.init("qa --set apps=null");
    for (options, refused) in [
        ("-prod:1 --port 8000", "--image"),
        (":1 --port 800", "--port"),
        (":1 --port 8000 --postgres", "--postgres"),
        (":1 --port 8000 --volume /data", "--volume"),
    ] {
        let ran = user.run(&format!("{create}{options}"));
        assert!(
            ran.code == 2 && ran.err.contains(&format!("`{refused}` does not fit")),
            "{ran:?}"
        );
    }
}

#[test]
fn a_trial_gets_its_own_manifests() {
    let user = User::with("trial");
    let create = "create app shop --image ghcr.io/acme/shop:1";
    let ran = user.run(&format!("{create} --base"));
    assert!(
        ran.code == 2 && ran.err.contains("Leave out `--base`"),
        "{ran:?}"
    );
    user.repo
        .write("apps/base/shop/kustomization.yaml", "resources: []\n");
    user.succeeds(create);
    assert!(user.files().contains_key("apps/qa/shop/deployment.yaml"));
}

fn promote(user: &User, failing: &str, images: &[&str]) -> Ran {
    let workloads: Value = images.iter().map(|it| json!({ "images": [it] })).collect();
    let apps = json!([{ "name": "shop", "workloads": workloads }]);
    let problems = json!([{ "severity": "error", "subject": failing, "cause": "it crashes" }]);
    let status =
        json!({ "clusters": [{ "problems": problems, "apps": apps }, { "problems": [] }] });
    let mut script = Command::new("bash");
    script.args(["scripts/promote-from-qa.sh", "shop", "live"]);
    script.current_dir(user.repo.path()).stdin(Stdio::piped());
    let script = script.stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = script.spawn().unwrap();
    write!(child.stdin.take().unwrap(), "{status}").unwrap();
    Ran::new(&child.wait_with_output().unwrap())
}

#[test]
#[ignore = "needs kustomize, jq"]
fn only_a_digest_that_runs_everywhere_is_promoted() {
    let user = with_shop();
    user.init(&format!("qa --force {FOLLOWS}"));
    let before = user.read(OVERLAY);
    let [old, new] =
        ["1", "2"].map(|it| format!("ghcr.io/acme/shop:main-{it}@sha256:{}", it.repeat(64)));
    for (failing, images, cause) in [
        ("Pod shop/shop-1 and 1 more", vec![&*new], "it crashes"),
        (
            "Kustomization flux-system/app-shop",
            vec![&*new],
            "it crashes",
        ),
        ("", vec![&*new, &*old], "must run one digest"),
        ("", vec!["ghcr.io/acme/shop:1.10"], "must run one digest"),
        ("", vec![], "runs none"),
    ] {
        let ran = promote(&user, failing, &images);
        assert!(ran.code == 2 && ran.err.contains(cause), "{ran:?}");
        assert_eq!(user.read(OVERLAY), before);
    }
    let ran = promote(
        &user,
        "Pod workshop/shop-1",
        &[&new, "ghcr.io/acme/shop-proxy:1", &new],
    );
    assert_eq!(ran.code, 0, "{ran:?}");
    assert_eq!(container(&user, "live-fra1")["image"], new);
    let after = user.read(OVERLAY);
    let lost: Vec<&str> = (before
        .lines()
        .filter(|line| !after.contains(line.trim_start_matches("- "))))
    .collect();
    assert_eq!(lost, [r#"  newTag: "1.0.0""#], "{after}");
}
