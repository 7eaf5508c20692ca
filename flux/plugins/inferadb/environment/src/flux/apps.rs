//! The Flux Kustomizations and the listeners of the user's apps.

use inferadb_fleet::repository::tree::Tree;
use inferadb_go_compat::yaml;
use serde_json::{Value as Json, json};
use sha2::{Digest as _, Sha256};

use super::parts::Parts;
use crate::environment::Environment;
use crate::error::Result;
use crate::settings::{App, Settings, listener_of, name_for, secret_of};
use crate::yaml_edit;

const GATEWAY_NAMESPACE: &str = "envoy-gateway-system";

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
    let variables = variables(name, app);
    let platform = edited(
        "platform",
        &[
            (&["spec", "components"], components.collect()),
            (&["spec", "postBuild", "substitute"], variables),
        ],
    )?;
    let limits: &[(&[&str], Json)] = &[
        (&["spec", "serviceAccountName"], Json::Null),
        (&["spec", "targetNamespace"], Json::Null),
    ];
    let own = edited("app", if app.cluster_admin { limits } else { &[] })?;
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

/// Flux puts the name into a label, which has at most 63 characters. No app's name has a dot.
fn layer_of_host(app: &str, host: &str) -> String {
    let hash = Sha256::digest(host);
    let hash: String = hash.iter().map(|byte| format!("{byte:02x}")).collect();
    format!("platform-{app:.45}.{hash:.8}")
}

fn variables(name: &str, app: &App) -> Json {
    let Some(first) = app.hosts.first() else {
        return json!({ "APP": name });
    };
    let listeners = app.hosts.iter().map(|host| listener_of(host));
    let listeners = listeners.chain(["health-check".to_owned()]);
    let parents = listeners.map(|listener| json!({ "name": "public", "sectionName": listener }));
    json!({
        "APP": name,
        "APP_LISTENERS": parents.collect::<Json>().to_string(),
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
