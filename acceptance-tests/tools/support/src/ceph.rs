//! Ceph's S3 gateway on loopback, with its objects in memory. DigitalOcean's Spaces runs on Ceph.

use std::fs;
use std::net::{TcpListener, TcpStream};
use std::process::Command;
use std::time::{Duration, Instant};

use tempfile::TempDir;

use crate::process::Process;

/// The ID of the only user's access key.
pub const KEY_ID: &str = "ceph-key";
/// Its secret.
pub const SECRET: &str = "ceph-secret";

const ID: &str = "6a9c1c5e-3d0b-4f55-9f0e-5b1f2f3c4d5e";
const START_TIMEOUT: Duration = Duration::from_mins(5);

/// A monitor, one OSD and a gateway. Dropping it stops them.
pub struct Ceph {
    /// The URL of the gateway.
    pub url: String,
    daemons: Vec<Process>,
    folder: TempDir,
}

impl Ceph {
    /// Returns once the gateway accepts connections.
    pub fn start() -> Self {
        let listeners = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
        let [monitor, gateway] = listeners.map(|it| it.local_addr().unwrap());
        let mut ceph = Self {
            url: format!("http://{gateway}"),
            daemons: Vec::new(),
            folder: tempfile::tempdir().unwrap(),
        };
        let folder = ceph.folder.path().display().to_string();
        let config = include_str!("ceph.conf")
            .replace("ID", ID)
            .replace("MONITOR", &monitor.to_string())
            .replace("GATEWAY", &gateway.to_string())
            .replace("FOLDER", &folder);
        fs::write(format!("{folder}/ceph.conf"), config).unwrap();
        fs::create_dir(format!("{folder}/osd")).unwrap();

        ceph.run(&format!(
            "monmaptool --create --fsid {ID} --addv a [v2:{monitor}] {folder}/map"
        ));
        ceph.run(&format!("ceph-mon --mkfs -i a --monmap {folder}/map"));
        ceph.spawn(&format!("ceph-mon -d -i a --public-addr v2:{monitor}"));
        ceph.run(&format!("ceph osd create {ID}"));
        ceph.run(&format!("ceph-osd -i 0 --mkfs --osd-uuid {ID}"));
        ceph.spawn("ceph-osd -d -i 0");
        ceph.run(&format!(
            "radosgw-admin user create --uid a --display-name a --access-key {KEY_ID} \
             --secret-key {SECRET}"
        ));
        ceph.spawn("radosgw -d");
        let started = Instant::now();
        while TcpStream::connect(gateway).is_err() {
            let is_starting = !ceph.daemons.iter_mut().any(Process::has_exited);
            let log = fs::read_to_string(format!("{folder}/radosgw.log")).unwrap();
            assert!(is_starting && started.elapsed() < START_TIMEOUT, "{log}");
            std::thread::sleep(Duration::from_millis(100));
        }
        ceph
    }

    fn command(&self, line: &str) -> Command {
        let mut words = line.split(' ');
        let mut command = Command::new(words.next().unwrap());
        let config = self.folder.path().join("ceph.conf");
        command.args(words).env("CEPH_CONF", config);
        command
    }

    fn run(&self, line: &str) {
        let limited = format!("timeout {} {line}", START_TIMEOUT.as_secs());
        let output = self.command(&limited).output().unwrap();
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{line}: {errors}");
    }

    fn spawn(&mut self, line: &str) {
        let command = self.command(line);
        let log = self.folder.path().join(command.get_program());
        let daemon = Process::spawn(&command, &log.with_extension("log"));
        self.daemons.push(daemon);
    }
}
