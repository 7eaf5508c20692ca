//! The check of a pull request fails for a change that loses data or all pods.

use super::shop;
use crate::environments::user::User;

const POSTGRES: &str = "apps/qa/shop/postgres.yaml";

/// Commits the files, and returns the output of the failed check.
#[track_caller]
pub(super) fn failed_check(user: &User) -> String {
    user.repo.commit();
    let ran = user.run("plan qa --offline --base HEAD^");
    assert_eq!(ran.code, 1, "{ran:?}");
    ran.out + &ran.err
}

#[test]
#[ignore = "needs kustomize"]
fn deleting_data_needs_a_line_in_a_commit() {
    let user = shop("--postgres");
    user.repo.commit();
    // A recipe against "field is immutable", which deletes what the operator does not update.
    let force = "  annotations: { kustomize.toolkit.fluxcd.io/force: enabled }\nspec:\n";
    user.edit(POSTGRES, "spec:\n", force);
    let report = failed_check(&user);
    let (_, line) = report.split_once("`Accept-Data-Loss:").unwrap();
    let line = format!("Accept-Data-Loss:{}", line.split('`').next().unwrap());
    for (line, code) in [("Accept-Data-Loss: other/postgres", 1), (&line, 0)] {
        user.repo
            .git(&["commit", "--amend", "-m", "Remove it", "-m", line]);
        let ran = user.run("plan qa --offline --base HEAD^");
        assert_eq!(ran.code, code, "{line}: {ran:?}");
    }
}

#[test]
#[ignore = "needs kustomize"]
fn a_database_cannot_go_or_shrink() {
    let user = shop("--postgres");
    user.repo.commit();
    user.edit(POSTGRES, "size: 10Gi", "size: 5Gi");
    let report = failed_check(&user);
    assert!(report.contains("its volumes cannot shrink"), "{report}");

    user.edit("apps/qa/shop/kustomization.yaml", "  - postgres.yaml\n", "");
    let report = failed_check(&user);
    assert!(
        report.contains("Accept-Data-Loss: shop/postgres"),
        "{report}"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn removing_a_region_of_an_app_deletes_its_data() {
    let user = shop("--volume /data");
    user.init("qa --region lon1");
    user.init("qa --set apps.shop.regions=[fra1,lon1]");
    user.deploy();
    user.repo.commit();
    user.init("qa --set apps.shop.regions=[fra1]");
    let report = failed_check(&user);
    let (_, line) = report.split_once("`Accept-Data-Loss:").unwrap();
    let line = line.split('`').next().unwrap();
    assert!(
        line.contains(" shop/data") && !line.contains("flux-system/"),
        "{line}"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn removing_a_kustomization_of_another_repository_may_delete_data() {
    let user = shop("");
    let objects = "\
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: { name: search, namespace: shop }
spec: { interval: 1h, url: https://git.example.com/search }
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: { name: search, namespace: shop }
spec: { interval: 1h, prune: true, sourceRef: { kind: GitRepository, name: search } }
";
    user.repo.write("apps/qa/shop/search.yaml", objects);
    let list = "apps/qa/shop/kustomization.yaml";
    user.edit(list, "resources:\n", "resources:\n  - search.yaml\n");
    user.repo.commit();
    user.edit(list, "  - search.yaml\n", "");
    user.repo.remove("apps/qa/shop/search.yaml");
    let report = failed_check(&user);
    assert!(
        report.contains("`Accept-Data-Loss: shop/search`"),
        "{report}"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn removing_a_canary_must_leave_pods() {
    let user = shop("--canary");
    user.repo.commit();
    let route = shop("").read("apps/qa/shop/route.yaml");
    user.repo.write("apps/qa/shop/canary.yaml", &route);
    let deployment = "apps/qa/shop/deployment.yaml";
    user.edit(deployment, "name: shop-primary", "name: shop");
    let report = failed_check(&user);
    assert!(report.contains("no pods"), "{report}");

    let waiver = "  annotations: { waive.inferadb.com/replicas: Flagger has left no pods }\n";
    user.edit(
        deployment,
        "spec:\n",
        &format!("{waiver}spec:\n  replicas: 2\n"),
    );
    user.succeeds("plan qa --offline --base HEAD^");
}

#[test]
#[ignore = "needs kustomize"]
fn a_plan_leaves_nothing_in_the_repository() {
    let user = shop("");
    user.repo.commit();
    user.repo.write("dump.sql", "untracked");
    user.repo
        .write("unrelated/file", "in a repository without commits");
    user.repo.git(&["init", "-q", "unrelated"]);
    user.edit("apps/qa/shop/deployment.yaml", "shop:1.0.0", "shop:1.0.1");
    user.init("qa --set apps.shop.hosts=[shop.example.com]");
    let git_folder = || {
        let mut list = std::process::Command::new("sh");
        list.args(["-c", "find .git -type f -exec cksum {} + | sort"]);
        list.current_dir(user.repo.path()).output().unwrap().stdout
    };
    let before = git_folder();
    let report = user.run("plan qa --offline --base HEAD").out;
    for change in ["1.0.0 → 1.0.1", "+    hostname: shop.example.com"] {
        assert!(report.contains(change), "{change}: {report}");
    }
    assert!(git_folder() == before);
}

#[test]
#[ignore = "needs kustomize"]
fn a_plan_ends_with_the_data_that_it_loses() {
    let user = shop("--postgres");
    user.repo.commit();
    user.init("qa --set apps.shop=null");
    let report = user.run("plan qa --offline --base HEAD").out;
    let last = report.lines().last().unwrap();
    assert!(
        last.contains("lose the data of") && last.contains("shop/postgres"),
        "{report}"
    );
}
