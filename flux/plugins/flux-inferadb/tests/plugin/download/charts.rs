//! Charts of both revisions: by version, range, tag and digest.

use mirror::registry::{Answer, chart, sha256};
use serde_json::json;

use super::{LOST, claim, expect, fleet};
use crate::repo::release;
use crate::schemas::fixture::{DEPLOYMENT, Fleet, helm_release, oci_release};

pub(super) const FILE: &str = "clusters/one/release.yaml";
pub(super) const INDEX: &str = "url: 'https://charts.example.com'";
pub(super) const DOCKER_HUB: &str = "registry-1.docker.io";

/// Publishes `widgets` in an index and in a registry. 1.2.0 has the claim `old`, and 2.0.0 the claim
/// `new`. Returns the digests of the manifests.
pub(super) fn publish(fleet: &Fleet) -> Vec<String> {
    let registry = &fleet.registry;
    let mut entries = Vec::new();
    let mut digests = Vec::new();
    for (version, name) in [
        ("1.2.0", "old"),
        ("2.0.0", "new"),
        ("1.0.0", "older"),
        ("3.0.0-rc.1", "unreleased"),
    ] {
        let archive = chart("widgets", version, &[("templates/a.yaml", &claim(name))]);
        let file = format!("{version}.tgz");
        entries.push(json!({"version": version, "digest": sha256(&archive), "urls": [file]}));
        digests.push(registry.push(DOCKER_HUB, "team/widgets", version, &archive));
        registry.push(DOCKER_HUB, "team/widgets", name, &archive);
        registry.put(&format!("charts.example.com/{file}"), archive);
    }
    let index = json!({"entries": {"widgets": entries}});
    registry.put("charts.example.com/index.yaml", index.to_string());
    let list = "/v2/team/widgets/tags/list";
    let first = br#"{"tags": ["1.0.0", "old"]}"#.to_vec();
    let page = Answer::Page(first, format!("{list}?last=old"));
    registry.answer(&format!("{DOCKER_HUB}{list}"), page);
    let rest = r#"{"tags": ["1.2.0", "2.0.0", "3.0.0-rc.1"]}"#;
    registry.put(&format!("{DOCKER_HUB}{list}?last=old"), rest);
    digests
}

#[test]
#[ignore = "needs kustomize, helm"]
fn one_command_compares_a_chart_upgrade() {
    let fleet = fleet();
    publish(&fleet);
    fleet.repo.write(FILE, &helm_release(INDEX, "1.2.0"));
    fleet.repo.commit();
    fleet.edit(FILE, "1.2.0", "2.0.0");
    let rendering = ["diff", "HEAD", "--releases", "auto"];
    fleet.expect(&rendering, 2, "HelmRelease default/widgets is not rendered");
    fleet.expect(&["schemas"], 0, "downloaded widgets 2.0.0");
    fleet.expect(&rendering, 2, "1.2.0 was not found. Pass `--download`");
    fleet.follow_advice(&["diff", "HEAD"], LOST);
    fleet.registry.take_requests();
    fleet.expect(&["diff", "HEAD", "--download"], 0, LOST);
    fleet.expect(&rendering, 0, LOST);
    assert_eq!(fleet.registry.take_requests(), Vec::<String>::new());
}

#[test]
#[ignore = "needs kustomize, helm"]
fn resolves_ranges_tags_and_digests() {
    let fleet = fleet();
    let digests = publish(&fleet);
    let by_digest = |index: usize| oci_release(&format!("digest: '{}'", digests[index]));
    let registry = "type: oci, url: 'oci://docker.io/team'";
    for (old, new) in [
        (helm_release(INDEX, "1.x"), helm_release(INDEX, "")),
        (helm_release(registry, "<2"), helm_release(registry, "^2")),
        (
            oci_release("semver: '*', semverFilter: '^1'"),
            oci_release("semver: '*'"),
        ),
        (oci_release("tag: old"), oci_release("tag: new")),
        (by_digest(0), by_digest(1)),
    ] {
        fleet.repo.write(FILE, &old);
        fleet.repo.commit();
        fleet.repo.write(FILE, &new);
        let ran = fleet.follow_advice(&["diff", "HEAD", "--releases", "auto"], LOST);
        let created = "created: PersistentVolumeClaim default/new";
        assert!(ran.out.contains(created), "{new}: {ran:?}");
    }
}

#[test]
#[ignore = "needs kustomize, helm"]
fn validates_with_the_schemas_and_charts_that_it_downloads() {
    let fleet = fleet();
    publish(&fleet);
    fleet.repo.write(FILE, &helm_release(INDEX, "1.x"));
    fleet.follow_advice(
        &["validate", "--releases", "auto"],
        "5 objects checked: 0 findings",
    );
    let misspelled = DEPLOYMENT.replace("readinessProbe", "readynessProbe");
    fleet.repo.write("clusters/one/web.yaml", &misspelled);
    fleet.expect(&["validate", "--download"], 1, "readynessProbe");
}

#[test]
#[ignore = "needs kustomize, helm"]
fn downloads_the_dependencies_of_a_chart_in_git() {
    let fleet = fleet();
    publish(&fleet);
    fleet.repo.write(FILE, &release(""));
    let dependencies = |version: &str, url: &str| {
        format!("dependencies: [{{name: widgets, version: {version}, repository: '{url}'}}]\n")
    };
    for url in ["oci://docker.io/team", "https://charts.example.com"] {
        let metadata = "apiVersion: v2\nname: web\nversion: 1.0.0\n".to_owned();
        let metadata = metadata + &dependencies("1.x", url);
        fleet.repo.write("charts/web/Chart.yaml", &metadata);
        fleet.follow_advice(&["build"], "name: old\n");
    }
    let lock = dependencies("1.0.0", "https://charts.example.com");
    fleet.repo.write("charts/web/Chart.lock", &lock);
    fleet.expect(&["build", "--download"], 0, "name: older\n");
}

#[test]
#[ignore = "needs kustomize, helm"]
fn a_private_chart_needs_the_login_that_the_message_names() {
    let fleet = fleet();
    publish(&fleet);
    let private = format!("{INDEX}, secretRef: {{name: a}}");
    fleet.repo.write(FILE, &helm_release(&private, "1.2.0"));
    let registry = &fleet.registry;
    registry.require_login("charts.example.com/", "Basic bWU6cHc=");
    let advice = "Add `https://charts.example.com=USER:PASSWORD` to FLUX_INFERADB_CREDENTIALS";
    fleet.expect(&["build", "--download"], 0, advice);
    let build = |logins: &str, text: &str| {
        let mut command = fleet.command(&["build", "--download"]);
        expect(command.env("FLUX_INFERADB_CREDENTIALS", logins), 0, text);
    };
    // A mirror needs a login of its own.
    let login = "https://charts.example.com=me:pw";
    build(login, "HTTP 401");
    assert_eq!(registry.take_requests_with_password(), Vec::<String>::new());
    build(&format!("{login} {}=me:pw", registry.url), "name: old\n");
}

#[test]
#[ignore = "needs kustomize, helm"]
fn reports_a_chart_that_flux_cannot_fetch_or_store() {
    let fleet = fleet();
    publish(&fleet);
    // Hashes do not compress.
    let noise: String = (0..24_000)
        .map(|number: u32| sha256(&number.to_le_bytes()))
        .collect();
    let template = claim("new");
    let files = [
        ("docs/manual.txt", &*noise),
        ("templates/a.yaml", &*template),
    ];
    let large = chart("widgets", "2.0.0", &files);
    let entries = json!([
        {"version": "1.2.0", "urls": ["oci://docker.io/team/widgets:1.2.0"]},
        {"version": "2.0.0", "urls": ["large.tgz"], "digest": sha256(&large)},
    ]);
    let index = json!({"entries": {"widgets": entries}}).to_string();
    fleet.registry.put("charts.example.com/index.yaml", index);
    fleet.registry.put("charts.example.com/large.tgz", large);
    for (version, finding) in [
        ("1.2.0", "set `type: oci` and `url: oci://docker.io/team`"),
        ("2.0.0", "Helm stores it in a Secret of at most 1024 KiB"),
    ] {
        fleet.repo.write(FILE, &helm_release(INDEX, version));
        fleet.expect(&["validate", "--download"], 1, finding);
    }
}
