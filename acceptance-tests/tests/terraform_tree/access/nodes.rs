//! What root on a worker gets with its join token, and with the tokens of its pods.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rcgen::{CertificateParams, DistinguishedName, DnType, DnValue, KeyPair};
use serde_json::{Value as Json, json};
use test_support::api_server::{Kubectl, wait_until};

use super::cluster::{Cluster, assert_refused, wait_until_refused};

/// For `i-0123456789abcdef0`, from Go's `x509.CreateCertificateRequest` with the kubelet's template
/// (`NewKubeletClientCertificateManager`).
const FROM_GO: &str = "\
-----BEGIN CERTIFICATE REQUEST-----
MIH8MIGjAgEAMEExFTATBgNVBAoTDHN5c3RlbTpub2RlczEoMCYGA1UEAxMfc3lz
dGVtOm5vZGU6aS0wMTIzNDU2Nzg5YWJjZGVmMDBZMBMGByqGSM49AgEGCCqGSM49
AwEHA0IABC6GmrXqT0xboi141jtdghK5xUEefcSU6N/XUW+5syAZ1F53AAZ76gqm
oiZuC6jQRLHy1WqCtCld23em/oZPASagADAKBggqhkjOPQQDAgNIADBFAiBiDKMN
RDb+8YUeBKaXe2ahk1qzsoevLAj+XgYyiIxGJQIhAJCvDxsItgi8ahTjx0cqeZQl
KFxvRidEDvlhgdTvikTS
-----END CERTIFICATE REQUEST-----
";

const RUNNING: &str = "name of a running node";
const CONTROL_PLANE: &str = "name of a control-plane node";
const OTHER_FORM: &str = "only request what a kubelet requests";

const ROLE_LABEL: &str = "node-role.kubernetes.io/control-plane";
const MAY_REJOIN: &str = "node-restriction.kubernetes.io/may-rejoin";

pub(super) fn a_join_token_gets_no_name_of_another_node(cluster: &Cluster) {
    let master = cluster.master();
    // As in Talos' own manifests.
    master
        .run(
            "create clusterrolebinding bootstrapper --clusterrole=system:node-bootstrapper \
             --group=system:bootstrappers:nodes",
        )
        .unwrap();
    let of_control_plane = join_token(cluster, "aaaaaa", "");
    let worker = join_token(cluster, "bbbbbb", ",system:bootstrappers:workers");
    let reservation = "control-plane.node-restriction.kubernetes.io/i-new";
    for (name, labels, ready) in [
        ("i-0123456789abcdef0", json!({}), "True"),
        ("sick", json!({}), "False"),
        ("lost", json!({}), "Unknown"),
        ("first", json!({ ROLE_LABEL: "", reservation: "" }), "True"),
        ("rebooting", json!({ ROLE_LABEL: "" }), "Unknown"),
    ] {
        let node = json!({
            "apiVersion": "v1",
            "kind": "Node",
            "metadata": { "name": name, "labels": labels },
            "status": { "conditions": [{ "type": "Ready", "status": ready }] },
        });
        master.send("create", &node).unwrap();
    }
    let ask = |user: &Kubectl, name: &str| submit(user, &request(&subject_of(name)));

    wait_until_refused(|| ask(&worker, "rebooting"), CONTROL_PLANE);
    assert_refused(&submit(&worker, FROM_GO), RUNNING);
    assert_refused(&ask(&worker, "sick"), RUNNING);
    assert_refused(&ask(&of_control_plane, "first"), RUNNING);
    for name in ["i-new", "prod-nyc1-control-plane-3-0a1b2c3d"] {
        assert_refused(&ask(&worker, name), CONTROL_PLANE);
        ask(&of_control_plane, name).unwrap();
    }
    ask(&of_control_plane, "rebooting").unwrap();
    ask(&worker, "lost").unwrap();
    // These lengths have each padding of base64, and both forms of DER's length.
    for length in [1, 2, 3, 30, 63] {
        ask(&worker, &"a".repeat(length)).unwrap();
    }

    master
        .run(&format!(
            "label node i-0123456789abcdef0 first {MAY_REJOIN}="
        ))
        .unwrap();
    wait_until("the policy sees the labels", || {
        submit(&worker, FROM_GO)?;
        ask(&of_control_plane, "first").map(drop)
    });
    assert_refused(&ask(&worker, "first"), CONTROL_PLANE);

    for disguised in disguises("sick") {
        assert_refused(&submit(&worker, &disguised), "node-certificates");
    }
    assert_refused(&ask(&worker, &"a".repeat(82)), OTHER_FORM);
}

/// Returns requests that Go reads as one for this name, in forms that no kubelet sends.
fn disguises(name: &str) -> Vec<String> {
    let [group, victim] = subject_of(name);
    let [_, harmless] = subject_of("harmless");
    let as_utf8 = DnValue::Utf8String(format!("system:node:{name}"));
    // rcgen keeps one value for each type, and Go takes the last.
    let second_name = DnType::CustomDnType(vec![2, 5, 4, 3]);
    let real = request(&subject_of(name));
    let unfinished = request(&subject_of("harmless")).replace("-----END", "-----DNE");
    vec![
        request(&[victim.clone(), group.clone()]),
        request(&[group.clone(), (DnType::CommonName, as_utf8)]),
        request(&[group, harmless, (second_name, victim.1)]),
        format!("{unfinished}{real}"),
        format!("text\n{real}"),
        real.replace('\n', "\r\n"),
    ]
}

pub(super) fn a_kubelet_cannot_pose_as_the_api_server(cluster: &Cluster) {
    let kubelet = cluster.user_with_certificate("system:node:sick", "system:nodes");
    let ask = |name: &str| {
        let names = ["sick", "10.10.0.7", name].map(str::to_owned);
        let parameters = CertificateParams::new(names).unwrap();
        let pem = sign(parameters, &subject_of("sick"));
        submit_to(&kubelet, "kubelet-serving", "server auth", &pem)
    };
    let reason = "of the API server";
    wait_until_refused(|| ask("127.0.0.1"), reason);
    for name in [
        "::1",
        "10.96.0.1",
        "localhost",
        "LocalHost",
        "kubernetes",
        "KUBERNETES.default.svc",
        "*.default.svc",
    ] {
        assert_refused(&ask(name), reason);
    }
    // An API server that Go 1.27 has compiled refuses to parse these, before it asks the policy.
    for name in ["::ffff:127.0.0.1", "::ffff:10.96.0.1"] {
        let error = ask(name).unwrap_err();
        let reasons = [reason, "IPv4-mapped IPv6 address"];
        assert!(reasons.iter().any(|text| error.contains(text)), "{error}");
    }
    // One in 100,000 random keys and signatures matches a pattern. A kubelet tries again, too.
    for name in ["sick.ec2.internal", "kubernetes-general-0", "203.0.113.127"] {
        ask(name).or_else(|_| ask(name)).unwrap();
    }
}

pub(super) fn a_pod_gets_no_role_for_its_node_and_no_other_token(cluster: &Cluster) {
    let master = cluster.master();
    for command in [
        "-n kube-system create serviceaccount daemon",
        "create clusterrole daemon --verb=get,create,patch --resource=nodes,nodes/status,secrets",
        "create clusterrolebinding daemon --clusterrole=daemon --serviceaccount=kube-system:daemon",
    ] {
        master.run(command).unwrap();
    }
    let token = master.run("-n kube-system create token daemon").unwrap();
    let daemon = cluster.user_with_token(&token);
    let label = |node: &str, options: &str, labels: Json| {
        let patch = json!({ "metadata": { "labels": labels } });
        daemon.run(&format!(
            "patch node {node} --dry-run=server --type=merge -p {patch}{options}"
        ))
    };
    let reason = "A service account cannot add or remove";
    wait_until_refused(|| label("sick", "", json!({ ROLE_LABEL: "" })), reason);
    let in_status = label("sick", " --subresource=status", json!({ ROLE_LABEL: "" }));
    assert_refused(&in_status, reason);
    assert_refused(&label("sick", "", json!({ MAY_REJOIN: "" })), reason);
    assert_refused(&label("first", "", json!({ ROLE_LABEL: null })), reason);
    label("first", "", json!({ "topology.kubernetes.io/zone": "a" })).unwrap();

    let owner = json!({ "apiVersion": "v1", "kind": "Namespace", "name": "gone", "uid": "1" });
    let orphan = json!({ "metadata": { "ownerReferences": [owner] } });
    let orphan = daemon.run(&format!("patch node first --type=merge -p {orphan}"));
    assert_refused(&orphan, "cannot change the owners");

    let create_secret = |kind: &str| {
        let annotations = json!({ "kubernetes.io/service-account.name": "cilium" });
        let metadata = json!({ "name": "a", "annotations": annotations });
        let secret =
            json!({ "apiVersion": "v1", "kind": "Secret", "metadata": metadata, "type": kind });
        daemon.send("-n kube-system create --dry-run=server", &secret)
    };
    wait_until_refused(
        || create_secret("kubernetes.io/service-account-token"),
        "cannot write the token Secret",
    );
    create_secret("Opaque").unwrap();
}

fn join_token(cluster: &Cluster, id: &str, more_groups: &str) -> Kubectl {
    let secret = "0123456789abcdef";
    let object = json!({
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": { "name": format!("bootstrap-token-{id}"), "namespace": "kube-system" },
        "type": "bootstrap.kubernetes.io/token",
        "stringData": {
            "token-id": id,
            "token-secret": secret,
            "usage-bootstrap-authentication": "true",
            "auth-extra-groups": format!("system:bootstrappers:nodes{more_groups}"),
        },
    });
    cluster.master().send("create", &object).unwrap();
    let user = cluster.user_with_token(&format!("{id}.{secret}"));
    wait_until("the token is accepted", || {
        user.run("get certificatesigningrequests").map(drop)
    });
    user
}

fn subject_of(node: &str) -> [(DnType, DnValue); 2] {
    let printable = |text: &str| DnValue::PrintableString(text.try_into().unwrap());
    [
        (DnType::OrganizationName, printable("system:nodes")),
        (
            DnType::CommonName,
            printable(&format!("system:node:{node}")),
        ),
    ]
}

/// Returns a certificate request as PEM.
fn request(subject: &[(DnType, DnValue)]) -> String {
    sign(CertificateParams::default(), subject)
}

fn sign(mut parameters: CertificateParams, subject: &[(DnType, DnValue)]) -> String {
    parameters.distinguished_name = DistinguishedName::new();
    for (kind, value) in subject.iter().cloned() {
        parameters.distinguished_name.push(kind, value);
    }
    let request = parameters.serialize_request(&KeyPair::generate().unwrap());
    request.unwrap().pem().unwrap()
}

fn submit(user: &Kubectl, pem: &str) -> Result<String, String> {
    submit_to(user, "kube-apiserver-client-kubelet", "client auth", pem)
}

fn submit_to(user: &Kubectl, signer: &str, usage: &str, pem: &str) -> Result<String, String> {
    let object = json!({
        "apiVersion": "certificates.k8s.io/v1",
        "kind": "CertificateSigningRequest",
        "metadata": { "generateName": "csr-" },
        "spec": {
            "request": STANDARD.encode(pem),
            "signerName": format!("kubernetes.io/{signer}"),
            "usages": ["digital signature", usage],
        },
    });
    user.send("create --validate=false", &object)
}
