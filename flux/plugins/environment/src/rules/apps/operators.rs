//! Workloads that need a connection to or from the API server, which their namespace denies.

use inferadb_fleet::checks::{admits_api_server, reaches_api_server};
use serde_json::{Value as Json, json};

use super::traffic::backend_of;
use super::{App, Obstacle, items};

pub(super) fn obstacles<'c>(app: &App<'c, '_>) -> Vec<Obstacle<'c>> {
    let objects = app.cluster_objects();
    let mut obstacles = Vec::new();
    for (subject, template, start) in app.workloads() {
        let pod = &template["spec"];
        let account = pod["serviceAccountName"].as_str().unwrap_or("default");
        if pod["automountServiceAccountToken"] != false
            && has_role(app, account)
            && reaches_api_server(&objects, subject.object) == Some(false)
        {
            let message = format!(
                "the account `{account}` has a role, but no network policy lets these pods reach the \
                 API server. Add a CiliumNetworkPolicy with `toEntities: [kube-apiserver]`, or set \
                 `automountServiceAccountToken` to `false`."
            );
            obstacles.push((subject, format!("{start}spec"), message));
        }
    }
    for subject in app
        .objects()
        .filter(|it| it.object.kind().ends_with("WebhookConfiguration"))
    {
        let services =
            items(&subject.object.0["webhooks"]).map(|it| &it["clientConfig"]["service"]);
        let mut backends = services
            .filter(|it| it["namespace"] == app.name)
            .filter_map(|service| {
                let port = service.get("port").cloned().unwrap_or(json!(443));
                backend_of(app, &json!({ "name": service["name"], "port": port }))
            });
        let closed = backends.find_map(|(workloads, port)| {
            let mut workloads = workloads.into_iter().map(|it| it.object);
            Some((
                workloads.find(|it| admits_api_server(&objects, it, port) == Some(false))?,
                port,
            ))
        });
        if let Some((workload, port)) = closed {
            let message = format!(
                "no network policy lets the API server call port {port} of `{}`. Add a \
                 CiliumNetworkPolicy with `fromEntities: [kube-apiserver, remote-node, host]`.",
                workload.name()
            );
            obstacles.push((subject, "webhooks".to_owned(), message.replace('"', "`")));
        }
    }
    obstacles
}

fn has_role(app: &App<'_, '_>, account: &str) -> bool {
    let bindings = app
        .objects()
        .filter(|it| it.object.kind().ends_with("RoleBinding"));
    let mut subjects = bindings.flat_map(|it| items(&it.object.0["subjects"]));
    subjects.any(|it: &Json| it["kind"] == "ServiceAccount" && it["name"] == account)
}
