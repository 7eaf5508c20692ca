//! The plugin's YAML reader. What it reads must stay the same when it is written and read again.

#![no_main]

use inferadb_go_compat::yaml;

libfuzzer_sys::fuzz_target!(|text: &str| check(text));

fn check(text: &str) {
    let documents = match yaml::parse(text) {
        Ok(documents) => documents,
        Err(error) => return assert!(error.line > 0, "no line in: {error}"),
    };
    assert_ne!(yaml::duplicate_key(text), Some(0));
    for document in documents {
        let value = document.to_json();
        for written in [yaml::emit(&value), yaml::emit_json(&value)] {
            let read = yaml::parse_one(&written).map(|node| node.to_json());
            assert_eq!(read.as_ref(), Ok(&value), "written as {written:?}");
        }
    }
}
