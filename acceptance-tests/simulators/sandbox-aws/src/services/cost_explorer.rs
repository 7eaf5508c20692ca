//! Cost Explorer: cost allocation tags, which moto lacks.
//!
//! AWS only knows the keys that resources of the account have had
//! (hashicorp/terraform-provider-aws#31442). That takes up to a day there, and no time here.

use serde_json::{Value as Json, json};

use super::inventory;
use crate::cloud::Cloud;
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

pub(crate) async fn execute(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let objects = inventory::list(cloud)
        .await
        .map_err(|error| AwsError::new("SandboxBroken", error.to_string()))?;
    let mut state = cloud.state();
    let tags = state
        .cost_allocation_tags
        .entry(account.to_owned())
        .or_default();
    for key in objects
        .into_iter()
        .filter(|object| object.account == account)
        .flat_map(|object| object.tags.into_keys())
    {
        tags.entry(key).or_insert("Inactive");
    }
    let input = request.json();
    match request.action.as_str() {
        "ListCostAllocationTags" => {
            let matches = |name: &str, value: &Json| input[name].is_null() || input[name] == *value;
            let has_key = |key: &Json| {
                input["TagKeys"]
                    .as_array()
                    .is_none_or(|keys| keys.contains(key))
            };
            let all = tags.iter().map(
                |(key, status)| json!({ "TagKey": key, "Type": "UserDefined", "Status": status }),
            );
            let listed = all.filter(|it| {
                has_key(&it["TagKey"])
                    && matches("Status", &it["Status"])
                    && matches("Type", &it["Type"])
            });
            Ok(Response::json(
                &json!({ "CostAllocationTags": listed.collect::<Vec<_>>() }),
            ))
        }
        "UpdateCostAllocationTagsStatus" => {
            // AWS does not document these errors.
            let invalid = |message: &str| AwsError::new("ValidationException", message);
            let entries = input["CostAllocationTagsStatus"]
                .as_array()
                .filter(|entries| (1..=20).contains(&entries.len()));
            let mut updated = tags.clone();
            for entry in entries
                .ok_or_else(|| invalid("CostAllocationTagsStatus must have 1 to 20 entries."))?
            {
                let key = entry["TagKey"].as_str().unwrap_or_default();
                let status = updated
                    .get_mut(key)
                    .ok_or_else(|| invalid(&format!("Tag keys not found: {key}")))?;
                let requested = ["Active", "Inactive"]
                    .into_iter()
                    .find(|status| entry["Status"] == *status);
                *status = requested.ok_or_else(|| invalid("Status must be Active or Inactive."))?;
            }
            *tags = updated;
            Ok(Response::json(&json!({ "Errors": [] })))
        }
        other => Err(AwsError::new(
            "UnknownOperationException",
            format!("the sandbox does not have `{other}`"),
        )),
    }
}
