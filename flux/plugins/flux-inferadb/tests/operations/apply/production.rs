//! A user's repository with production in two regions, and two installed releases. Git is real.
//! Terraform and the clusters follow files in `home`.

use std::fs;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::SystemTime;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use inferadb_agent_protocol::HealthReport;
use serde_json::{Value, json};
use stand_in::{Fault, Services};
use test_server::{Request, Response, TlsServer};
use test_support::{program, repository};

use crate::fake_api::{self, FakeApi, Refusal};
use crate::workspace::{ACCEPT_BUGS, PUBLIC_NAME, Run, TERRAFORM, Workspace, agent_repository};

const AWS: [&str; 2] = [
    "--region us-east-1 --email a@example.com",
    "--region us-west-2",
];
pub(super) const WITHOUT_INFERADB: &str = "--components monitoring --admin-cidrs 203.0.113.7/32";
/// What a home on DigitalOcean needs.
const CREDENTIALS: [&str; 3] = [
    "SPACES_ACCESS_KEY_ID",
    "SPACES_SECRET_ACCESS_KEY",
    "INFERADB_SECRET_DNS_TOKEN",
];

/// Commits the product twice, and installs each commit.
const INSTALL: &str = r#"
mkdir home/product.git && cd home/product.git && git init -q
tar -C "$SOURCE" --exclude flux/plugins -c .sourceignore flux terraform/prices.yaml | tar -x
git config uploadpack.allowAnySHA1InWant true
git config --global url.git.example:product.insteadOf https://git.example/product
git config --global ssh.variant simple
for name in first second; do
  [ $name = first ] || eval "$CHANGE"
  git add --all && git commit -q --allow-empty -m $name
  commit=$(git rev-parse HEAD)
  folder=~/.local/share/inferadb/releases/$commit
  mkdir -p $folder && ln -s $folder ~/$name
  ln "$PLUGIN" $folder 2>/dev/null || cp "$PLUGIN" $folder
  printf '{"version": "%s", "git": "https://git.example/product.git", "commit": "%s"}' $VERSION $commit >$folder/release.json
  echo $commit
done
"#;

pub(super) struct Production {
    pub(super) workspace: Workspace,
    /// It runs the first one.
    pub(super) releases: Vec<String>,
    pub(super) services: Arc<Services>,
    /// Where the public names lead.
    pub(super) port: u16,
}

impl Production {
    pub(super) fn new() -> Self {
        Self::with_second_release("")
    }

    /// `change` is a shell command that edits the second release. It has no single quotes.
    pub(super) fn with_second_release(change: &str) -> Self {
        let values = "--image-repository ghcr.io/example --require-signatures=false";
        Self::install(change).init(
            AWS,
            &format!("{values} {ACCEPT_BUGS} {}", agent_repository()),
        )
    }

    /// Returns a production without InferaDB, whose apps are in `nyc1`, at `NAME.example.com`.
    pub(super) fn with_apps(apps: &[&str]) -> Self {
        let option = |app| {
            format!("--set apps.{app}.hosts=[{app}.example.com] --set apps.{app}.regions=[nyc1]")
        };
        let options: Vec<String> = apps.iter().map(option).collect();
        Self::install("").init(AWS, &format!("{WITHOUT_INFERADB} {}", options.join(" ")))
    }

    /// Returns a repository without an environment.
    pub(super) fn install(change: &str) -> Self {
        let workspace = Workspace::with_remote();
        workspace.install("terraform", TERRAFORM);
        // The plugin downloads no release from a folder.
        workspace.install("ssh", "#!/bin/sh\nexec git upload-pack ~/product.git");
        let releases = workspace.shell(&format!(
            "CHANGE='{change}' SOURCE='{}' PLUGIN='{}' VERSION={}{INSTALL}",
            repository().display(),
            env!("CARGO_BIN_EXE_flux-inferadb"),
            env!("CARGO_PKG_VERSION")
        ));
        let services = Arc::new(Services::start(PUBLIC_NAME, "nyc1"));
        workspace.write("home/ca.crt", services.ca_certificate());
        for region in ["nyc1", "sfo1"] {
            let url = fake_api::serve(Arc::new(Api {
                files: workspace.path("home").join(region),
                services: Arc::clone(&services),
            }));
            workspace.add_credentials(&format!("prod-{region}"), &url, "");
        }
        Self {
            workspace,
            releases: releases.lines().map(str::to_owned).collect(),
            port: services.port(),
            services,
        }
    }

    /// Adds the environment, with the options of each region.
    pub(super) fn init(self, [first, second]: [&str; 2], options: &str) -> Self {
        let values = "--domain example.com --allowed-client-cidrs 203.0.113.7/32 \
                      --set accepted_risks=[pages-nobody]";
        self.run(&format!("init production {first} {values} {options}"))
            .exits(0);
        self.run(&format!("init production {second}")).exits(0);
        self.push();
        self.workspace
            .shell("git rev-parse HEAD | tee home/nyc1.revision >home/sfo1.revision");
        self
    }

    /// Lets the names below `example.com` lead to a gateway that answers each path with a status.
    pub(super) fn start_gateway(
        &mut self,
        status: impl Fn(&str) -> u16 + Send + Sync + 'static,
    ) -> TlsServer {
        let answer = move |request: &Request| Response::empty(status(&request.path));
        let gateway = TlsServer::start("*.example.com", answer);
        self.port = gateway.address.port();
        self.workspace.write("home/ca.crt", &gateway.ca_certificate);
        gateway
    }

    pub(super) fn push(&self) {
        self.workspace
            .shell("git add --all && git commit -qm Change && git push -q origin main");
    }

    pub(super) fn run(&self, arguments: &str) -> Run {
        let plugin = self.workspace.path("home/first/flux-inferadb");
        Run::of(
            self.workspace
                .command_of(&plugin, arguments)
                .envs(CREDENTIALS.map(|name| (name, "planted-credential")))
                .env("KUSTOMIZE", program("kustomize")),
        )
    }

    /// Runs an apply whose checks must fail, and so waits only briefly.
    pub(super) fn apply_in_vain(&self) -> Run {
        self.apply("--yes --timeout 10s").exits(1)
    }

    pub(super) fn apply(&self, options: &str) -> Run {
        let port = self.port;
        self.run(&format!(
            "apply production --connect-to 127.0.0.1:{port} --ca-file home/ca.crt {options}"
        ))
    }

    /// Lets Terraform plan an action on the cluster of each region.
    pub(super) fn change(&self, action: &str, count: u32) {
        let change =
            json!({ "actions": [action], "before": { "count": 1 }, "after": { "count": count } });
        let cluster = json!({ "address": "cluster", "type": "inferadb_cluster", "change": change });
        for region in ["nyc1", "sfo1"] {
            let plan = json!({ "resource_changes": [cluster] }).to_string();
            self.workspace.write(&format!("home/{region}.plan"), &plan);
        }
    }

    /// Returns the regions that Terraform has changed, in order.
    pub(super) fn applied(&self) -> String {
        self.workspace
            .read("home/applied")
            .trim()
            .replace('\n', " ")
    }
}

/// An API with one node, the database's health, the settings in `REGION.settings`, a Deployment with the
/// image in `REGION.image`, FoundationDB in the version of `REGION.fdb`, a client with `REGION.libraries`,
/// and a place for the baseline and the store's key. `REGION.database` replaces the FoundationDBCluster,
/// `REGION.sample` adds metrics, `REGION.hold` is the database's hold, and `REGION.no-pods` stops it.
/// `REGION.readyz` has the checks that fail, and files such as `REGION.nodes` replace those lists.
struct Api {
    /// The path of the region's files, without an extension.
    files: PathBuf,
    services: Arc<Services>,
}

impl Api {
    fn file(&self, extension: &str) -> PathBuf {
        self.files.with_extension(extension)
    }

    /// The agent of `nyc1` has no command `health` yet.
    fn has_old_agent(&self) -> bool {
        self.files.ends_with("nyc1")
    }

    fn metrics(&self) -> String {
        let copies = u8::from(!self.file("outdated").exists());
        let now = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs();
        let more = fs::read_to_string(self.file("sample"));
        let more = more.map(|it| format!("fdb_status_timestamp_seconds={now} {}", it.trim()));
        format!(
            "fdb_status_timestamp_seconds=1 fdb_dr_complete_copy={copies} {}",
            more.unwrap_or_default()
        )
    }
}

impl FakeApi for Api {
    fn admit(&self, _token: &str) -> Result<(), Refusal> {
        if self.file("refuses-tokens").exists() {
            self.services.inject(Fault::WrongAudience);
        }
        if self.file("down").exists() {
            return Err(Refusal::Unreachable);
        }
        Ok(())
    }

    fn request(&self, method: &str, path: &str, body: &Value) -> Option<Value> {
        let read = |name| serde_json::from_slice(&fs::read(self.file(name)).ok()?).ok();
        match (method, path.rsplit('/').next()?) {
            ("GET", "cluster-state") => read("settings"),
            ("GET", "fdb-holder") => read("hold"),
            ("GET", "inferadb-apply") => read("baseline"),
            ("PATCH", "inferadb-apply") => {
                fs::write(self.file("baseline"), body.to_string()).unwrap();
                read("baseline")
            }
            ("PATCH", "secret-store-key") => {
                let key = STANDARD.decode(body["data"]["age.agekey"].as_str()?).ok()?;
                fs::write(self.file("key"), key).unwrap();
                Some(body.clone())
            }
            ("DELETE", "inferadb-apply") => {
                fs::remove_file(self.file("baseline")).ok()?;
                Some(json!({}))
            }
            _ => None,
        }
    }

    fn items(&self, path: &str, selector: Option<&str>) -> Option<Vec<Value>> {
        let resource = path.rsplit('/').next()?;
        if selector.is_none()
            && let Ok(list) = fs::read(self.file(resource))
        {
            return serde_json::from_slice(&list).ok();
        }
        let (name, status) = match resource {
            "nodes" => {
                let is_broken = self.file("broken").exists();
                let status = if is_broken { "False" } else { "True" };
                let condition = json!({ "type": "Ready", "status": status });
                ("general-0", json!({ "conditions": [condition] }))
            }
            "deployments" => {
                let image = fs::read_to_string(self.file("image")).ok()?;
                let pod = json!({ "spec": { "containers": [{ "image": image }] } });
                let spec = json!({ "replicas": 0, "template": pod });
                return Some(vec![
                    json!({ "metadata": { "name": "primary" }, "spec": spec }),
                ]);
            }
            "foundationdbclusters" => {
                if let Ok(object) = fs::read(self.file("database")) {
                    return Some(vec![serde_json::from_slice(&object).ok()?]);
                }
                let version = fs::read_to_string(self.file("fdb")).ok()?;
                ("inferadb-fdb", json!({ "runningVersion": version }))
            }
            "pods" if selector.is_some_and(|it| it.contains("fdb-cluster-name")) => return None,
            "pods" if self.file("no-pods").exists() => return None,
            "pods" => {
                let libraries = fs::read_to_string(self.file("libraries")).unwrap_or_default();
                let copy = |version| json!({ "name": format!("fdb-library-{version}") });
                let copies: Vec<Value> = libraries.split_whitespace().map(copy).collect();
                let container =
                    json!({ "name": "foundationdb", "ready": true, "state": { "running": {} } });
                return Some(vec![json!({
                    "metadata": { "name": "fdb-status" },
                    "spec": { "initContainers": copies },
                    "status": { "phase": "Running", "containerStatuses": [container] },
                })]);
            }
            _ => return None,
        };
        let item = json!({ "metadata": { "name": name }, "status": status });
        Some(vec![item])
    }

    fn failing_checks(&self) -> Option<String> {
        fs::read_to_string(self.file("readyz")).ok()
    }

    fn exec(&self, _pod: &str, _container: &str, command: &[String]) -> Value {
        assert_eq!(command.last().unwrap(), "health");
        let report = json!(HealthReport::from_metrics(&self.metrics())).to_string();
        let code = if self.has_old_agent() { 2 } else { 0 };
        json!({ "code": code, "stdout": report, "stderr": "" })
    }

    fn log(&self) -> Option<String> {
        self.has_old_agent().then(|| self.metrics())
    }
}
