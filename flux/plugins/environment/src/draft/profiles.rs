//! The files in `profiles`. `init` copies their values once, so no release resizes nodes.

use clap::ValueEnum as _;
use serde_json::Value as Json;

use crate::error::Result;
use crate::settings::{Component, Profile};
use crate::yaml_edit;

/// A size of production's database.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Size {
    /// Nine database nodes in each region
    Standard,
    /// Three database nodes in each region, and smaller general nodes
    Small,
}

impl Size {
    pub(super) const fn as_str(self) -> &'static str {
        match self {
            Self::Standard => "standard",
            Self::Small => "small",
        }
    }
}

/// Returns a profile's `settings`, its `region`, and its `machine_types` on each cloud.
pub(super) fn read(profile: Profile) -> Result<Json> {
    let text = match profile {
        Profile::Dev => include_str!("../../profiles/dev.yaml"),
        Profile::Trial => include_str!("../../profiles/trial.yaml"),
        Profile::Staging => include_str!("../../profiles/staging.yaml"),
        Profile::Production => include_str!("../../profiles/production.yaml"),
    };
    Ok(yaml_edit::parse(profile.as_str(), text)?.to_json())
}

/// Returns the same, with the nodes that the components in a file need.
pub(super) fn for_file(profile: Profile, file: &Json) -> Result<Json> {
    let mut values = read(profile)?;
    for component in Component::value_variants() {
        if component.is_in(file) {
            let additions = values[format!("with_{component}")].take();
            merge(&mut values, &additions);
        }
    }
    Ok(values)
}

fn merge(values: &mut Json, additions: &Json) {
    for (key, addition) in additions.as_object().into_iter().flatten() {
        if addition.is_object() && values[key].is_object() {
            merge(&mut values[key], addition);
        } else {
            values[key] = addition.clone();
        }
    }
}
