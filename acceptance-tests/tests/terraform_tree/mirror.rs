//! `terraform init` installs the provider from the mirror that `make mirror` builds.

use std::fs;
use std::path::Path;

use acceptance_tests::terraform::workspace::Install;
use acceptance_tests::terraform::{Kind, Tool, Workspace};
use sandbox::cli_config::{VERSION, provider};
use test_support::repository;
use tokio::process::Command;

use crate::page::commands;
use crate::tree::read;

/// Builds the mirror with this provider, and returns the path of the CLI configuration.
async fn build_mirror(directory: &Path, provider: &Path) -> String {
    let script = r#"exports=$(scripts/mirror.sh "$0") && eval "$exports" && printf %s "$TF_CLI_CONFIG_FILE""#;
    let mut shell = Command::new("bash");
    shell
        .args(["-c", script])
        .arg(directory)
        .current_dir(repository());
    let output = shell
        .env("INFERADB_PROVIDER", provider)
        .output()
        .await
        .unwrap();
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    String::from_utf8(output.stdout).unwrap()
}

async fn install_from_mirror(kind: Kind) {
    // The space shows that the printed `export` is quoted.
    let directory = tempfile::Builder::new()
        .prefix("a mirror ")
        .tempdir()
        .unwrap();
    let earlier_build = tempfile::NamedTempFile::new().unwrap();
    let cli_config = build_mirror(directory.path(), earlier_build.path()).await;

    // The configuration only needs our provider. Others would be downloaded.
    let mut workspace =
        Workspace::new(Tool::find(kind).unwrap(), Install::Nothing, Vec::new()).unwrap();
    workspace.set("TF_CLI_CONFIG_FILE", cli_config);
    let versions = repository().join("terraform/environments/dev/versions.tf");
    fs::copy(versions, workspace.path().join("versions.tf")).unwrap();
    workspace
        .write(
            "main.tf",
            "provider \"inferadb\" {\n  environment = \"test\"\n}\n",
        )
        .unwrap();
    workspace.init().await.unwrap().succeeds();

    // The lock file has the checksum of the earlier build. The README has the remedy.
    build_mirror(directory.path(), &provider().unwrap()).await;
    fs::remove_dir_all(workspace.path().join(".terraform")).unwrap();
    let refused = workspace.init().await.unwrap();
    assert!(
        refused.code == Some(1) && refused.stderr.contains("checksums"),
        "{}",
        refused.report()
    );
    let documented = commands(&read("terraform/README.md"));
    let lock = documented
        .iter()
        .find(|command| command.starts_with("terraform providers lock "))
        .expect("the README has no remedy");
    let mirror = directory.path().to_str().unwrap();
    let arguments: Vec<String> = lock
        .split(' ')
        .skip(1)
        .map(|word| word.replace("../../../.build/mirror", mirror))
        .collect();
    workspace
        .run(&arguments.iter().map(String::as_str).collect::<Vec<_>>())
        .await
        .unwrap()
        .succeeds();

    let initialized = workspace.init().await.unwrap();
    assert_eq!(
        initialized.code,
        Some(0),
        "{}{}",
        initialized.stdout,
        initialized.stderr
    );
    assert!(
        initialized
            .stdout
            .contains(&format!("inferadb/inferadb v{VERSION}")),
        "{}",
        initialized.stdout
    );
    let validated = workspace.run(&["validate", "-no-color"]).await.unwrap();
    assert_eq!(
        validated.code,
        Some(0),
        "{}{}",
        validated.stdout,
        validated.stderr
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform"]
async fn terraform() {
    install_from_mirror(Kind::Terraform).await;
}

#[test]
fn git_does_not_ignore_lock_files() {
    let mut git = std::process::Command::new("git");
    git.args([
        "-c",
        "core.excludesFile=/dev/null",
        "check-ignore",
        "--no-index",
        "terraform/accounts/staging/.terraform.lock.hcl",
    ]);
    assert_eq!(
        git.current_dir(repository()).status().unwrap().code(),
        Some(1)
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs tofu"]
async fn opentofu() {
    install_from_mirror(Kind::OpenTofu).await;
}
