//! Objects of an app that would undo a policy of the platform, or that one refuses.

use inferadb_fleet::checks::Subject;
use serde_json::{Value as Json, json};

use super::{App, Obstacle, items};

/// As in `flux/optional/apps/controllers/admission-policies.yaml`.
const BYPASS: &str = "inferadb.com/bypass-allow-list";
const BUILT_IN_ROLES: [&str; 4] = ["admin", "cluster-admin", "edit", "view"];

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
        "NetworkPolicy" | "CiliumNetworkPolicy" if lists_hosts(app) && leaves_cluster(object) => (
            "spec.egress",
            format!(
                "this policy would let the app reach further hosts, so the cluster refuses it. \
                 Remove its rules for the outside, and list the hosts in `apps.{}.egress`.",
                app.name
            ),
        ),
        "RoleBinding" if app.is_tenant() && object["roleRef"]["kind"] == "ClusterRole" => {
            let role = object["roleRef"]["name"].as_str()?;
            BUILT_IN_ROLES.contains(&role).then_some(())?;
            let message = format!(
                "an app may not grant `{role}`, which has rights that the app lacks. Bind a Role of its own."
            );
            ("roleRef", message)
        }
        "HelmRelease" if app.is_tenant() => return release_problem(app, object),
        "ExternalSecret" if spec["secretStoreRef"]["kind"] == "ClusterSecretStore" => {
            let name = spec["secretStoreRef"]["name"].as_str()?;
            let own = format!("apps-{}", app.name);
            let home = &app.platform("ConfigMap", "cluster-settings")?["data"]["HOME_CLOUD"];
            let advice = if *home == "aws" || *home == "gcp" {
                format!("Use `{own}`.")
            } else {
                "Use `flux inferadb secrets set`, and the Secret `env`.".to_owned()
            };
            let Some(store) = app.platform("ClusterSecretStore", name) else {
                let message = format!("the cluster has no store `{name}`. {advice}");
                return (name == own).then_some(("spec.secretStoreRef.name", message));
            };
            let conditions = &store["spec"]["conditions"];
            // It may admit the app with a selector or a pattern.
            let lists_others = |condition: &Json| {
                condition.as_object().is_some_and(|fields| fields.len() == 1)
                    && condition["namespaces"].is_array()
                    && items(&condition["namespaces"]).all(|it| it != app.name)
            };
            if !conditions.as_array()?.iter().all(lists_others) {
                return None;
            }
            let message = format!("the store `{name}` refuses this app. {advice}");
            ("spec.secretStoreRef.name", message)
        }
        _ => return None,
    })
}

fn lists_hosts(app: &App<'_, '_>) -> bool {
    let namespace = app.platform("Namespace", app.name);
    namespace.is_some_and(|it| it["metadata"]["labels"]["inferadb.com/egress"] == "listed")
}

/// As in the policy `app-egress`.
fn leaves_cluster(policy: &Json) -> bool {
    let specs = std::iter::once(&policy["spec"]).chain(items(&policy["specs"]));
    let mut rules = specs.flat_map(|spec| items(&spec["egress"]));
    rules.any(|rule| {
        if policy["kind"] == "CiliumNetworkPolicy" {
            return rule["toEntities"] != json!(["kube-apiserver"]);
        }
        items(&rule["to"]).next().is_none() || items(&rule["to"]).any(|it| !it["ipBlock"].is_null())
    })
}

/// As in the policy `app-helm-releases`.
fn release_problem(app: &App<'_, '_>, release: &Json) -> Option<(&'static str, String)> {
    let spec = &release["spec"];
    if spec["serviceAccountName"]
        .as_str()
        .is_none_or(str::is_empty)
        || !spec["kubeConfig"].is_null()
    {
        let message = "the cluster refuses a release with other rights than those of the app. Set \
                       `spec.serviceAccountName` to `helm`, and no `spec.kubeConfig`.";
        return Some(("spec", message.to_owned()));
    }
    let source = spec
        .get("chartRef")
        .unwrap_or(&spec["chart"]["spec"]["sourceRef"]);
    let namespace = source["namespace"].as_str().filter(|it| *it != app.name)?;
    let is_repository = source["kind"] == "GitRepository"
        && namespace == "flux-system"
        && source["name"] == "flux-system";
    let advice = match (is_repository, release["metadata"]["name"] == app.name) {
        (true, true) => return None,
        (true, false) => format!(
            "For a chart in your repository, name the release `{}`.",
            app.name
        ),
        (false, _) => "Add an OCIRepository or a HelmRepository to the app.".to_owned(),
    };
    Some((
        "spec",
        format!("the cluster refuses a chart from `{namespace}`. {advice}"),
    ))
}
