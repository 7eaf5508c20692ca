//! A client that records every acknowledged commit. It ignores the gate, so only a lock, a role or
//! a network policy stops it.

use std::collections::BTreeSet;
use std::io::{BufRead as _, BufReader, Write as _};
use std::process::Stdio;
use std::sync::Mutex;
use std::time::Duration;

use time::OffsetDateTime;

use super::pod::Pod;
use super::region::Region;

#[derive(Clone, Debug)]
pub(crate) struct Commit {
    pub(crate) key: String,
    pub(crate) sent: OffsetDateTime,
    pub(crate) acknowledged: OffsetDateTime,
}

/// Commits a new key five times a second, for at most two hours.
pub(super) fn write(region: &Region, commits: &Mutex<Vec<Commit>>) {
    let spec = region.object("Deployment", "fdb-status")["spec"]["template"]["spec"]
        .to_string()
        .replace("fdb-tools", "fdb-client");
    let pod = Pod::new(&region.node, "writer", serde_json::from_str(&spec).unwrap());
    let mut command = pod.command(
        "foundationdb",
        &["sh", "-c", "exec stdbuf -oL fdbcli --no-status 2>&1"],
    );
    let mut client = command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut input = client.stdin.take().unwrap();
    let mut lines = BufReader::new(client.stdout.take().unwrap()).lines();
    writeln!(input, "writemode on; option on TIMEOUT 3000").unwrap();
    for number in 0..36_000 {
        std::thread::sleep(Duration::from_millis(200));
        if region.cluster.is_reachable()
            && region.cluster.is_active("apps")
            && !region.cluster.are_clients_disconnected()
        {
            let key = format!("w/{}/{number:05}", region.node.network);
            let sent = OffsetDateTime::now_utc();
            writeln!(input, "set {key} {key}").unwrap();
            let answer = lines
                .by_ref()
                .map_while(Result::ok)
                .find(|line| line.contains("Committed (") || line.contains("ERROR: "));
            if answer.unwrap().contains("Committed (") {
                commits.lock().unwrap().push(Commit {
                    key,
                    sent,
                    acknowledged: OffsetDateTime::now_utc(),
                });
            }
        }
    }
    drop(input);
    client.wait().unwrap();
}

/// Returns the writers' keys that a database has with the right value.
pub(crate) fn keys(region: &Region) -> BTreeSet<String> {
    let output = region.fdbcli("option on READ_LOCK_AWARE; getrange w/ w0 100000");
    let pairs = output.lines().filter_map(|line| {
        line.strip_prefix('`')?
            .strip_suffix('\'')?
            .split_once("' is `")
    });
    pairs
        .filter(|(key, value)| key == value)
        .map(|(key, _)| key.to_owned())
        .collect()
}
