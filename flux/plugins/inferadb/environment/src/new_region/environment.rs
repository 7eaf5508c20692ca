//! The environment that gets the region: which regions it supports (`regions.tf`), and which it has
//! (`terraform.tfvars`).

use std::ops::Range;
use std::path::Path;

use clouds::ProviderType;
use hcl_edit::expr::{Array, Expression};
use inferadb_fleet::error::{Error, Result};
use inferadb_fleet::repository::tree::{Tree, path_on_disk};

use super::changes::Changes;
use super::cidr_blocks::CidrBlocks;
use super::environments::{ENVIRONMENTS, environment_names, files_with_extension};
use super::error::RegionError;
use super::hcl::{HclFile, key_name, label, replace_ranges, string_entry};
use super::region::Region;

pub(super) struct Environment {
    pub(super) name: String,
    /// `regions.tf`
    regions_file: HclFile,
    /// `terraform.tfvars`
    values_file: HclFile,
    /// The names of all modules, with their files.
    modules: Vec<(String, String)>,
}

/// An entry of `regions` in `terraform.tfvars`.
struct RegionEntry<'e> {
    name: &'e str,
    failover: Option<&'e str>,
    /// The positions in the file.
    key: Range<usize>,
    value: Range<usize>,
}

impl Environment {
    pub(super) fn find(root: &Path, name: &str) -> Result<Self> {
        let names = environment_names(root);
        if !names.iter().any(|known| known == name) {
            let available = names
                .iter()
                .map(|name| format!("`{name}`"))
                .collect::<Vec<_>>()
                .join(", ");
            let available = if available.is_empty() {
                "none".to_owned()
            } else {
                available
            };
            return Err(RegionError::UnknownEnvironment {
                name: name.to_owned(),
                available,
            }
            .into());
        }
        let folder = format!("{ENVIRONMENTS}/{name}");
        let mut modules = Vec::new();
        for file in files_with_extension(root, &folder, "tf")? {
            let hcl = HclFile::read(root, &format!("{folder}/{file}"))?;
            modules.extend(
                hcl.blocks("module")
                    .filter_map(|block| Some((label(block)?.to_owned(), hcl.path.clone()))),
            );
        }
        check_not_overridden(root, &folder)?;
        let regions_file = HclFile::read(root, &format!("{folder}/regions.tf"))?;
        let values_file = HclFile::read(root, &format!("{folder}/terraform.tfvars"))?;
        Ok(Environment {
            name: name.to_owned(),
            regions_file,
            values_file,
            modules,
        })
    }

    /// Adds what the environment needs for a region on another cloud than AWS.
    pub(super) fn add_cloud(
        &self,
        tree: &Tree,
        provider: ProviderType,
        changes: &mut Changes<'_>,
    ) -> Result<()> {
        let folder = format!("{ENVIRONMENTS}/{}", self.name);
        if !tree.has_file(&format!("{folder}/clouds.tf")) {
            if provider != ProviderType::Aws {
                return Err(RegionError::OnlyAws(self.name.clone()).into());
            }
            // Its Terraform configuration would refuse the result.
            if !self.regions()?.is_empty() {
                return Err(RegionError::OneRegion(self.name.clone()).into());
            }
        }
        let template = format!("terraform/clouds/{}.tf.tmpl", provider.as_str());
        let path = format!("{folder}/{}.tf", provider.as_str());
        if tree.has_file(&template) {
            let old = tree.text(&path)?;
            let new = tree.text(&template)?;
            if old != new {
                changes.edit(&path, &old, new);
            }
        }
        Ok(())
    }

    /// Returns an error if the environment cannot have another region.
    pub(super) fn check_supports_regions(&self) -> Result<()> {
        if self.known_regions().is_none() {
            let path = self.regions_file.path.clone();
            let environment = self.name.clone();
            return Err(RegionError::OwnRegions { path, environment }.into());
        }
        self.regions().map(drop)
    }

    /// Describes where the environment already uses the name of a region.
    pub(super) fn find_name(&self, name: &str) -> Option<String> {
        if let Some((_, path)) = self.modules.iter().find(|(module, _)| module == name) {
            return Some(format!("module `{name}` in `{path}`"));
        }
        let regions = self.regions().ok()?;
        regions
            .iter()
            .any(|region| region.name == name)
            .then(|| format!("region `{name}` in `{}`", self.values_file.path))
    }

    /// Returns the role of a new region in the environment's DNS failover.
    fn failover_role(&self) -> Result<&'static str> {
        Ok(if self.regions()?.is_empty() {
            "PRIMARY"
        } else {
            "SECONDARY"
        })
    }

    /// Returns whether the regions can have Tailscale's subnet routers.
    pub(super) fn has_tailscale(&self) -> bool {
        self.values_file.object("tailscale").is_some()
    }

    fn regions(&self) -> Result<Vec<RegionEntry<'_>>> {
        let file = &self.values_file;
        let Some(regions) = file.object("regions") else {
            return Err(file.missing("object `regions`"));
        };
        regions
            .iter()
            .map(|(key, value)| {
                let Some(name) = key_name(key) else {
                    return Err(file.missing("literal names in `regions`"));
                };
                let Some(object) = value.expr().as_object() else {
                    return Err(file.missing(format!("object `regions.{name}`")));
                };
                let failover = string_entry(object, "failover");
                Ok(RegionEntry {
                    name,
                    failover,
                    key: file.span_of(key)?,
                    value: file.span_of(object)?,
                })
            })
            .collect()
    }

    /// Returns the list of modules in `known_regions`.
    fn known_regions(&self) -> Option<&Array> {
        let locals = self
            .regions_file
            .blocks("locals")
            .find_map(|block| block.body.get_attribute("known_regions"))?;
        match &locals.value {
            Expression::ForExpr(each) => each.intro.collection_expr.as_array(),
            _ => None,
        }
    }

    /// Adds the region to `regions.tf`, and to `terraform.tfvars`, which every apply reads.
    pub(super) fn add_region(
        &self,
        region: &Region,
        cidr_blocks: &CidrBlocks,
        changes: &mut Changes<'_>,
    ) -> Result<()> {
        changes.edit(
            &self.regions_file.path,
            &self.regions_file.text,
            self.regions_file_with(region)?,
        );
        changes.edit(
            &self.values_file.path,
            &self.values_file.text,
            self.values_file_with(region, cidr_blocks)?,
        );
        Ok(())
    }

    fn regions_file_with(&self, region: &Region) -> Result<String> {
        let file = &self.regions_file;
        let Some(known_regions) = self.known_regions() else {
            return Err(file.missing("list of regions in `known_regions`"));
        };
        let name = &region.name;
        let module = format!(
            "module \"{name}\" {{\n  source = \"../../regions/{name}/{}\"\n}}",
            region.provider
        );
        let mut edits = Vec::new();
        if let Some(last) = file.blocks("module").last() {
            let end = file.span_of(last)?.end;
            edits.push((end..end, format!("\n\n{module}")));
        } else if let Some(locals) = file.blocks("locals").next() {
            let start = file.span_of(locals)?.start;
            edits.push((start..start, format!("{module}\n\n")));
        }
        let items: Vec<_> = known_regions
            .iter()
            .map(|item| file.span_of(item))
            .collect::<Result<_>>()?;
        let output = format!("module.{name}.region");
        edits.push(match items.as_slice() {
            [] => (file.span_of(known_regions)?, format!("[{output}]")),
            [only] => (only.end..only.end, format!(", {output}")),
            // Uses the same separator, which may contain a line break.
            [.., previous, last] => (
                last.end..last.end,
                format!("{}{output}", &file.text[previous.end..last.start]),
            ),
        });
        let text = replace_ranges(&file.text, edits);
        HclFile::parse(&file.path, text.clone())?;
        Ok(text)
    }

    /// Returns `terraform.tfvars` with another entry in `regions`. Comments and the other entries
    /// stay.
    fn values_file_with(&self, region: &Region, cidr_blocks: &CidrBlocks) -> Result<String> {
        let file = &self.values_file;
        let Some(regions) = file.object("regions") else {
            return Err(file.missing("object `regions`"));
        };
        let existing = self.regions()?;
        let name = &region.name;
        let role = self.failover_role()?;
        // `terraform fmt` aligns entries of one line each.
        let has_long_entry = existing
            .iter()
            .any(|entry| file.text[entry.value.clone()].contains('\n'));
        let longest = existing
            .iter()
            .map(|entry| entry.name.len())
            .fold(name.len(), usize::max);
        let width = if has_long_entry { 0 } else { longest };
        let mut edits = Vec::new();
        for entry in &existing {
            let value = &file.text[entry.value.clone()];
            // A single region needs no failover role.
            let value = if entry.failover.is_some() {
                value.to_owned()
            } else {
                with_primary_role(value)
            };
            edits.push((
                entry.key.start..entry.value.end,
                format!("{:<width$} = {value}", entry.name),
            ));
        }
        let CidrBlocks {
            network,
            pods,
            services,
        } = cidr_blocks;
        let value = format!(
            "{{ cidr_block = \"{network}\", pod_cidr = \"{pods}\", service_cidr = \
             \"{services}\", failover = \"{role}\" }}"
        );
        let closing_brace = file.span_of(regions)?.end - 1;
        let end = file.text[..closing_brace].trim_end().len();
        edits.push((
            end..closing_brace,
            format!("\n  {name:<width$} = {value}\n"),
        ));
        let text = replace_ranges(&file.text, edits);
        HclFile::parse(&file.path, text.clone())?;
        Ok(text)
    }
}

/// Returns an error if Terraform loads another file after `terraform.tfvars` that sets `regions`.
fn check_not_overridden(root: &Path, folder: &str) -> Result<()> {
    let mut files = files_with_extension(root, folder, "tfvars")?;
    files.extend(files_with_extension(root, folder, "json")?);
    for file in files {
        let path = format!("{folder}/{file}");
        let overrides = if file.ends_with(".auto.tfvars") {
            HclFile::read(root, &path)?.body.has_attribute("regions")
        } else if file.ends_with(".auto.tfvars.json") || file == "terraform.tfvars.json" {
            let on_disk = path_on_disk(root, &path)?;
            let text = std::fs::read(&on_disk).map_err(|source| Error::Read {
                path: on_disk,
                source,
            })?;
            serde_json::from_slice::<serde_json::Value>(&text)
                .is_ok_and(|values| values.get("regions").is_some())
        } else {
            false
        };
        if overrides {
            return Err(RegionError::RegionsOverridden { path }.into());
        }
    }
    Ok(())
}

/// Adds the failover role to the text of an object.
fn with_primary_role(object: &str) -> String {
    let inner = object.strip_suffix('}').unwrap_or(object).trim_end();
    if inner.contains('\n') {
        return format!("{inner}\n    failover = \"PRIMARY\"\n  }}");
    }
    format!("{}, failover = \"PRIMARY\" }}", inner.trim_end_matches(','))
}
