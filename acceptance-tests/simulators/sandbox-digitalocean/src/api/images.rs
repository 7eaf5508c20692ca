//! Custom images. The cloud accepts every URL, and an import that fails has the status `deleted`
//! (Terraform provider).

use sandbox_core::image_factory::check_image;
use serde_json::{Value as Json, json};

use super::catalog;
use crate::state::{Refusal, State, text};

pub(super) fn create(state: &mut State, body: &Json) -> Result<Json, Refusal> {
    catalog::region(&body["region"])?;
    let id = state.numeric_id();
    let outcome = match content(state, text(&body["url"]))
        .filter(|_| state.config.failing_kind != Some("image"))
    {
        Some(content) => {
            state.image_contents.insert(id.to_string(), content);
            json!({ "status": "available", "regions": [body["region"]] })
        }
        None => {
            json!({ "status": "deleted", "error_message": "We had a problem downloading your file." })
        }
    };
    state.complete_later("image", id.to_string(), outcome);
    Ok(state.insert(
        "image",
        json!({ "id": id, "name": body["name"], "type": "custom", "status": "NEW", "regions": [], "slug": null, "tags": null }),
    ))
}

/// An image that is deleted, or whose import has failed, is not a 404 (Terraform provider).
pub(super) fn delete(state: &mut State, id: &str, _: &Json) -> Result<Json, Refusal> {
    let deleted = state
        .remove("image", id)
        .ok()
        .filter(|image| image["status"] != "deleted");
    deleted.ok_or_else(|| Refusal::invalid("Image Can not delete an already deleted image."))
}

/// Returns the schematic and the version in an image of an Image Factory. The cloud cannot read xz,
/// and has no arm64 (docs).
fn content(state: &State, url: &str) -> Option<(String, String)> {
    let [
        scheme,
        "",
        host,
        "image",
        schematic,
        version,
        "digital-ocean-amd64.raw.gz",
    ] = url.split('/').collect::<Vec<_>>()[..]
    else {
        return None;
    };
    let is_factory = (scheme, host) == ("https:", "factory.talos.dev")
        || (scheme == "http:" && host.starts_with("127.0.0.1:"));
    (is_factory && check_image(&state.schematics, schematic, version).is_ok())
        .then(|| (schematic.to_owned(), version.to_owned()))
}
