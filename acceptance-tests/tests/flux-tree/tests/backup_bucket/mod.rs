//! The scripts that read backups in their bucket.
//!
//! The tests write the files as `RangeFileWriter` and `LogFileWriter` do (apple/foundationdb
//! 7.3.79, `fdbclient/FileBackupAgent.actor.cpp`).

mod cloud_storage;
mod server;

use serde_json::json;
use server::{NAME, Server};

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
    let files = [
        (
            SNAPSHOT,
            json!({ "files": [RANGE] }).to_string().into_bytes(),
        ),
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

#[test]
#[ignore = "needs versitygw"]
fn recovers_hidden_and_overwritten_files() {
    let server = Server::start();
    server.store("main-replica", NAME, &backup());
    let replica = |code: &str| server.json(&format!("bucket=main-replica; {code}"));
    let intact = replica("files verify 399");
    assert_eq!(intact["obstacle"], json!(null));
    assert_eq!(intact["readFiles"], 5);
    assert_eq!(intact["masterKeys"], json!([intact["clusterKey"]]));
    for refusal in ["dry_run=1", "describe=1", "encrypted=true"] {
        let result = replica(&format!("{refusal} files verify 399"));
        assert!(result["obstacle"].is_string(), "{refusal}");
    }

    let attack = format!(
        "overwrite {RANGE}; overwrite {RANGE}; overwrite {SNAPSHOT}; hide {SNAPSHOT}; hide {LOG}
         hide timeline/5-150; s3 DELETE $bucket/backups/$backup; files list"
    );
    assert_eq!(replica(&attack), json!([NAME]));
    let description = json!({ "versions": [120, 399], "bytes": 9, "timeline": ["5-150"] });
    assert_eq!(replica("files describe"), description);
    assert_eq!(
        replica("files verify 399")["obstacle"],
        "3 of its files are hidden or overwritten"
    );

    replica("files recover 399");
    let copy = &server.json("files list")[0];
    assert_eq!(
        server.json(&format!("backup={copy} files verify 399")),
        intact
    );
    assert_eq!(
        server.json(&format!("backup={copy} files describe")),
        description
    );
    server.fails(
        &format!("backup={copy} files verify 399 --written-before=2000-01-01T00:00:00Z"),
        "no earlier snapshot",
    );

    server.json(&format!("backup={copy} files note-times 6-250 7-350"));
    assert_eq!(
        server.json(&format!("backup={copy} files describe"))["timeline"],
        json!(["5-150", "6-250", "7-350"])
    );
    server.fails("files note-times ../6", "Invalid point");
}

#[test]
#[ignore = "needs versitygw"]
fn refuses_missing_and_corrupt_files() {
    let server = Server::start();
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
    for (number, (damaged, content, message)) in cases.into_iter().enumerate() {
        let mut files = backup();
        files.retain(|(path, _)| path != damaged);
        files.extend(content.map(|content| (damaged.to_owned(), content)));
        server.store("main", &format!("case-{number}"), &files);
        server.fails(&format!("backup=case-{number} files verify 399"), message);
    }
    assert_eq!(
        server.json("backup=case-0 files describe")["versions"],
        json!([120, 199])
    );
    server.fails("backup=case-0 files verify 200", "log files are missing");
    server.fails("backup=case-9 files recover 399", "is corrupt");
    server.fails("bucket=missing files list", "has failed");
}

#[test]
#[ignore = "needs versitygw"]
fn reads_every_page_and_says_how_much_it_has_decoded() {
    let server = Server::start();
    let mut files = backup();
    for version in 400..1500 {
        let path = format!("logs/0000/0000/log,{version},{},a,64", version + 1);
        files.push((path, blocks(2001, &[])));
    }
    server.store("main", NAME, &files);
    let result = server.json("files verify 1499 --max-bytes=1");
    assert_eq!([&result["files"], &result["readFiles"]], [1105, 200]);
}

#[test]
#[ignore = "needs versitygw"]
fn the_daily_check_reads_the_bucket_and_its_replica() {
    let server = Server::start();
    server.fails("check ''", "main: FAILED. It has no backup");
    server.store("main", NAME, &backup());
    server.run("check ''").unwrap();
    server.fails("check", "main-replica: FAILED. It has no backup");
    server.store("main-replica", NAME, &backup()[1..]);
    server.fails("check", "no complete snapshot");
    // FoundationDB repeats uploads, and overwrites its summary.
    server.store("main-replica", NAME, &backup());
    let summary = "properties/log_end_version";
    server
        .run(&format!(
            "upload data/$backup/{summary} empty; overwrite {summary}; check"
        ))
        .unwrap();

    for (code, message) in [
        ("later=7200 check", "ends at"),
        ("dry_run=1 check", "cannot be restored in place"),
        (
            "printf %064d 2 >other; MASTER_KEY_FINGERPRINT_FILE=other check",
            "another master key",
        ),
        ("MASTER_KEY_FINGERPRINT_FILE=none check", "does not exist"),
    ] {
        server.fails(code, message);
    }
    server.fails(
        &format!("bucket=main-replica hide {LOG}; check"),
        "main-replica: FAILED. 1 files were hidden",
    );
    server.store("main", "older", &backup());
    server.fails(
        &format!("backup=older overwrite {RANGE}; check ''"),
        "main: FAILED. 1 files were hidden or overwritten",
    );
}
