//! Changes every key of the schema, on each home that has it. Each change is refused, or plain
//! Terraform gets it, or it waits for the plugin and fails plain Terraform.

use std::collections::BTreeSet;
use std::process::Command;

use inferadb_environment::settings::{Change, Order, schema};
use inferadb_environment::{Draft, Environment, terraform};
use serde_json::{Map, Value, json};
use test_support::repository;

use super::homes::PEOPLE;
use super::user::User;

/// Values that the schema cannot give, and the keys that have no other valid value.
const VALUES: &str = include_str!("every_key.yaml");

/// A key, with the names of a region and a pool.
struct Key {
    path: String,
    /// The same with `*` for those names.
    pattern: String,
    schema: &'static Value,
}

fn keys(prefix: &Key, draft: &Draft, all: &mut Vec<Key>) {
    let child = |name: &str, shown: &str, schema| Key {
        path: format!("{}.{name}", prefix.path)
            .trim_start_matches('.')
            .to_owned(),
        pattern: format!("{}.{shown}", prefix.pattern)
            .trim_start_matches('.')
            .to_owned(),
        schema,
    };
    for (name, schema) in prefix.schema["properties"]
        .as_object()
        .into_iter()
        .flatten()
    {
        let key = child(name, name, schema);
        all.push(child(name, name, schema));
        if has_own_keys(schema) || schema["properties"].is_null() {
            keys(&key, draft, all);
        }
    }
    let entry = &prefix.schema["additionalProperties"];
    if entry["properties"].is_object() {
        for name in draft.get(&prefix.path).as_object().unwrap().keys() {
            keys(&child(name, "*", entry), draft, all);
        }
    }
}

/// Other mappings, such as `release`, change as a whole.
fn has_own_keys(schema: &Value) -> bool {
    let mut keys = schema["properties"].as_object().into_iter().flatten();
    keys.any(|(_, key)| Change::in_schema(key).is_some())
}

/// Returns values that may fit a schema.
fn candidates(schema: &Value, current: &Value) -> Vec<Value> {
    let listed = |keyword: &str| schema[keyword].as_array().cloned().unwrap_or_default();
    let mut values = [listed("examples"), listed("enum")].concat();
    let first = |schema: &Value| candidates(schema, &Value::Null).into_iter().next();
    match schema["type"].as_str() {
        Some("boolean") => values.extend([json!(true), json!(false)]),
        Some("integer") => {
            values.extend([3, 1].map(|more| json!(current.as_u64().unwrap_or(0) + more)));
        }
        Some("string") => values.extend([json!("other"), json!("another")]),
        Some("array") => values.extend(
            candidates(&schema["items"], &Value::Null)
                .iter()
                .map(|it| json!([it])),
        ),
        Some("object") if schema["properties"].is_object() => {
            let required = listed("required");
            let required = required.iter().map(|key| key.as_str().unwrap());
            values.push(
                required
                    .map(|key| (key, first(&schema["properties"][key])))
                    .collect(),
            );
        }
        Some("object") => {
            values.extend(first(&schema["additionalProperties"]).map(|it| json!({ "other": it })));
        }
        _ => {}
    }
    let effective = if current.is_null() {
        &schema["default"]
    } else {
        current
    };
    values.retain(|value| value != effective);
    values
}

/// Returns a valid draft with another value for a key, or else why the key has no effect here.
fn changed(draft: &Draft, key: &Key, given: &Value) -> Result<(Draft, Environment), String> {
    let region = key.path.split('.').nth(1).unwrap_or_default();
    let own = candidates(key.schema, draft.get(&key.path)).into_iter();
    let given = given[&key.pattern].as_array().into_iter().flatten();
    let given = given.map(|edits| edits.as_object().unwrap().clone());
    let mut errors = Vec::new();
    for edits in given.chain(own.map(|value| Map::from_iter([(key.path.clone(), value)]))) {
        let mut changed = draft.clone();
        let set = |(path, value): (String, Value)| {
            let path = if path == "." {
                key.path.clone()
            } else {
                path.replace("REGION", region)
            };
            changed.set(&path, value)
        };
        match edits
            .into_iter()
            .try_for_each(set)
            .and_then(|()| without_idle_keys(&mut changed, key, region))
        {
            Ok(environment) if changed.get(&key.path) != draft.get(&key.path) => {
                return Ok((changed, environment));
            }
            Ok(_) => {}
            Err(error) => errors.push(error.to_string()),
        }
    }
    Err(errors.join(" "))
}

/// Removes the other keys that a change leaves without an effect, as the errors advise.
fn without_idle_keys(
    draft: &mut Draft,
    key: &Key,
    region: &str,
) -> Result<Environment, inferadb_environment::EnvironmentError> {
    loop {
        let error = match draft.environment() {
            Ok(environment) => return Ok(environment),
            Err(error) => error,
        };
        let text = error.to_string();
        let idle = text
            .split_once("` only has an effect")
            .and_then(|(start, _)| start.rsplit('`').next());
        let paths = idle
            .filter(|_| !has_no_effect(key, &text))
            .into_iter()
            .flat_map(|name| {
                let in_regions = draft
                    .get("regions")
                    .as_object()
                    .into_iter()
                    .flat_map(Map::keys);
                let in_regions = [region].into_iter().chain(in_regions.map(String::as_str));
                in_regions
                    .map(move |region| format!("regions.{region}.{name}"))
                    .chain([name.to_owned()])
            });
        let Some(path) = paths.into_iter().find(|path| !draft.get(path).is_null()) else {
            return Err(error);
        };
        draft.set(&path, Value::Null)?;
    }
}

fn all_keys(draft: &Draft) -> Vec<Key> {
    let mut all = Vec::new();
    let top = Key {
        path: String::new(),
        pattern: String::new(),
        schema: schema(),
    };
    keys(&top, draft, &mut all);
    all
}

fn assert_every_key(home: &str, inits: &[&str]) {
    let user = User::new();
    let script = r#"tar -c flux/common flux/templates | tar -x -C "$0""#;
    let mut copy = Command::new("sh");
    copy.args(["-c", script]).arg(user.repo.path());
    assert!(copy.current_dir(repository()).status().unwrap().success());
    for options in inits {
        user.init(&format!(
            "qa --profile production --domain example.com --image-repository ghcr.io/acme \
             --image-signer https://github.com/acme/sign --git-url https://github.com/acme/deploy.git \
         --ci github \
             --allowed-client-cidrs 198.51.100.7/32 --with tailscale,postgres --set costs.monthly_limit=9000 \
             --set apps.shop.hosts=[shop.example.com] \
             --set apps.shop.regions=[fra1] {options}"
        ));
    }
    let file: Value = serde_saphyr::from_str(VALUES).unwrap();
    let open = || Draft::open(user.repo.path(), "qa").unwrap().unwrap();

    // The optional mappings are deployed first, so that their keys can change one by one.
    let mut draft = open();
    for key in all_keys(&draft) {
        let is_absent = key.schema["type"] == "object" && draft.get(&key.path).is_null();
        if is_absent && has_own_keys(key.schema) {
            draft = changed(&draft, &key, &file["values"]).map_or(draft, |(changed, _)| changed);
        }
    }
    draft.start_over_everywhere();
    draft.save(user.repo.path()).unwrap();

    let draft = open();
    let mut untested = Map::new();
    let mut tested = BTreeSet::new();
    for key in all_keys(&draft) {
        if has_own_keys(key.schema)
            || ["regions", "regions.*.worker_pools"].contains(&&*key.pattern)
        {
            continue;
        }
        match changed(&draft, &key, &file["values"]) {
            Ok((_, environment)) => {
                assert_waits_or_is_refused(&key, (&draft.environment().unwrap(), &environment));
                tested.insert(key.pattern);
            }
            Err(why) if has_no_effect(&key, &why) => {}
            Err(why) => drop(untested.insert(key.pattern, json!(why))),
        }
    }
    let is_listed = |pattern: &str| {
        let lists = ["all", home].map(|it| file["exceptions"][it].as_array());
        let mut listed = lists
            .into_iter()
            .flatten()
            .flatten()
            .filter_map(Value::as_str);
        listed.any(|it| format!("{pattern}.").starts_with(&format!("{it}.")))
    };
    untested.retain(|pattern, _| !tested.contains(pattern) && !is_listed(pattern));
    assert!(
        untested.is_empty(),
        "add to every_key.yaml: {:#}",
        json!(untested)
    );
    assert!(tested.len() > 90, "{tested:?}");
}

/// Whether the error is about the key itself or its mapping, and not about one that depends on it.
fn has_no_effect(key: &Key, error: &str) -> bool {
    let is_named = |name: &str| error.contains(&format!("`{name}` only has an effect"));
    key.path.split('.').any(is_named)
}

/// Returns the lines of all regions' `flux.tf` that contain a text.
fn lines_of_roots(environment: &Environment, text: &str) -> Vec<String> {
    let mut files = terraform::files(environment);
    files.retain(|path, _| path.ends_with(terraform::FLUX_FILE));
    let lines = files.values().flat_map(|file| file.lines());
    lines
        .filter(|line| line.contains(text))
        .map(str::to_owned)
        .collect()
}

/// Whether a key that changes freely still has a step outside of Terraform.
fn has_further_step(key: &Key, environment: &Environment) -> bool {
    let of_home = ["apps", "observability_retention_days"];
    let is_of_home = of_home.iter().any(|it| key.path.starts_with(it));
    [
        "backup.restorable_days",
        "format",
        "regions.*.release",
        "release",
    ]
    .contains(&&*key.pattern)
        || (is_of_home && environment.account_folder().is_none())
}

fn assert_waits_or_is_refused(key: &Key, (before, environment): (&Environment, &Environment)) {
    let path = &key.path;
    if environment.check_changes().is_err() {
        let declared = Change::in_schema(key.schema);
        let may_refuse = matches!(
            declared,
            Some(
                Change::Never(_)
                    | Change::NeverIn(..)
                    | Change::Upwards(_)
                    | Change::Ordered(Order::Zone)
            )
        );
        assert!(may_refuse, "{path}: {:?}", environment.check_changes());
        let mut forced = environment.clone();
        for region in environment.regions() {
            forced.force(&region.name);
        }
        let fixed = [before, &forced].map(|it| lines_of_roots(it, "FIXED_"));
        // Several regions can have the same line.
        let count = |lines: &[String], line| lines.iter().filter(|it| *it == line).count();
        let is_fixed = (fixed[0].iter()).any(|it| count(&fixed[0], it) > count(&fixed[1], it));
        let may_grow = matches!(declared, Some(Change::Upwards(_)));
        assert!(
            is_fixed || may_grow,
            "`terraform plan` accepts a forced {path}"
        );
        return;
    }
    let stale = environment.stale_paths().unwrap();
    // Flux reads the folder of a new app's secrets only after `apply`.
    let is_at_merge = |path: &&String| {
        (path.contains("/state/") || path.starts_with("secrets/"))
            && !path.ends_with("/other/placeholder.yml")
    };
    let at_merge: Vec<&String> = stale.iter().filter(is_at_merge).collect();
    assert_eq!(
        !at_merge.is_empty(),
        path.starts_with("image_tags."),
        "{path}: {at_merge:?}"
    );
    let is_guarded = !lines_of_roots(environment, terraform::PREPARES).is_empty();
    assert_eq!(is_guarded, environment.has_pending_changes(), "{path}");
    if !is_guarded {
        assert!(
            stale.iter().any(|it| it.contains(".applied/")),
            "no region gets {path}"
        );
        let fixed = [before, environment].map(|it| lines_of_roots(it, "FIXED_"));
        assert_eq!(fixed[0], fixed[1], "`terraform plan` refuses {path}");
        return;
    }
    let is_free = Change::in_schema(key.schema) == Some(Change::Free);
    assert!(
        !is_free || has_further_step(key, environment),
        "{path} needs the plugin"
    );
    let changes_folder = stale.iter().any(|path| path.starts_with("flux/"));
    assert!(!changes_folder, "{path} changes Flux before its steps");
    let regions = environment.regions().iter();
    let mut shown = regions.flat_map(|region| environment.changes(&region.name));
    let includes = |outer: &str, inner: &str| format!("{inner}.").starts_with(&format!("{outer}."));
    let is_shown =
        shown.any(|change| includes(&change.key(), path) || includes(path, &change.key()));
    assert!(is_shown, "no report shows {path}");
}

#[test]
#[ignore = "slow"]
fn with_the_home_aws() {
    assert_every_key(
        "aws",
        &[
            "--account 111111111111 --email a@example.com --region eu-central-1 --admin-cidrs 198.51.100.7/32",
            "--cloud gcp --region europe-west9 --gcp-project acme-qa",
        ],
    );
}

#[test]
#[ignore = "slow"]
fn with_the_home_digitalocean() {
    let first = format!(
        "--cloud digitalocean --region fra1 --admin-cidrs 198.51.100.7/32 --secret-recipients {} \
         --digitalocean-team 00000000-4a17-4e24-8b7c-20ca6c9fc25b",
        PEOPLE.join(",")
    );
    assert_every_key("digitalocean", &[&first, "--region ams3"]);
}

#[test]
#[ignore = "slow"]
fn with_the_home_gcp() {
    assert_every_key(
        "gcp",
        &[
            "--cloud gcp --region europe-west3 --gcp-project acme-qa --gcp-project-number 111111111111 \
             --email a@example.com --admin-cidrs 198.51.100.7/32",
            "--region europe-west9",
        ],
    );
}
