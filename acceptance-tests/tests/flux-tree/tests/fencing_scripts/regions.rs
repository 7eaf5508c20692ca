//! Folders with the database and the volumes of each region.

use std::fs;
use std::process::Command;

use tempfile::TempDir;
use test_support::repository;

pub(super) struct Regions(TempDir);

/// Replaces `A.` and `B.` with two identities.
pub(super) fn expand(text: &str) -> String {
    text.replace("A.", "00000000000000aa.")
        .replace("B.", "00000000000000bb.")
}

fn key(name: &str) -> String {
    match name {
        "lock" => r"\xff/dbLocked".to_owned(),
        "recovery" => r"\xff/globals/lastEpochEnd".to_owned(),
        "replication_id" => r"\xff\x02/db-backup-agent/\x01tagname\x00\x01default\x00".to_owned(),
        "copy" => r"\xff\x02/sharedLogRangesConfig/backupLatestVersions/log\x07id".to_owned(),
        "stamp" | "secret" | "heartbeat" | "version" | "echo-sfo1" => {
            format!("inferadb-deploy/{name}")
        }
        "customer" | "user" => name.to_owned(),
        _ => format!(r"\xff\x02/inferadb/{name}"),
    }
}

impl Regions {
    /// Creates databases with keys such as `stamp=A.1.nyc1 lock=1`. They have the same secret.
    pub(super) fn new(nyc1: &str, sfo1: &str) -> Self {
        let regions = Self(TempDir::new().unwrap());
        for (name, keys) in [("nyc1", nyc1), ("sfo1", sfo1)] {
            let folder = regions.0.path().join(name);
            fs::create_dir_all(folder.join("epochs")).unwrap();
            fs::write(folder.join("local.cluster"), folder.to_str().unwrap()).unwrap();
            regions.add(
                &format!("{name}/keys"),
                &format!("region={name} secret=hidden {keys}"),
            );
        }
        regions
    }

    /// Appends keys to a file. The last value of a key counts.
    pub(super) fn add(&self, file: &str, keys: &str) {
        let pairs = keys
            .split_whitespace()
            .map(|pair| pair.split_once('=').unwrap());
        let lines: String = pairs
            .map(|(name, value)| format!("\n{} {}", key(name), expand(value)))
            .collect();
        fs::write(self.0.path().join(file), self.read(file) + &lines).unwrap();
    }

    pub(super) fn read(&self, file: &str) -> String {
        fs::read_to_string(self.0.path().join(file))
            .unwrap_or_default()
            .trim()
            .to_owned()
    }

    pub(super) fn get(&self, region: &str, name: &str) -> Option<String> {
        let keys = self.read(&format!("{region}/keys"));
        let start = format!("{} ", key(name));
        keys.lines()
            .rev()
            .find_map(|line| line.strip_prefix(&start))
            .map(str::to_owned)
    }

    pub(super) fn is_locked(&self, region: &str) -> bool {
        self.get(region, "lock").is_some()
    }

    /// Runs code with the functions of `regions.sh`, and returns its output.
    #[track_caller]
    pub(super) fn run(&self, code: &str) -> String {
        let output = Command::new("bash")
            .arg("-c")
            .arg(format!(
                r#"PATH=$own/bin:$PATH; source "$own/regions.sh"; {}"#,
                expand(code)
            ))
            .current_dir(&self.0)
            .env(
                "own",
                repository().join("acceptance-tests/tests/flux-tree/tests/fencing_scripts"),
            )
            .env("scripts", repository().join("flux/database/scripts"))
            .output()
            .unwrap();
        let [stdout, stderr] =
            [&output.stdout, &output.stderr].map(|it| String::from_utf8_lossy(it));
        assert!(output.status.success(), "{code}\n{stdout}{stderr}");
        assert!(
            !stdout.contains("hidden") && !stderr.contains("hidden"),
            "the secret is shown"
        );
        stdout.trim().to_owned()
    }
}
