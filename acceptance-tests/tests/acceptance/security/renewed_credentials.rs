//! The provider's commands for credentials, with real kubectl.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};

use acceptance_macros::acceptance;
use provider_requests::cluster::CheckHealth;
use sandbox::cli_config;
use serde_json::{Value as Json, json};
use talos::credentials::talosconfig_nodes;
use terraform_driver::Kind;
use test_support::folders::entries;

use crate::harness::requests::ask;
use crate::harness::world::World;

const OTHER_CLUSTER: &str = "
apiVersion: v1
kind: Config
clusters: [{name: other, cluster: {server: 'https://other.example.com'}}]
users: [{name: 'on', user: {token: '0123'}}]
contexts: [{name: other, context: {cluster: other, user: 'on'}}]
current-context: other
";

/// Runs a program in the user's home. Returns its standard output, or its standard error if it
/// fails.
async fn run(
    home: &Path,
    program: &Path,
    arguments: &str,
    env: &[(String, String)],
) -> Result<String, String> {
    let mut command = tokio::process::Command::new(program);
    command
        .args(arguments.split(' '))
        .current_dir(home)
        .env_clear()
        .env("HOME", home)
        .envs(env.iter().cloned())
        .stdin(Stdio::null());
    let output = command.output().await.unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    if output.status.success() {
        Ok(text(output.stdout))
    } else {
        Err(text(output.stderr))
    }
}

#[acceptance(needs = "kubectl")]
async fn kubectl_renews_an_expired_certificate(kind: Kind) {
    let world = World::start().await;
    let configuration = world.cluster().with_cluster(|it| {
        it.control_plane = 3;
        it.workers = 1;
    });
    let workspace = world.workspace(kind, &configuration);
    workspace.apply().await.unwrap().succeeds();
    let folder = tempfile::tempdir().unwrap();
    let home = folder.path();
    let cloud = world.env();
    let id = world.cluster_id();
    let provider = cli_config::provider().unwrap();
    let kubectl = test_support::program("kubectl");
    let provider =
        async |arguments: String| run(home, &provider, &arguments, &cloud).await.unwrap();
    let kubectl =
        async |arguments: &str, env: &[(String, String)]| run(home, &kubectl, arguments, env).await;
    let nodes = "get --raw /api/v1/nodes";

    fs::create_dir(home.join(".kube")).unwrap();
    fs::write(home.join(".kube/config"), OTHER_CLUSTER).unwrap();
    provider(format!(
        "kubeconfig {id} --group viewers --output .kube/config"
    ))
    .await;
    let summary = provider(format!(
        "kubeconfig {id} --renew --ttl 1m --output .kube/config --json"
    ))
    .await;
    let expected = json!({ "file": ".kube/config", "context": "admin@demo", "otherContexts": 2, "expires": null, "oidc": false });
    assert_eq!(serde_json::from_str::<Json>(&summary).unwrap(), expected);
    // It expires after the first certificate of `--renew`.
    provider(format!("kubeconfig {id} --ttl 1m --output static")).await;
    assert_eq!(
        kubectl("config get-contexts --output name", &[])
            .await
            .unwrap(),
        "admin@demo\nother\nviewers@demo\n"
    );
    assert_eq!(
        kubectl(
            "config view --raw --context other --minify -o jsonpath={.users[0].user.token}",
            &[]
        )
        .await
        .unwrap(),
        "0123"
    );
    assert!(
        !kubectl("config view --raw --minify", &[])
            .await
            .unwrap()
            .contains("client-key-data")
    );

    // The cache is private, and makes the cloud unnecessary.
    kubectl(nodes, &[]).await.unwrap();
    let cache = entries(&home.join(".kube/cache/inferadb")).remove(0);
    let modes = [&cache, cache.parent().unwrap()]
        .map(|path| path.metadata().unwrap().permissions().mode() & 0o777);
    assert_eq!(modes, [0o600, 0o700]);
    let first = fs::read_to_string(&cache).unwrap();

    // `talosctl health` refuses more than one node.
    let cluster = workspace.attributes("inferadb_cluster.demo").await.unwrap();
    let talosconfig = provider(format!("talosconfig {id}")).await;
    assert_eq!(
        talosconfig_nodes(&talosconfig).unwrap(),
        [cluster["nodes"]["control-plane-0"]["private_ip"]
            .as_str()
            .unwrap()]
    );
    // `flux inferadb status` reads these fields.
    let health = ask(&workspace, id.clone(), CheckHealth {}).await.unwrap();
    assert_eq!(health.etcd_healthy.message, "3 of 3 members are healthy.");
    assert_eq!(health.etcd_members, Some((3, 3)));
    assert_eq!(health.missing_nodes, [] as [String; 0]);
    for condition in [
        health.etcd_healthy,
        health.nodes_ready,
        health.certificates_valid,
    ] {
        assert_eq!(condition.problem(), None);
    }

    let deadline = Instant::now() + Duration::from_mins(3);
    while kubectl(&format!("--kubeconfig static {nodes}"), &[])
        .await
        .is_ok()
    {
        assert!(
            Instant::now() < deadline,
            "the API accepts an expired certificate"
        );
        tokio::time::sleep(Duration::from_secs(5)).await;
    }
    assert!(
        kubectl(nodes, &[])
            .await
            .unwrap_err()
            .contains("getting credentials")
    );
    kubectl(nodes, &cloud).await.unwrap();
    assert_ne!(fs::read_to_string(&cache).unwrap(), first);

    let config = fs::read_to_string(home.join(".kube/config")).unwrap();
    fs::write(home.join(".kube/config"), config.replace("--ca=", "--ca=0")).unwrap();
    assert!(
        kubectl(nodes, &cloud)
            .await
            .unwrap_err()
            .contains("The kubeconfig is for another cluster")
    );

    workspace.destroy().await.unwrap().succeeds();
    world.assert_empty().await;
}
