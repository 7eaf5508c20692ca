//! Until format 3, an environment took its risks without accepting them.

use serde::Deserialize as _;
use serde_json::Value as Json;

use crate::settings::{RISKS_FORMAT, Settings};

/// Returns the keys to set, so that a file takes the same risks in another format.
pub(super) fn edits(values: &Json, from: u32, to: u32) -> Vec<(&'static str, Json)> {
    if to < RISKS_FORMAT {
        return vec![("accepted_risks", Json::Null)];
    }
    let earlier = Settings::deserialize(values)
        .ok()
        .filter(|_| from < RISKS_FORMAT);
    let risks = earlier.map_or_default(|settings| settings.risks_to_accept());
    let acceptances = risks.into_iter().map(|risk| (risk.key, risk.value));
    acceptances.collect()
}
