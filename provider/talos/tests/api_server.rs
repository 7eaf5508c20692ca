//! The settings that Talos passes to the API server without a check: the provider and a real server
//! judge the patches of `api_server.yaml`.

#![allow(clippy::unwrap_used, reason = "tests panic")]

use std::fs;

use serde::Deserialize;
use serde_json::{Value as Json, json};
use talos::config::{ClusterInput, MachineConfig, NodeInput, Role, generate};
use talos::patch::Patch;
use talos::secrets::SecretsBundle;
use talos::validate::{refused_by_api_server, validate};
use talos::version::{KubernetesVersion, TalosVersion};
use test_support::api_server::{ApiServer, wait_until};
use test_support::versions::{KUBERNETES, TALOS};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Case {
    patch: Json,
    problem: Option<String>,
    #[serde(default)]
    talos: bool,
}

fn cases() -> impl Iterator<Item = (Case, MachineConfig)> {
    let cases: Vec<Case> = serde_saphyr::from_str(include_str!("api_server.yaml")).unwrap();
    let bundle = SecretsBundle::generate().unwrap();
    cases.into_iter().map(move |case| {
        let mut patch = case.patch.clone();
        let mut contract = "v1.13.0";
        if patch.get("kind").is_some() {
            patch["apiVersion"] = json!("v1alpha1");
            contract = TALOS;
        }
        let cluster = ClusterInput {
            cluster_name: "demo".to_owned(),
            endpoint: "https://api.example.com:6443".to_owned(),
            talos_version: TalosVersion::parse(TALOS).unwrap(),
            contract: TalosVersion::parse(contract).unwrap(),
            kubernetes_version: KubernetesVersion::parse(KUBERNETES).unwrap(),
            pod_cidrs: vec!["10.244.0.0/16".parse().unwrap()],
            service_cidrs: vec!["10.96.0.0/12".parse().unwrap()],
            cert_sans: Vec::new(),
            schedule_on_control_planes: false,
            service_account_issuer: None,
            previous_service_account_issuer: None,
            original_endpoint: None,
            external_cloud_provider: false,
        };
        let node = NodeInput {
            patches: &[Patch::parse(&patch.to_string(), &cluster.talos_version).unwrap()],
            ..NodeInput::new(Role::ControlPlane)
        };
        let config = generate(&bundle, &cluster, &node).unwrap();
        assert_eq!(validate(&config, &cluster.talos_version), [], "{patch}");
        (case, config)
    })
}

#[test]
fn names_the_setting_that_stops_the_api_server() {
    for (case, config) in cases() {
        let found: Vec<String> = refused_by_api_server(&config)
            .iter()
            .map(ToString::to_string)
            .collect();
        let is_expected = match &case.problem {
            Some(problem) => found.iter().any(|message| message.contains(problem)),
            None => found.is_empty(),
        };
        assert!(is_expected, "{}: {found:?}", case.patch);
    }
}

/// Returns the files that Talos' `RenderConfigsStaticPodController` writes, by their options.
fn files(documents: &[Json]) -> Vec<(&'static str, Json)> {
    let settings = &documents[0]["cluster"]["apiServer"];
    let all = |field: &str, kind: &str| -> Vec<Json> {
        let separate = documents.iter().filter(|document| document["kind"] == kind);
        let mut items: Vec<Json> = separate.cloned().collect();
        items.extend(settings[field].as_array().into_iter().flatten().cloned());
        for item in items.iter_mut().filter_map(Json::as_object_mut) {
            item.retain(|key, _| key != "apiVersion" && key != "kind");
        }
        items
    };
    let file = |kind: &str, mut content: Json| {
        content["apiVersion"] = json!("apiserver.config.k8s.io/v1");
        content["kind"] = json!(kind);
        content
    };
    let mut authorizers = all("authorizationConfig", "KubeAuthorizerConfig");
    for kind in ["Node", "RBAC"] {
        if authorizers.iter().all(|other| other["type"] != kind) {
            authorizers.push(json!({ "type": kind, "name": kind.to_lowercase() }));
        }
    }
    let plugins = json!({ "plugins": all("admissionControl", "KubeAdmissionControlConfig") });
    let authorizers = json!({ "authorizers": authorizers });
    let policy = all("", "KubeAuditPolicyConfig").pop();
    let mut files = vec![
        (
            "admission-control-config-file",
            file("AdmissionConfiguration", plugins),
        ),
        (
            "authorization-config",
            file("AuthorizationConfiguration", authorizers),
        ),
        (
            "audit-policy-file",
            policy.map_or_else(
                || settings["auditPolicy"].clone(),
                |document| document["configuration"].clone(),
            ),
        ),
    ];
    for document in all("", "KubeAuthenticationConfig") {
        let content = file(
            "AuthenticationConfiguration",
            document["configuration"].clone(),
        );
        files.push(("authentication-config", content));
    }
    for document in all("", "KubeEtcdEncryptionConfig") {
        let content = file("EncryptionConfiguration", document["config"].clone());
        files.push(("encryption-provider-config", content));
    }
    files
}

/// Returns the error with which the server exits.
fn start(config: &MachineConfig) -> Option<String> {
    let documents: Vec<Json> = serde_saphyr::from_multiple(config.to_yaml()).unwrap();
    let folder = tempfile::tempdir().unwrap();
    let mut options = vec![("audit-log-path", "/dev/null".to_owned())];
    for (option, content) in files(&documents) {
        let path = folder.path().join(option);
        fs::write(&path, content.to_string()).unwrap();
        options.push((option, path.display().to_string()));
    }
    let separate = documents
        .iter()
        .filter(|document| document["kind"] == "KubeAPIServerConfig");
    for settings in separate.chain([&documents[0]["cluster"]["apiServer"]]) {
        let arguments = settings["extraArgs"].as_object().into_iter().flatten();
        options.extend(
            arguments.map(|(name, value)| (name.as_str(), value.as_str().unwrap().to_owned())),
        );
    }
    let options: Vec<_> = options
        .iter()
        .map(|(name, value)| (*name, value.as_str()))
        .collect();
    let server = ApiServer::start(folder, &options);
    let mut error = None;
    wait_until("the API server serves or exits", || {
        let log = fs::read_to_string(server.folder().join("kube-apiserver.log")).unwrap();
        error = log
            .lines()
            .find(|line| line.contains("command failed"))
            .map(str::to_owned);
        let is_decided = error.is_some() || log.contains("Serving securely");
        is_decided.then_some(()).ok_or(log)
    });
    error
}

#[test]
#[ignore = "slow, needs etcd, kube-apiserver"]
fn a_real_api_server_agrees() {
    let differences: Vec<String> = cases()
        .filter_map(|(case, config)| {
            let error = start(&config);
            let exits = case.problem.is_some() && !case.talos;
            (error.is_some() != exits).then(|| format!("{}: {error:?}", case.patch))
        })
        .collect();
    assert!(differences.is_empty(), "{differences:#?}");
}
