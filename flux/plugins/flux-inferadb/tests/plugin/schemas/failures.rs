//! Servers that are down, or that send something else than what was asked for.

use std::net::TcpListener;
use std::process::Command;

use mirror::registry::{Answer, chart, sha256};

use super::fixture::{FLUX, Fleet, crd, helm_release, oci_release};
use crate::repo::Ran;

/// Expects that `schemas` fails, and that strict validation does too.
fn refuses(fleet: &Fleet, message: &str) {
    let ran = fleet.download(&[]);
    assert!(
        ran.code == 2 && ran.err.contains(message),
        "expected `{message}`: {ran:?}"
    );
    fleet.validates(2, "run `flux inferadb schemas`");
}

fn with_chart_in_index() -> Fleet {
    let fleet = Fleet::new();
    fleet.repo.write(
        "clusters/one/release.yaml",
        &helm_release("url: 'https://charts.example.com/stable'", "1.0.0"),
    );
    fleet
}

#[test]
#[ignore = "needs kustomize"]
fn refuses_content_with_another_digest() {
    let other = chart("widgets", "6.6.6", &[]);
    let fleet = with_chart_in_index();
    let archive = chart("widgets", "1.0.0", &[]);
    let digest = fleet
        .registry
        .push("registry-1.docker.io", "team/widgets", "1.0.0", &archive);
    fleet.repo.write(
        "clusters/one/release.yaml",
        &oci_release(&format!("tag: 1.0.0, digest: '{digest}'")),
    );
    fleet
        .registry
        .put(&format!("storage/sha256:{}", sha256(&archive)), other);
    refuses(&fleet, &format!("instead of sha256:{}", sha256(&archive)));
    std::fs::remove_dir_all(fleet.repo.cache().join("downloads")).unwrap();
    fleet.registry.put(
        &format!("registry-1.docker.io/v2/team/widgets/manifests/{digest}"),
        "{}",
    );
    refuses(&fleet, &format!("instead of {digest}"));
}

#[test]
#[ignore = "needs kustomize"]
fn warns_about_a_stale_digest_in_an_index_as_flux_ignores_it() {
    let fleet = with_chart_in_index();
    fleet.publish_in_index("widgets", "1.0.0", &[]);
    let repacked = chart("widgets", "1.0.0", &[("README.md", "")]);
    let registry = &fleet.registry;
    registry.put("charts.example.com/files/widgets.tgz", repacked);
    let ran = fleet.download(&[]);
    let warning = "warning: chart widgets 1.0.0 does not have the digest in its index";
    assert!(ran.code == 0 && ran.err.contains(warning), "{ran:?}");
    fleet.validates(0, "0 findings");
}

#[test]
#[ignore = "needs kustomize"]
fn an_index_cannot_pass_off_a_cached_chart_as_another() {
    let fleet = with_chart_in_index();
    fleet.publish_in_index("widgets", "1.0.0", &[]);
    assert_eq!(fleet.download(&[]).code, 0);

    let digest = mirror::registry::sha256(&chart("widgets", "1.0.0", &[]));
    let entry = serde_json::json!({"version": "2.0.0", "digest": digest, "urls": ["2.tgz"]});
    let index = serde_json::json!({"entries": {"widgets": [entry]}});
    let registry = &fleet.registry;
    registry.put("charts.example.com/stable/index.yaml", index.to_string());
    registry.put(
        "charts.example.com/stable/2.tgz",
        chart("widgets", "2.0.0", &[]),
    );
    let release = helm_release("url: 'https://charts.example.com/stable'", "2.0.0");
    let release = release.replace("name: charts", "name: second");
    fleet.repo.write(
        "clusters/one/second.yaml",
        &release.replacen("name: widgets", "name: second", 1),
    );
    let ran = fleet.download(&[]);
    let warning = "warning: chart widgets 2.0.0 does not have the digest in its index";
    assert!(ran.err.contains(warning), "{ran:?}");
}

#[test]
#[ignore = "needs kustomize"]
fn one_dead_server_stops_only_its_own_charts() {
    let fleet = with_chart_in_index();
    fleet.publish_in_index("widgets", "1.0.0", &[]);
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let mirror = format!(
        "https://a-gone.example.com/=https://{}/",
        listener.local_addr().unwrap()
    );
    drop(listener);
    for name in ["a", "b", "c"] {
        let release = helm_release("url: 'https://a-gone.example.com'", "1.0.0")
            .replace("widgets", name)
            .replace("name: charts", &format!("name: {name}"));
        fleet
            .repo
            .write(&format!("clusters/one/{name}.yaml"), &release);
    }
    let ran = fleet.download(&["--mirror", &mirror]);
    assert!(
        ran.code == 3 && ran.out.contains("downloaded widgets"),
        "{ran:?}"
    );
    let error = "error: a 1.0.0, b 1.0.0, c 1.0.0: cannot reach";
    assert!(
        ran.err.starts_with(error) && ran.err.lines().count() == 1,
        "{ran:?}"
    );
}

#[test]
#[ignore = "needs kustomize"]
fn refuses_names_that_lead_out_of_the_folder() {
    let fleet = with_chart_in_index();
    fleet.publish_in_index("widgets", "1.0.0", &[("../../escaped", "")]);
    refuses(&fleet, "it contains a path outside of the chart");
    fleet.publish_in_index(
        "widgets",
        "1.0.0",
        &[(
            "crds/a.yaml",
            &crd("Widget", "size").replace("example.com", "../../.."),
        )],
    );
    refuses(&fleet, "invalid name `widgets.../../..`");
}

#[test]
#[ignore = "needs kustomize"]
fn reports_what_a_server_does_not_have() {
    let fleet = with_chart_in_index();
    refuses(&fleet, "stable/index.yaml: HTTP 404");
    fleet.publish_in_index("widgets", "1.0.1", &[]);
    refuses(&fleet, "does not have version 1.0.0");
}

#[test]
#[ignore = "needs kustomize"]
fn retries_but_accepts_neither_http_nor_an_error_page() {
    let fleet = Fleet::new();
    fleet.registry.answer(
        FLUX,
        Answer::Redirect(fleet.registry.url.replace("https:", "http:")),
    );
    refuses(&fleet, "the server redirects from HTTPS to HTTP");
    fleet.registry.put(FLUX, "<html>Log in</html>");
    refuses(&fleet, "it contains no CustomResourceDefinition");
    fleet
        .registry
        .answer(FLUX, Answer::Unavailable(crd("Widget", "size").into()));
    fleet.downloads(&[]);
}

#[test]
#[ignore = "needs kustomize"]
fn refuses_unknown_certificates() {
    let fleet = Fleet::new();
    let mut command = fleet.repo.command(&[
        "schemas",
        "--mirror",
        &format!("https://={}", fleet.registry.url),
    ]);
    let ran = Ran::new(&command.env("NO_PROXY", "127.0.0.1").output().unwrap());
    assert!(
        ran.code == 2 && ran.err.contains("set SSL_CERT_FILE"),
        "{ran:?}"
    );
    assert_eq!(fleet.registry.take_requests(), Vec::<String>::new());
    command.env("SSL_CERT_FILE", fleet.registry.certificate.path());
    assert!(command.output().unwrap().status.success());
}

#[test]
#[ignore = "needs kustomize"]
fn names_each_server_once_if_the_proxy_is_unreachable() {
    let fleet = with_chart_in_index();
    let closed = TcpListener::bind("127.0.0.1:0")
        .unwrap()
        .local_addr()
        .unwrap();
    let mut command = fleet.repo.command(&[
        "schemas",
        "--dir",
        "new",
        "--mirror",
        &format!("https://={}", fleet.registry.url),
    ]);
    command
        .env("HTTPS_PROXY", format!("http://{closed}"))
        .env("SSL_CERT_FILE", fleet.registry.certificate.path());
    let ran = Ran::new(
        &command
            .env_remove("NO_PROXY")
            .env_remove("no_proxy")
            .output()
            .unwrap(),
    );
    assert_eq!(
        (ran.code, ran.err.matches("cannot reach").count()),
        (3, 3),
        "{ran:?}"
    );
    assert!(
        ran.err
            .contains("Check the network and HTTPS_PROXY, or use `--mirror`."),
        "{ran:?}"
    );
    assert!(!fleet.repo.path().join("new").exists());
}

#[test]
#[ignore = "needs kustomize"]
fn the_advice_about_servers_and_folders_works() {
    let fleet = Fleet::new();
    let mut command = fleet.repo.command(&["schemas"]);
    fleet.registry.mirror_all_hosts(&mut command);
    command
        .env_remove("FLUX_INFERADB_MIRRORS")
        .env("HTTPS_PROXY", "http://127.0.0.1:1")
        .env("NO_PROXY", "127.0.0.1");
    for name in ["HOME", "XDG_CACHE_HOME", "FLUX_INFERADB_CACHE"] {
        command.env_remove(name);
    }
    let advises = |command: &mut Command, advice: &str| {
        let ran = Ran::new(&command.output().unwrap());
        assert!(ran.err.contains(advice), "{ran:?}");
    };
    advises(&mut command, "Set HOME or INFERADB_SCHEMA_DIR");
    command.env("INFERADB_SCHEMA_DIR", fleet.repo.path().join("clusters"));
    advises(&mut command, "Choose an empty folder with `--dir`");
    command.arg("--dir").arg(fleet.repo.cache());
    advises(&mut command, "use `--mirror`");
    command.arg(format!("--mirror=https://={}", fleet.registry.url));
    advises(&mut command, "pinned versions are in");
}

#[test]
#[ignore = "needs kustomize"]
fn a_repository_reaches_no_server_of_the_machine() {
    let fleet = with_chart_in_index();
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = server.local_addr().unwrap().port();
    std::thread::spawn(move || server.incoming().for_each(drop));
    fleet.registry.answer(
        "charts.example.com/stable/index.yaml",
        Answer::Redirect(format!("https://127.0.0.1:{port}/")),
    );
    refuses(&fleet, "is a local address");
    for host in ["127.0.0.1", "localhost", "0.0.0.0", "[::ffff:127.0.0.1]"] {
        fleet.repo.write(
            "clusters/one/release.yaml",
            &helm_release(&format!("url: 'http://{host}:{port}'"), "1.0.0"),
        );
        refuses(&fleet, "is a local address");
    }
}

#[test]
#[ignore = "needs kustomize"]
fn a_server_gets_no_token_of_an_internal_one() {
    let fleet = with_chart_in_index();
    fleet.registry.answer(
        "charts.example.com/stable/index.yaml",
        Answer::Challenge("http://127.0.0.1:1/token".to_owned()),
    );
    refuses(&fleet, "asks for a token from another server without HTTPS");
}
