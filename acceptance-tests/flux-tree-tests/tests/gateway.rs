//! The gateway fits the load balancer and the DNS health check that Terraform creates.

use serde_json::{Value as Json, json};

use crate::apps::list;
use crate::tree::{BuiltObject, built_objects, clusters, is_full_size, read, setting, yaml};

fn of_kind<'a>(objects: &'a [BuiltObject], cluster: &str, kind: &str) -> Vec<&'a BuiltObject> {
    objects
        .iter()
        .filter(|built| built.cluster == cluster && built.kind() == kind)
        .collect()
}

fn spec<'a>(objects: &'a [BuiltObject], cluster: &str, kind: &str, name: &str) -> &'a Json {
    let found = of_kind(objects, cluster, kind)
        .into_iter()
        .find(|built| built.name() == name);
    &found
        .unwrap_or_else(|| panic!("{cluster}: no {kind} {name}"))
        .object["spec"]
}

/// Returns what follows `NAME =` in the `main.tf` of a cluster's region.
fn terraform_argument(cluster: &str, name: &str) -> Option<String> {
    let main = read(&format!(
        "terraform/environments/{}/{}/main.tf",
        setting(cluster, "ENVIRONMENT"),
        setting(cluster, "REGION")
    ));
    let (_, value) = main
        .lines()
        .filter_map(|line| line.split_once('='))
        .find(|(key, _)| key.trim() == name)?;
    Some(value.split('#').next().unwrap().trim().to_owned())
}

#[test]
#[ignore = "needs flux-oracle"]
fn listeners_have_the_node_ports_of_the_load_balancers() {
    let objects = built_objects();
    let on_one_line = |path| read(path).split_whitespace().collect::<Vec<_>>().join(" ");
    let aws = on_one_line("provider/clouds-aws/src/region/ingress.rs");
    let https = aws
        .split("const HTTPS: u16 = ")
        .nth(1)
        .unwrap()
        .split(';')
        .next()
        .unwrap();
    let aws = aws.replace("HTTPS", https);
    let docker = on_one_line("provider/clouds-docker/src/load_balancer.rs");
    for cluster in clusters() {
        let service = &spec(objects, cluster, "EnvoyProxy", "public")["provider"]["kubernetes"]["envoyService"];
        assert_eq!(
            [&service["type"], &service["externalTrafficPolicy"]],
            ["NodePort", "Cluster"],
            "{cluster}"
        );
        let allowed = &spec(objects, cluster, "CiliumNetworkPolicy", "allow-clients")["ingress"][0]
            ["toPorts"][0]["ports"];
        for listener in list(&spec(objects, cluster, "Gateway", "public")["listeners"]) {
            let port = listener["port"].as_u64().unwrap();
            let fixed = list(&service["patch"]["value"]["spec"]["ports"])
                .find(|fixed| fixed["port"] == port);
            let node_port = &fixed
                .unwrap_or_else(|| panic!("{cluster}: port {port} has no fixed node port"))["nodePort"];
            assert!(
                aws.contains(&format!("listener: {port}, target: {node_port},")),
                "{cluster}: {port} on AWS"
            );
            assert!(
                docker.contains(&format!("port: {port}, target_port: {node_port},")),
                "{cluster}: {port} on Docker"
            );
            // Envoy Gateway adds this to privileged ports.
            let container_port = (port + 10_000).to_string();
            assert!(
                list(allowed).any(|one| one["port"] == container_port),
                "{cluster}: {container_port} is not allowed"
            );
        }
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn the_gateway_accepts_what_the_load_balancer_sends() {
    let objects = built_objects();
    for cluster in clusters() {
        let policy = spec(objects, cluster, "ClientTrafficPolicy", "public");
        let whole_gateway =
            json!([{"group": "gateway.networking.k8s.io", "kind": "Gateway", "name": "public"}]);
        assert_eq!(policy["targetRefs"], whole_gateway, "{cluster}");
        let accepted = &policy["proxyProtocol"];
        if setting(cluster, "ENVIRONMENT") == "dev" {
            assert!(
                accepted.is_null() || accepted["optional"] == true,
                "{cluster}: its load balancer sends no header"
            );
        } else {
            let sent = terraform_argument(cluster, "ingress_proxy_protocol");
            assert_eq!(
                sent.as_deref(),
                Some("true"),
                "{cluster}: clients could choose their own address"
            );
            assert!(
                accepted.is_object(),
                "{cluster}: the gateway would reject every connection"
            );
        }
    }
}

/// Route 53 connects to port 443 with the name of the load balancer.
#[test]
#[ignore = "needs flux-oracle"]
fn the_dns_health_check_reaches_the_engine() {
    let objects = built_objects();
    for cluster in clusters().filter(|cluster| is_full_size(cluster)) {
        let check = terraform_argument(cluster, "health_check").unwrap();
        let path = check
            .split("path = \"")
            .nth(1)
            .unwrap()
            .split('"')
            .next()
            .unwrap();
        let mut listeners = list(&spec(objects, cluster, "Gateway", "public")["listeners"]);
        let any_name = listeners
            .find(|listener| listener["port"] == 443 && listener["hostname"].is_null())
            .unwrap();
        let route = spec(objects, cluster, "HTTPRoute", "health-check");
        assert!(route["hostnames"].is_null(), "{cluster}");
        assert!(
            list(&route["parentRefs"]).any(|parent| parent["sectionName"] == any_name["name"]),
            "{cluster}"
        );
        let rule = &route["rules"][0];
        assert_eq!(
            rule["matches"],
            json!([{"path": {"type": "Exact", "value": path}}]),
            "{cluster}"
        );
        assert_eq!(
            rule["filters"][0]["urlRewrite"]["path"]["replaceFullPath"], "/readyz",
            "{cluster}"
        );
        assert_eq!(
            rule["backendRefs"],
            json!([{"name": "inferadb-engine", "port": 8080}]),
            "{cluster}"
        );
    }
}

/// A flood of requests must not cause a failover, and a standby region has no Service for the
/// route.
#[test]
#[ignore = "needs flux-oracle"]
fn the_health_check_has_no_rate_limit_and_flux_does_not_wait_for_it() {
    let objects = built_objects();
    for cluster in clusters() {
        for policy in of_kind(objects, cluster, "BackendTrafficPolicy") {
            let spec = &policy.object["spec"];
            let is_other_route =
                |target: &Json| target["kind"] != "Gateway" && target["name"] != "health-check";
            let by_name = spec["targetSelectors"].is_null() && spec["targetRef"].is_null();
            assert!(
                by_name && list(&spec["targetRefs"]).all(is_other_route),
                "{cluster}: {}",
                policy.name()
            );
        }
        let checks = &spec(objects, cluster, "Kustomization", "apps")["healthCheckExprs"];
        assert!(
            list(checks).all(|check| check["kind"] != "HTTPRoute"),
            "{cluster}"
        );
    }
}

#[test]
#[ignore = "needs flux-oracle"]
fn only_the_health_check_is_served_for_other_names() {
    let objects = built_objects();
    let mut count = 0;
    for built in objects
        .iter()
        .filter(|built| built.namespace() == "inferadb" && built.name() != "health-check")
    {
        let spec = &built.object["spec"];
        for parent in list(&spec["parentRefs"]).chain(list(&spec["service"]["gatewayRefs"])) {
            count += 1;
            assert_eq!(
                parent["sectionName"],
                "https",
                "{}: {} {}",
                built.cluster,
                built.kind(),
                built.name()
            );
        }
    }
    assert!(count > 0);
}

/// Envoy Gateway applies the policy of a Gateway to each route without a `SecurityPolicy` of its
/// own, whatever that contains.
#[test]
#[ignore = "needs flux-oracle"]
fn all_routes_but_the_health_check_and_the_epoch_admit_only_allowed_clients() {
    let objects = built_objects();
    for cluster in clusters() {
        let allowed: Vec<String> =
            serde_json::from_str(&setting(cluster, "ALLOWED_CLIENT_CIDRS")).unwrap();
        let target = |kind: &str, name: &str| json!([{"group": "gateway.networking.k8s.io", "kind": kind, "name": name}]);
        let rule = json!({"name": "allowed-client-cidrs", "action": "Allow", "principal": {"clientCIDRs": allowed}});
        let header = json!({"name": "user-agent", "values": ["inferadb-probe"]});
        let principal = json!({"clientCIDRs": [setting(cluster, "POD_CIDR")], "headers": [header]});
        let probe = json!({"name": "probe", "action": "Allow", "principal": principal});
        let labels = json!({"inferadb.com/clients": "probe"});
        let canaries = json!({
            "targetSelectors": [{"group": "gateway.networking.k8s.io", "kind": "HTTPRoute", "matchLabels": labels}],
            "authorization": {"defaultAction": "Deny", "rules": [probe]},
        });
        let closed = json!({"targetRefs": target("Gateway", "public"), "authorization": {"defaultAction": "Deny", "rules": [rule, probe]}});
        let open = json!({"targetRefs": target("HTTPRoute", "health-check"), "authorization": {"defaultAction": "Allow"}});
        let policies = of_kind(objects, cluster, "SecurityPolicy");
        let mut actual: Vec<_> = policies
            .iter()
            .map(|built| (built.kustomization.as_str(), &built.object["spec"]))
            .collect();
        // `apps` depends on `configs`, so no route exists before the policy.
        let epoch = json!({"targetRefs": target("HTTPRoute", "fdb-epoch"), "authorization": {"defaultAction": "Allow"}});
        let mut expected = vec![("configs", &closed), ("apps", &open)];
        if ["staging", "production"].contains(&setting(cluster, "ENVIRONMENT").as_str()) {
            expected.push(("apps", &canaries));
            expected.insert(1, ("database", &epoch));
            let rules = list(&spec(objects, cluster, "HTTPRoute", "fdb-epoch")["rules"]);
            assert_eq!(
                rules.map(|rule| &rule["matches"]).collect::<Vec<_>>(),
                [&json!([{"method": "GET", "path": {"type": "Exact", "value": "/epoch"}}])],
                "{cluster}"
            );
        }
        actual.sort_by_key(|(layer, _)| *layer);
        expected.sort_by_key(|(layer, _)| *layer);
        assert_eq!(actual, expected, "{cluster}");

        let gateways: Vec<_> = of_kind(objects, cluster, "Gateway")
            .iter()
            .map(|built| (built.namespace(), built.name()))
            .collect();
        let of_gateway = policies.iter().find(|it| it.object["spec"] == closed);
        assert_eq!(
            gateways,
            [(of_gateway.unwrap().namespace(), "public")],
            "{cluster}: the policy must cover every Gateway"
        );
        let exempt = list(&spec(objects, cluster, "HTTPRoute", "health-check")["rules"])
            .map(|rule| &rule["matches"]);
        assert_eq!(
            exempt.collect::<Vec<_>>(),
            [&json!([{"path": {"type": "Exact", "value": "/healthz"}}])],
            "{cluster}"
        );
        for policy in of_kind(objects, cluster, "ClientTrafficPolicy") {
            assert!(
                policy.object["spec"]["clientIPDetection"].is_null(),
                "{cluster}: clients could forge their address"
            );
        }
    }
}

#[test]
fn the_gateway_has_the_preferred_versions() {
    let versions = yaml("versions.yaml");
    let source = yaml("flux/infrastructure/base/sources/envoy-gateway.yaml");
    let gateway = &versions["envoy_gateway"];
    assert_eq!(
        [&source["spec"]["url"], &source["spec"]["ref"]["tag"]],
        [&gateway["chart"], &gateway["preferred"]]
    );
    let image = format!(
        "valkey/valkey:{}\n",
        versions["valkey"]["preferred"].as_str().unwrap()
    );
    assert!(read("flux/optional/rate-limits/controllers/valkey.yaml").contains(&image));
}

/// The region gate only makes pods unready. `TestRegions/lost_region` shows the effect.
#[test]
#[ignore = "needs flux-oracle"]
fn no_route_reaches_a_pod_that_is_not_ready() {
    let objects = built_objects();
    for cluster in clusters() {
        let bootstrap = &spec(objects, cluster, "EnvoyProxy", "public")["bootstrap"]["value"];
        let bootstrap: Json = serde_saphyr::from_str(bootstrap.as_str().unwrap()).unwrap();
        let values = &bootstrap["layered_runtime"]["layers"][0]["static_layer"];
        assert_eq!(values["upstream.healthy_panic_threshold"], 0, "{cluster}");
    }
}
