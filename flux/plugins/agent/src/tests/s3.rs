//! Servers with S3's interface, and pods that use them.

use std::fs;
use std::net::{SocketAddr, TcpListener};
use std::process::{Child, Command, Stdio};
use std::time::SystemTime;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use md5::{Digest as _, Md5};
use tempfile::TempDir;
use test_support::program;

use super::played::{Pod, Program};

/// A pod of the backup agents in nyc1, whose bucket is `main`.
pub(super) struct BackupPod {
    pub(super) pod: Pod,
    pub(super) folder: TempDir,
    server: SocketAddr,
}

impl BackupPod {
    pub(super) fn new(server: SocketAddr) -> Self {
        let this = Self {
            pod: Pod::new("", ""),
            folder: TempDir::new().unwrap(),
            server,
        };
        let accounts = r#"{"accounts": {"@127.0.0.1": {"api_key": "key", "secret": "secret"}}}"#;
        this.mount("FDB_BLOB_CREDENTIALS", accounts);
        this.mount("MASTER_KEY_FINGERPRINT_FILE", &"1".repeat(64));
        this.pod
            .machine
            .set("FDB_BACKUP_URL", this.url("main", "nyc1"));
        this.pod.machine.set("NEEDS_MASTER_KEY", "true");
        this.refuse("nothing");
        this
    }

    /// Writes a file, and sets a variable to its path.
    pub(super) fn mount(&self, variable: &str, content: &str) {
        let path = self.folder.path().join(variable);
        fs::write(&path, content).unwrap();
        self.pod.machine.set(variable, path.to_str().unwrap());
    }

    pub(super) fn url(&self, bucket: &str, name: &str) -> String {
        let server = self.server;
        format!("blobstore://@{server}/{name}?bucket={bucket}&region=us-east-1&secure_connection=0")
    }

    /// FoundationDB's programs accept every backup, except the one with this name.
    pub(super) fn refuse(&self, program: &'static str) {
        self.pod.machine.play(move |command| {
            let description = include_str!("recordings/describe.json");
            match program {
                _ if command.starts_with(program) => Program::Exits(1),
                "encryption" => Program::Prints(description.replace("tion\":false", "tion\":true")),
                _ => Program::Prints(description.to_owned()),
            }
        });
    }
}

/// A real server with versions and Object Lock.
pub(super) struct Server {
    process: Child,
    address: SocketAddr,
    folder: TempDir,
}

impl Server {
    /// Starts with the empty buckets `main` and `main-replica`.
    pub(super) fn start() -> (Self, BackupPod) {
        let folder = TempDir::new().unwrap();
        let [objects, versions] = ["objects", "versions"].map(|name| folder.path().join(name));
        fs::create_dir(&objects).unwrap();
        fs::create_dir(&versions).unwrap();
        let address = TcpListener::bind("127.0.0.1:0")
            .unwrap()
            .local_addr()
            .unwrap();
        let process = Command::new(program("versitygw"))
            .args([
                "--access",
                "key",
                "--secret",
                "secret",
                "--port",
                &address.to_string(),
            ])
            .args(["posix", "--versioning-dir"])
            .args([versions, objects])
            .stdout(Stdio::null())
            .spawn()
            .unwrap();
        let server = Self {
            process,
            address,
            folder,
        };
        for bucket in ["main", "main-replica"] {
            let options =
                "header x-amz-bucket-object-lock-enabled:true\nretry 10\nretry-connrefused";
            server.send(&[("PUT", bucket.to_owned(), options.to_owned())]);
        }
        let pod = BackupPod::new(address);
        pod.pod.machine.state().now = SystemTime::UNIX_EPOCH.elapsed().unwrap();
        (server, pod)
    }

    /// Takes the method, the path and further options of each request. Another client than the
    /// agent's writes the objects, as in a cluster.
    fn send(&self, requests: &[(&str, String, String)]) {
        let requests = requests.iter().map(|(method, path, options)| {
            let url = format!("http://{}/{}", self.address, path.replace(',', "%2C"));
            format!(
                "url {url}\nrequest {method}\n{options}\nfail\nnoproxy *\nuser key:secret\n\
                 aws-sigv4 aws:amz:us-east-1:s3\nheader x-amz-content-sha256:UNSIGNED-PAYLOAD\n"
            )
        });
        let config = self.folder.path().join("requests");
        fs::write(&config, requests.collect::<Vec<_>>().join("next\n")).unwrap();
        let mut curl = Command::new("curl");
        curl.args(["--silent", "--show-error", "--fail-early", "--config"])
            .arg(config);
        let output = curl.output().unwrap();
        assert!(
            output.status.success(),
            "{}",
            String::from_utf8_lossy(&output.stderr)
        );
    }

    /// Writes objects by their paths, which begin with the bucket.
    pub(super) fn put(&self, objects: impl IntoIterator<Item = (String, Vec<u8>)>) {
        let requests = objects
            .into_iter()
            .enumerate()
            .map(|(number, (path, content))| {
                let file = self.folder.path().join(number.to_string());
                let md5 = STANDARD.encode(Md5::digest(&content));
                fs::write(&file, content).unwrap();
                (
                    "PUT",
                    path,
                    format!("upload-file {}\nheader content-md5:{md5}", file.display()),
                )
            });
        self.send(&requests.collect::<Vec<_>>());
    }

    pub(super) fn overwrite(&self, path: String) {
        self.put([(path, b"other".to_vec())]);
    }

    pub(super) fn hide(&self, path: String) {
        self.send(&[("DELETE", path, String::new())]);
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
