//! The admission policies of clusters on AWS, in force in an API server.

use serde_json::{Value, json};
use test_support::api_server::wait_until;

use crate::live::server_side::api::Api;
use crate::live::server_side::cluster;
use crate::live::server_side::definitions::Definitions;
use crate::live::server_side::dry_run::DryRun;
use crate::live::server_side::server::ApiServer;

const TYPE: &str = "service.beta.kubernetes.io/aws-load-balancer-type";

fn pod(namespace: &str, labels: &Value, mut spec: Value) -> Value {
    spec["containers"] = json!([{"name": "a", "image": "a"}]);
    json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a", "namespace": namespace, "labels": labels}, "spec": spec})
}

fn service(name: &str, mut spec: Value) -> Value {
    spec["ports"] = json!([{"port": 80}]);
    json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name, "namespace": "default"}, "spec": spec})
}

/// Waits until a policy refuses an object. The server loads policies in the background.
fn wait_until_refused(api: &Api, object: &Value, reason: &str) {
    wait_until("the policy refuses the object", || match api.create(object) {
        Err(message) if message.contains(reason) => Ok(()),
        other => Err(format!("{other:?}")),
    });
}

fn assert_pod_policies(api: &Api) {
    // Pod Security allows everything in both namespaces.
    let (privileged, system) = ("ebs-csi-driver", "kube-system");
    let (no_labels, host_network) = (json!({}), json!({"hostNetwork": true}));
    wait_until_refused(api, &pod(privileged, &no_labels, host_network.clone()), "cannot use the host network");
    api.create(&pod(system, &no_labels, host_network)).unwrap();
    api.create(&pod(privileged, &no_labels, json!({}))).unwrap();

    let required = json!({"inferadb.com/iam-role": "required"});
    wait_until_refused(api, &pod(privileged, &required, json!({})), "needs an IAM role");
    wait_until_refused(api, &pod(privileged, &required, json!({"automountServiceAccountToken": false})), "needs an IAM role");
    // The volume that the webhook adds (aws/amazon-eks-pod-identity-webhook, pkg/handler/handler.go).
    api.create(&pod(privileged, &required, json!({"volumes": [{"name": "aws-iam-token", "emptyDir": {}}]}))).unwrap();
}

fn assert_service_policy(api: &Api) {
    let balancer = json!({"type": "LoadBalancer"});
    let annotations = |service: &Value| api.admit(service).unwrap()["metadata"]["annotations"].take();
    wait_until("the policy changes Services", || {
        let actual = annotations(&service("new", balancer.clone()));
        if actual == json!({TYPE: "nlb"}) { Ok(()) } else { Err(actual.to_string()) }
    });
    let annotated = |own: Value| {
        let mut service = service("new", balancer.clone());
        service["metadata"]["annotations"] = own;
        annotations(&service)
    };
    assert_eq!(annotated(json!({"team": "a"})), json!({"team": "a", TYPE: "nlb"}));
    assert_eq!(annotated(json!({TYPE: "external"})), json!({TYPE: "external"}));
    assert!(annotations(&service("new", json!({}))).is_null());
    assert!(annotations(&service("new", json!({"type": "LoadBalancer", "loadBalancerClass": "tailscale"}))).is_null());

    // Flux applies Services again, without the annotation.
    let type_after_apply = |name: &str, spec: &Value| {
        api.apply(&service(name, spec.clone()), "").unwrap();
        api.get(&format!("/api/v1/namespaces/default/services/{name}")).body["metadata"]["annotations"][TYPE].take()
    };
    assert!(type_after_apply("changed", &json!({})).is_null());
    assert_eq!(type_after_apply("changed", &balancer), "nlb");
    let updated = json!({"type": "LoadBalancer", "externalTrafficPolicy": "Local"});
    assert_eq!(type_after_apply("changed", &updated), "nlb");
    assert!(type_after_apply("classic", &updated).is_null());
}

#[test]
#[ignore = "needs kustomize, charts, schemas, etcd, kube-apiserver and kubectl"]
fn admission_policies_refuse_pods_and_select_load_balancers() {
    let definitions = Definitions::installed();
    let cluster = cluster::all().into_iter().find(|cluster| cluster.name == "prod-nyc1").unwrap();
    let server = ApiServer::start(&cluster.pod_security(), &definitions);
    DryRun::prepare(&server.api, &cluster.objects);
    server.api.apply(&service("classic", json!({"type": "LoadBalancer"})), "").unwrap();
    for policy in cluster.objects.iter().filter(|object| object["kind"].as_str().unwrap().contains("AdmissionPolicy")) {
        server.api.apply(policy, "").unwrap();
    }
    assert_pod_policies(&server.api);
    assert_service_policy(&server.api);
}
