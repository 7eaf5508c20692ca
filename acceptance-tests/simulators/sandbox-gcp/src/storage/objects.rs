//! Objects. With versioning, a replaced or deleted one stays until its generation is deleted.

use std::collections::BTreeSet;

use bytes::Bytes;
use sandbox_core::json::{merge, text};
use serde_json::{Value as Json, json};

use super::buckets::check_precondition;
use crate::state::{Blob, State};
use crate::wire::{Outcome, Refusal, Reply, Request, now, require};

/// Returns the bucket and the name in `b/BUCKET/o/NAME`.
pub(super) fn split(key: &str) -> (&str, &str) {
    let mut parts = key.splitn(4, '/');
    (
        parts.nth(1).unwrap_or_default(),
        parts.nth(1).unwrap_or_default(),
    )
}

/// Finds a generation, or else the live one.
fn position(state: &State, (bucket, name): (&str, &str), generation: &str) -> Outcome<usize> {
    let is_wanted = |it: &Json| {
        if generation.is_empty() {
            it["timeDeleted"].is_null()
        } else {
            it["generation"] == generation
        }
    };
    let mut all = state.hidden.blobs.iter().map(|blob| &blob.metadata);
    all.position(|it| it["bucket"] == bucket && it["name"] == name && is_wanted(it))
        .ok_or_else(|| Refusal::not_found(name))
}

pub(crate) fn live<'s>(state: &'s State, bucket: &str, name: &str) -> Option<&'s Blob> {
    state
        .hidden
        .blobs
        .get(position(state, (bucket, name), "").ok()?)
}

fn retire(state: &mut State, bucket: &str, index: usize) {
    if state
        .get(&format!("b/{bucket}"))
        .is_ok_and(|bucket| bucket["versioning"]["enabled"] == true)
    {
        state.hidden.blobs[index].metadata["timeDeleted"] = now().into();
    } else {
        state.hidden.blobs.remove(index);
    }
}

pub(super) fn store(
    state: &mut State,
    given: &Json,
    generation_to_match: &str,
    content: Bytes,
) -> Outcome {
    let bucket = text(&given["bucket"]);
    let name = text(&given["name"]);
    let mut metadata = given.clone();
    state.get(&format!("b/{bucket}"))?;
    check_precondition(
        live(state, bucket, name).map_or(&Json::Null, |old| &old.metadata["generation"]),
        generation_to_match,
    )?;
    if let Ok(index) = position(state, (bucket, name), "") {
        retire(state, bucket, index);
    }
    let size = content.len().to_string();
    merge(
        &mut metadata,
        &json!({ "generation": state.id(), "size": size, "timeCreated": now(), "updated": now() }),
    );
    state.hidden.blobs.push(Blob {
        metadata: metadata.clone(),
        content,
    });
    Ok(metadata)
}

pub(crate) fn list(state: &mut State, request: &Request, key: &str) -> Outcome {
    let bucket = &state.get(&format!("b/{}", split(key).0))?["name"];
    let is_wanted = |it: &&Json| {
        it["bucket"] == *bucket
            && text(&it["name"]).starts_with(request.parameter("prefix"))
            && (it["timeDeleted"].is_null() || request.parameter("versions") == "true")
    };
    let mut objects: Vec<Json> = state
        .hidden
        .blobs
        .iter()
        .map(|blob| &blob.metadata)
        .filter(is_wanted)
        .cloned()
        .collect();
    objects.sort_by(|one, other| text(&one["name"]).cmp(text(&other["name"])));
    let prefix = request.parameter("prefix");
    let delimiter = request.query.get("delimiter").filter(|it| !it.is_empty());
    let mut folders = BTreeSet::new();
    objects.retain(|object| {
        let rest = &text(&object["name"])[prefix.len()..];
        let folder = delimiter
            .and_then(|it| Some(format!("{prefix}{}{it}", rest.split_once(it.as_str())?.0)));
        let is_listed = folder.is_none();
        folders.extend(folder);
        is_listed
    });
    let mut page = request.page("items", &objects, state.config.page_size);
    page["prefixes"] = json!(folders);
    Ok(page)
}

pub(crate) fn get(state: &mut State, request: &Request, key: &str) -> Outcome<Reply> {
    require(
        request.header("range").is_empty(),
        "The sandbox has no ranges.",
    )?;
    let blob = &state.hidden.blobs[position(state, split(key), request.parameter("generation"))?];
    Ok(if request.parameter("alt") == "media" {
        Reply::Content(blob.content.clone())
    } else {
        Reply::Json(blob.metadata.clone())
    })
}

/// Answers `GET /BUCKET/NAME` of the XML API, with which Google's Go client downloads.
pub(crate) fn download(state: &mut State, request: &Request, key: &str) -> Outcome<Reply> {
    let object = key
        .trim_start_matches('/')
        .split_once('/')
        .unwrap_or_default();
    let index = position(state, object, request.parameter("generation"))?;
    Ok(Reply::Content(state.hidden.blobs[index].content.clone()))
}

pub(crate) fn delete(state: &mut State, request: &Request, key: &str) -> Outcome {
    let index = position(state, split(key), request.parameter("generation"))?;
    check_precondition(
        &state.hidden.blobs[index].metadata["generation"],
        request.parameter("ifGenerationMatch"),
    )?;
    if request.parameter("generation").is_empty() {
        retire(state, split(key).0, index);
    } else {
        // Docs, "Bucket Lock". No object of a test gets older than a retention period.
        if state.get(&format!("b/{}", split(key).0))?["retentionPolicy"].is_object() {
            let message = "The object is subject to the bucket's retention policy.";
            return Err(Refusal::new(403, "retentionPolicyNotMet", message));
        }
        state.hidden.blobs.remove(index);
    }
    Ok(Json::Null)
}
