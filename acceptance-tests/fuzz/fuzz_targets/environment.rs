//! The file of an environment: reads it, generates all files from it, and estimates its costs.
//! Run it in the repository's root, whose templates and prices it reads.

#![no_main]
#![allow(
    clippy::unwrap_used,
    clippy::panic,
    reason = "a panic reports a finding"
)]

mod mutation;

use std::hint::black_box;
use std::path::Path;
use std::sync::LazyLock;

use inferadb_environment::settings::schema;
use inferadb_environment::{
    Draft, Environment, EnvironmentError, GeneratedFile, NewRegion, Profile, Release,
};
use inferadb_fleet::repository::tree::Tree;
use inferadb_go_compat::yaml;
use serde_json::{Value as Json, json};
use test_support::random::Random;

libfuzzer_sys::fuzz_target!(|text: &str| check(text));

libfuzzer_sys::fuzz_mutator!(|data: &mut [u8], size: usize, max_size: usize, seed: u32| {
    mutation::mutate(data, size, max_size, seed, change_key)
});

static REPOSITORY: LazyLock<Tree> = LazyLock::new(|| Tree::from_folder(Path::new(".")).unwrap());

/// What `init` writes for each home. The repository's own environments all have the home `aws`.
static NEW_FILES: LazyLock<Vec<String>> = LazyLock::new(|| {
    ["aws", "digitalocean", "gcp"]
        .into_iter()
        .flat_map(|cloud| [Profile::Trial, Profile::Production].map(|it| new_file(it, cloud)))
        .collect()
});

fn new_file(profile: Profile, cloud: &str) -> String {
    let mut draft = Draft::new(Path::new("."), "qa", profile, &Release::Local).unwrap();
    let region = NewRegion {
        cloud: Some(cloud.parse().unwrap()),
        ..NewRegion::default()
    };
    draft.add_region(&region).unwrap();
    while let Some(key) = draft.missing_keys().pop() {
        let value = match key {
            "secret_recipients" => json!(["q", "p"].map(|it| format!("age1{}", it.repeat(58)))),
            _ => schema()["properties"][key]["examples"][0].clone(),
        };
        assert!(!value.is_null(), "`{key}` has no example");
        draft.set(key, value).unwrap();
    }
    let ci = json!({"provider": "github", "tool": "tofu", "deploy": cloud == "aws"});
    draft.set("ci", ci).unwrap();
    draft.environment().unwrap();
    draft.text()
}

fn check(text: &str) {
    let environment = match Environment::from_text(&REPOSITORY, "qa", text) {
        Ok(environment) => environment,
        Err(error) => return check_error(&error),
    };
    black_box(environment.images());
    // A pinned release would be downloaded.
    let regions = environment.regions().iter();
    let mut releases = regions
        .map(|region| environment.release(region))
        .chain([&environment.settings().release]);
    if releases.any(|release| release.pinned().is_some()) {
        return;
    }
    match environment.generated_files() {
        Ok(files) => files.iter().for_each(check_syntax),
        Err(error) => check_error(&error),
    }
    match environment.estimate() {
        Ok(estimate) => assert!((0.0..f64::INFINITY).contains(&estimate.total().unwrap_or(0.0))),
        Err(error) => check_error(&error),
    }
}

fn check_error(error: &EnvironmentError) {
    let message = error.to_string();
    assert!(!message.contains("bug in the plugin"), "{message}");
    assert!(
        !matches!(error, EnvironmentError::Invalid { line: 0, .. }),
        "{message}"
    );
}

/// No value may break the syntax of the file that it is written to.
fn check_syntax(file: &GeneratedFile) {
    let GeneratedFile { path, content, .. } = file;
    let error = match path.rsplit('.').next() {
        Some("yaml" | "yml") => yaml::parse(content).err().map(|error| error.to_string()),
        Some("tf") => hcl_edit::parser::parse_body(content)
            .err()
            .map(|error| error.to_string()),
        _ => None,
    };
    assert_eq!(error, None, "{path}:\n{content}");
}

fn change_key(input: &[u8], random: &mut Random) -> Option<Vec<u8>> {
    let text = if random.chance(5) {
        random.pick(&NEW_FILES)
    } else {
        str::from_utf8(input).ok()?
    };
    let mut file = yaml::parse_one(text).ok()?.to_json();
    change(&mut file, schema(), random);
    Some(yaml::emit(&file).into_bytes())
}

/// Sets or removes one value somewhere in `value`.
fn change(value: &mut Json, schema: &Json, random: &mut Random) {
    if value.is_null() || random.one_in(30) {
        *value = example(schema, random);
        if random.chance(50) {
            return;
        }
    }
    match value {
        Json::Object(entries) => {
            let mut keys: Vec<String> = entries.keys().cloned().collect();
            match schema["properties"].as_object() {
                Some(properties) => keys.extend(properties.keys().cloned()),
                None => keys.push(mutation::vary("other", random)),
            }
            // Most of the rules are about regions.
            let key = if entries.contains_key("regions") && random.chance(40) {
                "regions".to_owned()
            } else {
                random.choose(&keys)
            };
            if random.one_in(10) {
                entries.shift_remove(&key);
                return;
            }
            let schema = schema["properties"]
                .get(&key)
                .unwrap_or(&schema["additionalProperties"]);
            change(entries.entry(key).or_insert(Json::Null), schema, random);
        }
        Json::Array(items) => {
            let index = random.below(items.len() + 1);
            match items.get_mut(index) {
                Some(item) => change(item, &schema["items"], random),
                None => items.push(example(&schema["items"], random)),
            }
        }
        Json::String(text) if schema["enum"].is_null() => *text = mutation::vary(text, random),
        _ => *value = example(schema, random),
    }
}

fn example(schema: &Json, random: &mut Random) -> Json {
    if let Some(values) = schema["enum"].as_array().or(schema["examples"].as_array()) {
        return random.choose(values);
    }
    match schema["type"].as_str() {
        Some("boolean") => json!(random.chance(50)),
        Some("integer" | "number") => {
            json!(random.choose(&[0, 1, 2, 3, 6, 30, 255, 65_536, 1 << 31, u32::MAX]))
        }
        Some("array") => json!([example(&schema["items"], random)]),
        Some("object") => {
            let required = schema["required"].as_array().into_iter().flatten();
            required
                .filter_map(Json::as_str)
                .map(|key| (key, example(&schema["properties"][key], random)))
                .collect()
        }
        _ => json!(mutation::vary(
            &"a".repeat(random.choose(&[1, 3, 40])),
            random
        )),
    }
}
