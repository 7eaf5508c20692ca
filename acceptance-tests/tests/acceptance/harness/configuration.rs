//! Terraform configurations for tests.

use sandbox::cli_config::{ADDRESS, VERSION};
use serde_json::json;
use sha2::{Digest as _, Sha256};
use std::fmt::Write as _;
use test_support::versions::{KUBERNETES, TALOS};

/// A Terraform configuration. The `extra` fields are additional HCL for the blocks.
#[derive(Clone, Debug)]
pub(crate) struct Configuration {
    pub(crate) environment: String,
    pub(crate) provider_type: String,
    pub(crate) provider_extra: String,
    /// CIDR block of the region. Empty for an existing network, whose `network` block is in
    /// `region_extra`.
    pub(crate) cidr_block: String,
    pub(crate) region_name: String,
    pub(crate) region_extra: String,
    pub(crate) cluster: Option<Cluster>,
    /// Additional HCL for the backup store. `None` if there is none.
    pub(crate) backup: Option<String>,
}

/// The `inferadb_cluster` resource.
#[derive(Clone, Debug)]
pub(crate) struct Cluster {
    pub(crate) talos_version: String,
    pub(crate) kubernetes_version: String,
    pub(crate) control_plane: u32,
    pub(crate) control_plane_type: String,
    /// Additional HCL for the block `control_plane`.
    pub(crate) control_plane_extra: String,
    pub(crate) workers: u32,
    pub(crate) worker_type: String,
    /// Custom Talos image.
    pub(crate) image: Option<String>,
    pub(crate) extra: String,
    /// Whether to leave out [`OPEN_SETTINGS`].
    pub(crate) has_defaults: bool,
}

/// What a cluster has unless `extra` names the attribute. Most scenarios are not about access, and
/// read the secrets from the state.
const OPEN_SETTINGS: [(&str, &str); 3] = [
    ("kubernetes_api_allowed_cidrs", ANYWHERE),
    ("talos_api_allowed_cidrs", ANYWHERE),
    ("secrets_in_state", "true"),
];
/// An allow list for all addresses, in HCL.
pub(crate) const ANYWHERE: &str = r#"["0.0.0.0/0"]"#;

impl Default for Cluster {
    fn default() -> Self {
        Self {
            talos_version: TALOS.to_owned(),
            kubernetes_version: KUBERNETES.to_owned(),
            control_plane: 3,
            control_plane_type: "medium".to_owned(),
            control_plane_extra: String::new(),
            workers: 2,
            worker_type: "large".to_owned(),
            image: None,
            extra: String::new(),
            has_defaults: false,
        }
    }
}

impl Cluster {
    fn open_settings(&self) -> String {
        let unset = OPEN_SETTINGS
            .iter()
            .filter(|(name, _)| !self.has_defaults && !self.extra.contains(name));
        let lines = unset.map(|(name, value)| format!("{name} = {value}"));
        lines.collect::<Vec<_>>().join("\n  ")
    }
}

impl Configuration {
    /// Returns a configuration with only a region.
    pub(crate) fn region(cidr_block: impl Into<String>) -> Self {
        Self {
            environment: "test".to_owned(),
            provider_type: "aws".to_owned(),
            provider_extra: String::new(),
            cidr_block: cidr_block.into(),
            region_name: "nyc1".to_owned(),
            region_extra: String::new(),
            cluster: None,
            backup: None,
        }
    }

    /// Returns the configuration with a changed cluster.
    pub(crate) fn with_cluster(mut self, change: impl FnOnce(&mut Cluster)) -> Self {
        change(self.cluster.get_or_insert_default());
        self
    }

    /// Returns the changed configuration.
    pub(crate) fn with(mut self, change: impl FnOnce(&mut Self)) -> Self {
        change(&mut self);
        self
    }

    /// Returns an import ID for a region without `provider_region`.
    pub(crate) fn region_id(&self) -> String {
        format!(
            "{}/{}/{name}/{name}",
            self.environment,
            self.provider_type,
            name = self.region_name
        )
    }

    /// Returns the configuration as HCL.
    pub(crate) fn hcl(&self) -> String {
        let Self {
            environment,
            provider_type,
            provider_extra,
            region_name,
            region_extra,
            ..
        } = self;
        let cidr_block = if self.cidr_block.is_empty() {
            String::new()
        } else {
            format!("cidr_block    = \"{}\"", self.cidr_block)
        };
        let mut hcl = format!(
            r#"
terraform {{
  required_providers {{
    inferadb = {{
      source  = "{ADDRESS}"
      version = "{VERSION}"
    }}
  }}
}}

provider "inferadb" {{
  environment = "{environment}"
  {provider_extra}
}}

resource "inferadb_region" "nyc1" {{
  name          = "{region_name}"
  provider_type = "{provider_type}"
  {cidr_block}
  {region_extra}
}}
"#
        );
        if let Some(cluster) = &self.cluster {
            let Cluster {
                talos_version,
                kubernetes_version,
                control_plane,
                control_plane_type,
                control_plane_extra,
                workers,
                worker_type,
                extra,
                ..
            } = cluster;
            let image = cluster
                .image
                .as_ref()
                .map_or_default(|image| format!("image = \"{image}\""));
            let open_settings = cluster.open_settings();
            let _ = write!(
                hcl,
                r#"
resource "inferadb_cluster" "demo" {{
  name               = "demo"
  region_id          = inferadb_region.nyc1.id
  talos_version      = "{talos_version}"
  kubernetes_version = "{kubernetes_version}"
  {image}
  {open_settings}

  control_plane {{
    count        = {control_plane}
    machine_type = "{control_plane_type}"
    {control_plane_extra}
  }}

  worker_pool {{
    name         = "general"
    count        = {workers}
    machine_type = "{worker_type}"
  }}
  {extra}
}}
"#
            );
        }
        if let Some(extra) = &self.backup {
            let _ = write!(
                hcl,
                r#"
resource "inferadb_fdb_backup" "demo" {{
  name      = "inferadb-{environment}-fdb-backup"
  region_id = inferadb_region.nyc1.id
  {extra}
}}
"#
            );
        }
        hcl
    }
}

/// Returns a patch with an inline manifest of random text, which cannot be compressed.
pub(crate) fn large_manifest(bytes: usize) -> String {
    let noise: String = (0_u32..)
        .flat_map(|block| hex::encode(Sha256::digest(block.to_be_bytes())).into_bytes())
        .map(char::from)
        .take(bytes)
        .collect();
    let manifest = format!(
        "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: noise\n  namespace: kube-system\ndata:\n  noise: {noise}\n"
    );
    let patch =
        json!({ "cluster": { "inlineManifests": [{ "name": "noise", "contents": manifest }] } });
    format!("config_patches = [jsonencode({patch})]")
}

/// Returns a `dns` block in `inferadb.com` for each record, with further settings.
pub(crate) fn dns_blocks(records: &[&str], settings: &str) -> String {
    let block = |record| {
        format!("dns {{\n zone = \"inferadb.com\"\n record = \"{record}\"\n {settings}\n }}\n")
    };
    records.iter().map(block).collect()
}
