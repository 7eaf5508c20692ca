//! The values of the key `accepted_risks`. `risk` decides which of them apply.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A risk that follows from other keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Risk {
    /// Production has no receiver of alerts
    PagesNobody,
    /// Several apps, or an app and InferaDB, use FoundationDB
    SharedDatabase,
}
