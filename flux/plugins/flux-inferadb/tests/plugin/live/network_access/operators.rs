//! The pods that operators create from custom resources. Each function names the source of its
//! labels and ports.

use serde_json::{Value, json};

use super::cluster::Cluster;
use super::workloads::{Pod, from_workload};
use super::{items, text};

pub(crate) fn pods(cluster: &Cluster) -> Vec<Pod> {
    let mut pods = vec![coredns()];
    for object in &cluster.objects {
        let namespace = text(&object["metadata"]["namespace"]);
        let name = text(&object["metadata"]["name"]);
        let spec = &object["spec"];
        match text(&object["kind"]) {
            "Canary" => pods.push(primary(cluster, namespace, spec)),
            "ConfigMap" if name == "envoy-gateway-config" => {
                pods.extend(rate_limiter(namespace, object));
            }
            "Connector" => pods.push(connector(cluster, name, spec)),
            "FluxInstance" => pods.extend(
                items(&spec["components"]).map(|name| flux_controller(namespace, text(name))),
            ),
            "FoundationDBCluster" => pods.push(foundationdb(namespace, name, spec)),
            "Gateway" => pods.push(envoy_proxy(namespace, name)),
            "Service" => pods.extend(tailscale_proxy(
                namespace,
                name,
                &object["metadata"]["annotations"],
            )),
            _ => {}
        }
    }
    pods
}

/// siderolabs/talos, internal/app/machined/pkg/controllers/k8s/internal/k8stemplates/coredns.go
fn coredns() -> Pod {
    Pod::new("kube-system", "coredns", &Value::Null)
        .with_labels(&json!({"k8s-app": "kube-dns"}))
        .with_ports(&json!({"dns-tcp": 53, "metrics": 9153}))
        .with_probe(8080)
        .with_probe(8181)
}

/// controlplaneio-fluxcd/flux-operator, config/data/flux
fn flux_controller(namespace: &str, name: &str) -> Pod {
    let own_ports = match name {
        "source-controller" => json!({"http": 9090}),
        "notification-controller" => json!({"http": 9090, "http-webhook": 9292}),
        _ => Value::Null,
    };
    Pod::new(namespace, name, &Value::Null)
        .with_labels(&json!({"app": name, "app.kubernetes.io/component": name, "app.kubernetes.io/part-of": "flux"}))
        .with_ports(&json!({"http-prom": 8080, "healthz": 9440}))
        .with_ports(&own_ports)
        .with_probe(9440)
}

/// FoundationDB/fdb-kubernetes-operator, internal/pod_helper.go
fn foundationdb(namespace: &str, name: &str, spec: &Value) -> Pod {
    let classes: Vec<&String> = spec["processes"].as_object().unwrap().keys().collect();
    assert!(
        classes == ["general"] && spec["labels"].is_null(),
        "{name}: only one pod template and the default labels are supported"
    );
    Pod::new(
        namespace,
        name,
        &spec["processes"]["general"]["podTemplate"],
    )
    .with_labels(&json!({"foundationdb.org/fdb-cluster-name": name}))
}

/// envoyproxy/gateway, internal/infrastructure/kubernetes/proxy. All our Gateways are in the
/// controller's namespace.
fn envoy_proxy(namespace: &str, gateway: &str) -> Pod {
    Pod::new(namespace, &format!("envoy-{gateway}"), &Value::Null)
        .with_labels(&json!({
            "app.kubernetes.io/component": "proxy",
            "app.kubernetes.io/managed-by": "envoy-gateway",
            "app.kubernetes.io/name": "envoy",
            "gateway.envoyproxy.io/owning-gateway-name": gateway,
            "gateway.envoyproxy.io/owning-gateway-namespace": namespace,
        }))
        .with_ports(&json!({"metrics": 19001, "readiness": 19003}))
        .with_probe(19002)
        .with_probe(19003)
}

/// envoyproxy/gateway, internal/infrastructure/kubernetes/ratelimit
fn rate_limiter(namespace: &str, config_map: &Value) -> Option<Pod> {
    let config: Value =
        serde_saphyr::from_str(text(&config_map["data"]["envoy-gateway.yaml"])).unwrap();
    config.get("rateLimit")?;
    let labels = json!({
        "app.kubernetes.io/component": "ratelimit",
        "app.kubernetes.io/managed-by": "envoy-gateway",
        "app.kubernetes.io/name": "envoy-ratelimit",
    });
    let pod = Pod::new(namespace, "envoy-ratelimit", &Value::Null).with_labels(&labels);
    Some(
        pod.with_ports(&json!({"grpc": 8081, "metrics": 19001}))
            .with_probe(8080),
    )
}

/// fluxcd/flagger, pkg/canary/deployment_controller.go. The suffix goes to the first label of the
/// release's `selectorLabels` that the workload selects by.
fn primary(cluster: &Cluster, namespace: &str, spec: &Value) -> Pod {
    let candidates = text(
        &cluster.object("HelmRelease", "flagger-system", "flagger")["spec"]["values"]["selectorLabels"],
    );
    let target = &spec["targetRef"];
    let workload = cluster.object(text(&target["kind"]), namespace, text(&target["name"]));
    let is_selector = |label: &&str| workload["spec"]["selector"]["matchLabels"][label].is_string();
    let label = candidates.split(',').find(is_selector).unwrap();
    let mut pod = from_workload(workload).unwrap();
    pod.name.push_str("-primary");
    pod.labels[label] = format!("{}-primary", pod.labels[label].as_str().unwrap()).into();
    pod
}

/// tailscale/tailscale, cmd/k8s-operator/connector.go and sts.go
fn connector(cluster: &Cluster, name: &str, spec: &Value) -> Pod {
    let class = spec["proxyClass"].as_str().map_or(&Value::Null, |class| {
        cluster.object("ProxyClass", "", class)
    });
    Pod::new("tailscale", &format!("connector-{name}"), &Value::Null)
        .with_labels(&class["spec"]["statefulSet"]["pod"]["labels"])
        .with_labels(&json!({
            "tailscale.com/managed": "true",
            "tailscale.com/parent-resource": name,
            "tailscale.com/parent-resource-type": "connector",
        }))
}

/// tailscale/tailscale, cmd/k8s-operator/svc.go
fn tailscale_proxy(namespace: &str, name: &str, annotations: &Value) -> Option<Pod> {
    annotations
        .get("tailscale.com/expose")
        .or_else(|| annotations.get("tailscale.com/tailnet-fqdn"))?;
    Some(
        Pod::new("tailscale", &format!("proxy-{name}"), &Value::Null).with_labels(&json!({
            "tailscale.com/managed": "true",
            "tailscale.com/parent-resource": name,
            "tailscale.com/parent-resource-ns": namespace,
            "tailscale.com/parent-resource-type": "svc",
        })),
    )
}
