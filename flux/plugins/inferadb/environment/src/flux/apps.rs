//! The Flux Kustomizations and the listeners of the user's apps.

use inferadb_fleet::repository::tree::Tree;
use inferadb_go_compat::yaml;
use serde_json::{Value as Json, json};

use super::parts::Parts;
use crate::environment::Environment;
use crate::error::Result;
use crate::settings::{App, Settings, name_for};
use crate::yaml_edit;

const GATEWAY_NAMESPACE: &str = "envoy-gateway-system";

/// Returns the Kustomizations `platform-NAME` and `app-NAME`, which are templates in `folder`.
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
    let variables = variables(environment.settings(), name, app);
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
    Ok(format!("{platform}---\n{own}"))
}

fn variables(settings: &Settings, name: &str, app: &App) -> Json {
    let Some(first) = app.hosts.first() else {
        return json!({ "APP": name });
    };
    json!({
        "APP": name,
        "APP_HOSTS": json!(app.hosts).to_string(),
        "APP_HOST": name_for(first),
        "APP_ISSUER": settings.issuer_of_apps(),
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
            // A host has a dot, and the names of the platform's listeners have none.
            let listener = json!({
                "name": host.replace('*', "any--name"),
                "protocol": "HTTPS",
                "port": 443,
                "hostname": host,
                "tls": { "mode": "Terminate", "certificateRefs": [{ "name": format!("app-{name}-tls") }] },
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
