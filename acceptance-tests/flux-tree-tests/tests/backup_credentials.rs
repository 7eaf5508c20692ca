//! The component `fdb-backup-credentials`, with the sidecar of the home AWS. `fake/aws` plays STS
//! here. The tests of the Terraform tree run the script with the AWS CLI.

use std::fs;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use serde_json::{Value as Json, json};
use tempfile::TempDir;
use test_support::repository;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::Command;
use tokio::time::timeout;

use crate::oracle::answers_for;
use crate::tree::{files, read, yaml};

const COMPONENT: &str = "flux/common/fdb-backup-credentials";
const HOME: &str = "flux/homes/aws/with-full/database";
const LIMIT: Duration = Duration::from_mins(1);

const OVERLAY: &str = "resources: [workloads.yaml]\ncomponents: [../component, ../home]\n";
const WORKLOADS: &str = r#"
apiVersion: v1
kind: ServiceAccount
metadata: {name: fdb-expiry, namespace: inferadb}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: agents, namespace: inferadb, labels: {inferadb.com/backup-credentials: "true"}}
spec:
  template:
    spec:
      initContainers: [{name: own}]
      containers: [{name: foundationdb, env: [{name: FDB_TLS_KEY_FILE, value: /tls/tls.key}]}]
      volumes: [{name: fdb-tls, emptyDir: {}}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: expire, namespace: inferadb, labels: {inferadb.com/backup-credentials: "true"}}
spec: {jobTemplate: {spec: {template: {spec: {containers: [{name: foundationdb}]}}}}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: other, namespace: inferadb}
spec: {jobTemplate: {spec: {template: {spec: {containers: [{name: foundationdb}]}}}}}
"#;

fn names(list: &Json) -> Vec<&str> {
    list.as_array()
        .unwrap()
        .iter()
        .map(|item| item["name"].as_str().unwrap())
        .collect()
}

#[test]
#[ignore = "needs flux-oracle"]
fn adds_the_sidecar_to_labelled_workloads() {
    let source = TempDir::new().unwrap();
    let overlay = [
        ("apps/kustomization.yaml".to_owned(), OVERLAY.to_owned()),
        ("apps/workloads.yaml".to_owned(), WORKLOADS.to_owned()),
    ];
    let copy = |from: &str, to: &'static str| {
        let files = files(from).into_iter();
        files.map(move |(name, text)| (format!("{to}/{name}"), text))
    };
    for (name, text) in copy(COMPONENT, "component")
        .chain(copy(HOME, "home"))
        .chain(overlay)
    {
        let path = source.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
    let mut kustomization = yaml("flux/clusters/prod-nyc1/apps.yaml");
    kustomization["spec"]["path"] = json!("./apps");
    kustomization["spec"]
        .as_object_mut()
        .unwrap()
        .retain(|key, _| key != "decryption" && key != "components");
    let files = ["cluster-settings.yaml", "state/role.yaml"];
    let objects = files.map(|file| read(&format!("flux/clusters/prod-nyc1/{file}")));
    let job = json!({"kustomization": kustomization, "objects": objects.join("---\n")});
    let answers = answers_for(source.path(), &[job]);
    let objects = answers[0]["objects"]
        .as_array()
        .unwrap_or_else(|| panic!("{answers:?}"));
    let object = |name: &str| {
        objects
            .iter()
            .find(|object| object["metadata"]["name"] == name)
            .unwrap()
    };
    assert_eq!(
        objects.len(),
        6,
        "three workloads, two service accounts and the script"
    );

    let agents = &object("agents")["spec"]["template"];
    assert_eq!(
        names(&agents["spec"]["initContainers"]),
        ["own", "ca-bundle", "backup-credentials"]
    );
    let variables = [
        "FDB_TLS_KEY_FILE",
        "FDB_TLS_CA_FILE",
        "FDB_TLS_VERIFY_PEERS",
        "FDB_BLOB_CREDENTIALS",
    ];
    assert_eq!(names(&agents["spec"]["containers"][0]["env"]), variables);
    assert_eq!(
        names(&agents["spec"]["volumes"]),
        ["fdb-tls", "backup-credentials", "refresh-script"]
    );
    for pod in [
        agents,
        &object("expire")["spec"]["jobTemplate"]["spec"]["template"],
    ] {
        assert_eq!(
            pod["metadata"]["labels"],
            json!({"inferadb.com/iam-role": "required"})
        );
        assert_eq!(pod["spec"]["serviceAccountName"], "fdb-backup");
        let sidecar = pod["spec"]["initContainers"]
            .as_array()
            .unwrap()
            .last()
            .unwrap();
        let main = &pod["spec"]["containers"][0];
        assert_eq!(sidecar["env"][0]["value"], backup_url());
        assert!(
            main["env"].as_array().unwrap().contains(&sidecar["env"][1]),
            "both use the same file"
        );
        assert_eq!(
            sidecar["volumeMounts"][0]["mountPath"],
            main["volumeMounts"][0]["mountPath"]
        );
    }
    let other = &object("other")["spec"]["jobTemplate"]["spec"]["template"];
    assert_eq!(
        *other,
        json!({"spec": {"containers": [{"name": "foundationdb"}]}})
    );
    let role = &object("fdb-backup")["metadata"]["annotations"]["eks.amazonaws.com/role-arn"];
    assert!(
        role.as_str()
            .unwrap()
            .ends_with(":role/production-nyc1-fdb-backup"),
        "{role}"
    );
    let script = &object(
        agents["spec"]["volumes"][2]["configMap"]["name"]
            .as_str()
            .unwrap(),
    )["data"]["refresh.sh"];
    assert_eq!(
        *script,
        read(&format!("{HOME}/sidecar/refresh.sh")),
        "Flux must not substitute its variables"
    );
}

fn backup_url() -> String {
    yaml("flux/clusters/prod-nyc1/cluster-settings.yaml")["data"]["FDB_BACKUP_URL"]
        .as_str()
        .unwrap()
        .to_owned()
}

fn sidecar(directory: &Path, refresh_seconds: &str) -> Command {
    let fake = repository().join("acceptance-tests/flux-tree-tests/tests/fake");
    let mut bash = Command::new("bash");
    bash.arg(repository().join(HOME).join("sidecar/refresh.sh"))
        .env(
            "PATH",
            format!("{}:{}", fake.display(), std::env::var("PATH").unwrap()),
        )
        .env("AWS_ROLE_ARN", "arn:aws:iam::123456789012:role/backup")
        .env("AWS_WEB_IDENTITY_TOKEN_FILE", directory.join("token"))
        .env("FDB_BACKUP_URL", backup_url())
        .env("FDB_BLOB_CREDENTIALS", directory.join("credentials.json"))
        .env("REFRESH_SECONDS", refresh_seconds)
        .stdout(Stdio::piped())
        .kill_on_drop(true);
    bash
}

#[tokio::test]
#[ignore = "needs jq"]
async fn replaces_the_session_and_keeps_it_if_sts_fails() {
    let directory = TempDir::new().unwrap();
    let directory = directory.path();
    let set_token = |token: &str| {
        fs::write(directory.join("next"), token).unwrap();
        fs::rename(directory.join("next"), directory.join("token")).unwrap();
    };
    let credentials = || {
        serde_json::from_slice::<Json>(&fs::read(directory.join("credentials.json")).unwrap())
            .unwrap()
    };
    let session = |token: &str| {
        let account =
            json!({"api_key": "ASIAEXAMPLE", "secret": "a/b+c", "token": format!("for-{token}")});
        json!({"accounts": {"@s3.us-east-1.amazonaws.com": account}})
    };

    // The kubelet stops the sidecar while it waits.
    set_token("first");
    let mut process = sidecar(directory, "900").spawn().unwrap();
    let mut lines = BufReader::new(process.stdout.take().unwrap()).lines();
    timeout(LIMIT, lines.next_line()).await.unwrap().unwrap();
    assert_eq!(credentials(), session("first"));
    assert!(
        Command::new("kill")
            .arg(process.id().unwrap().to_string())
            .status()
            .await
            .unwrap()
            .success()
    );
    assert!(
        timeout(LIMIT, process.wait())
            .await
            .unwrap()
            .unwrap()
            .success()
    );

    let mut process = sidecar(directory, "0.05").spawn().unwrap();
    let mut lines = BufReader::new(process.stdout.take().unwrap()).lines();
    timeout(LIMIT, lines.next_line()).await.unwrap().unwrap();
    set_token("second");
    let refreshed = async {
        while credentials() != session("second") {
            lines
                .next_line()
                .await
                .unwrap()
                .expect("the sidecar has exited");
        }
    };
    timeout(LIMIT, refreshed).await.unwrap();
    set_token("expired");
    assert!(
        !timeout(LIMIT, process.wait())
            .await
            .unwrap()
            .unwrap()
            .success()
    );
    assert_eq!(credentials(), session("second"));

    set_token("incomplete");
    assert!(
        !timeout(LIMIT, sidecar(directory, "0.05").output())
            .await
            .unwrap()
            .unwrap()
            .status
            .success()
    );
    assert_eq!(credentials(), session("second"));
}
