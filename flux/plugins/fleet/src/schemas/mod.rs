//! Downloads the schemas of the versions that a fleet pins.
//!
//! Start reading in `pins`, which lists what a cluster needs. `registry` downloads charts,
//! `openapi` and `crds` extract the schemas, and `folder` stores them where the other commands
//! look. `definitions` finds the one for a custom resource.

mod crds;
mod definitions;
mod folder;
mod openapi;
mod pins;
mod registry;
mod settings;

pub(crate) use crds::{Crds, has_templated_crds};
pub(crate) use definitions::{Definition, Definitions};
pub(crate) use folder::{Locations, SchemaFolder};
pub(crate) use openapi::json_schemas;
pub(crate) use pins::{Origin, Pin, chart_pin, pins_of};
pub(crate) use registry::{download_chart, select};
pub(crate) use settings::Settings;
