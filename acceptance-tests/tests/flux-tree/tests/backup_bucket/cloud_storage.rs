//! The versions of objects in Cloud Storage, in the form of its XML API reference ("List objects").

use std::fs;
use std::process::Command;

use test_server::{Request, Response};
use test_support::repository;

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

const PRINT: &str = r"
my ($bucket) = Bucket->from_url(shift);
say join ' ', $_->{key}, $bucket->content($_), $_->{hidden} // '-', $_->{overwritten} // '-' for $bucket->originals('');
";

fn parameter<'t>(target: &'t str, name: &str) -> Option<&'t str> {
    let mut pairs = target.split(['?', '&']);
    pairs.find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='))
}

fn list(target: &str) -> String {
    let time = |seconds| format!("1970-01-01T00:00:{seconds:02}.000Z");
    let after = parameter(target, "marker").and(parameter(target, "generation-marker"));
    let after: u32 = after.map_or(0, |generation| generation.parse().unwrap());
    let rest: Vec<_> = VERSIONS.iter().filter(|it| it.1 > after).collect();
    let mut parts = vec![format!(
        "<IsTruncated>{}</IsTruncated>",
        rest.len() > PAGE_SIZE
    )];
    if rest.len() > PAGE_SIZE {
        let (key, generation, ..) = rest[PAGE_SIZE - 1];
        parts.push(format!(
            "<NextMarker>{key}</NextMarker><NextGenerationMarker>{generation}</NextGenerationMarker>"
        ));
    }
    for (key, generation, etag, written, deleted) in rest.into_iter().take(PAGE_SIZE) {
        parts.push(format!(
            "<Version><Key>{key}</Key><Generation>{generation}</Generation><IsLatest>{}</IsLatest>\
             <LastModified>{}</LastModified><DeletedTime>{}</DeletedTime><ETag>\"{etag}\"</ETag>\
             <Size>2</Size></Version>",
            deleted.is_none(),
            time(*written),
            deleted.map(time).unwrap_or_default()
        ));
    }
    format!("<ListBucketResult>{}</ListBucketResult>", parts.concat())
}

/// The content of an object is its generation.
fn answer(request: &Request) -> Response {
    let target = &request.path;
    let body = match parameter(target, "versions") {
        Some(_) => list(target),
        None => parameter(target, "generation").unwrap_or("").to_owned(),
    };
    Response::new(200, body)
}

#[test]
#[ignore = "needs versitygw"]
fn finds_the_first_generation_of_each_object() {
    let host = test_server::serve(answer);
    let credentials = tempfile::NamedTempFile::new().unwrap();
    let accounts = r#"{"accounts": {"@127.0.0.1": {"api_key": "key", "secret": "secret"}}}"#;
    fs::write(&credentials, accounts).unwrap();
    let url = format!("blobstore://@{host}/?bucket=main&region=us-east4&secure_connection=0");
    let output = Command::new("perl")
        .args(["-MBucket", "-E", PRINT, &url])
        .env("PERL5LIB", repository().join("flux/database/scripts"))
        .env("FDB_BLOB_CREDENTIALS", credentials.path())
        .env("no_proxy", "*")
        .output()
        .unwrap();
    assert_eq!(
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap(),
        "hidden 9 3 -\nintact 11 - -\noverwritten 12 - 4\nrepeated 14 - -\n"
    );
}
