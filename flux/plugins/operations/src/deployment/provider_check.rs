//! Asks the provider whether it accepts an environment's values. That needs neither Terraform nor
//! credentials, and the plugin needs no copy of the provider's rules.

use inferadb_environment::Environment;
use inferadb_environment::terraform::resource_configs;
use inferadb_terminal::error::{Error, Result};
use provider_requests::general::{CheckConfigs, ResourceConfig};

use crate::clients::provider::Provider;

/// Fails with each value that `terraform plan` would refuse without asking a cloud. Returns a note
/// instead if the provider is not installed.
pub(crate) async fn check_values(
    environment: &Environment,
    only: Option<&str>,
) -> Result<Option<String>> {
    let provider = match Provider::locate() {
        Ok(provider) => provider.without_key(),
        Err(error) => return Ok(Some(format!("The values were not checked: {error}"))),
    };
    let mut configs = Vec::new();
    for region in environment.regions() {
        if only.is_none_or(|only| only == region.name) {
            let of_region = resource_configs(environment, region)?.into_iter();
            configs.extend(of_region.map(|config| (&region.name, config)));
        }
    }
    let resources = configs.iter().map(|(_, config)| ResourceConfig {
        kind: config.kind.to_owned(),
        values: config.values.clone(),
        unknown: config.unknown.clone(),
    });
    let request = CheckConfigs {
        environment: environment.name().to_owned(),
        resources: resources.collect(),
    };
    let refusals = provider.ask((), request).await?;
    let lines = refusals.iter().filter_map(|refusal| {
        let (region, config) = configs.get(refusal.resource)?;
        let attribute = match refusal.attribute.as_str() {
            "" => String::new(),
            attribute => format!(", `{attribute}`"),
        };
        let detail = refusal.detail.replace("\n\n", "\n").replace('\n', "\n    ");
        let line = format!("\n  - {region}{attribute}: {}. {detail}", refusal.summary);
        Some(config.in_terms_of_file(&line))
    });
    let lines: String = lines.collect();
    if lines.is_empty() {
        return Ok(None);
    }
    let (file, name) = (environment.file(), environment.name());
    Err(
        Error::new(format!("the provider refuses values of {name}:{lines}")).next(format!(
            "Correct them in `{file}` or in the named patch, and run `flux inferadb init {name}`."
        )),
    )
}
