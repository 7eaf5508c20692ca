//! An environment of this repository: its size in `terraform/environments/NAME`, and the user's own
//! values in `environments/NAME.yaml`.
//!
//! `values` lists what the file can contain. `generated` derives all other files from it, and
//! `cost` the monthly bill. `new_region` adds a region, and `rules` extends `validate`.

mod cloud_settings;
mod cost;
mod generated;
mod images;
pub mod new_region;
mod placement;
mod prices;
mod roles;
mod rules;
mod size;
mod values;
mod variables;
mod yaml_value;

use std::collections::BTreeSet;
use std::path::Path;

use inferadb_fleet::error::{Error, Result};
use inferadb_fleet::repository::tree::Tree;
use inferadb_go_compat::yaml::{self, Node};
use serde_json::{Map, Value as Json};

pub use cost::{Backups, CostItem, Estimate, Pool, Volumes};
pub use generated::GeneratedFile;
pub use images::{Image, SERVICES};
pub use placement::Placement;
pub use prices::Prices;
pub use rules::{GUARDED_SETTINGS, RULES};
pub use size::Size;
pub use values::{Format, SETTINGS, Setting, Values};

const ROOTS: &str = "terraform/environments";
const CLUSTERS: &str = "flux/clusters";

/// A file of an environment cannot be read or is invalid. The message includes the next step.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub struct EnvironmentError(#[from] Error);

impl From<EnvironmentError> for inferadb_terminal::error::Error {
    fn from(error: EnvironmentError) -> Self {
        Self::new(error.to_string())
    }
}

/// An environment as the working tree describes it.
#[derive(Debug)]
pub struct Environment {
    name: String,
    tree: Tree,
    /// The variables that its Terraform configuration declares.
    declared: BTreeSet<String>,
    /// The content of `terraform.tfvars`.
    tfvars: Map<String, Json>,
}

impl Environment {
    /// Reads an environment of the repository in `root`.
    pub fn open(root: &Path, name: &str) -> Result<Self, EnvironmentError> {
        Ok(Self::from_tree(&Tree::from_folder(root)?, name)?)
    }

    pub(crate) fn from_tree(tree: &Tree, name: &str) -> Result<Self> {
        let names = Self::names(tree);
        if !names.contains(&name) {
            return Err(Error::Usage(if names.is_empty() {
                format!(
                    "this repository has no environments in `{ROOTS}`. Run the command in your \
                     fork of InferaDB's deployment."
                )
            } else {
                format!(
                    "unknown environment `{name}`. Use one of: {}.",
                    names.join(", ")
                )
            }));
        }
        let folder = format!("{ROOTS}/{name}");
        let declared = variables::declared(tree, &folder)?;
        let tfvars = variables::read(tree, &format!("{folder}/terraform.tfvars"))?;
        Ok(Self {
            name: name.to_owned(),
            tree: tree.clone(),
            declared,
            tfvars,
        })
    }

    pub(crate) fn names(tree: &Tree) -> Vec<&str> {
        let files = tree.files_below(ROOTS).into_iter();
        let names = files.filter_map(|path| {
            path.strip_prefix(ROOTS)?
                .strip_prefix('/')?
                .strip_suffix("/regions.tf")
        });
        names.filter(|name| !name.contains('/')).collect()
    }

    /// Returns the name, such as `staging`.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the path of the file with the user's values.
    pub fn file(&self) -> String {
        format!("environments/{}.yaml", self.name)
    }

    /// Returns the Terraform configuration with the networks and clusters.
    pub fn terraform_folder(&self) -> String {
        format!("{ROOTS}/{}", self.name)
    }

    /// Returns the Terraform configuration with the state bucket and the DNS zone. An environment
    /// on Docker has none.
    pub fn account_folder(&self) -> Option<String> {
        Some(format!("terraform/accounts/{}", self.name))
            .filter(|folder| self.tree.has_folder(folder))
    }

    /// Returns whether the Terraform configuration has a variable.
    pub fn declares(&self, variable: &str) -> bool {
        self.declared.contains(variable)
    }

    /// Returns the user's values, or `None` before `init`. Required values can be missing.
    pub fn partial_values(&self) -> Result<Option<Values>, EnvironmentError> {
        Ok(Values::read(self)?)
    }

    /// Returns the user's values. Fails if one is missing.
    pub fn values(&self) -> Result<Values, EnvironmentError> {
        let name = &self.name;
        let file = self.file();
        let values = Values::read(self)?.ok_or_else(|| {
            Error::Usage(format!(
                "`{file}` does not exist. Run `flux inferadb init {name}` to create it."
            ))
        })?;
        values.check_complete(self)?;
        Ok(values)
    }

    /// Returns the variable `regions`.
    pub fn regions(&self) -> Map<String, Json> {
        self.tfvars
            .get("regions")
            .and_then(Json::as_object)
            .cloned()
            .unwrap_or_default()
    }

    /// Returns the value of a variable in `terraform.tfvars`, or null.
    pub fn variable(&self, name: &str) -> &Json {
        self.tfvars.get(name).unwrap_or(&Json::Null)
    }

    /// Returns the folder and the settings of each of its clusters, also of those that exist only
    /// during a drill.
    pub(crate) fn clusters(&self) -> Result<Vec<(&str, Json)>> {
        let mut clusters = Vec::new();
        for path in self.tree.files_below(CLUSTERS) {
            let Some(folder) = path.strip_suffix("/cluster-settings.yaml") else {
                continue;
            };
            let settings = self
                .yaml(path)?
                .at(&["data"])
                .map_or(Json::Null, Node::to_json);
            if settings["ENVIRONMENT"] == self.name {
                clusters.push((folder, settings));
            }
        }
        Ok(clusters)
    }

    fn yaml(&self, path: &str) -> Result<Node> {
        yaml::parse_one(&self.tree.text(path)?).map_err(|source| Error::Yaml {
            path: path.to_owned(),
            source,
        })
    }
}
