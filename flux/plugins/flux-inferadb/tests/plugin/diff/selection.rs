//! `--only`, the list of images, and lists with keys.

use super::{CLAIM, assert_reports, diff_with, fleet, kustomization};
use crate::repo::{Repo, helm, release};

fn pod(name: &str, image: &str) -> String {
    format!(
        "apiVersion: v1\nkind: Pod\nmetadata: {{name: {name}, namespace: x}}\n\
         spec: {{initContainers: [{{name: a, image: 'init:1'}}], \
         containers: [{{name: b, image: '{image}'}}]}}\n"
    )
}

/// `apps` has a pod, the release `web`, and the Kustomization `db` with a pod and a claim.
fn nested() -> Repo {
    let metadata = "{apiVersion: v2, name: web, version: 1.0.0}";
    fleet(
        "",
        &[
            ("apps/pod.yaml", &pod("app", "app:1")),
            ("apps/web.yaml", &release("  values: {tag: one}\n")),
            ("apps/db.yaml", &kustomization("db", "./db", "")),
            ("db/pod.yaml", &pod("db", "db:1")),
            ("db/claim.yaml", CLAIM),
            ("charts/web/Chart.yaml", metadata),
            (
                "charts/web/templates/pod.yaml",
                &pod("web", "web:{{ .Values.tag }}"),
            ),
        ],
    )
}

#[test]
#[ignore = "needs kustomize, helm"]
fn builds_and_lists_the_images_of_a_selection() {
    let repo = nested();
    let helm = format!("--helm={}", helm());
    for (selection, images) in [
        (&[][..], "app:1\ndb:1\ninit:1\nweb:one\n"),
        (&["--only=apps"], "app:1\ndb:1\ninit:1\nweb:one\n"),
        (&["--only=flux-system/db"], "db:1\ninit:1\n"),
        (&["--only=helmrelease/team/web"], "init:1\nweb:one\n"),
    ] {
        let ran = repo.run(&[&["build", "-o", "images", &helm], selection].concat());
        assert_eq!((ran.code, ran.out.as_str()), (0, images), "{}", ran.err);
    }
    let ran = repo.run(&["build", "--only=web", &helm]);
    let kinds: Vec<&str> = ran
        .out
        .lines()
        .filter(|one| one.starts_with("kind"))
        .collect();
    assert_eq!(kinds, ["kind: HelmRelease", "kind: Pod"]);
    let ran = repo.run(&["build", "--only=other/db", &helm]);
    assert!(ran.code == 2 && ran.err.contains("matches no"), "{ran:?}");
}

#[test]
#[ignore = "needs kustomize"]
fn compares_a_selection() {
    let repo = nested();
    repo.write("apps/pod.yaml", &pod("app", "app:2"));
    let only = |name: &str| repo.run(&["diff", "HEAD", "--exit-code", "--only", name]);
    let unchanged = only("db");
    let verdict = "No changes in the selected Kustomizations and releases.\n";
    assert_eq!((unchanged.code, unchanged.out.as_str()), (0, verdict));
    let values = ("apps/web.yaml", "tag: one", "tag: two");
    let ran = diff_with(&repo, values, &["--only=web"]);
    assert!(
        ran.out.contains("+    tag: two") && !ran.out.contains("app:2"),
        "{ran:?}"
    );

    repo.write("db/pod.yaml", &pod("db", "db:2"));
    let ran = only("db");
    assert_reports(&ran, 1, &["image db: 1 → 2"]);
    assert!(!ran.out.contains("app"), "{ran:?}");
    // Its parent deletes it.
    repo.remove("apps/db.yaml");
    assert_reports(&only("db"), 1, &["DELETED WITH ITS DATA"]);
    repo.write("apps/pod.yaml", ": [");
    assert_reports(&only("db"), 1, &["flux-system/apps fails to build"]);
}

#[test]
#[ignore = "needs kustomize"]
fn compares_the_items_of_a_list_by_their_key() {
    let workload = |env: &str| {
        format!(
            "apiVersion: example.com/v1\nkind: App\nmetadata: {{name: a, namespace: x}}\n\
             spec: {{containers: [{{name: web, env: [{env}]}}]}}\n"
        )
    };
    let old = "{name: A, value: a}, {name: B, value: b}, {name: C, value: c}, {name: D, value: d}";
    let repo = fleet("", &[("apps/a.yaml", &workload(old))]);
    let new = "{name: D, value: d}, {name: C, value: new}, {name: A, value: a}";
    repo.write("apps/a.yaml", &workload(new));
    let ran = repo.run(&["diff", "HEAD"]);
    let lines = ran
        .out
        .lines()
        .map(|line| line.strip_prefix("      ").unwrap_or_default());
    let changed: Vec<&str> = lines
        .filter(|line| line.starts_with(['#', '+', '-']))
        .collect();
    let expected = [
        "# the order of spec.containers[web].env changes from [A, B, C, D] to [D, C, A]",
        "-    - name: B",
        "-      value: b",
        "-      value: c",
        "+      value: new",
    ];
    assert_eq!(changed, expected, "{}", ran.out);
}
