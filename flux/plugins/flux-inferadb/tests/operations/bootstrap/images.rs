//! `bootstrap` asks the registry what the clusters will ask it.

use serde_json::json;
use test_server::{Response, serve};

use super::{run, run_with, trial, trial_with};
use crate::question::Question;
use crate::workspace::{ACCEPT_BUGS, agent_repository};

const CHECK: &str = "bootstrap trial --only ready --dry-run";
const MANIFEST: &str = "{}";
/// Of [`MANIFEST`].
const DIGEST: &str = "44136fa355b3678a1146ad16f7e8649e94fb4fc21fe77e8310c060f61caaff8a";

#[test]
fn reads_private_images_with_the_stored_credentials() {
    const LOGIN: &str = "Basic cm9ib3Q6cGxhbnRlZA=="; // robot:planted
    let workspace = trial();
    for (challenge, accepted) in [
        (r#"Basic realm="registry""#, LOGIN),
        (
            r#"Bearer realm="http://HOST/token",service="a""#,
            "Bearer pull",
        ),
    ] {
        let registry = serve(move |request| match request.header("authorization") {
            Some(LOGIN) if request.path == "/token?service=a" => {
                Response::json(200, &json!({ "token": "pull" }))
            }
            Some(authorization) if authorization == accepted => Response::new(200, MANIFEST),
            _ => {
                let challenge = challenge.replace("HOST", request.header("host").unwrap());
                Response::empty(401).with_header("www-authenticate", &challenge)
            }
        });
        for (is_private, password, code, message) in [
            (false, "planted", 2, "is not public"),
            (
                true,
                "planted-wrong",
                2,
                "the secret `registry` cannot read it",
            ),
            (true, "planted", 0, "Images in 127.0.0.1"),
        ] {
            let options =
                format!("--image-repository {registry}/acme --private-registry={is_private}");
            run(&workspace, &format!("init trial {options}")).exits(0);
            let secret = json!({ "username": "robot", "password": password });
            workspace.write("provider/store/registry", &secret.to_string());
            run(&workspace, CHECK)
                .exits(code)
                .says(message)
                .hides(&["planted"]);
        }
    }
    assert!(!workspace.transcripts().contains("planted"));

    workspace.shell("rm provider/store/registry");
    super::answer_with(&workspace, 404);
    run(&workspace, "bootstrap trial --only secrets --dry-run")
        .exits(2)
        .says("INFERADB_SECRET_REGISTRY_USERNAME");
}

#[test]
fn a_database_needs_the_image_of_its_agent() {
    let workspace = trial();
    let registry = serve(|request| match request.path.split('/').nth(2) {
        Some("acme") => Response::new(200, MANIFEST),
        _ => Response::empty(404),
    });
    for (repository, code, message) in [
        (format!("{registry}/typo"), 2, "run `make agent-image"),
        (
            "127.0.0.1:1/agent".to_owned(),
            0,
            "cannot check 127.0.0.1:1/agent:main",
        ),
    ] {
        let images =
            format!("--image-repository {registry}/acme --set agent_repository={repository}");
        run(&workspace, &format!("init trial {images}")).exits(0);
        run(&workspace, CHECK).exits(code).says(message);
    }
}

#[test]
fn flux_is_not_installed_without_the_image_of_the_agent() {
    let registry = serve(|_| Response::empty(404));
    let workspace = trial_with(&format!(
        "--image-repository ghcr.io/example --set agent_repository={registry}/typo \
         --git-url ssh://git@git.example/team/fork.git {ACCEPT_BUGS}"
    ));
    super::answer_with(&workspace, 404);
    workspace.install("ssh", super::git::SSH);
    let key = [("GIT_PRIVATE_KEY", "reader"), ("GIT_KNOWN_HOSTS", "right")];
    run_with(&workspace, "bootstrap trial --only flux --dry-run", &key)
        .exits(2)
        .says("run `make agent-image");
}

#[test]
fn required_signatures_need_a_signer_and_signed_images() {
    let workspace = trial();
    let init = "init trial --require-signatures";
    run(&workspace, init)
        .exits(2)
        .says("Pass `--image-signer`")
        .says("--require-signatures=false");
    let init = format!("{init} --image-signer ci@example.com");
    run(&workspace, &init)
        .exits(2)
        .says("Pass `--image-signer-issuer`");

    let bundle = json!({ "mediaType": "any", "digest": "sha256:1", "size": 1 });
    for (location, referrers, code, message) in [
        ("referrers/sha256:", json!([bundle]), 0, "Images in"),
        ("manifests/sha256-", json!([bundle]), 0, "Images in"),
        ("referrers/sha256:", json!([]), 2, "has no signature"),
        (
            "engine/referrers/sha256:",
            json!([bundle]),
            2,
            "control:1f3c7a2 has no signature",
        ),
    ] {
        let index = json!({ "schemaVersion": 2, "manifests": referrers });
        let registry = serve(move |request| match request.path.strip_suffix(DIGEST) {
            Some(start) if start.ends_with(location) => Response::json(200, &index),
            Some(_) => Response::empty(404),
            None => Response::new(200, MANIFEST),
        });
        let options =
            format!("--image-signer-issuer https://example.com --image-repository {registry}/acme");
        run(&workspace, &format!("{init} {options}")).exits(0);
        run(&workspace, CHECK).exits(code).says(message);
    }
}

#[test]
fn dev_without_images_gets_the_stand_in_only_if_the_user_agrees() {
    let workspace = trial();
    let registry = serve(|request| {
        if request.path.starts_with("/v2/acme/stand-in/") && request.path.ends_with("/main") {
            Response::new(200, MANIFEST)
        } else {
            Response::empty(404)
        }
    });
    let init = format!(
        "init dev --image-repository {registry}/acme --image-tag v1 {}",
        agent_repository()
    );
    let bootstrap = "bootstrap dev --only ready";
    let has_store = || {
        workspace
            .read("flux/clusters/dev-local/apps.yaml")
            .contains("common/stand-in")
    };
    run(&workspace, &init).exits(0);
    let advice = format!("init dev --image-repository {registry}/acme/stand-in --image-tag main");
    run(&workspace, &format!("{bootstrap} --yes"))
        .says("not InferaDB")
        .says(&advice);
    assert!(!has_store());

    Question::of(&workspace.command(bootstrap))
        .answer()
        .says(&format!("Images in {registry}/acme/stand-in"))
        .says("! The stand-in is not InferaDB");
    assert!(has_store());
    run(&workspace, &advice).exits(0).says("up to date");

    run(&workspace, &init).exits(0);
    assert!(!has_store());
}
