//! The sidecar with which a client of the database follows the gate.

use std::process::Command;
use std::sync::{Arc, Mutex};

use tempfile::TempDir;
use test_server::Response;
use test_support::repository;

#[test]
fn a_client_keeps_the_last_answer_of_the_gate() {
    let state = Arc::new(Mutex::new(None::<&str>));
    let served = Arc::clone(&state);
    let gate = test_server::serve(move |_| match *served.lock().unwrap() {
        Some(state) => Response::new(200, state),
        None => Response::disconnect(),
    });
    let folder = TempDir::new().unwrap();
    let script = repository().join("flux/common/foundationdb-storage/client/follow-gate.sh");
    for (answer, is_ready) in [
        (None, false),
        (Some("open\n"), true),
        (None, true),
        (Some("closed\n"), false),
    ] {
        *state.lock().unwrap() = answer;
        // One round: `sleep` ends the loop.
        let status = Command::new("bash")
            .args(["-c", r#"sleep() { exit; }; source "$0" "$1" ready"#])
            .arg(&script)
            .arg(format!("http://{gate}/state"))
            .current_dir(&folder)
            .env("no_proxy", "*")
            .status();
        assert!(status.unwrap().success());
        assert_eq!(folder.path().join("ready").exists(), is_ready, "{answer:?}");
    }
}
