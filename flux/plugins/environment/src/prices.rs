//! The list prices of the clouds.

use clouds::ProviderType;
use inferadb_fleet::error::{Error, Result};
use serde_json::Value as Json;

use crate::environment::Environment;
use crate::error::EnvironmentError;
use crate::yaml_edit;

const PRICES: &str = "terraform/prices.yaml";

/// The content of `terraform/prices.yaml`.
#[derive(Debug)]
pub struct Prices(pub(crate) Json);

impl Prices {
    /// Returns the prices of a cloud. Those of AWS are at the top of the file.
    #[must_use]
    pub fn of(&self, cloud: ProviderType) -> Self {
        Self(
            if cloud == ProviderType::Aws {
                &self.0
            } else {
                &self.0[cloud.as_str()]
            }
            .clone(),
        )
    }

    /// Returns a price in US dollars, such as that of a `hosted_zone` for a `month`.
    pub fn get(&self, unit: &str, name: &str) -> Result<f64, EnvironmentError> {
        Ok(self.0[unit][name].as_f64().ok_or_else(|| {
            Error::Usage(format!("{PRICES}: `{unit}.{name}` is missing. Add it."))
        })?)
    }

    /// Returns the name and the facts of an instance type, which can be given by its alias.
    pub fn instance_type(&self, machine_type: &str) -> Option<(&String, &Json)> {
        self.0["instance_types"]
            .as_object()?
            .iter()
            .find(|(name, facts)| *name == machine_type || facts["alias"] == machine_type)
    }
}

impl Environment {
    /// Reads the list prices in the environment's release.
    pub fn prices(&self) -> Result<Prices, EnvironmentError> {
        let text = self.release_tree(&self.settings().release)?.text(PRICES)?;
        Ok(Prices(yaml_edit::parse(PRICES, &text)?.to_json()))
    }
}
