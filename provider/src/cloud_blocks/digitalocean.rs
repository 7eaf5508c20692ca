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
}

impl CloudBlock for DigitalOceanCluster {
    fn attributes(&mut self) -> Vec<Attribute<'_>> {
        vec![(
            Setting::ControllerToken,
            "controller_token",
            &mut self.controller_token,
        )]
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
