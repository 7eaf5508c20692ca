//! The program `sandbox`.

use std::fs;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use test_support::folders::names;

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

#[test]
#[ignore = "needs aws"]
fn configures_terraform_to_use_the_provider_that_was_built() {
    let folder = tempfile::tempdir().expect("a folder");
    let provider = folder.path().join("a provider");
    fs::write(&provider, "").expect("a file");
    let state = folder.path().join("state");
    let mut sandbox = start(&state, &[("INFERADB_PROVIDER", provider.as_path())]);
    let variable = format!(
        "export TF_CLI_CONFIG_FILE={}",
        state.join("cli.tfrc").display()
    );
    assert!(
        fs::read_to_string(state.join("env.sh"))
            .expect("the script")
            .contains(&variable)
    );
    let config = fs::read_to_string(state.join("cli.tfrc")).expect("the CLI configuration");
    assert!(
        config.contains("dev_overrides")
            && config.contains(&state.join("provider").display().to_string()),
        "{config}"
    );
    let link = state.join("provider/terraform-provider-inferadb");
    assert_eq!(
        fs::canonicalize(link).expect("a link"),
        fs::canonicalize(&provider).expect("a path")
    );
    let interrupted = Command::new("kill")
        .args(["-INT", &sandbox.id().to_string()])
        .status()
        .expect("kill");
    assert!(interrupted.success() && sandbox.wait().expect("the sandbox ends").success());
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
