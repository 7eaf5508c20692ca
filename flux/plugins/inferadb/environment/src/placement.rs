//! Where the regions of an environment run, as its `regions.tf` and the modules in
//! `terraform/regions` say.

use clouds::ProviderType;
use hcl_edit::structure::Body;
use inferadb_fleet::error::Error;

use crate::{Environment, EnvironmentError, variables};

/// Where a region runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Placement {
    /// The cloud, such as `gcp`.
    pub provider_type: ProviderType,
    /// That cloud's name of the region.
    pub provider_region: String,
    /// The AWS region with its secrets and buckets.
    pub aws_region: String,
}

/// Returns an attribute of the block `KIND "LABEL"`, if it is a literal string.
fn string<'b>(body: &'b Body, kind: &'b str, label: &str, attribute: &str) -> Option<&'b str> {
    let block = body.get_blocks(kind).find(|block| {
        block
            .labels
            .first()
            .is_some_and(|first| first.as_str() == label)
    })?;
    block.body.get_attribute(attribute)?.value.as_str()
}

impl Environment {
    /// Returns where a region runs. Fails for a region without a module, such as that of dev.
    pub fn placement(&self, region: &str) -> Result<Placement, EnvironmentError> {
        let path = format!("{}/regions.tf", self.terraform_folder());
        let calls = variables::parse(&self.tree, &path)?;
        let source = string(&calls, "module", region, "source");
        let (name, cloud) = source
            .and_then(|source| source.strip_prefix("../../regions/")?.split_once('/'))
            .ok_or_else(|| {
                Error::Usage(format!(
                    "{path}: add a module `{region}` with the source \
                     `../../regions/{region}/CLOUD`."
                ))
            })?;
        let file = format!("terraform/regions/{name}/{cloud}/variables.tf");
        if !self.tree.has_file(&file) {
            let message = format!(
                "{path}: `{file}` does not exist. Create the module as docs/choosing-clouds.md \
                 describes."
            );
            return Err(Error::Usage(message).into());
        }
        let module = variables::parse(&self.tree, &file)?;
        let value = |name: &str| {
            let value = string(&calls, "module", region, name)
                .or_else(|| string(&module, "variable", name, "default"));
            value.map(str::to_owned).ok_or_else(|| {
                Error::Usage(format!("{file}: set the default of `{name}` to a string."))
            })
        };
        let provider_type = cloud
            .parse()
            .map_err(|why| Error::Usage(format!("{path}: {why}")))?;
        Ok(Placement {
            provider_type,
            provider_region: value("provider_region")?,
            aws_region: value(if provider_type == ProviderType::Aws {
                "provider_region"
            } else {
                "aws_region"
            })?,
        })
    }
}
