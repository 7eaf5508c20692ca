//! Objects of an app that would undo a policy of the platform, or that one refuses.

use inferadb_fleet::checks::Subject;
use serde_json::Value as Json;

use super::{App, Obstacle, items};

/// As in `flux/optional/apps/controllers/admission-policies.yaml`.
const BYPASS: &str = "inferadb.com/bypass-allow-list";

pub(super) fn obstacles<'c>(app: &App<'c, '_>) -> Vec<Obstacle<'c>> {
    let obstacle = |subject: Subject<'c>| {
        let (path, message) = problem(app, &subject.object.0)?;
        Some((subject, path.to_owned(), message))
    };
    let in_namespace = app.objects().filter(|it| it.object.namespace() == app.name);
    in_namespace.filter_map(obstacle).collect()
}

fn problem(app: &App<'_, '_>, object: &Json) -> Option<(&'static str, String)> {
    let spec = &object["spec"];
    let may_bypass = object["metadata"]["annotations"][BYPASS] == "true";
    let is_merged = !spec["mergeType"].is_null();
    let bypass = format!("or set the annotation `{BYPASS}` to `\"true\"`.");
    Some(match object["kind"].as_str()? {
        "SecurityPolicy" if !may_bypass && (!is_merged || !spec["authorization"].is_null()) => (
            "spec",
            format!(
                "this policy would replace `allowed_client_cidrs`, so the cluster refuses it. Set \
                 `spec.mergeType` to `StrategicMerge` and no `spec.authorization`, {bypass}"
            ),
        ),
        "Service" if items(&spec["externalIPs"]).next().is_some() => (
            "spec.externalIPs",
            "the cluster refuses external IPs. Remove them, and attach a route to the gateway."
                .to_owned(),
        ),
        "Service" if !may_bypass && matches!(spec["type"].as_str()?, "LoadBalancer" | "NodePort") => (
            "spec.type",
            format!(
                "clients could reach this Service without `allowed_client_cidrs`, so the cluster \
                 refuses it. Remove `spec.type` and attach a route to the gateway, {bypass}"
            ),
        ),
        "BackendTrafficPolicy" if !is_merged && spec["timeout"]["http"]["requestTimeout"].is_null() => (
            "spec",
            "this policy replaces the gateway's, so each response would end after 15 seconds. Set \
             `spec.mergeType` to `StrategicMerge`, or set `spec.timeout.http.requestTimeout`."
                .to_owned(),
        ),
        "ExternalSecret" if spec["secretStoreRef"]["kind"] == "ClusterSecretStore" => {
            let name = spec["secretStoreRef"]["name"].as_str()?;
            let conditions = &app.platform("ClusterSecretStore", name)?["spec"]["conditions"];
            // It may admit the app with a selector or a pattern.
            let lists_others = |condition: &Json| {
                condition.as_object().is_some_and(|fields| fields.len() == 1)
                    && condition["namespaces"].is_array()
                    && items(&condition["namespaces"]).all(|it| it != app.name)
            };
            if !conditions.as_array()?.iter().all(lists_others) {
                return None;
            }
            let message = format!("the store `{name}` refuses this app. Use `apps-{}`.", app.name);
            ("spec.secretStoreRef.name", message)
        }
        _ => return None,
    })
}
