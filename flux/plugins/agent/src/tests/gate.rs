//! One gate, with played answers of the public name and the heartbeats.

use tempfile::TempDir;
use test_server::Response;

use super::played::Pod;
use crate::fencing::epochs::Epochs;
use crate::fencing::gate::Gatekeeper;

/// The heartbeats' Service answers `first`, and its pods `others`. sfo1 answers the public name
/// with a status.
fn pod(first: &'static str, others: &'static str, public: u16) -> Pod {
    let address = test_server::serve(move |request| {
        let is_service = request.header("host").unwrap().starts_with("localhost");
        match request.path.as_str() {
            "/database" if is_service => Response::new(200, format!("\"{first}\"")),
            "/database" => Response::new(200, format!("\"{others}\"")),
            "/healthz" => Response::empty(public).with_header("inferadb-region", "sfo1"),
            _ => Response::empty(404),
        }
    });
    let pod = Pod::new("", "");
    let service = format!("http://localhost:{}/database", address.port());
    pod.machine.set("REGION", "nyc1");
    pod.machine.set("DATABASE_URL", service);
    for (variable, path) in [
        ("PUBLIC_URL", "healthz"),
        ("INTERNET_URLS", "other"),
        ("EPOCH_URL", "epoch"),
    ] {
        pod.machine
            .set(variable, format!("http://{address}/{path}"));
    }
    pod
}

/// Returns the log of the first round. The second must add nothing.
async fn log_of(pod: &Pod) -> String {
    let folder = TempDir::new().unwrap();
    let keeper = Gatekeeper::new(&pod.context, folder.path().join("gate"));
    let keeper = keeper.await.unwrap();
    keeper.round().await.unwrap();
    let log = pod.machine.take_log();
    keeper.round().await.unwrap();
    assert_eq!(pod.machine.take_log(), "", "nothing has changed");
    log
}

#[tokio::test]
async fn one_heartbeat_that_is_cut_off_does_not_close_it() {
    for (first, others, expected) in [
        ("unavailable", "available", "The gate is open"),
        ("unavailable", "locked", "closed: the database is locked"),
        (
            "unavailable",
            "unavailable",
            "closed: the database is unavailable",
        ),
        ("locked", "available", "closed: the database is locked"),
    ] {
        let log = log_of(&pod(first, others, 503)).await;
        assert!(log.contains(expected), "{first}, {others}: {log}");
    }
}

#[tokio::test]
async fn its_log_names_the_region_to_which_it_yields() {
    let log = log_of(&pod("available", "available", 200)).await;
    assert_eq!(
        log.trim(),
        "The gate is closed: sfo1 serves the public name."
    );
}

#[tokio::test]
async fn it_does_not_start_without_what_it_has_seen() {
    let memory = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&memory, "{").unwrap();
    let arguments = format!("gate {}", memory.path().display());
    Pod::new("", "").fails(&arguments, "Delete the pod").await;
}

#[tokio::test]
async fn an_epoch_that_cannot_be_withdrawn_is_an_error() {
    let folder = TempDir::new().unwrap();
    let epochs = Epochs(folder.path().into());
    epochs.withdraw().await.unwrap();
    std::fs::create_dir(folder.path().join("own")).unwrap();
    epochs.withdraw().await.unwrap_err();
}
