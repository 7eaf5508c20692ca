//! Regions, zones and machine types.

use serde_json::{Value as Json, json};

use super::links::link;
use crate::wire::{Outcome, last_part, require};

/// Not every region has a zone `a` (docs).
const REGIONS: [(&str, &str); 14] = [
    ("asia-northeast1", "abc"),
    ("asia-south1", "abc"),
    ("asia-southeast1", "abc"),
    ("australia-southeast1", "abc"),
    ("europe-west1", "bcd"),
    ("europe-west2", "abc"),
    ("europe-west3", "abc"),
    ("europe-west4", "abc"),
    ("northamerica-northeast2", "abc"),
    ("us-central1", "abcf"),
    ("us-east1", "bcd"),
    ("us-east4", "abc"),
    ("us-west1", "abc"),
    ("us-west2", "abc"),
];

fn zones() -> impl Iterator<Item = String> {
    REGIONS.iter().flat_map(|(region, letters)| {
        letters
            .chars()
            .map(move |letter| format!("zones/{region}-{letter}"))
    })
}

/// Returns the name of the region of a scope. Empty for `global`.
pub(super) fn region_of(scope: &str) -> &str {
    match scope.split_once('/') {
        Some(("zones", zone)) => zone.rsplit_once('-').unwrap_or_default().0,
        other => other.unwrap_or_default().1,
    }
}

pub(super) fn check_scope(scope: &str) -> Outcome<()> {
    let is_known = match scope.split_once('/') {
        Some(("regions", name)) => REGIONS.iter().any(|(region, _)| *region == name),
        Some(_) => zones().any(|zone| zone == scope),
        None => true,
    };
    require(
        is_known,
        &format!(
            "Invalid value '{}'. Unknown zone or region.",
            last_part(scope)
        ),
    )
}

/// Returns the objects of a collection that Google manages, in one scope or in all.
pub(super) fn list(kind: &str, scope: Option<&str>) -> Option<Vec<Json>> {
    let place = |key: &str, field: &str, value: Json| json!({ "name": last_part(key), "selfLink": link(key), "status": "UP", field: value });
    let zones_of = |region: &str| {
        zones()
            .filter(|zone| region_of(zone) == region)
            .map(|zone| link(&zone))
            .collect()
    };
    Some(match kind {
        "regions" => REGIONS
            .iter()
            .map(|(name, _)| place(&format!("regions/{name}"), "zones", zones_of(name)))
            .collect(),
        "zones" => zones()
            .map(|zone| {
                place(
                    &zone,
                    "region",
                    link(&format!("regions/{}", region_of(&zone))).into(),
                )
            })
            .collect(),
        "machineTypes" => zones()
            .filter(|zone| scope.is_none_or(|it| it == zone))
            .flat_map(|zone| machine_types(&zone))
            .collect(),
        _ => return None,
    })
}

/// Zones `c` have no Arm machines, so that zones differ.
pub(super) fn machine_types(zone: &str) -> Vec<Json> {
    let mut types = vec![
        ("e2-micro".to_owned(), 2, 1),
        ("e2-small".to_owned(), 2, 2),
        ("e2-medium".to_owned(), 2, 4),
    ];
    for (series, memory) in [
        ("e2-standard", 4),
        ("n2-standard", 4),
        ("n2-highmem", 8),
        ("n2d-standard", 4),
        ("n4-standard", 4),
        ("t2a-standard", 4),
    ] {
        types.extend([2, 4, 8, 16].map(|cpus| (format!("{series}-{cpus}"), cpus, cpus * memory)));
    }
    types.retain(|(name, ..)| !(name.starts_with("t2a") && zone.ends_with('c')));
    let describe = |(name, cpus, memory): (String, u32, u32)| {
        json!({
            "name": name, "guestCpus": cpus, "memoryMb": memory * 1024, "zone": last_part(zone),
            "architecture": name.starts_with("t2a").then_some("ARM64"), "selfLink": link(&format!("{zone}/machineTypes/{name}")),
        })
    };
    types.into_iter().map(describe).collect()
}
