//! Backups in their bucket.
//!
//! The tests write the files as `RangeFileWriter` and `LogFileWriter` do (apple/foundationdb
//! 7.3.79, `fdbclient/FileBackupAgent.actor.cpp`).

use serde_json::{Value, json};

use super::s3::{BackupPod, Server};
use crate::context::host::Host as _;

const NAME: &str = "nyc1-20270101-000000";
const SNAPSHOT: &str = "snapshots/snapshot,110,120,9";
const RANGE: &str = "kvranges/snapshot.000000000000000100/0/range,110,a,64";
const LOG: &str = "logs/0000/0000/log,200,300,b,64";

/// Returns two blocks of 64 bytes. The last has no padding.
fn blocks(header: u32, strings: &[&str]) -> Vec<u8> {
    let mut block = header.to_le_bytes().to_vec();
    for string in strings {
        block.extend(u32::try_from(string.len()).unwrap().to_be_bytes());
        block.extend(string.bytes());
    }
    let mut file = block.clone();
    file.resize(64, 0xFF);
    file.extend(block);
    file
}

/// A backup of the versions 120 to 399.
fn backup() -> Vec<(String, Vec<u8>)> {
    // The snapshot also has keys of the database, which need not be UTF-8.
    let snapshot = [
        br#"{"keyRanges":{"a":""#,
        &b"\xff"[..],
        br#""},"files":[""#,
        RANGE.as_bytes(),
        br#""]}"#,
    ];
    let files = [
        (SNAPSHOT, snapshot.concat()),
        (RANGE, blocks(1001, &["", "key", "value", "end"])),
        ("logs/0000/0000/log,100,200,a,64", Vec::new()),
        (LOG, blocks(2001, &["version", "mutations"])),
        ("logs/0000/0000/log,300,400,c,64", Vec::new()),
        ("timeline/5-150", Vec::new()),
    ];
    files
        .map(|(path, content)| (path.to_owned(), content))
        .into()
}

/// Writes a backup, with the fingerprint of the master key.
async fn store(
    server: &Server,
    pod: &BackupPod,
    bucket: &str,
    name: &str,
    files: Vec<(String, Vec<u8>)>,
) {
    ask(pod, &format!("note-key {}", pod.url(bucket, name))).await;
    let files = files
        .into_iter()
        .map(|(path, it)| (format!("{bucket}/data/{name}/{path}"), it));
    server.put(files.chain([(format!("{bucket}/backups/{name}"), Vec::new())]));
}

async fn ask(pod: &BackupPod, arguments: &str) -> Value {
    serde_json::from_str(&pod.pod.succeeds(&format!("backups {arguments}")).await).unwrap()
}

#[tokio::test]
#[ignore = "needs versitygw"]
async fn recovers_hidden_and_overwritten_files() {
    let (server, pod) = Server::start();
    store(&server, &pod, "main-replica", NAME, backup()).await;
    let url = pod.url("main-replica", NAME);
    let verify = format!("verify {url} 399");
    let intact = ask(&pod, &verify).await;
    assert_eq!(
        [&intact["obstacle"], &intact["readFiles"]],
        [&json!(null), &json!(5)]
    );
    assert_eq!(intact["masterKeys"], json!([intact["clusterKey"]]));
    for refusal in ["fdbrestore", "fdbbackup", "encryption", "nothing"] {
        pod.refuse(refusal);
        assert_eq!(
            ask(&pod, &verify).await["obstacle"].is_null(),
            refusal == "nothing"
        );
    }

    let path = |file| format!("main-replica/data/{NAME}/{file}");
    for file in [RANGE, RANGE, SNAPSHOT] {
        server.overwrite(path(file));
    }
    for file in [SNAPSHOT, LOG, "timeline/5-150"] {
        server.hide(path(file));
    }
    server.hide(format!("main-replica/backups/{NAME}"));
    assert_eq!(ask(&pod, &format!("list {url}")).await, json!([NAME]));
    let description = json!({ "versions": [120, 399], "bytes": 9, "timeline": ["5-150"] });
    assert_eq!(ask(&pod, &format!("describe {url}")).await, description);
    let obstacle = "3 of its files are hidden or overwritten";
    assert_eq!(ask(&pod, &verify).await["obstacle"], obstacle);

    let recovered = ask(&pod, &format!("recover {url} 399")).await;
    let copy = recovered["url"].as_str().unwrap();
    let names = ask(&pod, &format!("list {copy}")).await;
    assert_eq!(pod.url("main", names[0].as_str().unwrap()), copy);
    assert_eq!(ask(&pod, &format!("verify {copy} 399")).await, intact);
    assert_eq!(ask(&pod, &format!("describe {copy}")).await, description);
    pod.pod
        .fails(&format!("backups recover {url} 399"), "exists")
        .await;
    let early = format!("backups verify {copy} 399 --written-before=2000-01-01T00:00:00Z");
    pod.pod.fails(&early, "no earlier snapshot").await;
}

#[tokio::test]
#[ignore = "needs versitygw"]
async fn refuses_missing_and_corrupt_files() {
    let (server, pod) = Server::start();
    let log = blocks(2001, &["version", "mutations"]);
    let changed = |index: usize| {
        let mut log = log.clone();
        log[index] ^= 0x40;
        Some(log)
    };
    let cases = [
        (LOG, None, "log files are missing"),
        (RANGE, None, "files of its snapshot are missing"),
        (SNAPSHOT, None, "no earlier snapshot"),
        (SNAPSHOT, Some(b"{}".to_vec()), "is corrupt"),
        (RANGE, Some(blocks(1001, &[""])), "at byte 0"),
        (LOG, Some(blocks(2001, &["version"])), "at byte 0"),
        (LOG, Some(log[..log.len() - 1].to_vec()), "at byte 64"),
        // A length, the padding, and the second header.
        (LOG, changed(7), "at byte 0"),
        (LOG, changed(63), "at byte 0"),
        (LOG, changed(64), "at byte 64"),
    ];
    let url = |number| pod.url("main", &format!("case-{number}"));
    for (number, (damaged, content, message)) in cases.into_iter().enumerate() {
        let mut files = backup();
        files.retain(|(path, _)| path != damaged);
        files.extend(content.map(|content| (damaged.to_owned(), content)));
        store(&server, &pod, "main", &format!("case-{number}"), files).await;
        pod.pod
            .fails(&format!("backups verify {} 399", url(number)), message)
            .await;
    }
    assert_eq!(
        ask(&pod, &format!("describe {}", url(0))).await["versions"],
        json!([120, 199])
    );
    for (arguments, message) in [
        (format!("verify {} 200", url(0)), "log files are missing"),
        (format!("recover {} 399", url(9)), "is corrupt"),
        (format!("list {}", pod.url("missing", "")), "404"),
    ] {
        pod.pod
            .fails(&format!("backups {arguments}"), message)
            .await;
    }
}

#[tokio::test]
#[ignore = "needs versitygw"]
async fn reads_every_page() {
    let (server, pod) = Server::start();
    let mut files = backup();
    for version in 400..1500 {
        let path = format!("logs/0000/0000/log,{version},{},a,64", version + 1);
        files.push((path, blocks(2001, &[])));
    }
    store(&server, &pod, "main", NAME, files).await;
    let url = pod.url("main", NAME);
    assert_eq!(
        ask(&pod, &format!("describe {url}")).await["versions"],
        json!([120, 1499])
    );
    let bucket = crate::bucket::Bucket::open(&pod.pod.context, &url.parse().unwrap())
        .await
        .unwrap();
    let backup = crate::backup::contents::Backup::new(&bucket, NAME);
    let result = crate::backup::reading::verify(&backup, 1499, 1)
        .await
        .unwrap();
    // Two files are empty.
    assert!(result.files == 1105 && result.read_files <= 3 && result.read_bytes > 0);
}

#[tokio::test]
#[ignore = "needs versitygw"]
async fn the_daily_check_reads_the_bucket_and_its_replica() {
    let (server, backups) = Server::start();
    let pod = &backups.pod;
    let (own, both) = (
        "check-backups --days=30 --replica=",
        "check-backups --days=30 --replica=main-replica",
    );
    pod.fails(own, "main: FAILED: it has no backup").await;
    store(&server, &backups, "main", NAME, backup()).await;
    pod.succeeds(own).await;
    pod.fails(both, "main-replica: FAILED: it has no backup")
        .await;
    store(
        &server,
        &backups,
        "main-replica",
        NAME,
        backup()[1..].to_vec(),
    )
    .await;
    pod.fails(both, "no complete snapshot").await;
    // FoundationDB repeats uploads, and overwrites its summary.
    store(&server, &backups, "main-replica", NAME, backup()).await;
    let summary = format!("main/data/{NAME}/properties/log_end_version");
    server.put([(summary.clone(), Vec::new())]);
    server.overwrite(summary);
    pod.succeeds(both).await;

    backups.mount("MASTER_KEY_FINGERPRINT_FILE", &"2".repeat(64));
    pod.fails(both, "another master key").await;
    pod.machine.set("MASTER_KEY_FINGERPRINT_FILE", "none");
    pod.fails(both, "does not exist").await;
    backups.refuse("fdbrestore");
    pod.fails(both, "cannot be restored in place").await;
    pod.machine.pass(7200);
    pod.fails(both, "ends at").await;
    server.hide(format!("main-replica/data/{NAME}/{LOG}"));
    pod.fails(both, "main-replica: FAILED: 1 files were hidden")
        .await;
    // A shorter retention has held until now, and has expired that file.
    let raised = format!("{both} --kept-since={}", pod.machine.now().as_secs());
    let (_, output) = pod.run(&raised).await;
    assert!(!output.contains("were hidden"), "{output}");
    store(&server, &backups, "main", "older", backup()).await;
    server.overwrite(format!("main/data/older/{RANGE}"));
    pod.fails(own, "main: FAILED: 1 files were hidden or overwritten")
        .await;
}
