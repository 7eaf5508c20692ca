//! The limit of what an apply does to running nodes. The plugin sets it, and the provider enforces
//! it.

use std::str::FromStr;

use clap::ValueEnum;
use serde::{Deserialize, Serialize};

/// The environment variable that limits the [`Disruption`] of all clusters of a run.
pub const MAX_DISRUPTION: &str = "INFERADB_MAX_DISRUPTION";

/// The environment variable with which the plan of a destroy only warns about holds. Its apply
/// still fails while the cluster is held.
pub const PREVIEW_DESTROY: &str = "INFERADB_PREVIEW_DESTROY";

/// The environment variable with which the plugin takes over the checks of `inferadb_flux`. It has
/// compared the rendered objects, pushes before the apply, and waits for Flux itself.
pub const PLUGIN_FOLLOWS_FLUX: &str = "INFERADB_PLUGIN_FOLLOWS_FLUX";

/// The most that an apply does to running nodes. Each level includes those before it. The restart
/// of a cluster's only API server counts as a reboot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Disruption {
    /// No node goes down
    None,
    /// Nodes may reboot
    Reboot,
    /// Nodes may also be deleted or replaced
    Replace,
}

impl Disruption {
    /// Returns the value of `max_disruption` and of [`MAX_DISRUPTION`].
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::None => "none",
            Self::Reboot => "reboot",
            Self::Replace => "replace",
        }
    }

    /// Checks a value of `max_disruption`.
    pub fn validate(text: &str) -> Result<(), String> {
        text.parse::<Self>().map(drop)
    }
}

impl FromStr for Disruption {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        ValueEnum::from_str(text, false)
            .map_err(|_| format!("Use `none`, `reboot` or `replace`, not `{text}`."))
    }
}
