//! Today's code reads the keys that each frozen format has stored in a database, and writes the
//! same text again.

use std::str::FromStr;

use inferadb_agent_protocol::{
    Delegation, Entry, Key, decode, decode_operation, encode, encode_operation,
};
use inferadb_recovery::{Name, Stamp};
use serde::Serialize;
use serde::de::DeserializeOwned;
use test_support::stored::formats;

use super::stored_values::{Details, Holder, Outcome};

/// It has a line `NAME=VALUE` for each example.
const RECORD: &str = "records/agent-keys.txt";

fn as_text<T: FromStr + ToString>(value: &str) -> Option<String> {
    Some(value.parse::<T>().ok()?.to_string())
}

fn as_json<T: DeserializeOwned + Serialize>(value: &str) -> Option<String> {
    encode(&decode::<T>(value)?).ok()
}

fn written_again(key: Key, value: &str) -> Option<String> {
    match key {
        Key::Details => as_json::<Details>(value),
        Key::Lease => as_json::<Holder>(value),
        Key::Outcome => as_json::<Outcome>(value),
        Key::Operation => encode_operation(decode_operation(value)?).ok(),
        Key::Finish => as_text::<Delegation>(value),
        Key::Region => as_text::<Name>(value),
        Key::Fence | Key::Source | Key::Stamp => as_text::<Stamp>(value),
        Key::Ceiling => as_text::<u32>(value),
        Key::Heartbeat | Key::Renewed | Key::Seal | Key::Standby | Key::Version => {
            as_text::<u64>(value)
        }
        // Only their existence counts.
        Key::Lock | Key::Restored | Key::Unreported => Some(value.to_owned()),
    }
}

#[test]
fn the_keys_of_each_format_are_read_without_loss() {
    for format in formats() {
        let record = std::fs::read_to_string(format.folder.join(RECORD)).unwrap();
        assert!(record.contains("\noperation="), "{}", format.name);
        for line in record.lines() {
            let Entry(key, value) = line.parse().unwrap();
            let again = written_again(key, &value);
            assert_eq!(again, Some(value), "{}: {key}", format.name);
        }
    }
}

mod freeze {
    use std::collections::BTreeMap;
    use std::fs;

    use serde_json::Value as Json;
    use test_support::stored::Freezing;

    use super::RECORD;

    /// What the commit's plugin and agent have stored in real databases.
    const RECORDINGS: &str = "flux/plugins/flux-inferadb/tests/operations/database/recordings";

    #[test]
    #[ignore = "needs freeze"]
    fn agent_keys() {
        let freezing = Freezing::from_environment();
        // Of the values that only differ in their digits, the lowest is enough.
        let mut examples: BTreeMap<String, String> = BTreeMap::new();
        for file in fs::read_dir(freezing.checkout.join(RECORDINGS)).unwrap() {
            let text = fs::read_to_string(file.unwrap().path()).unwrap();
            let recording: Json = serde_json::from_str(&text).unwrap();
            let calls = recording["calls"].as_array().into_iter().flatten();
            let states = calls
                .filter(|call| call["call"].as_str().unwrap().contains("fdb-agent state"))
                .filter_map(|call| serde_json::from_str::<Json>(call["stdout"].as_str()?).ok());
            for state in states {
                let keys = state["keys"].as_object().unwrap();
                for (name, value) in keys.iter().filter(|(_, value)| *value != "") {
                    let line = format!("{name}={}\n", value.as_str().unwrap());
                    let shape = line.replace(|c: char| c.is_ascii_digit(), "");
                    let example = examples.entry(shape).or_insert_with(|| line.clone());
                    *example = line.min(example.clone());
                }
            }
        }
        let path = freezing.format.folder.join(RECORD);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        let mut lines = Vec::from_iter(examples.into_values());
        lines.sort();
        fs::write(path, lines.concat()).unwrap();
    }
}
