//! Images and disks.

use sandbox_core::image_factory::archive;
use sandbox_core::json::{items, merge, number, set_defaults, text};
use serde_json::{Value as Json, json};

use super::links::{follow, key_of, link};
use crate::state::{State, scope_of};
use crate::storage::objects::live;
use crate::wire::{Outcome, Refusal, require};

const TYPES: [&str; 5] = [
    "pd-standard",
    "pd-balanced",
    "pd-ssd",
    "pd-extreme",
    "hyperdisk-balanced",
];

/// The source must be in Cloud Storage (discovery document, `Image.rawDisk`).
pub(super) fn image(state: &mut State, key: &str, image: &mut Json) -> Outcome<()> {
    let url = text(&image["rawDisk"]["source"]);
    let source = url
        .strip_prefix("https://storage.googleapis.com/")
        .filter(|path| path.ends_with(".tar.gz"));
    let source = source.and_then(|path| path.split_once('/'));
    let (bucket, name) = source.ok_or_else(|| {
        Refusal::invalid("The source must be the URL of a .tar.gz in Cloud Storage.")
    })?;
    let blob = live(state, bucket, name).ok_or_else(|| Refusal::not_found(url))?;
    let invalid = || {
        Refusal::late(
            400,
            "INVALID_IMAGE_TAR_FILE",
            "The tar archive is not a valid image.",
        )
    };
    let disk = archive::read(&blob.content).ok_or_else(invalid)?;
    state.hidden.images.insert(key.to_owned(), disk);
    let raw_disk = json!({ "source": "", "containerType": "TAR" });
    merge(
        image,
        &json!({ "status": "PENDING", "diskSizeGb": "11", "sourceType": "RAW", "rawDisk": raw_disk }),
    );
    state.set_later(key, "status", "READY");
    Ok(())
}

pub(super) fn disk(state: &mut State, key: &str, disk: &mut Json) -> Outcome<()> {
    let image = follow(state, &disk["sourceImage"]);
    let types = format!("{}/diskTypes/", scope_of(key));
    set_defaults(
        disk,
        &json!({ "sizeGb": image["diskSizeGb"], "type": format!("{types}pd-standard") }),
    );
    let size = number(&disk["sizeGb"]);
    let kind = key_of(&disk["type"]);
    require(
        kind.strip_prefix(&types)
            .is_some_and(|name| TYPES.contains(&name)),
        "The disk type must be a URL in the zone.",
    )?;
    require(
        size >= number(&image["diskSizeGb"]).max(1),
        "Requested disk size cannot be smaller than the image size.",
    )?;
    let computed = json!({ "status": "READY", "sizeGb": size.to_string(), "type": link(kind), "sourceImageId": image["id"] });
    merge(disk, &computed);
    Ok(())
}

/// A regional disk has a replica in each of two zones (docs, "Create and manage regional disks").
pub(super) fn regional_disk(state: &mut State, key: &str, object: &mut Json) -> Outcome<()> {
    require(
        items(&object["replicaZones"]).len() == 2,
        "A regional disk needs two replica zones.",
    )?;
    disk(state, key, object)
}

pub(super) fn resize(disk: &mut Json, body: &Json) -> Outcome<()> {
    require(
        number(&body["sizeGb"]) > number(&disk["sizeGb"]),
        "New disk size must be larger than existing size.",
    )?;
    disk["sizeGb"] = number(&body["sizeGb"]).to_string().into();
    Ok(())
}

/// Returns the disks of an instance with their current sizes.
pub(super) fn attached(state: &State, instance: &Json) -> Vec<Json> {
    let mut disks = items(&instance["disks"]).to_vec();
    for disk in &mut disks {
        disk["diskSizeGb"] = follow(state, &disk["source"])["sizeGb"].clone();
    }
    disks
}
