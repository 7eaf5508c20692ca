//! The release as a second source.

use std::fs;
use std::net::TcpListener;

use test_support::folders::entries;

use super::user::User;
use crate::repo::Ran;

#[test]
#[ignore = "needs kustomize"]
fn a_merge_alone_changes_no_release_and_plan_compares_two() {
    let user = User::with("trial");
    user.init(&format!("other {}", user.answers("dev")));
    user.repo.commit();
    let before = user.files();
    let quota = "flux/optional/foundationdb/with-trial/controllers/quota.yaml";
    let text = fs::read_to_string(user.product.path().join(quota)).unwrap();
    user.product.write(
        quota,
        &text.replace("hard:\n", "hard:\n    count/widgets: 7\n"),
    );
    user.product.commit();
    let release = user.release();

    user.init(&format!("qa --set release={release}"));
    let mut changed = user.files();
    changed.retain(|path, text| before.get(path) != Some(text));
    assert_eq!(
        changed.keys().collect::<Vec<_>>(),
        [
            ".github/scripts/inferadb-qa.sh",
            "environments/qa.yaml",
            "terraform/accounts/qa/main.tf",
            "terraform/environments/qa/fra1/flux.tf",
            "terraform/environments/qa/fra1/main.tf"
        ]
    );

    let diff = user.succeeds("plan qa --offline --base HEAD");
    assert!(diff.contains("release: "), "{diff}");
    assert!(diff.contains("count/widgets"), "{diff}");
    let runbooks = format!("→ {} (PrometheusRule", release["commit"].as_str().unwrap());
    assert!(diff.contains(&runbooks), "{diff}");
}

#[test]
#[ignore = "needs kustomize"]
fn a_release_is_downloaded_once_and_never_skipped() {
    let user = User::with("dev");
    fs::remove_dir_all(user.product.path().join(".git")).unwrap();
    user.objects("qa-local")
        .get("Deployment", "inferadb-engine");

    for path in entries(&user.repo.cache().join("releases")) {
        let content = fs::read(&path).unwrap();
        fs::write(path, &content[..content.len() / 2]).unwrap();
    }
    let ran = user.run("build");
    assert!(
        ran.code != 0 && ran.err.contains("cannot download the release"),
        "{ran:?}"
    );
    user.refuses(
        "qa --set replicas.dashboard=2",
        "cannot download the release",
    );
}

#[test]
#[ignore = "needs kustomize"]
fn a_pull_request_cannot_bring_its_own_copy_of_a_release() {
    let user = User::with("dev");
    let cache = user.repo.path().join("cache");
    fs::rename(user.repo.cache(), &cache).unwrap();
    let succeeds = || {
        let mut init = user.repo.command(&["init", "qa"]);
        init.env("FLUX_INFERADB_CACHE", &cache)
            .env("https_proxy", "http://127.0.0.1:1");
        init.output().unwrap().status.success()
    };
    assert!(succeeds());
    user.repo.commit();
    assert!(!succeeds());
}

/// The rule `generated` reads the release of an environment's file, whatever the clusters use.
#[test]
#[ignore = "needs kustomize"]
fn the_file_of_an_environment_reaches_no_private_address() {
    let user = User::with("dev");
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}/product.git", server.local_addr().unwrap());
    std::thread::spawn(move || server.incoming().for_each(drop));
    let pinned = user.release();
    let file = "environments/qa.yaml";
    user.edit(file, pinned["git"].as_str().unwrap(), &url);
    user.edit(file, pinned["commit"].as_str().unwrap(), &"a".repeat(40));
    let ran = user.run("validate --releases never");
    assert!(ran.out.contains("Pass `--download`"), "{ran:?}");
    user.refuses("qa", "is a local address");
    user.refuses("qa", "set FLUX_INFERADB_ALLOWED_HOSTS=127.0.0.1");
    let mut advised = user.repo.command(&["init", "--no-lock", "qa"]);
    advised.env("FLUX_INFERADB_ALLOWED_HOSTS", "127.0.0.1");
    let ran = Ran::new(&advised.output().unwrap());
    assert!(ran.err.contains("cannot reach"), "{ran:?}");
}

#[test]
fn the_local_release_needs_the_repository_of_the_product() {
    let user = User::new();
    for profile in ["dev", "production"] {
        let answers = user.answers(profile);
        let answers = answers.replace(&user.release().to_string(), "local");
        user.refuses(&format!("qa {answers}"), "only works in the product's own");
    }
}
