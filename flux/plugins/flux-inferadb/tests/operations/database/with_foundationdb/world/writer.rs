//! A client that transfers money between accounts, and records every acknowledged commit. It
//! ignores the gate, so only a lock, a role or a network policy stops it.
//!
//! A torn transaction changes the total. FoundationDB's issue 11434 reports those after
//! `fdbdr abort`, which is our promotion.

use std::collections::BTreeSet;
use std::io::{BufRead as _, BufReader, Write as _};
use std::process::Stdio;
use std::sync::Mutex;
use std::time::Duration;

use time::OffsetDateTime;

use super::pod::Pod;
use super::region::Region;

/// Their keys are on both sides of the others.
const ACCOUNTS: [&str; 7] = ["a/0", "z/1", "a/2", "z/3", "a/4", "z/5", "a/6"];
const OPENING_BALANCE: i64 = 1000;
const TOTAL: i64 = 7 * OPENING_BALANCE;

#[derive(Clone, Debug)]
pub(crate) struct Commit {
    pub(crate) key: String,
    pub(crate) sent: OffsetDateTime,
    pub(crate) acknowledged: OffsetDateTime,
}

pub(super) fn open_accounts(region: &Region) {
    let accounts = ACCOUNTS
        .map(|account| format!("set {account} {OPENING_BALANCE}"))
        .join("; ");
    region.fdbcli(&format!("writemode on; begin; {accounts}; commit"));
}

/// Commits a transfer and a new key five times a second, for at most two hours.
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
    let mut ask = |commands: String, is_last: fn(&str) -> bool| {
        writeln!(input, "{commands}").unwrap();
        let mut answer = Vec::new();
        while !answer.last().is_some_and(|line: &String| is_last(line)) {
            let line = lines.next().unwrap().unwrap();
            if line.contains("ERROR: ") {
                return None;
            }
            answer.push(line);
        }
        Some(answer.join("\n"))
    };
    for number in 0..36_000 {
        std::thread::sleep(Duration::from_millis(200));
        let cluster = &region.cluster;
        if !cluster.is_reachable() || !cluster.runs_clients() || cluster.are_clients_disconnected()
        {
            continue;
        }
        let key = format!("w/{}/{number:05}", region.node.network);
        let from = ACCOUNTS[number % 7];
        let to = ACCOUNTS[(number + 1 + number % 6) % 7];
        let amount = i64::try_from(1 + number % 97).unwrap();
        let sent = OffsetDateTime::now_utc();
        let Some(read) = ask(format!("begin; get {from}; get {to}; getversion"), |line| {
            line.parse::<u64>().is_ok()
        }) else {
            continue;
        };
        // A new database has no accounts.
        let transfer = pairs(&read)
            .zip([-amount, amount])
            .map(|((account, balance), change)| {
                format!("set {account} {}; ", amount_of(balance) + change)
            });
        // FoundationDB splits its log of a commit into parts of 10,000 bytes.
        let filler = format!(
            "set m/filler {number}{}; ",
            "x".repeat(if number % 10 == 0 { 25_000 } else { 1 })
        );
        let transfer = transfer.collect::<Vec<_>>().join(&filler);
        if ask(format!("{transfer}set {key} {key}; commit"), |line| {
            line.starts_with("Committed (")
        })
        .is_some()
        {
            commits.lock().unwrap().push(Commit {
                key,
                sent,
                acknowledged: OffsetDateTime::now_utc(),
            });
        }
    }
    drop(input);
    client.wait().unwrap();
}

fn amount_of(balance: &str) -> i64 {
    balance.parse().unwrap()
}

fn pairs(output: &str) -> impl Iterator<Item = (&str, &str)> {
    output
        .lines()
        .filter_map(|line| line.strip_circumfix('`', '\'')?.split_once("' is `"))
}

/// Returns the writers' keys that a database has with the right value. Checks the bank's total.
pub(crate) fn keys(region: &Region) -> BTreeSet<String> {
    let output =
        region.fdbcli("option on READ_LOCK_AWARE; begin; getrange a/; getrange w/ z0 100000");
    let keys: BTreeSet<String> = pairs(&output)
        .filter(|(key, value)| key == value)
        .map(|(key, _)| key.to_owned())
        .collect();
    let accounts = pairs(&output).filter(|(key, _)| ACCOUNTS.contains(key));
    let total: i64 = accounts.map(|(_, balance)| amount_of(balance)).sum();
    assert!(
        total == TOTAL || (total == 0 && keys.is_empty()),
        "the total of {} is {total}",
        region.cluster.name
    );
    keys
}
