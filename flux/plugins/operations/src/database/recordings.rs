//! The parsers understand what real servers have printed.

use std::collections::BTreeSet;
use std::path::Path;

use inferadb_agent_protocol::{BackupStatus, RestoreStatus, parse_replication};
use serde::Deserialize;
use serde_json::Value as Json;

use super::state::State;
use super::storage::Storage;

#[derive(Deserialize)]
struct Recording {
    calls: Vec<Call>,
}

#[derive(Deserialize)]
struct Call {
    call: String,
    code: i32,
    stdout: String,
}

/// Returns what the plugin makes of an answer.
fn meaning(Call { call, stdout, .. }: &Call) -> Option<String> {
    Some(if call.contains("fdb-agent state") {
        format!(
            "replication {:?}",
            State::parse(stdout).unwrap().replication
        )
    } else if call.contains("fdbdr status") {
        format!(
            "replication {:?}",
            parse_replication(stdout.lines().next()?).unwrap()
        )
    } else if call.contains("fdbrestore status") {
        let tag = stdout.split(' ').nth(1).unwrap_or("none");
        format!(
            "restore {:?}",
            RestoreStatus::parse(stdout, tag).unwrap().state
        )
    } else if call.contains("fdbbackup status") {
        format!(
            "backup runs {}",
            BackupStatus::parse(stdout).unwrap().is_running()
        )
    } else if call.ends_with("status json") {
        let status: Json = serde_json::from_str(stdout).unwrap();
        let storage = Storage::deserialize(&status["cluster"]).unwrap();
        format!("has room {}", storage.capacity()? > storage.size()?)
    } else {
        return None;
    })
}

#[test]
fn every_recorded_answer_is_understood() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../flux-inferadb/tests/operations/database/recordings");
    let mut meanings = BTreeSet::new();
    for name in ["new-standby", "promotion", "restore", "switch"] {
        let text = std::fs::read_to_string(folder.join(format!("{name}.json"))).unwrap();
        let Recording { calls } = serde_json::from_str(&text).unwrap();
        meanings.extend(
            calls
                .iter()
                .filter(|call| call.code == 0)
                .filter_map(meaning),
        );
    }
    for expected in [
        "replication None",
        "replication Copying",
        "replication Complete",
        "restore NotStarted",
        "restore Running",
        "restore Completed",
        "backup runs true",
        "backup runs false",
        "has room true",
    ] {
        assert!(meanings.contains(expected), "{expected}: {meanings:?}");
    }
}
