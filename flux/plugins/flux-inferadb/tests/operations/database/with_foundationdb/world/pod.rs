//! Runs the containers of a manifest with their commands, variables and volumes. The image is this
//! machine's file system.

use std::fs::{self, File};
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::process::{Command, Output, Stdio};
use std::sync::Mutex;

use serde_json::Value;

/// What runs in the pods of a region.
#[derive(Clone)]
pub(super) struct Node {
    pub(super) network: &'static str,
    /// Has `resolv.conf`, and a folder for each volume that the test provides.
    pub(super) folder: PathBuf,
    /// What the pod identity webhook would add, and the settings of the test.
    pub(super) variables: Vec<(&'static str, String)>,
}

pub(crate) struct Pod {
    node: Node,
    pub(crate) folder: PathBuf,
    spec: Value,
    /// Process groups, with the names of their containers. Those of `exec` have none.
    groups: Mutex<Vec<(String, u32)>>,
}

pub(super) fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// Whether process groups have a thread that is not a zombie.
fn has_threads(groups: &[String]) -> bool {
    let threads = Command::new("ps")
        .args(["-eL", "-o", "pgid=,state="])
        .output()
        .unwrap();
    String::from_utf8_lossy(&threads.stdout)
        .lines()
        .filter_map(|line| line.trim().split_once(' '))
        .any(|(group, state)| state != "Z" && groups.iter().any(|it| it == group))
}

impl Pod {
    /// Creates a pod with empty volumes.
    pub(super) fn new(node: &Node, name: &str, spec: Value) -> Self {
        let folder = node.folder.join("pods").join(name);
        let _ = fs::remove_dir_all(&folder);
        fs::create_dir_all(&folder).unwrap();
        Self {
            node: node.clone(),
            folder,
            spec,
            groups: Mutex::default(),
        }
    }

    fn container(&self, name: &str) -> &Value {
        items(&self.spec["containers"])
            .chain(items(&self.spec["initContainers"]))
            .find(|it| it["name"] == name)
            .unwrap()
    }

    /// Returns a container's command without tini, which would leave the process group.
    pub(super) fn entry_point(&self, container: &str) -> Vec<&str> {
        items(&self.container(container)["command"])
            .map(text)
            .skip_while(|word| ["tini", "-g", "--"].contains(word))
            .collect()
    }

    pub(super) fn command(&self, container: &str, arguments: &[&str]) -> Command {
        let container = self.container(container);
        let mut command = Command::new("nsenter");
        command
            .arg(format!("--net=/run/netns/{}", self.node.network))
            .args(["bwrap", "--dev", "/dev", "--bind", "/proc", "/proc"]);
        let own = ["dev", "etc", "proc", "run", "tmp", "var"];
        let settings = ["alternatives", "ld.so.cache", "passwd", "services", "ssl"]
            .map(|name| PathBuf::from("/etc").join(name));
        let folders = fs::read_dir("/")
            .unwrap()
            .flatten()
            .map(|entry| entry.path())
            .filter(|path| path.is_dir());
        for path in folders
            .filter(|path| !own.iter().any(|name| path.ends_with(name)))
            .chain(settings)
        {
            command.arg("--ro-bind-try").args([&path, &path]);
        }
        for name in ["resolv.conf", "nsswitch.conf", "amazon.crt"] {
            command
                .arg("--ro-bind")
                .arg(self.node.folder.join(name))
                .arg(format!("/etc/{name}"));
        }
        for mount in items(&container["volumeMounts"]) {
            let mut source = self.volume(text(&mount["name"]));
            source.extend(mount["subPath"].as_str());
            command
                .arg(if mount["readOnly"] == true {
                    "--ro-bind"
                } else {
                    "--bind"
                })
                .arg(source)
                .arg(text(&mount["mountPath"]));
        }
        command
            .args(["--remount-ro", "/", "--chdir", "/"])
            .args(arguments)
            .stdin(Stdio::null())
            .process_group(0);
        command
            .env_clear()
            .env("PATH", std::env::var_os("PATH").unwrap())
            .envs(self.node.variables.clone());
        command.envs(
            items(&container["env"])
                .map(|variable| (text(&variable["name"]), text(&variable["value"]))),
        );
        command
    }

    fn volume(&self, name: &str) -> PathBuf {
        let volume = items(&self.spec["volumes"])
            .find(|volume| volume["name"] == name)
            .unwrap();
        let path = match volume["secret"]["secretName"].as_str() {
            Some(secret) => self.node.folder.join("../secrets").join(secret),
            None if name == "agent" => test_support::built("fdb-agent").with_file_name(""),
            None if self.node.folder.join(name).exists() => self.node.folder.join(name),
            None => self.folder.join(name),
        };
        fs::create_dir_all(&path).unwrap();
        path
    }

    pub(crate) fn start(&self, container: &str) {
        let log = File::options()
            .create(true)
            .append(true)
            .open(self.folder.join(format!("{container}.log")))
            .unwrap();
        let mut command = self.command(container, &self.entry_point(container));
        let mut child = command
            .stdout(log.try_clone().unwrap())
            .stderr(log)
            .spawn()
            .unwrap();
        self.groups
            .lock()
            .unwrap()
            .push((container.to_owned(), child.id()));
        std::thread::spawn(move || child.wait());
    }

    /// Kills a server, and starts it again after the backoff of its monitor.
    pub(crate) fn restart(&self, container: &str) {
        self.signal("KILL", None);
        std::thread::sleep(std::time::Duration::from_secs(2));
        self.start(container);
    }

    pub(crate) fn exec(&self, container: &str, arguments: &[&str]) -> Output {
        let child = self
            .command(container, arguments)
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let id = child.id();
        self.groups.lock().unwrap().push((String::new(), id));
        let output = child.wait_with_output().unwrap();
        self.groups
            .lock()
            .unwrap()
            .retain(|(_, other)| *other != id);
        output
    }

    /// Sends a signal to one container, or to all processes. Waits until killed ones have freed
    /// their ports.
    pub(crate) fn signal(&self, signal: &str, container: Option<&str>) {
        let mut killed = Vec::new();
        self.groups.lock().unwrap().retain(|(name, id)| {
            let is_selected = container.is_none_or(|container| container == name);
            if is_selected {
                // The program `kill` takes a small group ID for a signal.
                Command::new("bash")
                    .args(["-c", &format!("kill -s {signal} -- -{id}")])
                    .output()
                    .unwrap();
            }
            let is_killed = is_selected && signal == "KILL";
            killed.extend(is_killed.then(|| id.to_string()));
            !is_killed
        });
        while !killed.is_empty() && has_threads(&killed) {
            std::thread::sleep(std::time::Duration::from_millis(100));
        }
    }

    /// Returns a file of a volume, or a container's log.
    pub(crate) fn read(&self, path: &str) -> String {
        fs::read_to_string(self.folder.join(path))
            .unwrap_or_default()
            .trim()
            .to_owned()
    }
}
