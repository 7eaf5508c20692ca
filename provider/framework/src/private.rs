//! The format of private data, which Terraform stores for the provider without interpreting it.
//!
//! In a state it is `{"private": …}`. In a plan it is `{"private": …, "planned": …}`. The plan
//! repeats `private`, because an apply receives the plan's data, not the state's. A placeholder
//! plan has `{"private": …, "errors": …}`: see `erased::resource`.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value as Json;

#[derive(Serialize)]
struct StateData<'a, Private> {
    private: &'a Private,
}

#[derive(Serialize)]
struct PlanData<'a, Private, Planned> {
    #[serde(skip_serializing_if = "Option::is_none")]
    private: Option<&'a Private>,
    planned: &'a Planned,
}

#[derive(Default, Serialize, Deserialize)]
struct PlaceholderData {
    #[serde(
        default,
        deserialize_with = "null_as_some",
        skip_serializing_if = "Option::is_none"
    )]
    private: Option<Json>,
    #[serde(default)]
    errors: Vec<String>,
}

#[derive(Deserialize)]
#[serde(bound = "Private: DeserializeOwned, Planned: DeserializeOwned")]
struct Data<Private, Planned> {
    #[serde(default, deserialize_with = "null_as_some")]
    private: Option<Private>,
    #[serde(default, deserialize_with = "null_as_some")]
    planned: Option<Planned>,
}

/// Distinguishes a stored `()`, which is encoded as null, from a missing field.
fn null_as_some<'de, D: Deserializer<'de>, T: DeserializeOwned>(
    deserializer: D,
) -> Result<Option<T>, D::Error> {
    T::deserialize(deserializer).map(Some)
}

/// Encodes private state. Without one, the result is empty.
pub(crate) fn encode_state<Private: Serialize>(
    private: Option<&Private>,
) -> serde_json::Result<Vec<u8>> {
    match private {
        Some(private) => serde_json::to_vec(&StateData { private }),
        None => Ok(Vec::new()),
    }
}

/// Encodes the private data of a plan.
pub(crate) fn encode_plan<Private: Serialize, Planned: Serialize>(
    private: Option<&Private>,
    planned: &Planned,
) -> serde_json::Result<Vec<u8>> {
    serde_json::to_vec(&PlanData { private, planned })
}

/// Encodes the private data of a placeholder plan: the private state in `prior`, and the errors of
/// the plan that failed.
pub(crate) fn encode_placeholder(prior: &[u8], errors: Vec<String>) -> serde_json::Result<Vec<u8>> {
    let prior: PlaceholderData = serde_json::from_slice(prior).unwrap_or_default();
    serde_json::to_vec(&PlaceholderData {
        private: prior.private,
        errors,
    })
}

/// Decodes the errors of a placeholder plan. Other plans have none.
pub(crate) fn decode_errors(bytes: &[u8]) -> Vec<String> {
    serde_json::from_slice::<PlaceholderData>(bytes)
        .unwrap_or_default()
        .errors
}

/// Decodes private state and planned private data.
pub(crate) fn decode<Private: DeserializeOwned, Planned: DeserializeOwned>(
    bytes: &[u8],
) -> serde_json::Result<(Option<Private>, Option<Planned>)> {
    if bytes.is_empty() {
        return Ok((None, None));
    }
    let Data { private, planned } = serde_json::from_slice(bytes)?;
    Ok((private, planned))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn round_trips_states_and_plans() {
        let planned = encode_plan(Some(&7u8), &"note").unwrap();
        assert_eq!(
            decode::<u8, String>(&planned).unwrap(),
            (Some(7), Some("note".to_owned()))
        );
        let state = encode_state(Some(&7u8)).unwrap();
        assert_eq!(decode::<u8, String>(&state).unwrap(), (Some(7), None));
        assert_eq!(decode::<u8, String>(&[]).unwrap(), (None, None));
    }

    #[test]
    fn distinguishes_the_unit_type_from_no_private_state() {
        assert_eq!(
            decode::<(), ()>(&encode_state(Some(&())).unwrap()).unwrap(),
            (Some(()), None)
        );
        assert_eq!(
            decode::<(), ()>(&encode_plan(None::<&()>, &()).unwrap()).unwrap(),
            (None, Some(()))
        );
    }

    #[test]
    fn placeholders_keep_errors_and_private_state() {
        let placeholder = encode_placeholder(
            &encode_state(Some(&7u8)).unwrap(),
            vec!["too small".to_owned()],
        )
        .unwrap();
        assert_eq!(decode_errors(&placeholder), ["too small"]);
        assert_eq!(decode::<u8, String>(&placeholder).unwrap(), (Some(7), None));
        assert!(decode_errors(&encode_plan(Some(&7u8), &"note").unwrap()).is_empty());
        assert!(decode_errors(&[]).is_empty());
    }
}
