//! Buckets that a server of the tests plays: Cloud Storage, in the form of its XML API reference
//! ("List objects"), one that fails, and one with a year of backups.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use test_server::{Request, Response};

use super::s3::BackupPod;
use crate::bucket::Bucket;

/// Key, generation, ETag, and the seconds at which it was written and deleted. The oldest
/// generation of a key comes first.
const VERSIONS: [(&str, u32, &str, u32, Option<u32>); 7] = [
    ("hidden", 9, "a", 1, Some(2)),
    ("hidden", 10, "b", 2, Some(3)),
    ("intact", 11, "a", 1, None),
    ("overwritten", 12, "a", 1, Some(4)),
    ("overwritten", 13, "b", 4, None),
    ("repeated", 14, "a", 1, Some(5)),
    ("repeated", 15, "a", 5, None),
];
const PAGE_SIZE: usize = 4;

fn parameter<'t>(target: &'t str, name: &str) -> Option<&'t str> {
    let mut pairs = target.split(['?', '&']);
    pairs.find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='))
}

fn version(key: &str, generation: u32, etag: &str, written: u32, deleted: Option<u32>) -> String {
    let time = |seconds| format!("1970-01-01T00:00:{seconds:02}.000Z");
    format!(
        "<Version><Key>{key}</Key><Generation>{generation}</Generation><IsLatest>{}</IsLatest>\
         <LastModified>{}</LastModified><DeletedTime>{}</DeletedTime><ETag>\"{etag}\"</ETag>\
         <Size>2</Size><Owner><ID>1</ID></Owner></Version>",
        deleted.is_none(),
        time(written),
        deleted.map_or_default(time)
    )
}

fn page(versions: &str, next: Option<(&str, u32)>) -> Response {
    let markers = next.map(|(key, generation)| {
        format!("<NextMarker>{key}</NextMarker><NextGenerationMarker>{generation}</NextGenerationMarker>")
    });
    let (is_truncated, markers) = (markers.is_some(), markers.unwrap_or_default());
    let head = format!("<Name>main</Name><IsTruncated>{is_truncated}</IsTruncated>{markers}");
    Response::new(
        200,
        format!("<ListBucketResult>{head}{versions}</ListBucketResult>"),
    )
}

fn after(request: &Request) -> u32 {
    let after =
        parameter(&request.path, "marker").and(parameter(&request.path, "generation-marker"));
    after.map_or(0, |generation| generation.parse().unwrap())
}

async fn open(pod: &BackupPod) -> Bucket<'_> {
    let url = pod.url("main", "").parse().unwrap();
    Bucket::open(&pod.pod.context, &url).await.unwrap()
}

#[tokio::test]
async fn finds_the_first_generation_of_each_object() {
    // The content of an object is its generation.
    let pod = BackupPod::new(test_server::serve(|request| {
        if parameter(&request.path, "versions").is_none() {
            return Response::new(200, parameter(&request.path, "generation").unwrap_or(""));
        }
        let rest: Vec<_> = VERSIONS.iter().filter(|it| it.1 > after(request)).collect();
        let versions = rest
            .iter()
            .take(PAGE_SIZE)
            .map(|it| version(it.0, it.1, it.2, it.3, it.4));
        let next = (rest.len() > PAGE_SIZE).then(|| (rest[PAGE_SIZE - 1].0, rest[PAGE_SIZE - 1].1));
        page(&versions.collect::<Vec<_>>().concat(), next)
    }));
    let bucket = open(&pod).await;
    let mut lines = Vec::new();
    for file in bucket.originals("").await.unwrap() {
        let changes =
            [file.hidden, file.overwritten].map(|it| it.as_ref().map_or(0, Duration::as_secs));
        lines.push(format!(
            "{} {} {changes:?}",
            file.key,
            bucket.text(&file).await.unwrap()
        ));
    }
    let expected = [
        "hidden 9 [3, 0]",
        "intact 11 [0, 0]",
        "overwritten 12 [0, 4]",
        "repeated 14 [0, 0]",
    ];
    assert_eq!(lines, expected);
}

#[tokio::test]
async fn every_failed_upload_is_an_error() {
    // The snapshot of the version 5 has twenty files.
    let files: Vec<String> = (0..20)
        .map(|number| format!("kvranges/a/{number:02}"))
        .collect();
    for (status, failures, succeeds) in [
        (403, 1, false),
        (301, 1, false),
        (503, 3, true),
        (503, 4, false),
    ] {
        let (files, attempts) = (files.clone(), AtomicUsize::new(0));
        let pod = BackupPod::new(test_server::serve(move |request| {
            let path = &request.path;
            let prefix = parameter(path, "prefix").unwrap_or("").replace("%2F", "/");
            let all = files
                .iter()
                .map(String::as_str)
                .chain(["snapshots/snapshot,5,5,1"]);
            let keys = all
                .map(|file| format!("data/old/{file}"))
                .filter(|it| it.starts_with(&prefix));
            let manifest = serde_json::json!({ "files": files }).to_string();
            match &*request.method {
                "PUT"
                    if path.ends_with("/07")
                        && attempts.fetch_add(1, Ordering::SeqCst) < failures =>
                {
                    Response::empty(status)
                }
                "PUT" if path.contains("snapshots") => {
                    assert!(succeeds, "an incomplete copy has got its snapshot");
                    Response::empty(200)
                }
                "GET" if path.contains("snapshots/") => Response::new(200, manifest),
                "GET" if path.contains("kvranges/") => Response::new(200, "ab"),
                "GET" => {
                    let sized = |key: String| {
                        let size = if key.contains("snapshots") {
                            manifest.len()
                        } else {
                            2
                        };
                        version(&key, 1, "a", 1, None).replace(">2<", &format!(">{size}<"))
                    };
                    page(&keys.map(sized).collect::<Vec<_>>().concat(), None)
                }
                _ => Response::empty(200),
            }
        }));
        // The played bucket keeps nothing, so the verification of the copy fails at the end.
        let message = if succeeds {
            "cannot verify the copy"
        } else {
            "cannot write"
        };
        pod.pod
            .fails(
                &format!("backups recover {} 5", pod.url("main", "old")),
                message,
            )
            .await;
    }
}

#[tokio::test]
async fn a_list_that_is_not_understood_is_an_error() {
    for body in [
        "<ListBucketResult></ListBucketResult>",
        "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>",
        "<a><IsTruncated>true</IsTruncated><NextMarker>same</NextMarker></a>",
        "Service Unavailable",
    ] {
        let pod = BackupPod::new(test_server::serve(move |_| Response::new(200, body)));
        let list = format!("backups list {}", pod.url("main", ""));
        pod.pod.fails(&list, "cannot read the list").await;
    }
}

/// Expired versions stay for as long again, and there is a log file every 20 seconds.
#[cfg(target_os = "linux")]
#[tokio::test]
#[ignore = "slow"]
async fn the_memory_does_not_grow_with_a_retention_of_a_year() {
    const LOGS: u32 = 2 * 365 * 86_400 / 20;
    const NAME: &str = "nyc1-19700101-000000";
    const END: u64 = LOGS as u64 * 20_000_000;
    let log = |number: u32| {
        let begin = u64::from(number) * 20_000_000;
        let folder = begin / 100_000_000_000;
        let key = format!(
            "data/{NAME}/logs/0000/{folder:04}/log,{begin},{},a,64",
            begin + 20_000_000
        );
        version(&key, number + 1, "a", 1, None).replace(">2</Size", ">0</Size")
    };
    let pod = BackupPod::new(test_server::serve(move |request| {
        let prefix = parameter(&request.path, "prefix").map(|it| it.replace("%2F", "/"));
        let folder = prefix
            .as_ref()
            .map(|it| it.trim_start_matches(&format!("data/{NAME}/")));
        let manifest = r#"{"files":["kvranges/a/b"]}"#;
        let one = |key: &str, size: usize| {
            page(
                &version(key, 1, "a", 1, None).replace(">2<", &format!(">{size}<")),
                None,
            )
        };
        let logs = |end: u32, first: u32| {
            let first = after(request).max(first);
            let last = end.min(first + 1000);
            page(
                &(first..last).map(log).collect::<Vec<_>>().concat(),
                (last < end).then_some(("a", last)),
            )
        };
        match folder {
            None if request.path.contains("snapshots") => Response::new(200, manifest),
            None => Response::empty(200),
            Some("" | "logs/") => logs(LOGS, 0),
            Some("snapshots/") => {
                let begin = END - 86_400_000_000;
                one(
                    &format!("data/{NAME}/snapshots/snapshot,{begin},{},1", END - 1),
                    manifest.len(),
                )
            }
            Some("kvranges/a/") => one(&format!("data/{NAME}/kvranges/a/b"), 0),
            Some(folder) if folder.starts_with("backups/") => one(&format!("backups/{NAME}"), 0),
            Some(folder) if folder.starts_with("logs/") => {
                let number: u32 = folder[10..14].parse().unwrap();
                logs(LOGS.min((number + 1) * 5000), number * 5000)
            }
            Some(_) => page("", None),
        }
    }));
    pod.pod.machine.state().now = Duration::from_mins(1);
    pod.pod.machine.set("NEEDS_MASTER_KEY", "");
    let output = pod.pod.succeeds("check-backups --days=365").await;
    assert!(output.contains("Decoded 4322 of 4322 files"), "{output}");

    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    let peak = status
        .lines()
        .find_map(|line| line.strip_prefix("VmHWM:"))
        .unwrap();
    let kilobytes: u64 = peak.trim_end_matches("kB").trim().parse().unwrap();
    println!("{LOGS} log files: {kilobytes} kB");
    assert!(kilobytes < 200_000);
}
