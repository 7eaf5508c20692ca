//! An API server refuses what the developer of one app could do to the others, and `validate`
//! predicts it.

use serde_json::{Value, json};
use test_support::api_server::wait_until;

use super::api::Api;
use super::cluster::{self, Cluster};
use super::definitions::Definitions;
use super::dry_run::{DryRun, name};
use super::pod_templates::pod;
use super::server::ApiServer;
use crate::environments::user::User;

/// The accounts that apply the app's manifests and its charts.
const ACCOUNTS: [&str; 2] = ["flux-system:app-shop", "shop:helm"];

struct Attack {
    refusal: String,
    finding: String,
    object: Value,
}

fn attacks() -> Vec<Attack> {
    let entries: Vec<Value> = serde_saphyr::from_str(include_str!("attacks.yaml")).unwrap();
    let attack = |mut entry: Value| {
        let mut object = entry["object"].take();
        if object["kind"] != "ClusterRoleBinding" {
            object["metadata"]["namespace"] = json!("shop");
        }
        Attack {
            refusal: entry["refusal"].as_str().unwrap().to_owned(),
            finding: entry["finding"].as_str().unwrap().to_owned(),
            object,
        }
    };
    entries.into_iter().map(attack).collect()
}

/// Installs what limits an app. Of the operator's definition, the policies only need the names.
fn install(api: &Api, objects: &[Value]) {
    let schema = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
    let definition = json!({
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "clusters.postgresql.cnpg.io"},
        "spec": {
            "group": "postgresql.cnpg.io",
            "names": {"kind": "Cluster", "plural": "clusters"},
            "scope": "Namespaced",
            "versions": [{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": schema}}],
        },
    });
    DryRun::prepare(api, &[objects, &[definition]].concat());
    for part in ["Role", "ResourceQuota", "ValidatingAdmissionPolicy"] {
        let has_kind = |it: &&Value| it["kind"].as_str().unwrap().contains(part);
        for object in objects.iter().filter(has_kind) {
            api.apply(object, "").unwrap();
        }
    }
    // A controller would count the usage.
    let path = "/api/v1/namespaces/shop/resourcequotas/app";
    let hard = api.get(path).body["spec"]["hard"].take();
    let resources = hard.as_object().unwrap().keys();
    let used: Value = resources.map(|name| (name.as_str(), "0")).collect();
    let status = json!({"status": {"hard": hard, "used": used}});
    api.patch(&format!("{path}/status"), &status).unwrap();
}

fn assert_archive_keeps_one_history(api: &Api, database: &Value) {
    api.apply(database, "").unwrap();
    let image = |tag: &str| json!(format!("registry.example:5000/postgresql:{tag}@sha256:17"));
    let catalog = json!({"major": 19});
    for (field, value, refusal) in [
        ("imageName", image("19.1"), Some("major version")),
        ("imageCatalogRef", catalog, Some("major version")),
        (
            "bootstrap",
            json!({"recovery": {"source": "a"}}),
            Some("restore"),
        ),
        ("imageName", image("18.9-standard"), None),
    ] {
        let mut changed = database.clone();
        changed["spec"][field] = value;
        if let Some(refusal) = refusal {
            assert_refused(api, &changed, &format!("{refusal} needs a new serverName"));
            changed["spec"]["plugins"][0]["parameters"]["serverName"] = json!("new");
        }
        api.apply(&changed, "&dryRun=All").unwrap();
    }
}

/// The server loads policies and roles in the background.
fn assert_refused(api: &Api, object: &Value, reason: &str) {
    wait_until(&format!("{} is refused", name(object)), || {
        match api.apply(object, "&dryRun=All") {
            Err(message) if message.contains(reason) => Ok(()),
            other => Err(format!("{other:?}")),
        }
    });
}

fn secret(namespace: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "env", "namespace": namespace}})
}

#[test]
#[ignore = "needs kustomize, charts, schemas, etcd, kube-apiserver, kubectl"]
fn an_app_stays_in_its_place() {
    let user = User::new();
    user.init_for_apps("production", "digitalocean", "--components");
    for app in ["shop", "blog"] {
        user.succeeds(&format!(
            "create app {app} --image nginx:1.29 --port 80 --host {app}.example.com --postgres"
        ));
    }
    let objects = user.objects("qa-fra1");
    let clusters = cluster::all();
    let admission = Cluster::named("prod-nyc1", &clusters).pod_security();
    let server = ApiServer::start(&admission, &Definitions::used_by(&clusters));
    install(&server.api, &objects.0);

    assert_archive_keeps_one_history(&server.api, objects.get("Cluster", "postgres"));

    let attacks = attacks();
    let deployment = objects.get("Deployment", "shop");
    for account in ACCOUNTS {
        let api = server.api.as_account(account);
        wait_until("the app can deploy", || api.apply(deployment, ""));
        api.create(&pod(deployment).unwrap()).unwrap();
        for attack in &attacks {
            assert_refused(&api, &attack.object, &attack.refusal);
        }
        for namespace in ["blog", "flux-system", "secret-store"] {
            assert_refused(&api, &secret(namespace), "forbidden");
            let secrets = api.get(&format!("/api/v1/namespaces/{namespace}/secrets"));
            assert!(secrets.check().unwrap_err().contains("forbidden"));
        }
        let limits = [
            objects.of_kind("ResourceQuota"),
            objects.of_kind("LimitRange"),
        ];
        for object in limits.concat() {
            assert!(api.delete(object).unwrap_err().contains("forbidden"));
        }
        assert_refused(&api, objects.get("Namespace", "shop"), "forbidden");
    }
    // An operator creates pods with its own rights.
    for attack in &attacks {
        if let Some(pod) = pod(&attack.object) {
            let message = server.api.create(&pod).unwrap_err();
            assert!(message.contains(&attack.refusal), "{message}");
        }
    }
    let store = server.api.as_account("flux-system:secrets");
    store.apply(&secret("secret-store"), "").unwrap();
    for attack in &attacks {
        assert_refused(&store, &attack.object, "forbidden");
    }
    assert_refused(&store, &secret("flux-system"), "forbidden");

    for (index, attack) in attacks.iter().enumerate() {
        user.add_manifests("shop", &format!("{index}.yaml"), &attack.object.to_string());
    }
    let findings = user.validate().out;
    for Attack {
        finding, object, ..
    } in &attacks
    {
        let name = object["metadata"]["name"].as_str().unwrap();
        // A finding for the quota is about the whole app.
        let is_about = |it: &str| it.contains(name) || finding.contains("quota");
        let mut lines = findings.lines();
        let is_predicted = lines.any(|it| it.contains(finding) && is_about(it));
        assert!(is_predicted, "{name}: {finding}\n{findings}");
    }
}
