//! The holder with its manifests, on a real API server with Flux. The test plays the provider, the
//! operator and the scheduler.

use std::fs;
use std::process::Command;

use aws_lc_rs::digest::{SHA256, digest};
use holds::{Announcement, Answer, Hold};
use inferadb_agent_protocol::hold::{RETIRED_AT, RETIREMENT};
use kube::config::{KubeConfigOptions, Kubeconfig};
use serde_json::{Value as Json, json};
use test_server::Response;
use test_support::api_server::{ApiServer, Kubectl, wait_until};
use test_support::{program, repository, schemas};

use super::played::Pod;
use crate::holder::{Holder, Kubernetes};
use crate::status::Pages;
use crate::status::report::Report;

const CLASSES: [&str; 3] = ["storage", "log", "stateless"];
const DATABASE: &str = "--namespace=inferadb foundationdbcluster inferadb-fdb";

struct Cluster {
    server: ApiServer,
    admin: Kubectl,
    pod: Pod,
    /// The objects of staging that concern the holder.
    manifests: Vec<Json>,
}

impl Cluster {
    fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let tokens = folder.path().join("tokens.csv");
        fs::write(&tokens, "admin,admin,1,system:masters\n").unwrap();
        let options = [("token-auth-file", tokens.to_str().unwrap())];
        let mut server = ApiServer::start(folder, &options);
        let admin = server.kubectl(["--token=admin".to_owned()]);
        wait_until("the API server is ready", || {
            admin.run("get --raw /readyz").map(drop)
        });
        let definitions = schemas().join("crd-manifests");
        let policies = repository().join("flux/optional/foundationdb/with-cloud/controllers");
        for path in [
            definitions.join("source.toolkit.fluxcd.io"),
            definitions.join("kustomize.toolkit.fluxcd.io"),
            definitions.join("apps.foundationdb.org/foundationdbclusters.yaml"),
            policies.join("fdb-holder.yaml"),
            policies.join("fdb-layout.yaml"),
        ] {
            admin.run_on("apply --server-side -f", &path).unwrap();
        }
        wait_until("the definitions are served", || {
            let kinds = "get foundationdbclusters,gitrepositories,kustomizations";
            admin.run(kinds).map(drop)
        });
        admin.run("create namespace inferadb").unwrap();
        admin.run("-n inferadb create sa default").unwrap();
        let path = server.folder().join("kubeconfig");
        fs::write(&path, kubeconfig(&server, "admin").to_string()).unwrap();
        let mut flux = Command::new(program("kustomize-controller"));
        flux.args(["--metrics-addr=0", "--health-addr=0"]);
        server.run(flux.env("KUBECONFIG", path), "kustomize-controller");

        let mut build = Command::new(program("kustomize"));
        build.arg("build");
        let built = build.arg(repository().join("flux/database/staging"));
        let built = String::from_utf8(built.output().unwrap().stdout).unwrap();
        let mut manifests: Vec<Json> = serde_saphyr::from_multiple(&built).unwrap();
        manifests.retain(|object| match object["kind"].as_str().unwrap() {
            "FoundationDBCluster" | "PodDisruptionBudget" => true,
            kind => kind != "Deployment" && object["metadata"]["name"] == "fdb-holder",
        });
        Self {
            server,
            admin,
            pod: Pod::new("", ""),
            manifests,
        }
    }

    fn apply(&self, options: &str, object: &Json) {
        let command =
            format!("apply --server-side --force-conflicts --field-manager=test{options}");
        self.admin.send(&command, object).unwrap();
    }

    /// Lets Flux apply the manifests for a number of nodes. `revision` changes each object.
    fn deploy(&self, revision: &str, nodes: u32, has_holder: bool) {
        let folder = tempfile::tempdir().unwrap();
        let objects = self.manifests.iter();
        let objects = objects.filter(|it| has_holder || it["metadata"]["name"] != "fdb-holder");
        let text: Vec<String> = objects.map(Json::to_string).collect();
        fs::write(folder.path().join("all.yaml"), text.join("\n---\n")).unwrap();
        let mut tar = Command::new("tar");
        let tar = tar.args(["-czf", "-", "all.yaml"]).current_dir(&folder);
        let archive = tar.output().unwrap().stdout;
        let digest = format!("sha256:{}", hex::encode(digest(&SHA256, &archive)));
        let address = test_server::serve(move |_| Response::new(200, archive.clone()));
        let source = json!({
            "apiVersion": "source.toolkit.fluxcd.io/v1", "kind": "GitRepository",
            "metadata": { "name": revision },
            "spec": { "url": "https://example.com/deploy", "interval": "1h" },
            "status": { "artifact": {
                "url": format!("http://{address}/all.tar.gz"), "path": "all.tar.gz", "digest": digest,
                "revision": revision, "lastUpdateTime": "2027-01-01T00:00:00Z",
            } },
        });
        self.apply("", &source);
        self.apply(" --subresource=status", &source);

        let template = repository().join("flux/templates/database.yaml.tmpl");
        let template: Json =
            serde_saphyr::from_str(&fs::read_to_string(template).unwrap()).unwrap();
        let mut layer = json!({
            "apiVersion": template["apiVersion"], "kind": "Kustomization", "metadata": { "name": "database" },
            "spec": {
                "interval": "1h", "prune": true, "sourceRef": { "kind": "GitRepository", "name": revision },
                "commonMetadata": { "annotations": { "revision": revision } },
                "postBuild": { "substitute": {
                    "FDB_NODES": nodes.to_string(), "FDB_NODES_AVAILABLE": (nodes - 1).to_string(),
                    "FDB_REDUNDANCY_MODE": "double", "FDB_VOLUME_SIZE": "64Gi",
                } },
            },
        });
        if has_holder {
            layer["spec"]["ignore"] = template["spec"]["ignore"].clone();
        }
        self.apply("", &layer);
        wait_until("Flux has applied the revision", || {
            let status = &self.admin.json("get kustomization database")["status"];
            (status["lastAppliedRevision"] == revision).ok_or(status.to_string())
        });
    }

    async fn holder(&self) -> Holder<'_> {
        let token = self.admin.run("-n inferadb create token fdb-holder");
        let token = token.unwrap().trim().to_owned();
        // The server loads roles and policies in the background.
        let user = self.server.kubectl([format!("--token={token}")]);
        wait_until("the holder has its rights and its limits", || {
            user.run("-n kube-system get configmap fdb-holder")?;
            let patch = r#"{"spec":{"processGroupsToRemoveWithoutExclusion":["log-1"]}}"#;
            match user.run(&format!(
                "patch {DATABASE} --dry-run=server --type=merge -p {patch}"
            )) {
                Err(error) if error.contains("The holder can only change") => Ok(()),
                other => Err(format!("{other:?}")),
            }
        });
        assert!(user.run("get nodes").unwrap_err().contains("Forbidden"));
        let file: Kubeconfig = serde_json::from_value(kubeconfig(&self.server, &token)).unwrap();
        let config =
            kube::Config::from_custom_kubeconfig(file, &KubeConfigOptions::default()).await;
        Holder {
            context: &self.pod.context,
            kubernetes: Kubernetes::new(config.unwrap()).unwrap(),
        }
    }

    fn announce(&self, id: &str, size: u32, leaving: &[u32]) {
        let node = |number: &u32| {
            let name = format!("node-{number}");
            let node = json!({ "kind": "node", "name": "any", "kubernetes_name": name });
            (format!("i-{number}"), node)
        };
        let pool = json!({ "size": size, "leaving": leaving.iter().map(node).collect::<Json>() });
        let text = json!({ "format": 1, "id": id, "pools": { "database": pool } }).to_string();
        let metadata = json!({ "name": Announcement::NAME, "namespace": holds::NAMESPACE });
        let data = json!({ Announcement::KEY: text });
        let object =
            json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data });
        self.apply("", &object);
    }

    /// Gives the nodes from 1 to `count` their process groups. Those of the last node get `last`.
    fn set_groups(&self, count: u32, last: &Json) {
        let (mut groups, mut pods) = (Vec::new(), Vec::new());
        for (number, class) in (1..=count).flat_map(|number| CLASSES.map(|class| (number, class))) {
            let (id, node) = (format!("{class}-{number}"), format!("node-{number}"));
            let mut group = if number == count {
                last.clone()
            } else {
                json!({})
            };
            group["processGroupID"] = json!(id);
            group["processClass"] = json!(class);
            group["faultDomain"] = json!(node);
            groups.push(group);
            let labels = json!({
                "foundationdb.org/fdb-cluster-name": "inferadb-fdb",
                "foundationdb.org/fdb-process-group-id": id,
            });
            pods.push(json!({
                "apiVersion": "v1", "kind": "Pod",
                "metadata": { "name": id, "namespace": "inferadb", "labels": labels },
                "spec": { "nodeName": node, "containers": [{ "name": "server", "image": "server" }] },
            }));
        }
        self.apply(
            "",
            &json!({ "apiVersion": "v1", "kind": "List", "items": pods }),
        );
        let status = json!({ "status": { "processGroups": groups } });
        let patch = format!("patch {DATABASE} --subresource=status --type=merge -p {status}");
        self.admin.run(&patch).unwrap();
    }

    /// Returns the counts, the minimums of the budgets, and the marks.
    fn sizes(&self) -> String {
        let spec = &self.admin.json(&format!("get {DATABASE}"))["spec"];
        let counts = CLASSES.map(|class| spec["processCounts"][class].to_string());
        let budgets = self.admin.run(
            "-n inferadb get pdb fdb-storage fdb-log fdb-stateless -o jsonpath={..minAvailable}",
        );
        let marks = spec["processGroupsToRemove"]
            .as_array()
            .into_iter()
            .flatten();
        let marks: Vec<_> = marks.filter_map(Json::as_str).collect();
        format!("{}, {}, {marks:?}", counts.join(" "), budgets.unwrap()).replace('"', "")
    }

    fn hold(&self) -> Hold {
        let list = format!("-n {} get configmaps -l {}", holds::NAMESPACE, Hold::LABEL);
        let list = self.admin.json(&list);
        Hold::parse(list["items"][0]["data"][Hold::KEY].as_str().unwrap()).unwrap()
    }

    fn answer_to(&self, id: &str) -> Answer {
        self.hold().answer_to(id).unwrap().clone()
    }
}

fn kubeconfig(server: &ApiServer, token: &str) -> Json {
    let authority = server.folder().join("certificates/apiserver.crt");
    json!({
        "current-context": "test",
        "contexts": [{ "name": "test", "context": { "cluster": "test", "user": "test" } }],
        "clusters": [{ "name": "test", "cluster": { "server": server.url(), "certificate-authority": authority } }],
        "users": [{ "name": "test", "user": { "token": token } }],
    })
}

/// Returns the page of `fdb-status` for a database with these keys and four storage servers.
async fn report(keys: &str, percent_full: u64) -> Report {
    let server = |number| {
        let role = json!({ "role": "storage", "kvstore_total_bytes": 100, "kvstore_available_bytes": 100 - percent_full });
        json!({ "locality": { "instance_id": format!("storage-{number}") }, "roles": [role] })
    };
    let status = json!({
        "client": { "database_status": { "available": true } },
        "cluster": { "processes": (1..=4).map(server).collect::<Json>() },
    });
    let pod = Pod::new(keys, "");
    pod.store("nyc1").set("status", &status.to_string());
    let pages = Pages::new(pod.database("nyc1"));
    pages.sample(pod.database("nyc1")).await.unwrap();
    let report = serde_json::from_str(&pages.page("/report").unwrap()).unwrap();
    pod.machine.pass(91);
    assert_eq!(pages.page("/report"), None);
    report
}

#[tokio::test]
#[ignore = "needs etcd, kube-apiserver, kubectl, kustomize, kustomize-controller, schemas"]
async fn an_existing_database_follows_the_provider_and_not_flux() {
    const FOUR: &str = "4 4 4, 4 4 3, []";
    const EMPTYING: &str = "3 3 3, 4 4 3, [storage-4, log-4, stateless-4]";
    let cluster = Cluster::start();
    cluster.deploy("earlier-release", 4, false);
    cluster.set_groups(4, &json!({}));
    cluster.deploy("this-release", 4, true);
    assert!(cluster.hold().holds("any", "database", "i-4"));
    let holder = cluster.holder().await;
    // It is locked, as each standby.
    let standby = "source=A.1.sfo1 lock=1";
    let (full, half_full) = (report(standby, 70).await, report(standby, 50).await);
    let settle = async |report: Option<&Report>| {
        for _ in 0..2 {
            holder.round(report).await.unwrap();
        }
    };

    // Neither Git nor a missing announcement changes the size.
    cluster.deploy("fewer-nodes", 3, true);
    settle(Some(&full)).await;
    assert_eq!(
        (cluster.sizes().as_str(), cluster.hold().answer),
        (FOUR, None)
    );

    for (id, size, leaving, report, refused, reason) in [
        (
            "too-few",
            2,
            &[3, 4][..],
            Some(&half_full),
            true,
            "at least 3",
        ),
        ("shrink", 3, &[4], Some(&full), true, "would fill 94%"),
        ("shrink", 3, &[4], None, false, "report their free space"),
    ] {
        cluster.announce(id, size, leaving);
        settle(report).await;
        let answer = cluster.answer_to(id);
        assert!(answer.reason.contains(reason), "{answer:?}");
        assert_eq!((answer.refused, answer.released.len()), (refused, 0));
        assert_eq!(cluster.sizes(), FOUR);
    }
    assert!(cluster.hold().cluster.unwrap().contains("replicates"));

    settle(Some(&half_full)).await;
    let hold = cluster.hold();
    cluster.deploy("more-nodes", 5, true);
    assert_eq!((cluster.sizes().as_str(), cluster.hold()), (EMPTYING, hold));

    // After a revert, the node gets new processes once it is empty.
    let time = "2027-01-01T00:00:00Z";
    let excluded = json!({ "removalTimestamp": time, "exclusionTimestamp": time });
    cluster.set_groups(4, &excluded);
    for (id, size, leaving) in [("revert", 4, &[][..]), ("again", 3, &[4])] {
        cluster.announce(id, size, leaving);
        settle(Some(&half_full)).await;
        assert!(cluster.answer_to(id).released.is_empty());
        assert_eq!(cluster.sizes(), EMPTYING);
    }
    // Without a kubelet, the pods never end, as on a node that hangs.
    let delete = "-n inferadb delete pod storage-4 log-4 stateless-4 --wait=false";
    cluster.admin.run(delete).unwrap();
    settle(Some(&half_full)).await;
    assert!(!cluster.hold().holds("again", "database", "i-4"));
    assert!(cluster.sizes().starts_with("3 3 3, 3 3 2"));

    cluster.set_groups(3, &json!({}));
    cluster.announce("grow", 4, &[]);
    settle(Some(&report("stamp=A.1.nyc1 standby=1", 50).await)).await;
    assert_eq!(cluster.sizes(), FOUR);
    assert!(cluster.hold().cluster.unwrap().contains("has a standby"));

    // A retirement lifts the hold on the region, but not for ever.
    let now = cluster.pod.machine.state().now.as_secs();
    let retire = format!("-n kube-system annotate configmap fdb-holder {RETIRED_AT}={now}");
    cluster.admin.run(&retire).unwrap();
    settle(Some(&half_full)).await;
    assert_eq!(cluster.hold().cluster, None);
    cluster.pod.machine.pass(RETIREMENT.as_secs());
    settle(Some(&half_full)).await;
    assert!(cluster.hold().cluster.is_some());
    settle(Some(&report("stamp=A.1.nyc1", 50).await)).await;
    assert_eq!(cluster.hold().cluster, None);
}
