//! The Flux Kustomizations and the listeners of the user's apps.

use inferadb_fleet::repository::tree::Tree;
use inferadb_go_compat::yaml;
use serde_json::{Value as Json, json};
use sha2::{Digest as _, Sha256};

use super::parts::Parts;
use crate::environment::Environment;
use crate::error::Result;
use crate::names::{DATABASE_CLIENT_LABEL, GATEWAY_NAMESPACE};
use crate::settings::{App, Settings, listener_of, name_for, secret_of};
use crate::yaml_edit;

/// Returns the Kustomizations `platform-NAME` and `app-NAME`, and one for each host. They are
/// templates in `folder`.
pub(super) fn layers(
    environment: &Environment,
    (name, app): (&str, &App),
    parts: &Parts,
    (release, folder): (&Tree, &str),
) -> Result<String> {
    let edited = |template: &str, changes: &[(&[&str], Json)]| {
        let file = format!("{folder}/{template}.yaml.tmpl");
        let text = release.text(&file)?.replace("APP", name);
        let text = text.replace("ENVIRONMENT", environment.name());
        changes.iter().try_fold(text, |text, (path, value)| {
            yaml_edit::set(&file, &text, path, value)
        })
    };
    let folders = parts.of_app(app).folders(release, "app");
    let components = folders.iter().map(|folder| format!("../../{folder}"));
    let mut platform: Vec<(&[&str], Json)> = vec![
        (&["spec", "components"], components.collect()),
        (&["spec", "postBuild", "substitute"], variables(name, app)),
    ];
    let mut own: Vec<(&[&str], Json)> = Vec::new();
    if app.cluster_admin {
        own.push((&["spec", "serviceAccountName"], Json::Null));
        own.push((&["spec", "targetNamespace"], Json::Null));
    }
    if app.database {
        platform.push((&["spec", "dependsOn"], json!([{ "name": "database" }])));
        let label = json!({ DATABASE_CLIENT_LABEL: "true" });
        own.push((&["metadata", "labels"], label));
        let waiver = json!({ "waive.inferadb.com/patch": "They are for every role and kind" });
        own.push((&["metadata", "annotations"], waiver));
        own.push((&["spec", "patches"], database_patches(release, folder)?));
    }
    let (platform, own) = (edited("platform", &platform)?, edited("app", &own)?);
    let mut documents = vec![platform, own];
    for host in &app.hosts {
        let variables = json!({
            "LISTENER": listener_of(host),
            "DNS_NAMES": json!([host]).to_string(),
            "ISSUER": environment.settings().issuer_of_apps(),
        });
        documents.push(edited(
            "host",
            &[
                (&["metadata", "name"], layer_of_host(name, host).into()),
                (&["spec", "postBuild", "substitute"], variables),
            ],
        )?);
    }
    Ok(documents.join("---\n"))
}

/// Returns the patches that remove an app from a standby, and that give its pods what InferaDB's
/// get. They are inline, because the app's manifests and the release have different sources.
fn database_patches(release: &Tree, folder: &str) -> Result<Json> {
    let read = |file: &str| -> Result<Json> {
        Ok(yaml_edit::parse(file, &release.text(file)?)?.to_json())
    };
    let of_role = read(&format!("{folder}/absent-in-standby.yaml.tmpl"))?;
    let mut patches = of_role.as_array().cloned().unwrap_or_default();
    for file in ["pod.yaml", "app-pod.yaml"] {
        let workload = read(&format!("flux/components/foundationdb-storage/{file}"))?;
        let cron_job = json!({
            "apiVersion": "batch/v1",
            "kind": "CronJob",
            "metadata": workload["metadata"],
            "spec": { "jobTemplate": { "spec": workload["spec"] } },
        });
        for (kinds, patch) in [
            ("DaemonSet|Deployment|Job|StatefulSet", workload),
            ("CronJob", cron_job),
        ] {
            let target = json!({ "kind": kinds, "labelSelector": "inferadb.com/storage=required" });
            patches.push(json!({ "target": target, "patch": yaml::emit(&patch) }));
        }
    }
    Ok(patches.into())
}

/// Flux puts the name into a label, which has at most 63 characters. No app's name has a dot.
fn layer_of_host(app: &str, host: &str) -> String {
    let hash = hex::encode(Sha256::digest(host));
    format!("platform-{app:.45}.{hash:.8}")
}

fn variables(name: &str, app: &App) -> Json {
    let Some(first) = app.hosts.first() else {
        return json!({ "APP": name });
    };
    let parent = |listener: &str| json!({ "name": "public", "sectionName": listener });
    let own = app.hosts.iter().map(|host| parent(&listener_of(host)));
    let all = own.clone().chain([parent("health-check")]);
    json!({
        "APP": name,
        "APP_LISTENERS": all.collect::<Json>().to_string(),
        "APP_HOST_LISTENERS": own.collect::<Json>().to_string(),
        "APP_HOST": name_for(first),
        "APP_HEALTH": app.health,
        "APP_SERVICE": app.service.as_deref().unwrap_or(name),
        "APP_PORT": app.port.to_string(),
        "APP_AVAILABILITY": app.availability.to_string(),
        "APP_LATENCY_MS": app.latency_ms.to_string(),
    })
}

/// Returns the patch of the Gateway with a listener for each host. It only admits the routes of its
/// app, and those of the health checks.
pub(super) fn listeners(settings: &Settings) -> Option<Json> {
    let mut operations = Vec::new();
    for (name, app) in &settings.apps {
        let namespaces = json!({
            "key": "kubernetes.io/metadata.name",
            "operator": "In",
            "values": [name, GATEWAY_NAMESPACE],
        });
        for host in &app.hosts {
            let listener = json!({
                "name": listener_of(host),
                "protocol": "HTTPS",
                "port": 443,
                "hostname": host,
                "tls": { "mode": "Terminate", "certificateRefs": [{ "name": secret_of(host) }] },
                "allowedRoutes": {
                    "namespaces": { "from": "Selector", "selector": { "matchExpressions": [namespaces] } },
                },
            });
            operations.push(json!({ "op": "add", "path": "/spec/listeners/-", "value": listener }));
        }
    }
    let target = json!({ "kind": "Gateway", "name": "public" });
    (!operations.is_empty())
        .then(|| json!({ "target": target, "patch": yaml::emit(&json!(operations)) }))
}
