//! The user data of a subnet router, run with fake programs.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use terraform_driver::workspace::Install;
use terraform_driver::{Kind, Tool, Workspace};
use test_support::repository;
use tokio::process::Command;

/// Renders the user data of a new instance.
async fn user_data(gcp: &str) -> String {
    let workspace = Workspace::new(
        Tool::find(Kind::Terraform).unwrap(),
        Install::Nothing,
        Vec::new(),
    )
    .unwrap();
    let template = repository().join("terraform/modules/tailscale-subnet-router/start.sh.tftpl");
    let configuration = format!(
        "output \"user_data\" {{\n  value = templatefile({template:?}, {{ hostname = \"test-a\", oauth_secret = \"test/key\", \
         routes = \"10.10.0.0/16\", tags = \"tag:subnet-router\", relay_port = 40000, gcp = {gcp} }})\n}}\n",
        template = template.display().to_string()
    );
    workspace.write("main.tf", &configuration).unwrap();
    assert_eq!(
        workspace
            .run(&["apply", "-auto-approve", "-json"])
            .await
            .unwrap()
            .code,
        Some(0)
    );
    workspace
        .run(&["output", "-raw", "user_data"])
        .await
        .unwrap()
        .stdout
}

/// Returns the here-document that ends with `delimiter`.
fn here_document<'a>(script: &'a str, delimiter: &str) -> &'a str {
    let (_, rest) = script.split_once(&format!("<<'{delimiter}'\n")).unwrap();
    rest.split_once(&format!("\n{delimiter}\n")).unwrap().0
}

/// Writes a program that logs its arguments and runs `command`.
fn fake_program(directory: &Path, name: &str, command: &str) {
    let path = directory.join(name);
    let log = directory.join("log");
    fs::write(
        &path,
        format!(
            "#!/bin/sh\necho \"{name} $*\" >> {}\n{command}\n",
            log.display()
        ),
    )
    .unwrap();
    fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
}

/// The script runs Python, which `aws` provides.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform, python3"]
async fn router_joins_after_its_oauth_client_is_created() {
    let from_aws = "--region us-east-1 --secret-id test/key";
    assert_joins("null", ["placement/region", from_aws]).await;
    let with_role = r#"{ project = "acme", aws = { region = "us-east-1", role_arn = "router" } }"#;
    assert_joins(with_role, ["assumed router", from_aws]).await;
    let from_google = [
        "Authorization: Bearer ya29",
        "/projects/acme/secrets/test/key/versions/latest:access",
    ];
    assert_joins(r#"{ project = "acme", aws = null }"#, from_google).await;
}

async fn assert_joins(gcp: &str, logged: [&str; 2]) {
    let script = user_data(gcp).await;
    let unit = here_document(&script, "UNIT");
    for expected in [
        "Restart=on-failure",
        "StartLimitIntervalSec=0",
        "ExecStart=/usr/local/sbin/join-tailnet",
        // Nobody can log in to a router that is not in the tailnet.
        "StandardOutput=journal+console",
    ] {
        assert!(
            unit.lines().any(|line| line == expected),
            "{expected}: {unit}"
        );
    }

    assert!(here_document(&script, "UPDATE").contains("|| systemctl reboot"));
    assert!(script.contains("systemctl enable --now update-system.timer"));

    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().display().to_string();
    let join = here_document(&script, "JOIN");
    let join = join
        .replace("/run/", &format!("{path}/"))
        .replace("/var/lib/tailscale/", &format!("{path}/"));
    for name in ["dnf", "systemctl"] {
        fake_program(directory.path(), name, "");
    }
    let answers = format!(
        r#"case "$*" in
  */default/token) echo '{{"access_token": "ya29"}}' ;;
  *:access)
    cat {path}/identity-token >> {path}/log && data=$(base64 < {path}/secret) &&
      echo "{{\"payload\": {{\"data\": \"$data\"}}}}" ;;
  *) echo us-east-1 ;;
esac"#
    );
    fake_program(directory.path(), "curl", &answers);
    let assume = format!(
        r#"[ -s "$AWS_WEB_IDENTITY_TOKEN_FILE" ] && echo "assumed $AWS_ROLE_ARN" >> {path}/log"#
    );
    fake_program(
        directory.path(),
        "aws",
        &format!("{assume}\ncat {path}/secret"),
    );
    fake_program(
        directory.path(),
        "tailscale",
        &format!("cp {path}/tailscale-auth-key {path}/used-key"),
    );
    let run = async || {
        let mut shell = Command::new("bash");
        shell
            .args(["-c", &join])
            .env("PATH", format!("{path}:{}", std::env::var("PATH").unwrap()));
        shell.output().await.unwrap()
    };
    let joined = directory.path().join("joined");
    let key = directory.path().join("tailscale-auth-key");

    assert!(!run().await.status.success(), "joined without an auth key");
    assert!(!joined.exists() && !key.exists());
    fs::write(
        directory.path().join("secret"),
        r#"{"client_secret": "tskey-client-test"}"#,
    )
    .unwrap();
    let output = run().await;
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    assert!(
        joined.exists() && !key.exists(),
        "the auth key must be deleted"
    );
    assert_eq!(
        fs::read_to_string(directory.path().join("used-key")).unwrap(),
        "tskey-client-test?ephemeral=false&preauthorized=true\n"
    );
    let log = fs::read_to_string(directory.path().join("log")).unwrap();
    assert_eq!(log.matches("tailscale up ").count(), 1, "{log}");
    for argument in [
        logged[0],
        logged[1],
        "--advertise-routes=10.10.0.0/16",
        "--hostname=test-a",
        "set --relay-server-port=40000",
    ] {
        assert!(log.contains(argument), "{argument}: {log}");
    }

    let auth_key = r#"{"client_secret": "tskey-auth-test"}"#;
    fs::write(directory.path().join("secret"), auth_key).unwrap();
    assert!(run().await.status.success());
    assert_eq!(
        fs::read_to_string(directory.path().join("used-key")).unwrap(),
        "tskey-auth-test\n"
    );
}
