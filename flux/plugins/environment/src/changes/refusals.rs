//! Judges changes by the declarations of their keys.
//!
//! It compares the values that take effect. So a key may be set to its default, and a revert to the
//! deployed value is never a change.

use std::collections::BTreeMap;

use semver::Version;
use serde_json::{Value as Json, json};

use super::deployed_values::DeployedValues;
use super::keys::{KeyChange, differences};
use crate::settings::{
    Change, Component, Home, Order, PrivateNetwork, Settings, Way, schema, schema_at,
};

/// The keys that a region can set for itself.
const OVERRIDES: [&str; 3] = ["release", "talos_version", "kubernetes_version"];

/// The components that a running region neither gains nor loses.
const FIXED_COMPONENTS: [Component; 2] = [Component::InferaDb, Component::FoundationDb];

/// Returns why a region cannot get from its deployed values to the file, with the next step.
pub(crate) fn refusal(
    current: &DeployedValues,
    desired: &Json,
    region: &str,
    (name, settings): (&str, &Settings),
) -> Option<String> {
    let [before, after] =
        [&current.values, desired].map(|it| effective(it, region, name, settings));
    let entry = &before["regions"][region];
    for component in FIXED_COMPONENTS {
        if component.is_in(&before) != component.is_in(&after) {
            return Some(format!(
                "`{component}` cannot join or leave `components` once {region} is deployed. Undo \
                 the change. {}.",
                Way::NewEnvironment.sentence()
            ));
        }
    }
    for change in differences(&[], &before, &after) {
        let (problem, way) = match change.declaration() {
            Some(Change::Never(way)) => ("cannot change", way),
            Some(Change::NeverIn(scope, way)) if scope.includes(&before, entry) => {
                ("cannot change", way)
            }
            // InferaDB's clients would lose its name.
            Some(Change::Ordered(Order::Zone))
                if !change.before.is_null() || settings.has_inferadb() =>
            {
                ("cannot change", Way::NewEnvironment)
            }
            Some(Change::Upwards(way)) if !is_upwards(&change) => ("can only grow", way),
            _ => continue,
        };
        let way = match way {
            Way::NewRegion if !settings.profile.is_full() => Way::NewEnvironment,
            way => way,
        };
        let key = change.key();
        return Some(format!(
            "`{key}` {problem} once {region} is deployed ({change}). Undo the change. {}.",
            way.sentence()
        ));
    }
    let is_prepared = current.prepared(desired, region) != *current;
    if before["domain"] != after["domain"] {
        // Until the delegation, a new host would get an HTTP challenge, also a wildcard.
        if is_prepared {
            return Some(
                "`domain` cannot be added together with a change that needs a preparation, such \
                 as a replaced host. Apply `domain` first."
                    .to_owned(),
            );
        }
        // The first region waits for the delegation, before the others have created their records.
        let mut hosts = settings.hosts();
        if settings.regions.len() > 1
            && let Some(host) = hosts.find(|host| !settings.is_external(host))
        {
            return Some(format!(
                "with several regions, a new `domain` would take `{host}` offline. Add the domain \
                 before the second region, or choose one without hosts."
            ));
        }
    }
    // The steps before Terraform change the folder of the deployed release, which only the plugin
    // of that release can generate.
    let is_mixed = is_prepared && !current.has_release_of(desired, region);
    is_mixed.then(|| {
        format!(
            "`release` cannot change in {region} together with `dns_record`, a replaced host, a smaller \
             database, the end of `etcd_snapshots`, or that of a component with a bucket. Apply \
             one change first."
        )
    })
}

/// Returns the values of a region that [`refusal`] never lets change, by their paths. The keys of the
/// region's own entry have no prefix.
pub(crate) fn fixed_values(
    values: &Json,
    region: &str,
    (name, settings): (&str, &Settings),
) -> BTreeMap<String, Json> {
    let view = effective(values, region, name, settings);
    let entry = &view["regions"][region];
    let mut fixed = BTreeMap::new();
    let mut open = vec![
        (String::new(), &view, schema()),
        (String::new(), entry, schema_at(&["regions", region])),
    ];
    while let Some((prefix, mapping, schema)) = open.pop() {
        for (key, inner) in schema["properties"].as_object().into_iter().flatten() {
            let (path, value) = (format!("{prefix}{key}"), &mapping[key]);
            let is_fixed = match Change::in_schema(inner) {
                Some(Change::Never(_)) => true,
                Some(Change::NeverIn(scope, _)) => scope.includes(&view, entry),
                Some(Change::Ordered(Order::Zone)) => !value.is_null() || settings.has_inferadb(),
                _ => false,
            };
            if is_fixed {
                fixed.insert(path, value.clone());
            } else if value.is_object() {
                open.push((format!("{path}."), value, inner));
            }
        }
    }
    let components = FIXED_COMPONENTS.into_iter().filter(|it| it.is_in(&view));
    fixed.insert(
        "components".to_owned(),
        components.map(|it| json!(it)).collect(),
    );
    fixed
}

/// Returns the values that take effect in one region.
fn effective(values: &Json, region: &str, name: &str, settings: &Settings) -> Json {
    let mut view = values.clone();
    let mut entry = values["regions"][region].clone();
    for key in OVERRIDES {
        if let Some(own) = entry.as_object_mut().and_then(|it| it.shift_remove(key)) {
            view[key] = own;
        }
    }
    let pools = entry.get_mut("worker_pools").and_then(Json::as_object_mut);
    for pool in pools.into_iter().flat_map(|pools| pools.values_mut()) {
        set_default(pool, "talos_version", view["talos_version"].clone());
    }
    let cloud = entry["cloud"].as_str().and_then(|it| it.parse().ok());
    let is_private = settings.profile.is_full() && cloud.and_then(PrivateNetwork::on).is_some();
    let has_public_apis = values["public_endpoint"] != false && !values["admin_cidrs"].is_null();
    view["public_endpoint"] = json!(has_public_apis || !is_private);
    view["regions"] = json!({ region: entry });
    view["home"] = json!(Home::of_file(values));
    set_default(&mut view, "cluster_prefix", json!(name));
    set_default(&mut view, "vault", json!({}));
    set_default(
        &mut view,
        "bucket_prefix",
        json!(settings.default_bucket_prefix()),
    );
    set_defaults(&mut view, schema());
    view
}

fn set_default(mapping: &mut Json, key: &str, default: Json) {
    if let Some(mapping) = mapping.as_object_mut() {
        mapping.entry(key).or_insert(default);
    }
}

fn set_defaults(value: &mut Json, schema: &Json) {
    for (key, inner) in schema["properties"].as_object().into_iter().flatten() {
        if let Some(default) = inner.get("default") {
            set_default(value, key, default.clone());
        }
    }
    for (key, inner) in value.as_object_mut().into_iter().flatten() {
        let own = schema["properties"].get(key);
        set_defaults(inner, own.unwrap_or(&schema["additionalProperties"]));
    }
}

fn is_upwards(change: &KeyChange) -> bool {
    let version = |text: &str| Version::parse(text.trim_start_matches('v')).ok();
    let size = |text: &str| text.strip_suffix("Gi")?.parse::<u64>().ok();
    match (&change.before, &change.after) {
        (Json::Null, _) => true,
        (Json::Bool(old), Json::Bool(new)) => old <= new,
        (Json::Number(old), Json::Number(new)) => old.as_u64() <= new.as_u64(),
        (Json::Array(old), Json::Array(new)) => new.starts_with(old),
        (Json::String(old), Json::String(new)) => {
            let versions = version(old).zip(version(new)).map(|(old, new)| old <= new);
            let sizes = size(old).zip(size(new)).map(|(old, new)| old <= new);
            versions.or(sizes) == Some(true)
        }
        _ => false,
    }
}
