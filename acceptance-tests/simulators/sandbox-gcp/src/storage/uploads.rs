//! Simple, multipart and resumable uploads (docs, "Perform resumable uploads").

use bytes::Bytes;
use sandbox_core::json::{merge, text};
use serde_json::{Value as Json, json};

use super::objects::{split, store};
use crate::state::{State, Upload};
use crate::wire::{Outcome, Refusal, Reply, Request, require};

/// The size of all chunks but the last must be a multiple of this.
const QUANTUM: usize = 256 << 10;

pub(crate) fn start(state: &mut State, request: &Request, key: &str) -> Outcome<Reply> {
    // Google's Go client sends chunks with POST.
    if request.query.contains_key("upload_id") {
        return append(state, request, key);
    }
    let kind = request.parameter("uploadType");
    let generation_to_match = request.parameter("ifGenerationMatch").to_owned();
    let mut metadata = json!({ "bucket": state.get(&format!("b/{}", split(key).0))?["name"], "name": request.parameter("name") });
    let (given, content) = match kind {
        "resumable" => (request.body.clone(), Bytes::new()),
        "multipart" => parts(request)
            .ok_or_else(|| Refusal::invalid("The upload needs two parts: metadata and content."))?,
        _ => (Json::Null, request.bytes.clone()),
    };
    merge(&mut metadata, &given);
    require(
        (1..=1024).contains(&text(&metadata["name"]).len()),
        "The name of an object must have 1 to 1024 bytes.",
    )?;
    match kind {
        "media" | "multipart" => {
            store(state, &metadata, &generation_to_match, content).map(Reply::Json)
        }
        "resumable" => {
            let id = state.id();
            let location = format!(
                "http://{}{}?uploadType=resumable&upload_id={id}",
                request.header("host"),
                request.path
            );
            state.hidden.uploads.insert(
                id,
                Upload {
                    metadata,
                    generation_to_match,
                    content: Vec::new(),
                    result: None,
                },
            );
            Ok(Reply::Empty(200, Some(("location", location))))
        }
        _ => Err(Refusal::unsupported("this type of upload")),
    }
}

/// Splits `multipart/related`. The sandbox takes only text this way, such as Terraform's states.
fn parts(request: &Request) -> Option<(Json, Bytes)> {
    let (_, boundary) = request.header("content-type").split_once("boundary=")?;
    let separator = format!("\r\n--{}", boundary.trim_matches('"'));
    let body = format!("\r\n{}", str::from_utf8(&request.bytes).ok()?);
    let mut parts = body
        .split(&separator)
        .filter_map(|part| Some(part.split_once("\r\n\r\n")?.1));
    let metadata = parts.next()?.parse().ok()?;
    Some((metadata, Bytes::from(parts.next()?.to_owned())))
}

/// Reads `bytes 0-9/10`, `bytes 0-9/*` or `bytes */10`, and returns the offset and the total size.
fn content_range(request: &Request) -> Option<(usize, Option<usize>)> {
    let size = request.bytes.len();
    if request.header("content-range").is_empty() {
        return Some((0, Some(size)));
    }
    let (range, total) = request
        .header("content-range")
        .strip_prefix("bytes ")?
        .split_once('/')?;
    let offset = match range.split_once('-') {
        Some((first, last)) => first
            .parse::<usize>()
            .ok()
            .filter(|first| size > 0 && last.parse() == Ok(first + size - 1))?,
        None => (range == "*" && size == 0).then_some(0)?,
    };
    Some((offset, total.parse().ok()))
}

pub(crate) fn append(state: &mut State, request: &Request, key: &str) -> Outcome<Reply> {
    let id = request.parameter("upload_id");
    let upload = state
        .hidden
        .uploads
        .get_mut(id)
        .ok_or_else(|| Refusal::not_found(key))?;
    if let Some(result) = &upload.result {
        return Ok(Reply::Json(result.clone()));
    }
    let (offset, total) = content_range(request)
        .ok_or_else(|| Refusal::invalid("Failed to parse Content-Range header."))?;
    let stored = upload.content.len();
    let size = request.bytes.len();
    require(
        offset <= stored,
        "The upload offset exceeds the already uploaded size.",
    )?;
    require(
        total == Some(offset + size) || size.is_multiple_of(QUANTUM),
        "The size of a chunk must be a multiple of 256 KiB.",
    )?;
    upload
        .content
        .extend(request.bytes.get(stored - offset..).unwrap_or_default());
    if total != Some(upload.content.len()) {
        if request.header("x-guploader-no-308") == "yes" {
            return Ok(Reply::Empty(
                200,
                Some(("x-http-status-code-override", "308".to_owned())),
            ));
        }
        return Ok(Reply::Empty(
            308,
            upload
                .content
                .len()
                .checked_sub(1)
                .map(|last| ("range", format!("bytes=0-{last}"))),
        ));
    }
    let mut upload = state
        .hidden
        .uploads
        .remove(id)
        .ok_or_else(|| Refusal::not_found(key))?;
    let result = store(
        state,
        &upload.metadata,
        &upload.generation_to_match,
        std::mem::take(&mut upload.content).into(),
    )?;
    state.hidden.uploads.insert(
        id.to_owned(),
        Upload {
            result: Some(result.clone()),
            ..upload
        },
    );
    Ok(Reply::Json(result))
}

/// Success has the status 499.
pub(crate) fn cancel(state: &mut State, request: &Request, key: &str) -> Outcome<Reply> {
    let upload = state.hidden.uploads.remove(request.parameter("upload_id"));
    upload
        .map(|_| Reply::Empty(499, None))
        .ok_or_else(|| Refusal::not_found(key))
}
