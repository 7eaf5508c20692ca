//! The registry and the signer in an environment's file reach every object that needs them.

use inferadb_environment::Draft;
use serde_json::{Value as Json, json};
use test_support::repository;

use crate::apps::list;
use crate::oracle::{layer_job, objects_of};
use crate::tree::setting;

const REPOSITORY: &str = "registry.example.com:5000/acme/team";
const SIGNER: &str = "https://gitlab.com/acme/images//.gitlab-ci.yml@refs/heads/main";

/// Returns the objects of `configs` and `apps`, after `init` with these further values.
fn build(cluster: &str, more: &[(&str, Json)]) -> Vec<Json> {
    let copy = tempfile::tempdir().unwrap();
    let mut shell = std::process::Command::new("sh");
    let script = r#"tar -c --exclude flux/plugins flux | tar -x -C "$0""#;
    shell
        .args(["-c", script])
        .arg(copy.path())
        .current_dir(repository());
    assert!(shell.status().unwrap().success());

    let mut draft = Draft::open(repository(), &setting(cluster, "ENVIRONMENT"))
        .unwrap()
        .unwrap();
    for (key, value) in [("image_repository", json!(REPOSITORY))].iter().chain(more) {
        draft.set(key, value.clone()).unwrap();
    }
    draft.start_over_everywhere();
    for file in draft.environment().unwrap().generated_files().unwrap() {
        file.write(copy.path()).unwrap();
    }
    let objects = |job: Json| objects_of(copy.path(), job);
    let [root, state] = ["", "/state"].map(|folder| {
        objects(json!({"kustomization": {
            "apiVersion": "kustomize.toolkit.fluxcd.io/v1",
            "kind": "Kustomization",
            "metadata": {"name": "flux-system", "namespace": "flux-system"},
            "spec": {"path": format!("flux/clusters/{cluster}{folder}")},
        }}))
    });
    let settings = [
        named(&root, "cluster-settings"),
        named(&state, "cluster-state"),
    ];
    let role = setting(cluster, "DATABASE_ROLE");
    let layers = ["configs", "apps"].map(|name| {
        let text = named(&root, name).to_string();
        let layer = serde_json::from_str(&text.replace("${DATABASE_ROLE}", &role)).unwrap();
        objects(layer_job(layer, settings))
    });
    layers.concat()
}

fn named<'o>(objects: &'o [Json], name: &str) -> &'o Json {
    objects
        .iter()
        .find(|object| object["metadata"]["name"] == name)
        .unwrap()
}

#[test]
#[ignore = "needs flux-oracle"]
fn the_policy_trusts_only_the_own_signer_and_a_setting_enforces_it() {
    let issuer = "https://gitlab.com";
    for (required, action, failure_policy) in
        [(None, "Deny", "Fail"), (Some(false), "Audit", "Ignore")]
    {
        let mut values = vec![
            ("image_signer", json!(SIGNER)),
            ("image_signer_issuer", json!(issuer)),
            ("agent_repository", json!("example.com/agent")),
        ];
        values.extend(required.map(|required| ("require_signatures", json!(required))));
        let objects = build("prod-nyc1", &values);
        let policy = &named(&objects, "image-signatures")["spec"];
        assert_eq!(policy["validationActions"], json!([action]));
        assert_eq!(policy["failurePolicy"], failure_policy);
        assert_eq!(
            policy["matchImageReferences"][0]["glob"],
            format!("{REPOSITORY}/*")
        );
        assert_eq!(
            policy["attestors"][0]["cosign"]["keyless"]["identities"],
            json!([{"issuer": issuer, "subject": SIGNER}])
        );
        assert!(!policy.to_string().contains("ghcr.io"), "{policy}");
        // The database's pods must never wait for Sigstore.
        let exception = "!c.image.startsWith('example.com/agent:')";
        assert!(policy["matchConditions"].to_string().contains(exception));
        // A standby's check in advance replaces the other, so it must be as strict.
        let for_volumes = &named(&objects, "image-volume-signatures")["spec"];
        let containers = "(images.containers + images.initContainers + images.ephemeralContainers)";
        for key in [
            "validationActions",
            "failurePolicy",
            "matchImageReferences",
            "attestors",
            "attestations",
            "validations",
        ] {
            assert_eq!(
                for_volumes[key].to_string(),
                policy[key]
                    .to_string()
                    .replace(containers, "images.volumes")
            );
        }
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn whatever_reads_a_private_registry_has_its_credentials() {
    for cluster in ["staging-nyc1", "prod-sfo1"] {
        let objects = build(cluster, &[("private_registry", json!(true))]);
        let of_kind = |kind: &'static str| objects.iter().filter(move |it| it["kind"] == kind);
        let store = of_kind("ClusterSecretStore").next().unwrap();
        let mut readers = 0;
        for object in objects
            .iter()
            .filter(|it| it.to_string().contains(REPOSITORY))
        {
            let spec = &object["spec"];
            let secret = match object["kind"].as_str().unwrap() {
                "ExternalSecret" | "ValidatingPolicy" => continue,
                "ImageValidatingPolicy" => &spec["credentials"]["secrets"][0],
                "ResourceSetInputProvider" => &spec["secretRef"]["name"],
                _ => &spec["template"]["spec"]["imagePullSecrets"][0]["name"],
            };
            let namespace = object["metadata"]["namespace"]
                .as_str()
                .unwrap_or("kyverno");
            let mut copies = of_kind("ExternalSecret").map(|copy| &copy["metadata"]);
            assert!(
                copies.any(|copy| copy["name"] == *secret && copy["namespace"] == namespace),
                "{cluster}: {}",
                object["metadata"]
            );
            assert!(list(&store["spec"]["conditions"][0]["namespaces"]).any(|it| it == namespace));
            readers += 1;
        }
        assert!(readers >= 3, "{cluster}");
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn dev_runs_the_stand_in_with_its_store_on_any_port() {
    let repository = format!("{REPOSITORY}/stand-in");
    let values = [
        ("image_repository", json!(repository)),
        ("image_tags.engine", json!("main")),
        ("regions.local.ports", json!({"80": 9080, "443": 9443})),
    ];
    let objects = build("dev-local", &values);
    let store = objects
        .iter()
        .find(|it| it["kind"] == "Deployment" && it["metadata"]["name"] == "stand-in-store");
    assert_eq!(
        store.unwrap()["spec"]["template"]["spec"]["containers"][0]["image"],
        format!("{repository}/engine:main")
    );
    let rule = &named(&objects, "redirect-to-https")["spec"]["rules"][0];
    assert_eq!(rule["filters"][0]["requestRedirect"]["port"], 9443);
}
