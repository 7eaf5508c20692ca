//! Buckets. All projects share their names.

use sandbox_core::json::{items, merge, number, set_defaults, text};
use serde_json::{Value as Json, json};

use crate::iam::accounts;
use crate::state::State;
use crate::wire::{
    self, Outcome, PROJECT_NUMBER, Refusal, Request, check_labels, check_project, is_lower_case,
    require,
};

pub(crate) fn insert(state: &mut State, request: &Request, _: &str) -> Outcome {
    check_project(request.parameter("project"))?;
    let name = text(&request.body["name"]);
    let mut bucket = request.body.clone();
    // Docs, "Bucket names". A name with dots needs a verified domain.
    let is_valid = (3..=63).contains(&name.len())
        && is_lower_case(name, "-_")
        && name.trim_matches(['-', '_']) == name;
    require(
        is_valid && !name.starts_with("goog") && !name.contains("google"),
        &format!("Invalid bucket name: '{name}'"),
    )?;
    check_labels(&bucket["labels"])?;
    set_defaults(
        &mut bucket,
        &json!({ "storageClass": "STANDARD", "softDeletePolicy": { "retentionDurationSeconds": "604800" } }),
    );
    let location = bucket["location"].as_str().unwrap_or("us").to_uppercase();
    check_placement(&location, &bucket["customPlacementConfig"])?;
    merge(
        &mut bucket,
        &json!({ "id": name, "location": location, "projectNumber": PROJECT_NUMBER, "metageneration": "1" }),
    );
    let taken = |_| {
        Refusal::new(
            409,
            "conflict",
            "The requested bucket name is not available.",
        )
    };
    state.insert(&format!("b/{name}"), bucket).map_err(taken)
}

/// A configurable dual-region has two regions of one continent (docs, "Bucket locations").
fn check_placement(location: &str, placement: &Json) -> Outcome<()> {
    let continent = match location {
        "US" => "US-",
        "EU" | "DE" => "EUROPE-",
        "ASIA" | "IN" => "ASIA-",
        "AU" => "AUSTRALIA-",
        "CA" => "NORTHAMERICA-",
        _ => return require(placement.is_null(), "Only dual-regions have a placement."),
    };
    let is_valid = matches!(items(&placement["dataLocations"]), [first, second]
        if first != second && [first, second].iter().all(|it| text(it).starts_with(continent)));
    require(
        placement.is_null() || is_valid,
        "Invalid custom placement config.",
    )
}

/// Lists are strongly consistent (docs, "Cloud Storage consistency").
pub(crate) fn list(state: &mut State, request: &Request, _: &str) -> Outcome {
    check_project(request.parameter("project"))?;
    let own = state
        .all("b")
        .map(|(_, bucket)| bucket)
        .filter(|bucket| bucket["projectNumber"] == PROJECT_NUMBER);
    let buckets: Vec<Json> = own
        .filter(|bucket| text(&bucket["name"]).starts_with(request.parameter("prefix")))
        .cloned()
        .collect();
    Ok(request.page("items", &buckets, state.config.page_size))
}

/// Checks a parameter such as `ifGenerationMatch`. An object that does not exist has the
/// generation 0.
pub(super) fn check_precondition(current: &Json, given: &str) -> Outcome<()> {
    if given.is_empty() || given.parse() == Ok(number(current)) {
        return Ok(());
    }
    Err(Refusal::new(
        412,
        "conditionNotMet",
        "At least one of the pre-conditions you specified did not hold.",
    ))
}

/// Labels are merged, so only null removes one.
pub(crate) fn patch(state: &mut State, request: &Request, key: &str) -> Outcome {
    let mut bucket = state.get(key)?.clone();
    check_precondition(
        &bucket["metageneration"],
        request.parameter("ifMetagenerationMatch"),
    )?;
    let kept = json!({ "location": bucket["location"], "customPlacementConfig": bucket["customPlacementConfig"], "metageneration": (number(&bucket["metageneration"]) + 1).to_string() });
    wire::patch(&mut bucket, &request.body);
    merge(&mut bucket, &kept);
    check_labels(&bucket["labels"])?;
    state.replace(key, bucket)
}

pub(crate) fn delete(state: &mut State, _: &Request, key: &str) -> Outcome {
    let name = &state.get(key)?["name"];
    if state
        .hidden
        .blobs
        .iter()
        .any(|blob| blob.metadata["bucket"] == *name)
    {
        return Err(Refusal::new(
            409,
            "conflict",
            "The bucket you tried to delete is not empty.",
        ));
    }
    state.remove(key);
    Ok(Json::Null)
}

/// A new bucket grants access to the basic roles of its project (docs, "IAM roles for Cloud
/// Storage").
pub(crate) fn policy(state: &mut State, _: &Request, path: &str) -> Outcome {
    let key = path.trim_end_matches("/iam");
    state.get(key)?;
    let bindings = [
        ("legacyBucketOwner", &["Editor", "Owner"][..]),
        ("legacyBucketReader", &["Viewer"]),
        ("legacyObjectOwner", &["Editor", "Owner"]),
        ("legacyObjectReader", &["Viewer"]),
    ]
    .map(|(role, basic_roles)| {
        let member = |basic| format!("project{basic}:{}", wire::PROJECT);
        let members: Vec<String> = basic_roles.iter().map(member).collect();
        json!({ "role": format!("roles/storage.{role}"), "members": members })
    });
    let initial = json!({ "etag": "CAE=", "bindings": bindings });
    Ok(state.hidden.policies.get(key).cloned().unwrap_or(initial))
}

pub(crate) fn set_policy(state: &mut State, request: &Request, path: &str) -> Outcome {
    let current = policy(state, request, path)?;
    require(
        request
            .body
            .get("etag")
            .is_none_or(|etag| *etag == current["etag"]),
        "The policy has another etag.",
    )?;
    for binding in items(&request.body["bindings"]) {
        accounts::check_members(state, binding)?;
    }
    let policy = json!({ "etag": wire::fingerprint(), "bindings": request.body["bindings"] });
    state
        .hidden
        .policies
        .insert(path.trim_end_matches("/iam").to_owned(), policy.clone());
    Ok(policy)
}
