//! The admission policies of clusters on AWS, in force in an API server.

use serde_json::{Value, json};
use test_support::api_server::wait_until;

use super::api::Api;
use super::cluster::{self, Cluster};
use super::definitions::Definitions;
use super::dry_run::DryRun;
use super::server::ApiServer;

const TYPE: &str = "service.beta.kubernetes.io/aws-load-balancer-type";
const VOLUME_SIZE: &str = "inferadb.com/volume-size";

fn pod(namespace: &str, labels: &Value, mut spec: Value) -> Value {
    spec["containers"] = json!([{"name": "a", "image": "a"}]);
    json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a", "namespace": namespace, "labels": labels}, "spec": spec})
}

fn service(name: &str, mut spec: Value) -> Value {
    spec["ports"] = json!([{"port": 80}]);
    json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name, "namespace": "default"}, "spec": spec})
}

/// Waits until a policy refuses an object. The server loads policies in the background.
pub(super) fn wait_until_refused(api: &Api, object: &Value, reason: &str) {
    wait_until("the policy refuses the object", || {
        match api.create(object) {
            Err(message) if message.contains(reason) => Ok(()),
            other => Err(format!("{other:?}")),
        }
    });
}

fn assert_pod_policies(api: &Api) {
    // Pod Security allows everything in both namespaces.
    let privileged = "ebs-csi-driver";
    let system = "kube-system";
    let no_labels = json!({});
    let host_network = json!({"hostNetwork": true});
    wait_until_refused(
        api,
        &pod(privileged, &no_labels, host_network.clone()),
        "cannot use the host network",
    );
    api.create(&pod(system, &no_labels, host_network)).unwrap();
    api.create(&pod(privileged, &no_labels, json!({}))).unwrap();

    let required = json!({"inferadb.com/iam-role": "required"});
    wait_until_refused(
        api,
        &pod(privileged, &required, json!({})),
        "needs an IAM role",
    );
    wait_until_refused(
        api,
        &pod(
            privileged,
            &required,
            json!({"automountServiceAccountToken": false}),
        ),
        "needs an IAM role",
    );
    // The volume that the webhook adds (aws/amazon-eks-pod-identity-webhook,
    // pkg/handler/handler.go).
    api.create(&pod(
        privileged,
        &required,
        json!({"volumes": [{"name": "aws-iam-token", "emptyDir": {}}]}),
    ))
    .unwrap();
}

fn assert_service_policy(api: &Api) {
    let balancer = json!({"type": "LoadBalancer"});
    let annotations =
        |service: &Value| api.admit(service).unwrap()["metadata"]["annotations"].take();
    wait_until("the policy changes Services", || {
        let actual = annotations(&service("new", balancer.clone()));
        if actual == json!({TYPE: "nlb"}) {
            Ok(())
        } else {
            Err(actual.to_string())
        }
    });
    let annotated = |own: Value| {
        let mut service = service("new", balancer.clone());
        service["metadata"]["annotations"] = own;
        annotations(&service)
    };
    assert_eq!(
        annotated(json!({"team": "a"})),
        json!({"team": "a", TYPE: "nlb"})
    );
    assert_eq!(
        annotated(json!({TYPE: "external"})),
        json!({TYPE: "external"})
    );
    assert!(annotations(&service("new", json!({}))).is_null());
    assert!(
        annotations(&service(
            "new",
            json!({"type": "LoadBalancer", "loadBalancerClass": "tailscale"})
        ))
        .is_null()
    );

    // Flux applies Services again, without the annotation.
    let type_after_apply = |name: &str, spec: &Value| {
        api.apply(&service(name, spec.clone()), "").unwrap();
        api.get(&format!("/api/v1/namespaces/default/services/{name}"))
            .body["metadata"]["annotations"][TYPE]
            .take()
    };
    assert!(type_after_apply("changed", &json!({})).is_null());
    assert_eq!(type_after_apply("changed", &balancer), "nlb");
    let updated = json!({"type": "LoadBalancer", "externalTrafficPolicy": "Local"});
    assert_eq!(type_after_apply("changed", &updated), "nlb");
    assert!(type_after_apply("classic", &updated).is_null());
}

/// Creates and updates a claim as FoundationDB's operator does.
fn assert_volumes_grow(api: &Api, database: &Value) {
    let size = |claim: Value| claim["spec"]["resources"]["requests"]["storage"].clone();
    let mut claim = database["spec"]["processes"]["general"]["volumeClaimTemplate"].clone();
    (claim["apiVersion"], claim["kind"]) = (json!("v1"), json!("PersistentVolumeClaim"));
    (claim["metadata"]["namespace"], claim["metadata"]["name"]) = (json!("inferadb"), json!("log"));
    claim["spec"]["accessModes"] = json!(["ReadWriteOnce"]);
    wait_until("the policy enlarges new claims", || {
        let actual = size(api.admit(&claim)?);
        if actual == claim["metadata"]["annotations"][VOLUME_SIZE] {
            Ok(())
        } else {
            Err(actual.to_string())
        }
    });
    api.apply(&claim, "").unwrap();
    let path = "/api/v1/namespaces/inferadb/persistentvolumeclaims/log";
    api.patch(
        &format!("{path}/status"),
        &json!({"status": {"phase": "Bound"}}),
    )
    .unwrap();
    for (annotation, expected) in [
        (json!("1Ti"), "1Ti"),
        (json!("900Gi"), "1Ti"),
        (Value::Null, "1Ti"),
        (json!("2Ti"), "2Ti"),
    ] {
        let patch = json!({"metadata": {"annotations": {VOLUME_SIZE: annotation}}});
        assert_eq!(
            size(api.patch(path, &patch).unwrap()),
            expected,
            "{annotation}"
        );
    }
}

fn assert_database_keeps_its_layout(api: &Api, database: &Value) {
    api.apply(database, "").unwrap();
    let change = |pointer: &str, value: &str| {
        let mut changed = database.clone();
        *changed.pointer_mut(pointer).unwrap() = json!(value);
        api.apply(&changed, "&dryRun=All")
    };
    let annotation = "/spec/processes/general/volumeClaimTemplate/metadata/annotations/inferadb.com~1volume-size";
    for (pointer, value, reason) in [
        (
            "/spec/processes/general/volumeClaimTemplate/spec/resources/requests/storage",
            "1Ti",
            "replaces every process",
        ),
        (
            "/spec/databaseConfiguration/redundancy_mode",
            "triple",
            "cannot change",
        ),
        (annotation, "128GB", "not a quantity"),
        (annotation, "9Gi", "cannot shrink"),
    ] {
        wait_until("the policy refuses the change", || {
            match change(pointer, value) {
                Err(message) if message.contains(reason) => Ok(()),
                other => Err(format!("{other:?}")),
            }
        });
    }
    change(annotation, "1Ti").unwrap();

    // A class can have its own template.
    let general = &database["spec"]["processes"]["general"]["volumeClaimTemplate"];
    let with_own_claim = |size: &str| {
        let mut claim = general.clone();
        claim["metadata"]["annotations"][VOLUME_SIZE] = json!(size);
        let mut changed = database.clone();
        changed["spec"]["processes"]["storage"] = json!({"volumeClaimTemplate": claim});
        api.apply(&changed, "&dryRun=All")
    };
    assert!(with_own_claim("9Gi").unwrap_err().contains("cannot shrink"));
    with_own_claim("1Ti").unwrap();
}

#[test]
#[ignore = "needs kustomize, charts, schemas, etcd, kube-apiserver, kubectl"]
fn admission_policies_refuse_and_change_objects() {
    let clusters = cluster::all();
    let definitions = Definitions::used_by(&clusters);
    let cluster = Cluster::named("prod-nyc1", &clusters);
    let server = ApiServer::start(&cluster.pod_security(), &definitions);
    DryRun::prepare(&server.api, &cluster.objects);
    server
        .api
        .apply(&service("classic", json!({"type": "LoadBalancer"})), "")
        .unwrap();
    for policy in cluster
        .objects
        .iter()
        .filter(|object| object["kind"].as_str().unwrap().contains("AdmissionPolicy"))
    {
        server.api.apply(policy, "").unwrap();
    }
    assert_pod_policies(&server.api);
    assert_service_policy(&server.api);
    let of_kind = |kind: &str| {
        cluster
            .objects
            .iter()
            .find(|object| object["kind"] == kind)
            .unwrap()
    };
    server.api.apply(of_kind("StorageClass"), "").unwrap();
    assert_volumes_grow(&server.api, of_kind("FoundationDBCluster"));
    assert_database_keeps_its_layout(&server.api, of_kind("FoundationDBCluster"));
}
