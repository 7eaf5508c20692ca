//! The format of private data, which Terraform stores for the provider without interpreting it.
//!
//! In a state it is `{"version": …, "private": …}`. A plan adds `"planned"`. The plan repeats
//! `private`, because an apply receives the plan's data, not the state's. A placeholder plan adds
//! `"errors"` instead: see `erased::resource`.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value as Json;

/// The version of a private state that names none.
pub(crate) const FIRST_VERSION: u32 = 1;

#[derive(Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Data {
    /// The version of `private`.
    pub(crate) version: u32,
    #[serde(
        deserialize_with = "null_as_some",
        skip_serializing_if = "Option::is_none"
    )]
    pub(crate) private: Option<Json>,
    #[serde(
        deserialize_with = "null_as_some",
        skip_serializing_if = "Option::is_none"
    )]
    planned: Option<Json>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) errors: Vec<String>,
}

impl Default for Data {
    fn default() -> Self {
        Self {
            version: FIRST_VERSION,
            private: None,
            planned: None,
            errors: Vec::new(),
        }
    }
}

/// Distinguishes a stored `()`, which is encoded as null, from a missing field.
fn null_as_some<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Json>, D::Error> {
    Json::deserialize(deserializer).map(Some)
}

impl Data {
    pub(crate) fn decode(bytes: &[u8]) -> serde_json::Result<Self> {
        if bytes.is_empty() {
            return Ok(Self::default());
        }
        serde_json::from_slice(bytes)
    }

    /// Returns what a plan passes to its apply.
    pub(crate) fn planned<Planned: DeserializeOwned + Default>(
        &self,
    ) -> serde_json::Result<Planned> {
        let planned = self.planned.as_ref().map(Planned::deserialize);
        Ok(planned.transpose()?.unwrap_or_default())
    }
}

/// Encodes private state. Without one, the result is empty.
pub(crate) fn encode_state<Private: Serialize>(
    version: u32,
    private: Option<&Private>,
) -> serde_json::Result<Vec<u8>> {
    let Some(private) = private else {
        return Ok(Vec::new());
    };
    serde_json::to_vec(&Data {
        version,
        private: Some(serde_json::to_value(private)?),
        ..Data::default()
    })
}

/// Encodes the private data of a plan.
pub(crate) fn encode_plan<Private: Serialize, Planned: Serialize>(
    version: u32,
    private: Option<&Private>,
    planned: &Planned,
) -> serde_json::Result<Vec<u8>> {
    serde_json::to_vec(&Data {
        version,
        private: private.map(serde_json::to_value).transpose()?,
        planned: Some(serde_json::to_value(planned)?),
        errors: Vec::new(),
    })
}

/// Encodes the private data of a placeholder plan: the private state in `prior`, and the errors of
/// the plan that failed.
pub(crate) fn encode_placeholder(prior: &[u8], errors: Vec<String>) -> serde_json::Result<Vec<u8>> {
    serde_json::to_vec(&Data {
        planned: None,
        errors,
        ..Data::decode(prior).unwrap_or_default()
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn decoded(bytes: serde_json::Result<Vec<u8>>) -> Data {
        Data::decode(&bytes.unwrap()).unwrap()
    }

    #[test]
    fn round_trips_states_and_plans() {
        let plan = decoded(encode_plan(3, Some(&7u8), &"note"));
        assert_eq!(plan.planned::<String>().unwrap(), "note");
        assert_eq!(plan.errors, [""; 0]);
        assert_eq!((plan.version, plan.private), (3, Some(json!(7))));
        let state = decoded(encode_state(3, Some(&7u8)));
        assert_eq!(state.planned::<String>().unwrap(), "");
        assert_eq!((state.version, state.private), (3, Some(json!(7))));
        assert_eq!(Data::decode(&[]).unwrap().private, None);
    }

    #[test]
    fn distinguishes_the_unit_type_from_no_private_state() {
        let with_unit = decoded(encode_state(1, Some(&())));
        assert_eq!(with_unit.private, Some(Json::Null));
        assert_eq!(decoded(encode_plan(1, None::<&()>, &())).private, None);
    }

    #[test]
    fn placeholders_keep_errors_and_private_state() {
        let prior = encode_state(3, Some(&7u8)).unwrap();
        let placeholder = decoded(encode_placeholder(&prior, vec!["too small".to_owned()]));
        assert_eq!(placeholder.errors, ["too small"]);
        assert_eq!(placeholder.version, 3);
        assert_eq!(placeholder.private, Some(json!(7)));
    }
}
