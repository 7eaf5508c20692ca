//! What a report is about.

use std::path::Path;

use inferadb_environment::Environment;

use super::report::Format;
use crate::deployment::Plans;

pub(crate) struct Request<'a> {
    pub(crate) root: &'a Path,
    pub(crate) environment: &'a Environment,
    /// `None` for all regions.
    pub(crate) region: Option<&'a str>,
    /// `None` for a report without credentials.
    pub(crate) plans: Option<&'a Plans<'a>>,
    /// The revision that the clusters sync. Without it, the report is only about Terraform.
    pub(crate) base: Option<&'a str>,
    pub(crate) format: Format,
    /// Whether `diff` downloads the charts and schemas that it lacks.
    pub(crate) downloads: bool,
}
