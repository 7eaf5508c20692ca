//! Downloads the schemas of the versions that a fleet pins.
//!
//! Start reading in `pins`, which lists what a cluster needs. `registry` and `http` download it,
//! `openapi` and `crds` extract the schemas, and `folder` stores them where the other commands
//! look.

mod crds;
mod folder;
mod http;
mod openapi;
mod pins;
mod registry;
mod resolver;
mod settings;

pub(crate) use crds::{Crds, has_templated_crds};
pub(crate) use folder::{Locations, SchemaFolder};
pub(crate) use http::Client;
pub(crate) use openapi::json_schemas;
pub(crate) use pins::{Origin, Pin, chart_pin, pins_of};
pub(crate) use registry::{api_url, download_chart};
pub(crate) use settings::Settings;
