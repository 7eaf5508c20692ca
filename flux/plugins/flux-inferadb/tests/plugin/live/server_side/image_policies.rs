//! What the API server itself evaluates of Kyverno's policies for images, while Kyverno is down.

use serde_json::{Value, json};

use super::admission_policies::wait_until_refused;
use super::cluster::{self, Cluster};
use super::definitions::Definitions;
use super::server::ApiServer;

const ADMISSION: &str = "admissionregistration.k8s.io/v1";

fn pod(images: &[&str], volumes: &Value) -> Value {
    let container = |(index, image)| json!({"name": format!("c{index}"), "image": image});
    let containers: Value = images.iter().enumerate().map(container).collect();
    json!({
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "a", "namespace": "kube-system"},
        "spec": {"containers": containers, "volumes": volumes},
    })
}

/// Returns the webhook that Kyverno registers for a policy. Nothing answers it.
fn webhook(policy: &Value) -> Value {
    let name = policy["metadata"]["name"].as_str().unwrap();
    let spec = &policy["spec"];
    json!({
        "apiVersion": ADMISSION,
        "kind": "ValidatingWebhookConfiguration",
        "metadata": {"name": name},
        "webhooks": [{
            "name": format!("{name}.kyverno.svc"),
            "clientConfig": {"service": {"namespace": "kyverno", "name": "kyverno-svc"}},
            "rules": spec["matchConstraints"]["resourceRules"],
            "matchConditions": spec["matchConditions"],
            "failurePolicy": spec["failurePolicy"],
            "sideEffects": "NoneOnDryRun",
            "admissionReviewVersions": ["v1"],
        }],
    })
}

/// Returns the objects into which Kyverno copies a ValidatingPolicy.
fn native_policy(policy: &Value) -> [Value; 2] {
    let name = &policy["metadata"]["name"];
    let spec = &policy["spec"];
    let rules = json!({
        "matchConstraints": {"resourceRules": spec["matchConstraints"]["resourceRules"]},
        "variables": spec["variables"],
        "validations": spec["validations"],
    });
    let binding = json!({"policyName": name, "validationActions": spec["validationActions"]});
    [("ValidatingAdmissionPolicy", rules), ("ValidatingAdmissionPolicyBinding", binding)].map(|(kind, spec)| {
        json!({"apiVersion": ADMISSION, "kind": kind, "metadata": {"name": name}, "spec": spec})
    })
}

#[test]
#[ignore = "needs kustomize, charts, etcd, kube-apiserver, kubectl"]
fn a_standby_starts_only_the_images_that_it_verified_in_advance() {
    let clusters = cluster::all();
    let find = |within: &str, kind: &str, name: &str| {
        let mut objects = Cluster::named(within, &clusters).objects.iter();
        objects
            .find(|it| it["kind"] == kind && it["metadata"]["name"] == name)
            .unwrap()
    };
    let standby = Cluster::named("prod-sfo1", &clusters);
    let server = ApiServer::start(&standby.pod_security(), &Definitions::none());
    let api = &server.api;
    let account = json!({
        "apiVersion": "v1",
        "kind": "ServiceAccount",
        "metadata": {"name": "default", "namespace": "kube-system"},
    });
    api.apply(&account, "").unwrap();
    for object in native_policy(find("prod-sfo1", "ValidatingPolicy", "allowed-registries")) {
        api.apply(&object, "").unwrap();
    }
    let enforce = |cluster: &str, name: &str| {
        api.apply(&webhook(find(cluster, "ImageValidatingPolicy", name)), "")
            .unwrap();
    };
    enforce("prod-sfo1", "image-signatures");
    enforce("prod-sfo1", "image-volume-signatures");

    let none = json!([]);
    wait_until_refused(
        api,
        &pod(&["example.com/a"], &none),
        "not from an allowed registry",
    );
    let held = &find("prod-sfo1", "DaemonSet", "standby-images")["spec"]["template"]["spec"];
    let puller = pod(&["docker.io/library/busybox"], &held["volumes"]);
    wait_until_refused(api, &puller, "image-volume-signatures");

    let [engine, control, dashboard] = ["engine", "control", "dashboard"].map(|service| {
        let deployment = find("prod-nyc1", "Deployment", &format!("inferadb-{service}"));
        deployment["spec"]["template"]["spec"]["containers"][0]["image"]
            .as_str()
            .unwrap()
    });
    for other in [
        dashboard,
        &format!("{engine}0"),
        &engine[..engine.len() - 2],
    ] {
        wait_until_refused(api, &pod(&[engine, other], &none), "image-signatures");
    }
    let services = pod(&[engine, control], &none);
    api.create(&services).unwrap();

    // A region that was never a standby has verified nothing in advance.
    enforce("prod-nyc1", "image-signatures");
    wait_until_refused(api, &services, "image-signatures");
}
