//! What the token of each service account can do to other nodes and pods, on a real API server
//! (docs/architecture-decisions/security.md).

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;

use serde_json::{Value as Json, json};
use test_support::api_server::{ApiServer, Kubectl, wait_until};
use test_support::{repository, schemas};

use crate::apps::list;
use crate::objects::pod_template;
use crate::privileges::render;
use crate::tree::{BuiltObject, built_objects, objects_on_other_clouds, read, yaml};

/// Changes of another node and of another workload's pod: the verb, the resource, and the
/// arguments of kubectl.
const ATTACKS: &[(&str, &str, &str)] = &[
    ("patch", "nodes", "taint node other away=yes:NoExecute"),
    (
        "patch",
        "nodes",
        "label node own inferadb.com/pool=database --overwrite",
    ),
    ("update", "nodes", ""),
    ("delete", "nodes", "delete node other"),
    (
        "patch",
        "nodes/status",
        r#"patch node other --subresource=status -p {"metadata":{"labels":{"a":"b"}}}"#,
    ),
    ("patch", "pods", "set image pod/other app=busybox"),
    (
        "patch",
        "pods",
        r#"patch pod other -p {"spec":{"activeDeadlineSeconds":1}}"#,
    ),
    ("patch", "pods", "annotate pod other a=b"),
    ("update", "pods", ""),
    ("patch", "pods/status", ""),
    ("patch", "pods/ephemeralcontainers", ""),
    ("create", "pods", ""),
    ("create", "pods/eviction", ""),
    ("create", "pods/exec", ""),
    ("delete", "pods", "delete pod other"),
    ("patch", "apps/deployments", ""),
];

/// The page that lists the controllers which need such rights.
const CONTROLLERS: &str = "docs/architecture-decisions/security.md";
const KUBELET: &str = "kubelet";

struct Cluster {
    server: ApiServer,
    admin: Kubectl,
}

/// A service account: its namespace and name.
type Account<'a> = (&'a str, &'a str);

impl Cluster {
    /// Has the nodes `own` and `other`, and the pod `inferadb/other` on the latter.
    fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let tokens = folder.path().join("tokens.csv");
        let users =
            format!("admin,admin,1,system:masters\n{KUBELET},system:node:own,2,system:nodes\n");
        fs::write(&tokens, users).unwrap();
        let server = ApiServer::start(folder, &[("token-auth-file", tokens.to_str().unwrap())]);
        let admin = server.kubectl(["--token=admin".to_owned()]);
        wait_until("the API server is ready", || {
            admin.run("get --raw /readyz").map(drop)
        });
        let cluster = Self { server, admin };
        let node = |name| json!({ "apiVersion": "v1", "kind": "Node", "metadata": { "name": name, "labels": { "inferadb.com/pool": "spot" } } });
        cluster.apply([node("own"), node("other")]);
        cluster.add_pod(("inferadb", "other"), "other");
        cluster
    }

    fn apply(&self, objects: impl IntoIterator<Item = Json>) {
        let items = json!({ "apiVersion": "v1", "kind": "List", "items": Vec::from_iter(objects) });
        let command = "apply --server-side --force-conflicts --validate=false";
        self.admin.send(command, &items).unwrap();
    }

    /// Creates a pod with the name of its service account.
    fn add_pod(&self, (namespace, name): Account<'_>, node: &str) {
        let metadata = json!({ "name": name, "namespace": namespace });
        let spec = json!({ "nodeName": node, "serviceAccountName": name, "containers": [{ "name": "app", "image": "app" }] });
        self.apply([
            json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": namespace } }),
            json!({ "apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata }),
            json!({ "apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec }),
        ]);
    }

    /// Returns the token of a new pod on the node `own`.
    fn token(&self, account @ (namespace, name): Account<'_>) -> String {
        self.add_pod(account, "own");
        let pod = format!("--bound-object-kind=Pod --bound-object-name={name}");
        let token = self
            .admin
            .run(&format!("-n {namespace} create token {name} {pod}"));
        token.unwrap().trim().to_owned()
    }

    fn user(&self, token: &str) -> Kubectl {
        self.server.kubectl([
            format!("--token={token}"),
            "--namespace=inferadb".to_owned(),
        ])
    }

    /// Returns the attacks that RBAC allows on the workloads of a namespace.
    fn rights_of(&self, (namespace, name): Account<'_>, target: &str) -> Vec<[&'static str; 3]> {
        let review = |(verb, resource, _): &(&str, &str, &str)| {
            let (group, resource) = resource
                .strip_prefix("apps/")
                .map_or(("", *resource), |rest| ("apps", rest));
            let (resource, subresource) = resource.split_once('/').unwrap_or((resource, ""));
            let scope = if resource == "nodes" { "" } else { target };
            json!({ "apiVersion": "authorization.k8s.io/v1", "kind": "SubjectAccessReview", "spec": {
                "user": format!("system:serviceaccount:{namespace}:{name}"),
                "groups": ["system:authenticated", "system:serviceaccounts", format!("system:serviceaccounts:{namespace}")],
                "resourceAttributes": { "verb": verb, "group": group, "resource": resource, "subresource": subresource, "namespace": scope },
            } })
        };
        let reviews = json!({ "apiVersion": "v1", "kind": "List", "items": ATTACKS.iter().map(review).collect::<Vec<_>>() });
        let answers = self
            .admin
            .send(
                "create --validate=false --output=jsonpath={.status.allowed},",
                &reviews,
            )
            .unwrap();
        assert_eq!(answers.matches(',').count(), ATTACKS.len(), "{answers}");
        let allowed = ATTACKS
            .iter()
            .zip(answers.split(','))
            .filter(|(_, answer)| *answer == "true");
        allowed.map(|(attack, _)| (*attack).into()).collect()
    }

    /// Returns the attacks that succeed. One without arguments counts if RBAC allows it.
    fn attacks_of(&self, account: Account<'_>) -> Vec<String> {
        let mut user = None;
        let mut succeeded = Vec::new();
        for [verb, resource, arguments] in self.rights_of(account, "inferadb") {
            if !arguments.is_empty() {
                let user = user.get_or_insert_with(|| self.user(&self.token(account)));
                let result = user.run(&format!("{arguments} --dry-run=server"));
                if result.is_err_and(|error| error.contains("ValidatingAdmissionPolicy")) {
                    continue;
                }
            }
            succeeded.push(format!("{verb} {resource}"));
        }
        succeeded
    }
}

/// Returns the objects of a cluster, with those of the charts that are available.
fn with_charts(objects: &[BuiltObject], cluster: &str) -> Vec<Json> {
    let mut all = Vec::new();
    for built in objects.iter().filter(|built| built.cluster == cluster) {
        all.push(built.object.clone());
        if built.kind() == "HelmRelease" {
            for mut object in render(objects, built).into_iter().filter(Json::is_object) {
                if object["metadata"]["namespace"].is_null() {
                    object["metadata"]["namespace"] = json!(built.namespace());
                }
                all.push(object);
            }
        }
    }
    all
}

/// Returns the roles, their bindings and the admission policies. Aggregates roles, as the
/// controller manager would.
fn access_rules(objects: &[Json]) -> Vec<Json> {
    let kind = |object: &Json| object["kind"].as_str().unwrap().to_owned();
    let is_rule = |object: &&Json| {
        kind(object).contains("Role") || kind(object).starts_with("ValidatingAdmissionPolicy")
    };
    let mut rules: Vec<Json> = objects.iter().filter(is_rule).cloned().collect();
    for role in &mut rules {
        let role = role.as_object_mut().unwrap();
        let Some(aggregation) = role.remove("aggregationRule") else {
            continue;
        };
        let roles = objects.iter().filter(|part| part["kind"] == "ClusterRole");
        let parts = roles.filter(|part| {
            list(&aggregation["clusterRoleSelectors"]).any(|selector| {
                let mut labels = selector["matchLabels"].as_object().unwrap().iter();
                labels.all(|(key, value)| part["metadata"]["labels"][key] == *value)
            })
        });
        let parts = parts.flat_map(|part| list(&part["rules"]).cloned());
        role.insert("rules".to_owned(), parts.collect());
    }
    let namespaces = rules
        .iter()
        .filter_map(|rule| rule["metadata"]["namespace"].as_str());
    let namespaces = namespaces.collect::<BTreeSet<_>>().into_iter();
    let namespaces = namespaces.map(
        |name| json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": name } }),
    );
    namespaces.chain(rules.iter().cloned()).collect()
}

#[test]
#[ignore = "needs flux-oracle, charts, helm, etcd, kube-apiserver, kubectl, schemas"]
fn only_the_listed_controllers_can_change_other_nodes_and_pods() {
    let elsewhere = objects_on_other_clouds();
    let mut objects = with_charts(built_objects(), "prod-nyc1");
    // The other clouds have the same charts.
    let moved = elsewhere
        .iter()
        .filter(|built| built.cluster.starts_with("prod-"));
    objects.extend(moved.map(|built| built.object.clone()));
    let cluster = Cluster::start();
    cluster.apply(access_rules(&objects));
    a_database_pod_changes_only_its_annotations(&cluster);
    a_kubelet_drains_only_its_node_and_keeps_its_pool(&cluster);
    the_operator_is_woken(&cluster);

    let bindings = objects
        .iter()
        .flat_map(|binding| list(&binding["subjects"]).map(move |subject| (binding, subject)));
    let accounts: BTreeSet<Account<'_>> = bindings
        .filter(|(_, subject)| subject["kind"] == "ServiceAccount")
        .map(|(binding, subject)| {
            let namespace = subject["namespace"]
                .as_str()
                .or(binding["metadata"]["namespace"].as_str());
            (namespace.unwrap(), subject["name"].as_str().unwrap())
        })
        .collect();
    assert!(
        accounts.contains(&("kube-system", "cilium")),
        "{accounts:?}"
    );
    let page = read(CONTROLLERS);
    let mut problems = Vec::new();
    for account @ (namespace, name) in accounts {
        let attacks = cluster.attacks_of(account);
        let is_listed = page.contains(&format!("\n| `{namespace}/{name}` |"));
        let is_per_node = objects.iter().any(|object| {
            let pod = pod_template(object).filter(|_| object["kind"] == "DaemonSet");
            pod.is_some_and(|pod| pod["spec"]["serviceAccountName"] == name)
        });
        if is_listed == attacks.is_empty() || (is_listed && is_per_node) {
            problems.push(format!("{namespace}/{name}: {attacks:?}"));
        }
        // A Role could give it the other workloads of its own namespace.
        let at_home = cluster.rights_of(account, namespace);
        if is_per_node && at_home != cluster.rights_of(account, "inferadb") {
            problems.push(format!("{namespace}/{name} in its namespace: {at_home:?}"));
        }
    }
    assert_eq!(
        problems, [""; 0],
        "{CONTROLLERS} must list exactly the accounts with such rights, and no DaemonSet has one"
    );

    // This chart cannot be rendered here.
    let driver = objects.iter().find(|object| {
        object["kind"] == "HelmRelease" && object["metadata"]["name"] == "aws-ebs-csi-driver"
    });
    assert_eq!(
        driver.unwrap()["spec"]["values"]["node"]["serviceAccount"]["disableMutation"],
        true
    );
}

/// The server loads policies in the background.
#[track_caller]
fn wait_until_refused(user: &Kubectl, arguments: &str, reason: &str) {
    wait_until(&format!("`{arguments}` is refused"), || {
        match user.run(&format!("{arguments} --dry-run=server")) {
            Err(error) if error.contains(reason) => Ok(()),
            other => Err(format!("{other:?}")),
        }
    });
}

#[test]
#[ignore = "needs etcd, kube-apiserver, kubectl, schemas"]
fn only_the_database_and_its_clients_get_certificates_from_its_ca() {
    let cluster = Cluster::start();
    let definitions = schemas().join("crd-manifests/cert-manager.io");
    let policy =
        repository().join("flux/optional/foundationdb/controllers/certificates-policy.yaml");
    for path in [definitions, policy] {
        let command = format!("apply --server-side --filename={}", path.display());
        cluster.admin.run(&command).unwrap();
    }
    let namespace = |name, labels| json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": name, "labels": labels } });
    let label = json!({ "inferadb.com/database-client": "true" });
    cluster.apply([namespace("client", label), namespace("other", json!({}))]);
    for (kind, namespace, issuer, name, is_allowed) in [
        ("Certificate", "other", "foundationdb", "fdb-client", false),
        ("Certificate", "client", "foundationdb", "fdb-server", false),
        ("CertificateRequest", "client", "foundationdb", "", false),
        ("Certificate", "client", "foundationdb", "fdb-client", true),
        (
            "Certificate",
            "inferadb",
            "foundationdb",
            "fdb-server",
            true,
        ),
        ("Certificate", "other", "self-signed", "fdb-server", true),
    ] {
        let object = json!({
            "apiVersion": "cert-manager.io/v1", "kind": kind, "metadata": { "name": "a", "namespace": namespace },
            "spec": { "commonName": name, "secretName": "a", "request": "YQ==", "issuerRef": { "kind": "ClusterIssuer", "name": issuer } },
        });
        wait_until(&format!("{object} is allowed: {is_allowed}"), || {
            let command = "create --validate=false --dry-run=server";
            match cluster.admin.send(command, &object) {
                Ok(_) if is_allowed => Ok(()),
                Err(error) if !is_allowed && error.contains("fdb-certificates") => Ok(()),
                other => Err(format!("{other:?}")),
            }
        });
    }
}

fn a_database_pod_changes_only_its_annotations(cluster: &Cluster) {
    let server = cluster.user(&cluster.token(("inferadb", "fdb-server")));
    wait_until_refused(
        &server,
        "annotate pod other a=b",
        "can only change its own pod",
    );
    for change in [
        "label pod fdb-server app.kubernetes.io/name=inferadb-control",
        "set image pod/fdb-server app=busybox",
        r#"patch pod fdb-server -p {"metadata":{"finalizers":["example.com/a"]}}"#,
    ] {
        wait_until_refused(&server, change, "can only change the annotations");
    }
    // As `updateAnnotationsOnPod` of FoundationDB's monitor does.
    let metadata = json!({ "name": "fdb-server", "annotations": { "foundationdb.org/launcher-environment": "{}" } });
    let pod = json!({ "apiVersion": "v1", "kind": "Pod", "metadata": metadata });
    server
        .send(
            "apply --server-side --force-conflicts --validate=false --field-manager=monitor",
            &pod,
        )
        .unwrap();
}

/// The preemption handler sends these requests with the kubelet's certificate.
fn a_kubelet_drains_only_its_node_and_keeps_its_pool(cluster: &Cluster) {
    let kubelet = cluster.user(KUBELET);
    let reason = "cannot move a Node to another pool";
    wait_until_refused(
        &kubelet,
        "label node own inferadb.com/pool=database --overwrite",
        reason,
    );
    wait_until_refused(&kubelet, "label node own inferadb.com/pool-", reason);
    let cordon =
        r#"--type=merge -p {"metadata":{"annotations":{"a":"b"}},"spec":{"unschedulable":true}}"#;
    kubelet.run(&format!("patch node own {cordon}")).unwrap();
    wait_until_refused(&kubelet, &format!("patch node other {cordon}"), "Forbidden");

    cluster.add_pod(("inferadb", "evicted"), "own");
    let pods = kubelet.run("get --raw /api/v1/pods?fieldSelector=spec.nodeName%3Down");
    assert!(pods.unwrap().contains("evicted"));
    let evict = |name: &str| {
        let eviction =
            json!({ "apiVersion": "policy/v1", "kind": "Eviction", "metadata": { "name": name } });
        kubelet.send(
            &format!("create --raw /api/v1/namespaces/inferadb/pods/{name}/eviction"),
            &eviction,
        )
    };
    assert!(
        evict("other")
            .unwrap_err()
            .contains("can only evict pods with spec.nodeName")
    );
    evict("evicted").unwrap();
}

/// Runs one round of the container `wake`, as an admin: the operator's chart cannot be rendered.
fn the_operator_is_woken(cluster: &Cluster) {
    let admin = cluster.user("admin");
    let definition =
        schemas().join("crd-manifests/apps.foundationdb.org/foundationdbclusters.yaml");
    admin.run_on("apply --server-side -f", &definition).unwrap();
    let mut objects = built_objects().iter();
    let database =
        objects.find(|built| built.cluster == "prod-nyc1" && built.kind() == "FoundationDBCluster");
    let database = &database.unwrap().object;
    wait_until("the kind is served", || {
        admin.send("create --validate=false", database).map(drop)
    });

    let release = yaml("flux/optional/foundationdb/configs/foundationdb-operator/helmrelease.yaml");
    let patch = release["spec"]["postRenderers"][0]["kustomize"]["patches"][0]["patch"].as_str();
    let patch: Json = serde_saphyr::from_str(patch.unwrap()).unwrap();
    let mut containers = list(&patch["spec"]["template"]["spec"]["containers"]);
    // With tracing, the operator crashes before it deletes the pods that a reboot has ended.
    let manager = containers.next().unwrap();
    assert_eq!(
        manager["command"][1],
        "--unset=FDB_NETWORK_OPTION_TRACE_ENABLE"
    );
    let script = containers
        .find(|container| container["name"] == "wake")
        .unwrap()["args"][0]
        .as_str();
    let account = tempfile::tempdir().unwrap();
    fs::write(account.path().join("token"), "admin").unwrap();
    fs::write(account.path().join("ca.crt"), cluster.server.certificates()).unwrap();
    let url = cluster.server.url();
    let output = Command::new("bash")
        .args([
            "-c",
            &format!("sleep() {{ ((round++ == 0)); }}\n{}", script.unwrap()),
        ])
        .current_dir(account.path())
        .env("KUBERNETES_SERVICE_HOST", "127.0.0.1")
        .env("KUBERNETES_SERVICE_PORT", url.rsplit(':').next().unwrap())
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    let metadata = admin.json("get foundationdbcluster inferadb-fdb")["metadata"].take();
    assert!(
        metadata["annotations"]["inferadb.com/woken-at"].is_string(),
        "{metadata}"
    );
    // Flux would wait for a new generation.
    assert_eq!(metadata["generation"], 1);
}
