//! Which region of an environment is the active one.

use inferadb_fleet::error::Error;
use ipnet::Ipv4Net;
use serde_json::{Map, Value as Json};

use crate::{Environment, EnvironmentError, GeneratedFile, variables};

impl Environment {
    /// Returns the variable `drill_regions` in `drill.tfvars`, which only staging has.
    pub fn drill_regions(&self) -> Result<Map<String, Json>, EnvironmentError> {
        let path = format!("{}/drill.tfvars", self.terraform_folder());
        let values = if self.tree.has_file(&path) {
            variables::read(&self.tree, &path)?
        } else {
            Map::new()
        };
        Ok(values
            .get("drill_regions")
            .and_then(Json::as_object)
            .cloned()
            .unwrap_or_default())
    }

    /// Returns the address of a region's DNS Service. Talos gives it the tenth of the service CIDR
    /// block.
    pub fn dns_address(&self, region: &str) -> Result<String, EnvironmentError> {
        let values = self
            .regions()
            .remove(region)
            .or(self.drill_regions()?.remove(region));
        let address = values.and_then(|values| {
            values["service_cidr"]
                .as_str()?
                .parse::<Ipv4Net>()
                .ok()?
                .hosts()
                .nth(9)
        });
        let missing = || {
            format!(
                "`{region}` has no `service_cidr`. Add it to `regions` in `{}/terraform.tfvars`.",
                self.terraform_folder()
            )
        };
        Ok(address.ok_or_else(|| Error::Usage(missing()))?.to_string())
    }

    /// Returns the files that make a region the active one, and all others standbys.
    pub fn with_active_region(&self, region: &str) -> Result<Vec<GeneratedFile>, EnvironmentError> {
        let address = self.dns_address(region)?;
        let mut files = Vec::new();
        for (folder, settings) in self.clusters()? {
            let role = if settings["REGION"] == region {
                "active"
            } else {
                "standby"
            };
            let changes = [
                ("/data/DATABASE_ROLE", role),
                ("/data/ACTIVE_REGION_DNS", &address),
            ];
            files.push(self.edit(
                format!("{folder}/cluster-settings.yaml"),
                changes.map(|(key, it)| (key.to_owned(), it.to_owned())),
            )?);
        }
        // The variable's default is right until the roles change.
        if files.iter().any(|file| file.stale_line.is_some()) {
            let path = format!("{}/terraform.tfvars", self.terraform_folder());
            let content = variables::with_string(&self.tree, &path, "active_region", region)?;
            files.push(self.file_with(path, content));
        }
        Ok(files)
    }
}
