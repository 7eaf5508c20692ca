//! A real Kubernetes API for a simulated cluster, and a Git host.

use std::io::{Read as _, Write as _};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{fs, io, thread};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use sha2::{Digest as _, Sha256};
use tempfile::TempDir;
use terraform_driver::{Workspace, process};
use test_server::Response;
use test_support::{folders, program, repository, schemas};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};

pub(super) const GIT_PASSWORD: &str = "the-password-of-git";

/// After how many more writes the provider of a Terraform process is killed.
type Kill = Arc<Mutex<Option<(usize, u32)>>>;

/// The API server and the controllers of `flux-live`. They stop when this is dropped.
pub(crate) struct Live {
    _process: Child,
    _folder: TempDir,
    pub(super) kubeconfig: String,
    kill: Kill,
}

impl Live {
    /// Serves the simulated clusters in a network. It has the nodes of a folder in `flux/clusters`.
    pub(crate) async fn start(network: &str, like: &str) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let deployment = folder.path().join("deployment");
        for part in ["environments", "flux/clusters"] {
            folders::copy(&repository().join(part), &deployment.join(part));
        }
        let harness = program("flux-live");
        let mut command = Command::new(&harness);
        command.args(["-test.run=TestServe", "-test.timeout=0", "-patience=1h"]);
        command.args(["-for-terraform", "-serve", like]);
        command.arg("-repository").arg(repository());
        command.arg("-deployment").arg(deployment);
        command
            .arg("-build")
            .arg(harness.ancestors().nth(2).unwrap());
        command
            .arg("-definitions")
            .arg(schemas().join("crd-manifests"));
        let mut process = (command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()).unwrap();

        let mut lines = BufReader::new(process.stdout.take().unwrap()).lines();
        let mut announced = async |prefix: &str| {
            while let Some(line) = lines.next_line().await.unwrap() {
                match line.strip_prefix(prefix) {
                    Some(value) => return value.to_owned(),
                    None => eprintln!("flux-live: {line}"),
                }
            }
            panic!("flux-live has exited")
        };
        let both = async { (announced("proxy: ").await, announced("kubeconfig: ").await) };
        let (proxy, kubeconfig) = tokio::time::timeout(Duration::from_mins(10), both)
            .await
            .unwrap();
        tokio::spawn(async move {
            while let Ok(Some(line)) = lines.next_line().await {
                eprintln!("flux-live: {line}");
            }
        });
        let kill = Kill::default();
        let relay = relay(proxy.parse().unwrap(), Arc::clone(&kill));
        sandbox::kube_api::forward_flux(network.parse().unwrap(), relay);
        Self {
            _process: process,
            _folder: folder,
            kubeconfig,
            kill,
        }
    }

    pub(super) async fn try_kubectl(&self, arguments: &str) -> Result<String, String> {
        let mut kubectl = Command::new(program("kubectl"));
        kubectl.args(["--kubeconfig", &self.kubeconfig]);
        let output = kubectl.args(arguments.split(' ')).output().await.unwrap();
        if output.status.success() {
            return Ok(String::from_utf8(output.stdout).unwrap());
        }
        Err(String::from_utf8_lossy(&output.stderr).into_owned())
    }

    pub(crate) async fn kubectl(&self, arguments: &str) -> String {
        let answer = self.try_kubectl(arguments).await;
        answer.unwrap_or_else(|error| panic!("kubectl {arguments}: {error}"))
    }

    /// Does what `flux reconcile` does for an object in `flux-system`.
    pub(super) async fn reconcile(&self, object: &str) {
        let token = time::OffsetDateTime::now_utc().unix_timestamp_nanos();
        let request = format!("reconcile.fluxcd.io/requestedAt={token}");
        self.kubectl(&format!(
            "-n flux-system annotate --overwrite {object} {request}"
        ))
        .await;
        let answer = format!("jsonpath={{.status.lastHandledReconcileAt}}={token}");
        self.kubectl(&format!(
            "-n flux-system wait {object} --for={answer} --timeout=5m"
        ))
        .await;
    }

    /// Applies, and kills the provider when it sends the write with this number, from 0. Returns
    /// `false` if the apply has succeeded before.
    pub(super) async fn kill_at_write(&self, workspace: &Workspace, number: usize) -> bool {
        let run = workspace
            .start(&["apply", "-json", "-auto-approve"])
            .unwrap();
        *self.kill.lock().unwrap() = Some((number, run.process()));
        let outcome = run.finish(workspace.limit()).await.unwrap();
        let was_killed = self.kill.lock().unwrap().take().is_none();
        assert_eq!(outcome.code == Some(0), !was_killed, "{}", outcome.report());
        was_killed
    }
}

/// Relays connections to a server, and counts the writes in them.
fn relay(server: SocketAddr, kill: Kill) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    thread::spawn(move || {
        for mut client in listener.incoming().flatten() {
            let mut upstream = TcpStream::connect(server).unwrap();
            let (mut from, mut to) = (upstream.try_clone().unwrap(), client.try_clone().unwrap());
            thread::spawn(move || io::copy(&mut from, &mut to));
            let kill = Arc::clone(&kill);
            thread::spawn(move || {
                let mut buffer = vec![0; 1 << 16];
                while let Ok(length @ 1..) = client.read(&mut buffer) {
                    let part = &buffer[..length];
                    if part.starts_with(b"PATCH /") || part.starts_with(b"DELETE /") {
                        let mut kill = kill.lock().unwrap();
                        match *kill {
                            Some((0, terraform)) => {
                                process::kill(process::provider_of(terraform).unwrap()).unwrap();
                                *kill = None;
                                break;
                            }
                            Some((left, terraform)) => *kill = Some((left - 1, terraform)),
                            None => {}
                        }
                    }
                    if upstream.write_all(part).is_err() {
                        break;
                    }
                }
                upstream.shutdown(Shutdown::Both)
            });
        }
    });
    address
}

/// Runs Git without the user's settings, and returns its output.
pub(super) fn git(directory: &Path, arguments: &str) -> String {
    let mut git = std::process::Command::new("git");
    git.env("GIT_CONFIG_GLOBAL", "/dev/null")
        .current_dir(directory);
    git.args(["-c", "user.name=test", "-c", "user.email=test@example.com"]);
    let output = git.args(arguments.split(' ')).output().unwrap();
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "git {arguments}: {error}");
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}

/// A checkout, and the server with its remote.
pub(crate) struct Checkout {
    pub(super) path: PathBuf,
    pub(crate) url: String,
    _remote: TempDir,
}

impl Checkout {
    /// Makes a repository of a directory. A private one needs [`GIT_PASSWORD`].
    pub(crate) fn new(path: PathBuf, is_private: bool) -> Self {
        let remote = tempfile::tempdir().unwrap();
        git(remote.path(), "init --bare --initial-branch=main");
        git(&path, "init --initial-branch=main");
        git(
            &path,
            &format!("remote add origin {}", remote.path().display()),
        );
        let served = remote.path().to_owned();
        let credentials = format!("Basic {}", STANDARD.encode(format!("git:{GIT_PASSWORD}")));
        let address = test_server::serve(move |request| {
            if is_private && request.header("authorization") != Some(&credentials) {
                return Response::empty(401);
            }
            test_server::git::answer(&served, request)
        });
        Self {
            path,
            url: format!("http://{address}/repository.git"),
            _remote: remote,
        }
    }

    pub(crate) fn write(&self, file: &str, text: &str) {
        let path = self.path.join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    /// Commits the changes in these directories, and returns the commit.
    pub(crate) fn commit(&self, directories: &str) -> String {
        git(&self.path, &format!("add --all {directories}"));
        git(&self.path, "commit --message=Change");
        git(&self.path, "rev-parse HEAD")
    }

    pub(crate) fn push(&self) {
        git(&self.path, "push origin main");
    }
}

/// Serves the manifests that Flux' own program has, with one controller that the resource must
/// leave out. Returns the two attributes that name them.
pub(crate) fn manifests() -> String {
    let mut flux = std::process::Command::new(program("flux-installer"));
    flux.args([
        "install",
        "--export",
        "--components-extra=image-reflector-controller",
    ]);
    let file = String::from_utf8(flux.output().unwrap().stdout).unwrap();
    // Without GitHub, that program is older than the controllers, and its schema lacks their fields.
    let schema = schemas().join("crd-manifests/kustomize.toolkit.fluxcd.io/kustomizations.yaml");
    let schema = fs::read_to_string(schema).unwrap();
    let is_schema = |text: &str| text.contains("\n  name: kustomizations.kustomize.toolkit.");
    let documents = file.split("\n---\n");
    let documents = documents.map(|text| if is_schema(text) { &schema } else { text });
    let file = documents.collect::<Vec<_>>().join("\n---\n").into_bytes();
    let sha256 = hex::encode(Sha256::digest(&file));
    let address = test_server::serve(move |_| Response::new(200, file.clone()));
    format!("manifests_url = \"http://{address}/install.yaml\"\nmanifests_sha256 = \"{sha256}\"")
}

/// Returns a Kustomization that follows the branch.
pub(super) fn layer(name: &str) -> String {
    format!(
        "apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {{name: {name}, namespace: flux-system}}
spec:
  path: ./apps/{name}
  sourceRef: {{kind: GitRepository, name: flux-system}}
  interval: 1h
  prune: true
  postBuild: {{substituteFrom: [{{kind: ConfigMap, name: cluster-settings}}]}}
"
    )
}

pub(crate) fn config_map(namespace: &str, name: &str, value: &str) -> String {
    format!(
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: {name}, namespace: {namespace}}}\n\
         data:\n  VALUE: {value}\n"
    )
}
