//! The program `sandbox`.

use std::fs;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use test_support::folders::names;
use test_support::{program, repository};

fn start(state: &Path, env: &[(&str, &Path)]) -> Child {
    let sandbox = Command::new(env!("CARGO_BIN_EXE_sandbox"))
        .arg("--state-dir")
        .arg(state)
        // The program must start its own moto.
        .env_remove("SANDBOX_MOTO_PORT")
        .envs(env.iter().copied())
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .spawn()
        .expect("the sandbox starts");
    wait_until("the sandbox is ready", || state.join("env.sh").exists());
    sandbox
}

fn wait_until(what: &str, condition: impl Fn() -> bool) {
    let deadline = Instant::now() + Duration::from_mins(5);
    while !condition() {
        assert!(Instant::now() < deadline, "timed out waiting until {what}");
        std::thread::sleep(Duration::from_millis(20));
    }
}

fn children_of(parent: u32) -> Vec<u32> {
    let processes = fs::read_dir("/proc").expect("/proc").flatten();
    processes
        .filter_map(|entry| entry.file_name().to_str()?.parse::<u32>().ok())
        .filter(|process| {
            let stat = fs::read_to_string(format!("/proc/{process}/stat")).unwrap_or_default();
            let after_name = stat.rsplit(')').next().unwrap_or_default();
            after_name.split_whitespace().nth(1) == Some(parent.to_string().as_str())
        })
        .collect()
}

#[test]
#[ignore = "needs aws"]
fn moto_ends_when_the_sandbox_is_killed() {
    let state = tempfile::tempdir().expect("a folder");
    let mut sandbox = start(state.path(), &[]);
    let mut moto = children_of(sandbox.id());
    assert_eq!(moto.len(), 1, "moto is the only child");
    moto.extend(children_of(moto[0]));
    assert_eq!(moto.len(), 2, "moto has one server");
    sandbox.kill().expect("the sandbox is killed");
    sandbox.wait().expect("the sandbox ends");
    wait_until("moto has ended", || {
        moto.iter()
            .all(|process| !Path::new(&format!("/proc/{process}")).exists())
    });
}

/// A module of ours, and a provider from the user's own mirror.
const ROOT: &str = r#"
terraform {
  required_providers {
    aws      = { source = "hashicorp/aws" }
    inferadb = { source = "ADDRESS" }
  }
}
variable "cidr_block" {}
provider "aws" { region = "us-east-1" }
provider "inferadb" { environment = "lab" }
module "region" {
  source          = "./region"
  name            = "nyc1"
  provider_type   = "aws"
  provider_region = "us-east-1"
  zones           = ["us-east-1a"]
  cidr_block      = var.cidr_block
}
data "aws_vpc" "this" {
  cidr_block = var.cidr_block
  depends_on = [module.region]
}
output "vpc" { value = data.aws_vpc.this.id }
"#;

#[test]
#[ignore = "needs terraform, aws, terraform-provider-aws"]
fn terraform_installs_modules_and_providers_as_it_does_outside() {
    // No proxy listens there, so the error shows whom Terraform has asked.
    const COMMANDS: &str = r#"
        exec 2>&1
        . state/env.sh
        export TF_VAR_cidr_block=$SANDBOX_NETWORK HTTPS_PROXY=http://127.0.0.1:1
        cp -r "$1/terraform/modules/region" .
        "$0" init -no-color && "$0" apply -no-color -auto-approve
        mkdir other && echo 'provider "random" {}' >other/main.tf
        "$0" -chdir=other init -no-color"#;
    let home = tempfile::tempdir().expect("a folder");
    let aws = fs::canonicalize(program("terraform-provider-aws")).expect("a path");
    let mirror = aws.ancestors().nth(6).expect("a mirror");
    fs::create_dir(home.path().join(".terraform.d")).expect("a folder");
    std::os::unix::fs::symlink(mirror, home.path().join(".terraform.d/plugins")).expect("a link");
    let root = ROOT.replace("ADDRESS", sandbox::cli_config::ADDRESS);
    fs::write(home.path().join("main.tf"), root).expect("a file");
    let state = home.path().join("state");

    let mut sandbox = start(&state, &[("HOME", home.path())]);
    let output = Command::new("sh")
        .args(["-c", COMMANDS])
        .args([&program("terraform"), repository()])
        .env_clear()
        .envs([("HOME", home.path()), ("PATH", Path::new("/usr/bin:/bin"))])
        .current_dir(home.path())
        .output();
    let interrupted = Command::new("kill")
        .args(["-INT", &sandbox.id().to_string()])
        .status()
        .expect("kill");
    assert!(interrupted.success() && sandbox.wait().expect("the sandbox ends").success());

    let output = String::from_utf8(output.expect("sh").stdout).expect("text");
    for text in ["vpc = \"vpc-", "https://registry.terraform.io/"] {
        assert!(output.contains(text), "{text}: {output}");
    }
    assert_eq!(names(&state), [""; 0], "files are left");
}

#[test]
#[ignore = "needs aws"]
fn refuses_networks_in_which_no_node_answers() {
    const REQUESTS: &str = r#"
        . ./env.sh
        post() { curl --silent --noproxy '*' --oauth2-bearer "$1" --json "$3" "$2"; }
        region=${GOOGLE_COMPUTE_CUSTOM_ENDPOINT}projects/$GOOGLE_PROJECT/regions/us-east4
        post "$GOOGLE_OAUTH_ACCESS_TOKEN" "$region/subnetworks" \
          '{"name": "a", "ipCidrRange": "10.60.0.0/16"}'
        post "$DIGITALOCEAN_TOKEN" "$DIGITALOCEAN_API_URL/v2/vpcs" \
          '{"name": "a", "region": "nyc1", "ip_range": "10.61.0.0/16"}'"#;
    let state = tempfile::tempdir().expect("a folder");
    let mut sandbox = start(state.path(), &[]);
    let answers = Command::new("sh")
        .args(["-c", REQUESTS])
        .current_dir(state.path())
        .output();
    sandbox.kill().expect("the sandbox is killed");
    sandbox.wait().expect("the sandbox ends");
    let answers = String::from_utf8(answers.expect("sh").stdout).expect("text");
    for network in ["10.60.0.0/16", "10.61.0.0/16"] {
        let refusal = format!("'{network}' is invalid in this sandbox");
        assert!(answers.contains(&refusal), "{answers}");
    }
}

#[test]
fn rejects_invalid_options_before_it_starts() {
    let run = |arguments: &[&str]| {
        let output = Command::new(env!("CARGO_BIN_EXE_sandbox"))
            .args(arguments)
            .output()
            .expect("the sandbox starts");
        assert_eq!(output.status.code(), Some(2));
        String::from_utf8(output.stderr).expect("text")
    };
    let rejects = |arguments: &[&str], message: &str| {
        let error = run(arguments);
        assert!(error.contains(message), "{error}");
    };
    rejects(&["--number", "99"], "99 is not in 0..50");
    rejects(&["--prot", "1"], "unexpected argument '--prot'");
    rejects(
        &["--state-dir"],
        "a value is required for '--state-dir <DIR>'",
    );
    rejects(
        &["--state-dir", "/nowhere/at/all"],
        "`/nowhere/at` does not exist",
    );
}
