//! Starts a real Kubernetes API server with etcd, for tests. It has the settings of Talos, but no
//! controllers and no nodes.

mod kubectl;

use std::fs;
use std::hash::{BuildHasher as _, RandomState};
use std::net::TcpListener;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use tempfile::TempDir;

pub use self::kubectl::Kubectl;
use crate::folders::entries;
use crate::process::Process;
use crate::program;

/// Names of the log files.
const LOG: &str = "log";

/// A running API server on 127.0.0.1. It stops when this is dropped, or when the test process ends.
pub struct ApiServer {
    port: u16,
    // In the order in which they stop. The folder must be deleted last.
    processes: Vec<Process>,
    folder: TempDir,
}

impl ApiServer {
    /// Starts the server with additional options for `kube-apiserver`, and waits until it has a
    /// certificate. The folder can contain files for these options, and the data of an earlier etcd
    /// in `etcd`.
    pub fn start(folder: TempDir, options: &[(&str, &str)]) -> Self {
        let path = |name: &str| folder.path().join(name);
        let [store, peers, port] = free_ports();
        let store = format!("http://127.0.0.1:{store}");
        let peers = format!("http://127.0.0.1:{peers}");
        let mut etcd = Command::new(program("etcd"));
        etcd.arg("--data-dir")
            .arg(path("etcd"))
            .args(["--unsafe-no-fsync", "--log-level", "warn"]);
        etcd.args([
            "--listen-client-urls",
            &store,
            "--advertise-client-urls",
            &store,
        ]);
        etcd.args([
            "--listen-peer-urls",
            &peers,
            "--initial-advertise-peer-urls",
            &peers,
        ]);
        etcd.args(["--initial-cluster", &format!("default={peers}")]);

        let mut command = Command::new(program("kube-apiserver"));
        // By default, it spends a third of its time collecting garbage while it loads definitions.
        command.envs([("GOGC", "400"), ("GOMEMLIMIT", "2GiB")]);
        let mut set = |option: &str, value: &str| {
            command.arg(format!("--{option}={value}"));
        };
        let certificates = path("certificates").display().to_string();
        let key = format!("{certificates}/apiserver.key");
        set("etcd-servers", &store);
        set("bind-address", "127.0.0.1");
        set("secure-port", &port.to_string());
        // The server creates its certificate there. The key is also used for service accounts.
        set("cert-dir", &certificates);
        set("service-account-key-file", &key);
        set("service-account-signing-key-file", &key);
        set("service-account-issuer", "https://127.0.0.1");
        set("service-cluster-ip-range", "10.96.0.0/12");
        // The server has no address that pods could reach.
        set("endpoint-reconciler-type", "none");
        // The following settings are those of Talos.
        set("enable-admission-plugins", "NodeRestriction");
        set("allow-privileged", "true");
        let lacks = |name: &str| options.iter().all(|(option, _)| *option != name);
        if lacks("authorization-config") {
            set("authorization-mode", "Node,RBAC");
        }
        if lacks("authentication-config") {
            set("anonymous-auth", "false");
        }
        for (option, value) in options {
            set(option, value);
        }
        let mut server = Self {
            port,
            processes: Vec::new(),
            folder,
        };
        server.run(&etcd, "etcd");
        server.run(&command, "kube-apiserver");
        // The key is written after the certificate.
        server.wait("has a certificate", |_| {
            if Path::new(&key).exists() {
                Ok(())
            } else {
                Err(format!("missing {key}"))
            }
        });
        server
    }

    /// Returns the URL of the API.
    pub fn url(&self) -> String {
        format!("https://127.0.0.1:{}", self.port)
    }

    /// Returns the folder with the files of the server.
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// Returns the certificate of the server, and that of the CA which has signed it, as PEM.
    pub fn certificates(&self) -> String {
        fs::read_to_string(self.folder().join("certificates/apiserver.crt")).unwrap()
    }

    /// Returns kubectl for this server. `credentials` are options, such as `--token=TOKEN`.
    pub fn kubectl(&self, credentials: impl IntoIterator<Item = String>) -> Kubectl {
        let folder = self.folder().display();
        let mut options = vec![
            format!("--server={}", self.url()),
            format!("--certificate-authority={folder}/certificates/apiserver.crt"),
            format!("--cache-dir={folder}/cache"),
        ];
        options.extend(credentials);
        Kubectl { options }
    }

    /// Runs another program, which stops before the server.
    pub fn run(&mut self, program: &Command, name: &str) {
        let process = Process::spawn(program, &self.folder().join(name).with_extension(LOG));
        self.processes.insert(0, process);
    }

    /// Waits until a check succeeds. Panics if a process exits.
    pub fn wait(&mut self, what: &str, check: impl Fn(&Self) -> Result<(), String>) {
        wait_until(&format!("the API server {what}"), || {
            let Err(error) = check(self) else {
                return Ok(());
            };
            let exited = self.processes.iter_mut().any(Process::has_exited);
            let logs = self.logs();
            assert!(
                !exited,
                "a process exited before the API server {what}: {error}{logs}"
            );
            Err(format!("{error}{logs}"))
        });
    }

    /// Stops the server, and returns the folder with its data.
    pub fn stop(self) -> TempDir {
        self.folder
    }

    /// Returns the ends of all logs.
    fn logs(&self) -> String {
        let files = entries(self.folder()).into_iter();
        let logs = files.filter(|file| file.extension().is_some_and(|extension| extension == LOG));
        logs.map(|log| {
            format!(
                "\n{}:\n{}",
                log.display(),
                tail(&fs::read_to_string(&log).unwrap_or_default())
            )
        })
        .collect()
    }
}

/// Repeats a check until it succeeds. `what` describes the result in the error message.
pub fn wait_until(what: &str, mut check: impl FnMut() -> Result<(), String>) {
    let deadline = Instant::now() + Duration::from_mins(2);
    while let Err(error) = check() {
        assert!(
            Instant::now() < deadline,
            "timed out waiting until {what}: {error}"
        );
        std::thread::sleep(Duration::from_millis(50));
    }
}

/// Returns unused ports. Keeps all of them open until the end, so that they are different.
///
/// They are below the ephemeral range. In that range, the kernel can give a port to any other
/// test's connection before the server listens on it.
fn free_ports<const N: usize>() -> [u16; N] {
    let listen = |attempt: u8| {
        let offset = u16::try_from(RandomState::new().hash_one(attempt) % 15_000).unwrap();
        TcpListener::bind(("127.0.0.1", 15_000 + offset)).ok()
    };
    [(); N]
        .map(|()| (0..u8::MAX).find_map(listen).unwrap())
        .map(|listener| listener.local_addr().unwrap().port())
}

fn tail(text: &str) -> String {
    let lines: Vec<&str> = text.lines().collect();
    lines[lines.len().saturating_sub(20)..].join("\n")
}
