//! Why requests would not reach an app's pods.

use inferadb_fleet::checks::{Subject, admits_ingress};
use inferadb_fleet::kubernetes::object::Object;
use serde_json::{Value as Json, json};

use super::{App, Obstacle, containers, items, pod_template};
use crate::names::GATEWAY_NAMESPACE;
use crate::settings::hosts_overlap;

pub(super) fn obstacles<'c>(app: &App<'c, '_>) -> Vec<Obstacle<'c>> {
    let mut obstacles = Vec::new();
    let mut has_route = false;
    for subject in app.objects() {
        let spec = &subject.object.0["spec"];
        let mut report = |path: &str, message| obstacles.push((subject, path.to_owned(), message));
        match subject.object.kind() {
            "HTTPRoute" | "GRPCRoute" => {
                has_route = true;
                if let Some(message) = unserved(app, &spec["parentRefs"], &spec["hostnames"]) {
                    report("spec.parentRefs", message);
                }
                let backends = items(&spec["rules"]).flat_map(|rule| items(&rule["backendRefs"]));
                for message in backends.filter_map(|backend| unreachable(app, backend)) {
                    report("spec.rules", message);
                }
            }
            "Canary" if spec["service"]["gatewayRefs"].is_null() => {
                let message = "Flagger's route would belong to no gateway. Set \
                               `spec.service.gatewayRefs` to `[{name: public, namespace: \
                               envoy-gateway-system}]`, and remove your own route.";
                report("spec.service", message.to_owned());
            }
            "Canary" => {
                has_route = true;
                let service = &spec["service"];
                if let Some(message) = unserved(app, &service["gatewayRefs"], &service["hosts"]) {
                    report("spec.service.gatewayRefs", message);
                }
                let backend = json!({ "name": apex_of(spec), "port": service["port"] });
                if let Some(message) = unreachable(app, &backend) {
                    report("spec.service", message);
                }
            }
            _ => {}
        }
    }
    let has_hosts = app
        .platform("NetworkPolicy", &format!("app-{}", app.name))
        .is_some();
    // A chart can have the route and the Service.
    if !has_hosts || app.unrendered_releases().next().is_some() {
        return obstacles;
    }
    let mut report = |message| obstacles.push((app.layer, "spec.path".to_owned(), message));
    if !has_route {
        report("the app has `hosts`, but no route. Add an HTTPRoute or a Canary.".to_owned());
    }
    let Some(health) = app.platform("HTTPRoute", &format!("health-{}", app.name)) else {
        return obstacles;
    };
    let backend = &health["spec"]["rules"][0]["backendRefs"][0];
    if backend_of(app, backend).is_none() {
        report(format!(
            "the health check asks port {} of the Service {}, which does not exist. Set `service` \
             and `port` of `apps.{}`.",
            backend["port"], backend["name"], app.name
        ).replace('"', "`"));
    }
    obstacles
}

/// Returns why the gateway would not attach a route, or not for all its host names.
fn unserved(app: &App<'_, '_>, parents: &Json, hosts: &Json) -> Option<String> {
    let is_public = |it: &&Json| it["name"] == "public" && it["namespace"] == GATEWAY_NAMESPACE;
    let parents: Vec<&Json> = items(parents).filter(is_public).collect();
    if parents.is_empty() {
        return Some(format!(
            "the route is not attached to the gateway. Refer to `public` in the namespace \
             `{GATEWAY_NAMESPACE}`."
        ));
    }
    if parents
        .iter()
        .any(|it| !it["port"].is_null() && it["port"] != 443)
    {
        return Some("the gateway only serves apps on port 443. Remove `port`.".to_owned());
    }
    let listeners = items(&app.platform("Gateway", "public")?["spec"]["listeners"]);
    let own: Vec<&Json> = listeners
        .filter(|listener| {
            let selector = &listener["allowedRoutes"]["namespaces"]["selector"];
            selector["matchExpressions"][0]["values"][0] == app.name
        })
        .collect();
    let is_served = |host: &&str| {
        let mut names = own
            .iter()
            .filter_map(|listener| listener["hostname"].as_str());
        names.any(|name| hosts_overlap(name, host))
    };
    let key = format!("apps.{}.hosts", app.name);
    if let Some(host) = items(hosts)
        .filter_map(Json::as_str)
        .find(|it| !is_served(it))
    {
        return Some(format!(
            "the gateway does not serve `{host}` for this app. Add it to `{key}`."
        ));
    }
    if own.is_empty() {
        return Some(format!(
            "the gateway serves no name for this app. Set `{key}`."
        ));
    }
    let mut sections = parents.iter().filter_map(|it| it["sectionName"].as_str());
    let other = sections.find(|section| own.iter().all(|it| it["name"] != *section))?;
    Some(format!(
        "the listener `{other}` is not one of this app's. Remove `sectionName`, and the route gets \
         the requests for `{key}`."
    ))
}

/// Returns why the gateway cannot connect to the pods of a route's backend.
fn unreachable(app: &App<'_, '_>, backend: &Json) -> Option<String> {
    let is_service = backend["kind"].is_null() || backend["kind"] == "Service";
    if !is_service {
        return None;
    }
    if let Some(other) = backend["namespace"].as_str().filter(|it| *it != app.name) {
        let mut objects = app.cluster.iter().map(|subject| subject.object);
        let is_granted = objects.any(|it| {
            (it.kind(), it.namespace()) == ("ReferenceGrant", other)
                && items(&it.0["spec"]["from"]).any(|from| from["namespace"] == app.name)
        });
        return (!is_granted).then(|| {
            format!(
                "no ReferenceGrant in `{other}` admits this route. Use a Service of the app itself."
            )
        });
    }
    let name = backend["name"].as_str().unwrap_or_default();
    let Some((workloads, port)) = backend_of(app, backend) else {
        if app.unrendered_releases().next().is_some() {
            return None;
        }
        return Some(format!(
            "no Service `{name}` with the port {} selects pods of the app. Correct the route or \
             the Service.",
            backend["port"]
        ));
    };
    if let Some(deaf) = workloads.iter().find(|it| !may_listen(&it.object.0, port)) {
        return Some(format!(
            "no container of `{}` has the port {port}. Correct `targetPort`, or the container's \
             `ports`.",
            deaf.object.name()
        ).replace('"', "`"));
    }
    let proxy = Object(json!({
        "kind": "Pod",
        "metadata": {
            "namespace": GATEWAY_NAMESPACE,
            "labels": {
                "app.kubernetes.io/name": "envoy",
                "gateway.envoyproxy.io/owning-gateway-name": "public",
            },
        },
        "spec": { "containers": [] },
    }));
    let objects = app.cluster_objects();
    let primaries: Vec<Object> = workloads
        .iter()
        .filter_map(|it| primary_of(app, it.object))
        .collect();
    let mut workloads = workloads
        .iter()
        .map(|subject| subject.object)
        .chain(&primaries);
    let closed = workloads.find(|it| admits_ingress(&objects, &proxy, it, port) == Some(false))?;
    Some(format!(
        "no network policy lets the gateway connect to port {port} of `{}`. Add a NetworkPolicy \
         that admits the namespace `{GATEWAY_NAMESPACE}`.",
        closed.name()
    ).replace('"', "`"))
}

/// A container can listen on a number without declaring any port.
fn may_listen(workload: &Json, port: &Json) -> bool {
    let pod = pod_template(workload).map_or(&Json::Null, |(template, _)| &template["spec"]);
    let declared: Vec<&Json> = containers(pod).flat_map(|it| items(&it["ports"])).collect();
    declared.is_empty() && port.is_number()
        || declared
            .iter()
            .any(|it| it["name"] == *port || it["containerPort"] == *port)
}

/// Returns the copy that Flagger makes of a Canary's target. It serves all requests between
/// releases, and has another value in the first of Flagger's `selectorLabels` that it has.
fn primary_of(app: &App<'_, '_>, target: &Object) -> Option<Object> {
    let mut canaries = app.in_namespace("Canary");
    canaries.find(|it| it.object.0["spec"]["targetRef"]["name"] == target.name())?;
    let flagger = app.platform("HelmRelease", "flagger")?;
    let mut keys = flagger["spec"]["values"]["selectorLabels"]
        .as_str()?
        .split(',');
    let selector = &target.0["spec"]["selector"]["matchLabels"];
    let (key, value) = keys.find_map(|key| Some((key, selector[key].as_str()?)))?;
    let mut primary = target.0.clone();
    *primary.pointer_mut("/metadata/name")? = json!(format!("{}-primary", target.name()));
    let labels = primary.pointer_mut("/spec/template/metadata/labels")?;
    *labels.get_mut(key)? = json!(format!("{value}-primary"));
    Some(Object(primary))
}

/// Returns the workloads behind a Service's port, and the name or number of their own port. Flagger
/// creates the Service of a Canary.
pub(super) fn backend_of<'c>(
    app: &App<'c, '_>,
    backend: &Json,
) -> Option<(Vec<Subject<'c>>, &'c Json)> {
    let workloads = |is_selected: &dyn Fn(&Object, &Json) -> bool| -> Vec<Subject<'c>> {
        let matches = |it: &Subject<'c>| {
            pod_template(&it.object.0).is_some_and(|(template, _)| is_selected(it.object, template))
        };
        app.objects().filter(matches).collect()
    };
    let target = |port: &'c Json| port.get("targetPort").unwrap_or(&port["port"]);
    let mut canaries = app.in_namespace("Canary").map(|it| &it.object.0["spec"]);
    let (workloads, port) =
        if let Some(canary) = canaries.find(|it| *apex_of(it) == backend["name"]) {
            let port = Some(&canary["service"]).filter(|it| it["port"] == backend["port"])?;
            (
                workloads(&|object, _| canary["targetRef"]["name"] == object.name()),
                port,
            )
        } else {
            let mut services = app.in_namespace("Service").map(|it| it.object);
            let service = &services.find(|it| backend["name"] == it.name())?.0["spec"];
            let port = items(&service["ports"]).find(|it| it["port"] == backend["port"])?;
            let selector = service["selector"].as_object()?;
            let has_labels = |_: &Object, template: &Json| {
                selector
                    .iter()
                    .all(|(key, value)| template["metadata"]["labels"][key] == *value)
            };
            (workloads(&has_labels), port)
        };
    // Operators and Helm releases create pods that no manifest shows.
    let may_have_others = !app.is_tenant() || app.unrendered_releases().next().is_some();
    (may_have_others || !workloads.is_empty()).then(|| (workloads, target(port)))
}

/// Returns the name of the Service that Flagger creates for a Canary's `spec`.
fn apex_of(canary: &Json) -> &Json {
    canary["service"]
        .get("name")
        .unwrap_or(&canary["targetRef"]["name"])
}
