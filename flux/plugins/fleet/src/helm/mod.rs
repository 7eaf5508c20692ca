//! Renders Helm releases as helm-controller installs them.
//!
//! Start reading in `release_renderer`: it finds the chart (`chart_source`), composes the values
//! (`values`), runs `helm template` (`template`), and processes its output (`objects`).

mod chart_source;
mod chart_templates;
mod chart_version;
mod charts;
mod dependencies;
mod go_value;
pub(crate) mod lookups;
mod names;
mod objects;
mod release_id;
mod release_renderer;
mod self_contained;
pub(crate) mod served_apis;
mod storage;
mod strvals;
mod template;
mod values;

#[cfg(test)]
mod values_oracle;

pub(crate) use chart_source::{
    ChartOrigin, ChartReference, chart_origin, chart_reference, chart_repository,
};
pub(crate) use charts::{Candidate, Charts, Download, has_default_values, unpack};
pub(crate) use names::{check_chart, is_api_version, is_version};
pub(crate) use release_id::{ReleaseId, release_namespace};
pub(crate) use release_renderer::{ReleaseRenderer, Settings};
pub(crate) use template::{Helm, VERSION};
pub(crate) use values::{SecretValues, compose_values, schema_validation};
