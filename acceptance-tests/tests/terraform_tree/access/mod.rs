//! What people and nodes can do on a real API server, with the machine config of the module
//! `talos-patches` and the roles of `flux/`.

mod cluster;
mod issuer;
mod nodes;

use serde_json::{Value as Json, json};
use test_support::api_server::{Kubectl, wait_until};

use self::cluster::{Cluster, assert_refused, wait_until_refused};
use self::issuer::{CLIENT_ID, Issuer};
use crate::tree::TreeCopy;

const MODULE: &str = "modules/talos-patches";

/// Requests that tell the roles apart, as arguments of `kubectl auth can-i`.
const READ_LOGS: &str = "get pods --subresource=log -n inferadb";
const DELETE_PODS: &str = "delete pods -n inferadb";
const PATCH_DATABASE: &str = "patch foundationdbclusters -n inferadb";
const READ_SECRETS: &str = "get secrets -n inferadb";
const PATCH_FLUX: &str = "patch deployments -n flux-system";

#[tokio::test]
#[ignore = "needs terraform, etcd, kube-apiserver, kubectl, schemas"]
async fn people_and_nodes_get_only_their_own_rights() {
    let issuer = Issuer::start();
    let cluster = Cluster::start(&authentication_config(&issuer).await);
    tokens_get_the_roles_of_their_groups(&cluster, &issuer);
    foreign_and_unverified_tokens_are_refused(&cluster, &issuer);
    the_audit_log_names_the_holder_of_a_certificate(&cluster);
    database_admins_reach_no_keys(&cluster);
    operators_cannot_reach_loki(&cluster);
    an_agent_of_cilium_changes_only_its_own_node(&cluster);
    nodes::a_join_token_gets_no_name_of_another_node(&cluster);
    nodes::a_kubelet_cannot_pose_as_the_api_server(&cluster);
    nodes::a_pod_gets_no_role_for_its_node_and_no_other_token(&cluster);
}

async fn authentication_config(issuer: &Issuer) -> Json {
    let oidc = json!({
        "issuer_url": issuer.url,
        "client_id": CLIENT_ID,
        "groups_claim": "https://example.com/groups",
        "certificate_authority": issuer.server.ca_certificate,
        "roles": {
            "admins": ["platform"],
            "database_admins": ["R&D \"storage\""],
            "operators": ["on-call", "sre"],
            "viewers": ["developers"],
        },
    });
    let tree = TreeCopy::offline();
    let variables = ["-var=profile=production", &format!("-var=oidc={oidc}")];
    tree.apply(MODULE, &variables).await.succeeds();
    let patches = tree.output(MODULE, "control_plane").await;
    let patch = patches.as_array().unwrap().last().unwrap();
    let document: Json = serde_saphyr::from_str(patch.as_str().unwrap()).unwrap();
    assert_eq!(document["kind"], "KubeAuthenticationConfig");
    document["configuration"].clone()
}

fn tokens_get_the_roles_of_their_groups(cluster: &Cluster, issuer: &Issuer) {
    let log_in = |groups: &Json| {
        let mut claims = json!({ "email": "ada@example.com", "email_verified": true });
        if !groups.is_null() {
            claims["https://example.com/groups"] = groups.clone();
        }
        cluster.user_with_token(&issuer.token(&claims))
    };
    // The server loads the issuer's keys in the background.
    wait_until("a token is accepted", || {
        log_in(&Json::Null).run("auth whoami").map(drop)
    });

    let names_of_roles = json!(["admins", "inferadb:admins", "system:masters", "platform-2"]);
    for (groups, allowed) in [
        (json!(["developers"]), &[READ_LOGS][..]),
        (json!(["other", "sre"]), &[READ_LOGS, DELETE_PODS]),
        (json!("on-call"), &[READ_LOGS, DELETE_PODS]),
        (json!(["R&D \"storage\""]), &[READ_LOGS, PATCH_DATABASE]),
        (names_of_roles, &[]),
        (Json::Null, &[]),
    ] {
        let user = log_in(&groups);
        let mut actual = vec![
            READ_LOGS,
            DELETE_PODS,
            PATCH_DATABASE,
            READ_SECRETS,
            PATCH_FLUX,
        ];
        actual.retain(|request| user.run(&format!("auth can-i {request}")).is_ok());
        assert_eq!(actual, allowed, "{groups}");
    }

    let admin = log_in(&json!(["platform"])).json("auth whoami");
    let groups = json!(["inferadb:admins", "system:authenticated"]);
    assert_eq!(admin["status"]["userInfo"]["groups"], groups);
    cluster.wait_until_logged("oidc:ada@example.com");
}

fn foreign_and_unverified_tokens_are_refused(cluster: &Cluster, issuer: &Issuer) {
    let of_this_issuer = json!({ "email": "ada@example.com", "iss": issuer.url });
    for token in [
        issuer.token(&json!({ "email": "ada@example.com", "aud": "another-client" })),
        issuer.token(&json!({ "email": "ada@example.com", "email_verified": false })),
        issuer.token(&json!({ "email": "ada@example.com", "exp": 1 })),
        Issuer::start().token(&of_this_issuer),
    ] {
        assert_refused(
            &cluster.user_with_token(&token).run("auth whoami"),
            "Unauthorized",
        );
    }
}

/// The name is longer than the 64 characters that X.520 allows.
fn the_audit_log_names_the_holder_of_a_certificate(cluster: &Cluster) {
    let name = "arn:aws:sts::123456789012:assumed-role/AWSReservedSSO_Admin_0123456789abcdef/ada";
    let viewer = cluster.user_with_certificate(name, "inferadb:viewers");
    viewer.run("get nodes").unwrap();
    cluster.wait_until_logged(name);
}

fn database_admins_reach_no_keys(cluster: &Cluster) {
    let master = cluster.master();
    let database = json!({
        "apiVersion": "apps.foundationdb.org/v1beta2",
        "kind": "FoundationDBCluster",
        "metadata": { "name": "fdb" },
        "spec": { "version": "7.3.79", "routing": { "useDNSInClusterFile": true } },
    });
    master.send("-n inferadb create", &database).unwrap();
    for pod in ["fdb-status-1", "inferadb-control-1"] {
        master
            .run(&format!("-n inferadb run {pod} --image=a"))
            .unwrap();
    }

    let admin = cluster.user_with_certificate("ada", "inferadb:database-admins");
    let exec = |pod: &str| admin.run(&format!("-n inferadb exec {pod} -- env"));
    wait_until_refused(|| exec("inferadb-control-1"), "only run commands in");
    assert_refused(&exec("fdb-status-1"), "does not have a host assigned");

    let patch = |user: &Kubectl, spec: Json| {
        let patch = json!({ "spec": spec });
        user.run(&format!(
            "-n inferadb patch foundationdbcluster fdb --type=merge -p {patch}"
        ))
    };
    patch(&admin, json!({ "skip": true })).unwrap();
    let volume = json!({ "name": "key", "secret": { "secretName": "control-master-key" } });
    let template = json!({ "podTemplate": { "spec": { "containers": [], "volumes": [volume] } } });
    let mount = json!({ "processes": { "general": template } });
    for spec in [
        mount.clone(),
        json!({ "version": "7.3.1" }),
        json!({ "routing": null }),
    ] {
        assert_refused(&patch(&admin, spec), "can only change");
    }
    patch(&master, mount).unwrap();

    let owner = json!({ "apiVersion": "v1", "kind": "ConfigMap", "name": "gone", "uid": "1" });
    let orphan = json!({ "metadata": { "ownerReferences": [owner] } });
    let orphan = format!("-n inferadb patch foundationdbcluster fdb --type=merge -p {orphan}");
    assert_refused(&admin.run(&orphan), "can only change the annotations");
    let pause = "kustomize.toolkit.fluxcd.io/reconcile=disabled";
    admin
        .run(&format!(
            "-n inferadb annotate foundationdbcluster fdb {pause}"
        ))
        .unwrap();
}

fn operators_cannot_reach_loki(cluster: &Cluster) {
    let operator = cluster.user_with_certificate("ada", "inferadb:operators");
    let forward = |pod: &str| {
        operator.run(&format!(
            "get --raw /api/v1/namespaces/monitoring/pods/{pod}/portforward"
        ))
    };
    for pod in ["grafana-1", "loki-0"] {
        cluster
            .master()
            .run(&format!("-n monitoring run {pod} --image=a"))
            .unwrap();
    }
    wait_until_refused(|| forward("loki-0"), "cannot forward Loki's port");
    assert_refused(&forward("grafana-1"), "does not have a host assigned");
}

fn an_agent_of_cilium_changes_only_its_own_node(cluster: &Cluster) {
    let master = cluster.master();
    let pod = json!({
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": { "name": "agent" },
        "spec": { "nodeName": "own", "serviceAccountName": "cilium", "containers": [{ "name": "a", "image": "a" }] },
    });
    master.send("-n kube-system create", &pod).unwrap();
    master
        .run("create clusterrole cilium --verb=* --resource=ciliumnodes")
        .unwrap();
    master.run("create clusterrolebinding cilium --clusterrole=cilium --serviceaccount=kube-system:cilium").unwrap();
    let agent = |binding: &str| {
        let token = master.run(&format!("-n kube-system create token cilium{binding}"));
        cluster.user_with_token(&token.unwrap())
    };
    let in_pod = agent(" --bound-object-kind=Pod --bound-object-name=agent");
    let node = |name: &str| json!({ "apiVersion": "cilium.io/v2", "kind": "CiliumNode", "metadata": { "name": name }, "spec": {} });
    let set_key = |user: &Kubectl, node: &str| {
        user.run(&format!(
            "annotate ciliumnode {node} --overwrite network.cilium.io/wg-pub-key=a"
        ))
    };

    let reason = "only change the CiliumNode of its own node";
    wait_until_refused(
        || in_pod.send("create --dry-run=server", &node("other")),
        reason,
    );
    master.send("create", &node("other")).unwrap();
    in_pod.send("create", &node("own")).unwrap();
    assert_refused(&set_key(&in_pod, "other"), reason);
    assert_refused(&set_key(&agent(""), "own"), reason);
    set_key(&in_pod, "own").unwrap();
}
