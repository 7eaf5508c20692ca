//! The API server and controllers of `flux-live`, as the cluster of a laptop. The sandbox's own
//! Kubernetes API cannot run Flux.

use std::fs;
use std::process::Stdio;
use std::time::Duration;

use inferadb_environment::Environment;
use ipnet::Ipv4Net;
use provider_requests::cluster::IssueKubeconfig;
use provider_requests::{COMMAND, Request as _};
use test_support::{program, repository, schemas};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};

use super::laptop::Laptop;

/// flux-operator's chart cannot be downloaded. Real Helm installs this one instead, which needs the
/// values in Git.
const DEPLOYMENT: &str = r"
apiVersion: apps/v1
kind: Deployment
metadata: {name: flux-operator}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: flux-operator}}
  template:
    metadata: {labels: {app.kubernetes.io/name: flux-operator}}
    spec:
      priorityClassName: {{ .Values.priorityClassName }}
      securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: manager
          image: flux-operator
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          resources: {{ toJson .Values.resources }}
";

/// Makes the plugin get this file whenever the real provider issues it a cluster's kubeconfig.
fn replace_kubeconfigs(laptop: &Laptop, cluster: &str, kubeconfig: &str) {
    let request = IssueKubeconfig {
        ttl: Duration::ZERO,
    };
    let reply = request.reply(fs::read_to_string(kubeconfig).unwrap().into());
    let folder = laptop.home().join("kubeconfig-replies");
    fs::create_dir_all(&folder).unwrap();
    fs::write(folder.join(cluster), reply.into_output().unwrap()).unwrap();
    laptop.install_provider(&format!(
        r#"if [ "$1" = {COMMAND} ]; then
             request=$(cat)
             reply=$(printf %s "$request" | {} "$@") || exit
             case $reply$request in
               '{{"Ok"'*'"IssueKubeconfig"'*)
                 for file in {}/*; do
                   case $request in *"/${{file##*/}}\""*) cat "$file" ;; esac
                 done ;;
               *) printf %s "$reply" ;;
             esac
             exit
           fi"#,
        test_support::built("terraform-provider-inferadb").display(),
        folder.display()
    ));
}

/// Returns the network in which the provider reaches a cluster.
fn network_of(laptop: &Laptop, cluster: &str) -> Ipv4Net {
    let (name, region) = cluster.split_once('-').unwrap();
    let environment = Environment::open(&laptop.path(""), name).unwrap();
    environment.region(region).unwrap().cidr_block
}

/// The cluster stops when this is dropped, because its standard input closes.
pub(super) struct LiveCluster {
    _process: Child,
    kubeconfig: String,
}

impl LiveCluster {
    /// Starts the cluster, and makes the laptop's provider issue its kubeconfig and talk to it.
    pub(super) async fn start(laptop: &Laptop, cluster: &str) -> Self {
        let harness = program("flux-live");
        let tools = harness.ancestors().nth(2).unwrap();
        let mut command = Command::new(&harness);
        command.args([
            "-test.run=TestServe",
            "-test.timeout=0",
            "-patience=1h",
            "-serve",
            cluster,
        ]);
        command
            .arg("-repository")
            .arg(repository())
            .arg("-deployment")
            .arg(laptop.path(""))
            .arg("-build")
            .arg(tools)
            .arg("-definitions")
            .arg(schemas().join("crd-manifests"));
        let mut process = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut lines = BufReader::new(process.stdout.take().unwrap()).lines();
        let network = network_of(laptop, cluster);
        let announced = tokio::time::timeout(Duration::from_mins(10), async {
            let mut log = Vec::new();
            while let Some(line) = lines.next_line().await.unwrap() {
                if let Some(proxy) = line.strip_prefix("proxy: ") {
                    sandbox::kube_api::forward_flux(network, proxy.parse().unwrap());
                }
                match line.strip_prefix("kubeconfig: ") {
                    Some(path) => return path.to_owned(),
                    None => log.push(line),
                }
            }
            panic!("flux-live has exited:\n{}", log.join("\n"))
        });
        let kubeconfig = announced.await.expect("flux-live does not start");
        tokio::spawn(async move {
            while let Ok(Some(line)) = lines.next_line().await {
                let _ = std::io::Write::write_all(
                    &mut std::io::stderr(),
                    format!("flux-live: {line}\n").as_bytes(),
                );
            }
        });

        replace_kubeconfigs(laptop, cluster, &kubeconfig);
        let chart = laptop.home().join("chart");
        fs::create_dir_all(chart.join("templates")).unwrap();
        fs::write(
            chart.join("Chart.yaml"),
            "{apiVersion: v2, name: flux-operator, version: 1.0.0}",
        )
        .unwrap();
        fs::write(chart.join("templates/deployment.yaml"), DEPLOYMENT).unwrap();
        let replace = format!(
            "for word; do shift; case $word in oci://*/flux-operator) word={};; esac; set -- \
             \"$@\" \"$word\"; done",
            chart.display()
        );
        laptop.install(
            "helm",
            &format!("{replace}\nexec {} \"$@\"", program("helm").display()),
        );
        Self {
            _process: process,
            kubeconfig,
        }
    }

    pub(super) async fn kubectl(&self, arguments: &str) -> String {
        let answer = self.try_kubectl(arguments).await;
        answer.unwrap_or_else(|error| panic!("kubectl {arguments}: {error}"))
    }

    pub(super) async fn try_kubectl(&self, arguments: &str) -> Result<String, String> {
        let mut kubectl = Command::new(program("kubectl"));
        let output = kubectl
            .args(["--kubeconfig", &self.kubeconfig])
            .args(arguments.split(' '))
            .output()
            .await
            .unwrap();
        if output.status.success() {
            return Ok(String::from_utf8(output.stdout).unwrap());
        }
        Err(String::from_utf8_lossy(&output.stderr).into_owned())
    }
}
