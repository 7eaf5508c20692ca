//! Measures `validate`, `diff` and `plan --offline` on the first guide's production.

use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use tempfile::TempDir;

use crate::repository::{cpu_time, output, timed};
use crate::{Results, median};

const PLUGIN: &str = env!("CARGO_BIN_EXE_flux-inferadb");
const ROUNDS: usize = 5;
const INIT: &str = "init production --cloud digitalocean --components monitoring --no-lock \
    --set alerts.webhook=true --set release=local --git-url https://git.example.com/deploy.git \
    --digitalocean-team 00000000-4a17-4e24-8b7c-20ca6c9fc25b --admin-cidrs 203.0.113.0/24 \
    --allowed-client-cidrs 203.0.113.0/24 \
    --secret-recipients age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p";
const COMMANDS: [&str; 3] = [
    "validate --skip-rule schema-missing",
    "diff HEAD --skip-rule schema-missing",
    "plan production --offline --base HEAD",
];
/// The gateway serves at most 60 hosts, so the other apps get none.
const MAX_HOSTS: usize = 50;

/// Files that no cluster reads: a title, their number, their size, and their extensions.
const UNRELATED: [(&str, usize, usize, [&str; 3]); 2] = [
    ("300 MB", 15, 20_000_000, ["bin", "json", "yaml"]),
    ("50,000", 50_000, 10, ["go", "json", "yaml"]),
];

pub(crate) fn measure(results: &mut Results) {
    let small = Environment::with_apps(3);
    let large = Environment::with_apps(100);
    let [with_dumps, with_sources] = UNRELATED.map(|(_, count, size, extensions)| {
        Environment::with_apps(3).with_unrelated_files(count, size, &extensions)
    });
    let all = [&small, &large, &with_dumps, &with_sources];
    let mut times = all.map(|_| COMMANDS.map(|_| Vec::new()));
    for _ in 0..ROUNDS {
        for (environment, times) in all.iter().zip(&mut times) {
            for (command, times) in COMMANDS.iter().zip(times) {
                times.push(environment.time(command));
            }
        }
    }
    let times = times.map(|commands| commands.map(|mut times| median(&mut times)));
    for (apps, [validate, diff, plan]) in [3, 100].into_iter().zip(times) {
        println!("\nAn environment with {apps} apps, after a change of one image tag");
        results.time("flux inferadb validate", validate);
        results.time("flux inferadb diff", diff);
        results.compare("flux inferadb plan --offline", plan, "diff", diff, 1.3);
        if apps == 3 {
            results.check(plan.as_secs_f64(), "a second", 1.0);
        }
    }
    for (((title, ..), environment), own) in UNRELATED.iter().zip(&all[2..]).zip(&times[2..]) {
        println!("\nThe environment with 3 apps, and {title} of unrelated files");
        for ((command, time), without) in COMMANDS.iter().zip(own).zip(times[0]) {
            results.compare(command, *time, "the time without them", without, 1.2);
            let ratio = environment.memory(command) / small.memory(command);
            results.check(ratio, "the memory without them", 1.2);
        }
    }
}

/// A repository in `repo`, with the plugin's cache beside it.
struct Environment(TempDir);

impl Environment {
    fn with_apps(count: usize) -> Self {
        let environment = Environment(tempfile::tempdir().unwrap());
        fs::create_dir(environment.0.path().join("repo")).unwrap();
        let script = r#"git init -q && tar -C "$0" -c --exclude flux/plugins \
            --exclude flux/clusters .sourceignore flux terraform/prices.yaml | tar -x"#;
        let mut shell = Command::new("sh");
        shell.args(["-c", script]).arg(test_support::repository());
        output(environment.prepare(&mut shell));
        environment.run(PLUGIN, INIT);
        for number in 1..=count.min(MAX_HOSTS) {
            let options = "--image ghcr.io/acme/app:1.0.0 --port 8080";
            let line = format!("create app app{number} {options} --host app{number}.example.com");
            environment.run(PLUGIN, &line);
        }
        for number in MAX_HOSTS + 1..=count {
            environment.add_app_without_host(&format!("app{number}"));
        }
        environment.commit(".");
        let file = environment.path("apps/production/app1/deployment.yaml");
        let text = fs::read_to_string(&file).unwrap();
        fs::write(file, text.replace("app:1.0.0", "app:1.0.1")).unwrap();
        environment
    }

    fn add_app_without_host(&self, name: &str) {
        let entry = format!("apps.{name}.pod_security=baseline");
        self.run(PLUGIN, &format!("init production --no-lock --set {entry}"));
        let file = |app: &str, file: &str| self.path(&format!("apps/production/{app}/{file}"));
        let deployment = fs::read_to_string(file("app1", "deployment.yaml")).unwrap();
        fs::write(
            file(name, "deployment.yaml"),
            deployment.replace("app1", name),
        )
        .unwrap();
        let list = format!("namespace: {name}\nresources: [deployment.yaml]\n");
        fs::write(file(name, "kustomization.yaml"), list).unwrap();
    }

    fn with_unrelated_files(self, count: usize, size: usize, extensions: &[&str]) -> Self {
        for (number, extension) in (0..count).zip(extensions.iter().cycle()) {
            let folder = self.path(&format!("unrelated/{}", number / 100));
            fs::create_dir_all(&folder).unwrap();
            let content = (number % 100).to_string() + &"x".repeat(size);
            fs::write(folder.join(format!("{number}.{extension}")), content).unwrap();
        }
        self.commit("unrelated");
        self
    }

    fn commit(&self, path: &str) {
        self.run("git", &format!("add {path}"));
        let options = "-c user.name=a -c user.email=a@example.com -c gc.auto=0";
        self.run("git", &format!("{options} commit -qm a --no-gpg-sign"));
    }

    fn path(&self, path: &str) -> PathBuf {
        self.0.path().join("repo").join(path)
    }

    fn run(&self, program: &str, line: &str) {
        output(self.prepare(Command::new(program).args(line.split_whitespace())));
    }

    fn time(&self, line: &str) -> Duration {
        cpu_time(self.prepare(timed(PLUGIN).args(line.split_whitespace())))
    }

    /// Returns the peak memory of the largest process, in KiB. It needs GNU time.
    fn memory(&self, line: &str) -> f64 {
        let file = self.0.path().join("memory");
        let mut time = Command::new("time");
        time.args(["--format=%M", "--output"])
            .arg(&file)
            .arg(PLUGIN);
        output(self.prepare(time.args(line.split_whitespace())));
        fs::read_to_string(file).unwrap().trim().parse().unwrap()
    }

    fn prepare<'c>(&self, command: &'c mut Command) -> &'c mut Command {
        command
            .current_dir(self.path(""))
            .env("KUSTOMIZE", test_support::program("kustomize"))
            .env("FLUX_INFERADB_CACHE", self.0.path().join("cache"))
            .env("XDG_STATE_HOME", self.0.path())
    }
}
