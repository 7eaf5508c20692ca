//! The committed clusters are on AWS and Docker. This module moves some to the other clouds, in a
//! copy of the repository.

use std::fs;
use std::path::Path;
use std::process::Command;

use tempfile::TempDir;

use crate::folders::files_below;
use crate::repository;

/// A cluster that is on another cloud in the copy.
pub struct Moved {
    /// Its folder in `flux/clusters`.
    pub cluster: &'static str,
    /// Its environment.
    pub environment: &'static str,
    /// Its `PROVIDER_TYPE`.
    pub cloud: &'static str,
    /// What else `flux inferadb init` changes. A test compares them.
    settings: &'static [(&'static str, &'static str)],
}

/// A standby on Google Cloud, and active regions of both sizes on DigitalOcean.
pub const MOVED: [Moved; 3] = [
    Moved {
        cluster: "prod-sfo1",
        environment: "production",
        cloud: "gcp",
        settings: &[
            ("PROVIDER_REGION", "us-west1"),
            (
                "AUTOSCALING_GROUPS",
                r#"[{"maxSize":3,"minSize":1,"name":"production-sfo1-prod-sfo1-stateless--"}]"#,
            ),
        ],
    },
    Moved {
        cluster: "staging-nyc1",
        environment: "staging",
        cloud: "digitalocean",
        settings: &[("PROVIDER_REGION", "nyc1")],
    },
    Moved {
        cluster: "prod-nyc1",
        environment: "production",
        cloud: "digitalocean",
        settings: &[
            ("PROVIDER_REGION", "nyc1"),
            ("FDB_REDUNDANCY_MODE", "triple"),
        ],
    },
];

/// Returns the names of the [`MOVED`] clusters.
pub fn clusters() -> [&'static str; 3] {
    MOVED.map(|moved| moved.cluster)
}

/// Returns a Git working tree with the [`MOVED`] clusters, and without the environments' files.
pub fn copy() -> TempDir {
    let copy = tempfile::tempdir().unwrap();
    let paths = ".flux-inferadb.yaml .sourceignore flux :!flux/plugins";
    let files = git(
        repository(),
        &format!("ls-files -z --cached --others --exclude-standard -- {paths}"),
    );
    for file in files
        .split('\0')
        .filter(|file| repository().join(file).is_file())
    {
        let target = copy.path().join(file);
        fs::create_dir_all(target.parent().unwrap()).unwrap();
        let text = fs::read_to_string(repository().join(file)).unwrap();
        // With its header, `validate` would look for the file that it was generated from.
        let generated = text
            .split_once("\n\n")
            .filter(|_| file.starts_with("flux/clusters/"));
        fs::write(target, generated.map_or(text.as_str(), |(_, body)| body)).unwrap();
    }
    git(copy.path(), "init --quiet");
    for Moved {
        cluster,
        cloud,
        settings,
        ..
    } in MOVED
    {
        for (key, value) in settings.iter().copied().chain([("PROVIDER_TYPE", cloud)]) {
            let file = copy
                .path()
                .join(format!("flux/clusters/{cluster}/cluster-settings.yaml"));
            set(
                &file,
                &format!(" {key}: "),
                &serde_json::Value::from(value).to_string(),
            );
        }
        move_components(
            &copy.path().join(format!("flux/clusters/{cluster}")),
            cloud,
            settings,
        );
    }
    copy
}

/// Lists the folders of the cloud and of its redundancy mode in each layer, in place of AWS'.
fn move_components(folder: &Path, cloud: &str, settings: &[(&str, &str)]) {
    let base = format!("    - ../../../clouds/{cloud}/controllers\n");
    let monitoring = format!("clouds/{cloud}/with-monitoring/controllers");
    let mode = settings.iter().find(|it| it.0 == "FDB_REDUNDANCY_MODE");
    for file in files_below(folder) {
        let text = fs::read_to_string(&file).unwrap();
        let mut text = text.replace("/clouds/aws/", &format!("/clouds/{cloud}/"));
        if repository().join("flux").join(&monitoring).exists() {
            text = text.replace(&base, &format!("    - ../../../{monitoring}\n{base}"));
        }
        if let Some((_, mode)) = mode {
            text = text.replace("/modes/three_data_hall", &format!("/modes/{mode}"));
        }
        fs::write(file, text).unwrap();
    }
}

/// Replaces the rest of the line after `start`.
fn set(file: &Path, start: &str, value: &str) {
    let text = fs::read_to_string(file).unwrap();
    let (before, rest) = text
        .split_once(start)
        .unwrap_or_else(|| panic!("{} has no `{start}`", file.display()));
    fs::write(
        file,
        format!(
            "{before}{start}{value}\n{}",
            rest.split_once('\n').unwrap().1
        ),
    )
    .unwrap();
}

fn git(folder: &Path, arguments: &str) -> String {
    let output = Command::new("git")
        .current_dir(folder)
        .args(arguments.split(' '))
        .output()
        .unwrap();
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    String::from_utf8(output.stdout).unwrap()
}
