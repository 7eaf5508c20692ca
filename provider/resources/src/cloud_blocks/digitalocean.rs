//! The block `digitalocean` of clusters.

use tf_provider::{Model, Value};

use super::block::{Attribute, CloudBlock, Setting};

/// Settings for a cluster on DigitalOcean.
#[derive(Model, Clone, Default, PartialEq)]
pub(crate) struct DigitalOceanCluster {
    /// API token for the cloud controller manager and the CSI driver. Required for
    /// `cloud_integration`. The provider writes it to the Secret `kube-system/digitalocean`, and
    /// Terraform stores it in the state. Do not use the provider's own token.
    #[attr(optional, sensitive, validate = token)]
    controller_token: Value<String>,
    /// Like `controller_token`, but Terraform does not store it. Requires
    /// `controller_token_wo_version`.
    #[attr(optional, sensitive, write_only, validate = token)]
    controller_token_wo: Value<String>,
    /// Version of `controller_token_wo`. Change it to write a new token to the Secret.
    #[attr(optional)]
    controller_token_wo_version: Value<i64>,
}

impl DigitalOceanCluster {
    /// Returns the block as a state has it.
    pub(crate) fn stored(self) -> Self {
        Self {
            controller_token_wo: Value::Null,
            ..self
        }
    }

    /// Returns whether the last apply has had a token, in either form.
    pub(crate) fn had_token(&self) -> bool {
        !self.controller_token.is_null() || !self.controller_token_wo_version.is_null()
    }

    /// Checks the combination of attributes. Unknown values can turn out to be null.
    pub(crate) fn validate(&self) -> Result<(), String> {
        let (token, version) = (&self.controller_token_wo, &self.controller_token_wo_version);
        if self.controller_token.is_known() && token.is_known() {
            return Err("Set either `controller_token` or `controller_token_wo`.".to_owned());
        }
        if (token.is_known() && version.is_null()) || (token.is_null() && version.is_known()) {
            return Err(
                "Set both `controller_token_wo` and `controller_token_wo_version`, or neither."
                    .to_owned(),
            );
        }
        Ok(())
    }
}

impl CloudBlock for DigitalOceanCluster {
    fn attributes(&mut self) -> Vec<Attribute<'_>> {
        let (name, token) =
            if self.controller_token_wo.is_null() || self.controller_token.is_known() {
                ("controller_token", &mut self.controller_token)
            } else {
                ("controller_token_wo", &mut self.controller_token_wo)
            };
        vec![(Setting::ControllerToken, name, token)]
    }
}

fn token(token: &str) -> Result<(), String> {
    if !token.is_empty() && token.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Ok(());
    }
    Err(
        "The token is empty or contains white space. If it comes from a file, use `trimspace`."
            .to_owned(),
    )
}
