//! The size that the user has selected, as `size.tf` of the environment resolves it.

use serde_json::Value as Json;

use crate::{Environment, Values};

const STANDARD: &str = "standard";

/// The values that differ between the sizes of an environment.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Size<'a> {
    /// The number of database nodes in each region, if the database has its own.
    pub database_nodes: Option<f64>,
    /// FoundationDB's redundancy mode.
    pub redundancy_mode: Option<&'a str>,
    /// The budget in US dollars.
    pub monthly_limit: Option<f64>,
}

impl Environment {
    /// Returns the names of the sizes, the default first.
    pub fn sizes(&self) -> Vec<&str> {
        let others = self
            .variable("sizes")
            .as_object()
            .into_iter()
            .flat_map(|sizes| sizes.keys());
        [STANDARD]
            .into_iter()
            .chain(others.map(String::as_str))
            .collect()
    }

    /// Returns the selected size.
    pub fn size(&self, values: &Values) -> Size<'_> {
        let name = values
            .text("size")
            .or(self.variable("size").as_str())
            .unwrap_or(STANDARD);
        let value = |key: &str, variable: &str, pointer: &str| {
            self.variable("sizes")[name]
                .get(key)
                .or_else(|| self.variable(variable).pointer(pointer))
        };
        Size {
            database_nodes: value("database_nodes", "worker_pools", "/database/count")
                .and_then(Json::as_f64),
            redundancy_mode: value("fdb_redundancy_mode", "fdb_redundancy_mode", "")
                .and_then(Json::as_str),
            monthly_limit: value("monthly_limit", "costs", "/monthly_limit").and_then(Json::as_f64),
        }
    }
}
