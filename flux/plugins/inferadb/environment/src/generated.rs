//! What is generated from the user's values: whole files for Terraform, and single values in the
//! files of the clusters.

use std::path::Path;

use clouds::ProviderType;
use inferadb_fleet::error::{Error, Result};
use inferadb_fleet::repository::tree::path_on_disk;
use serde_json::{Value as Json, json};

use crate::{Environment, EnvironmentError, Values, variables, yaml_value};

const VARIABLES: &str = "generated.auto.tfvars";

/// A file as it should be.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GeneratedFile {
    /// The path in the repository.
    pub path: String,
    /// The whole content.
    pub content: String,
    /// The first line that differs in the working tree, or `None` if the file is up to date.
    pub stale_line: Option<usize>,
}

impl GeneratedFile {
    /// Writes the file, but not through a link.
    pub fn write(&self, root: &Path) -> Result<(), EnvironmentError> {
        let path = path_on_disk(root, &self.path)?;
        let written = std::fs::create_dir_all(path.parent().unwrap_or(root))
            .and_then(|()| std::fs::write(&path, &self.content));
        Ok(written.map_err(|source| Error::Write { path, source })?)
    }
}

impl Environment {
    /// Returns the environment's own file with these values.
    pub fn values_file(&self, values: &Values) -> GeneratedFile {
        self.file_with(self.file(), values.to_yaml(self))
    }

    /// Returns all files that depend on the user's values.
    pub fn generated_files(&self, values: &Values) -> Result<Vec<GeneratedFile>, EnvironmentError> {
        let header = format!(
            "# Generated from {} by `flux inferadb init {}`. Do not edit.\n\n",
            self.file(),
            self.name
        );
        let mut roots = vec![(
            self.terraform_folder(),
            self.name.as_str(),
            self.declared.clone(),
            self.variables(values),
        )];
        if let Some(folder) = self.account_folder() {
            let declared = variables::declared(&self.tree, &folder)?;
            roots.push((folder, "account", declared, self.account_variables(values)));
        }
        let mut files = Vec::new();
        for (folder, state, declared, mut variables) in roots {
            variables.retain(|(name, _)| declared.contains(*name));
            files.push(self.file_with(
                format!("{folder}/{VARIABLES}"),
                header.clone() + &variables::write(&variables, ""),
            ));
            if let Some(backend) = self.backend(values, state)? {
                files.push(
                    self.file_with(format!("{folder}/backend.tf"), header.clone() + &backend),
                );
            }
        }
        // It stays after the last region has left, because the state may still have Google's
        // resources.
        if self.can_span_clouds() && self.uses_cloud(ProviderType::Gcp) {
            let content = self.tree.text("terraform/clouds/gcp.tf.tmpl")?;
            files.push(self.file_with(format!("{}/gcp.tf", self.terraform_folder()), content));
        }
        for (folder, settings) in self.clusters()? {
            let changes = self
                .cluster_settings(values, &settings)?
                .into_iter()
                .chain(Self::image_settings(values));
            files.push(self.edit(
                format!("{folder}/cluster-settings.yaml"),
                changes.map(|(key, it)| (format!("/data/{key}"), it)),
            )?);
            if let Some(url) = values.text("git_url") {
                let change = [("/spec/sync/url".to_owned(), url.to_owned())];
                files.push(self.edit(format!("{folder}/flux-system/flux-instance.yaml"), change)?);
            }
        }
        Ok(files)
    }

    /// Returns the generated file that shows that `init` has run, if it exists.
    pub(crate) fn generated_variables(&self) -> Option<String> {
        Some(format!("{}/{VARIABLES}", self.terraform_folder()))
            .filter(|path| self.tree.has_file(path))
    }

    /// Returns the bucket with the Terraform states. Its name follows from the account, so the
    /// backends can be committed before it exists.
    pub fn state_bucket(&self, values: &Values) -> Option<String> {
        Some(format!(
            "inferadb-states-{}-{}",
            self.name,
            values.text("account")?
        ))
    }

    pub(crate) fn file_with(&self, path: String, content: String) -> GeneratedFile {
        let old = self.tree.text(&path).unwrap_or_default();
        let same_lines = old
            .lines()
            .zip(content.lines())
            .take_while(|(old, new)| old == new)
            .count();
        let stale_line = (!old.lines().eq(content.lines())).then_some(same_lines + 1);
        GeneratedFile {
            path,
            content,
            stale_line,
        }
    }

    pub(crate) fn edit(
        &self,
        path: String,
        changes: impl IntoIterator<Item = (String, String)>,
    ) -> Result<GeneratedFile> {
        let mut content = self.tree.text(&path)?;
        for (pointer, value) in changes {
            content = yaml_value::set(&path, &content, &pointer, &value)?;
        }
        Ok(self.file_with(path, content))
    }

    fn backend(&self, values: &Values, state: &str) -> Result<Option<String>> {
        let (Some(bucket), Some(account)) = (self.state_bucket(values), self.account_folder())
        else {
            return Ok(None);
        };
        let own = variables::read(&self.tree, &format!("{account}/terraform.tfvars"))?;
        let arguments = [
            ("bucket", json!(bucket)),
            ("key", json!(format!("{state}/terraform.tfstate"))),
            (
                "region",
                own.get("provider_region")
                    .cloned()
                    .unwrap_or_else(|| json!("us-east-1")),
            ),
            ("allowed_account_ids", json!([values.get("account")])),
            ("encrypt", json!(true)),
            ("kms_key_id", json!(format!("alias/{bucket}"))),
            ("use_lockfile", json!(true)),
        ];
        Ok(Some(format!(
            "terraform {{\n  backend \"s3\" {{\n{}  }}\n}}\n",
            variables::write(&arguments, "    ")
        )))
    }

    fn variables(&self, values: &Values) -> Vec<(&'static str, Json)> {
        let value = |key| values.get(key).clone();
        let admins = value("admin_cidrs");
        let mut variables = vec![
            ("allowed_account_ids", json!([value("account")])),
            ("allowed_client_cidrs", value("allowed_client_cidrs")),
            ("image_repository", value("image_repository")),
            ("gcp_project", value("gcp_project")),
            ("gcp_billing_account", value("gcp_billing_account")),
            ("digitalocean_team", value("digitalocean_team")),
            ("dns_zone", value("domain")),
            ("size", value("size")),
            ("bucket_prefix", json!(bucket_prefix(values))),
            (
                "costs",
                json!({ "monthly_limit": self.variable("costs")["monthly_limit"], "emails": [value("email")] }),
            ),
            (
                "public_endpoint",
                json!(values.has_public_endpoint().then_some(true)),
            ),
            ("kubernetes_api_allowed_cidrs", admins.clone()),
            ("talos_api_allowed_cidrs", admins),
            (
                "etcd_snapshots",
                json!(
                    values
                        .text("etcd_snapshot_bucket")
                        .map(|bucket| json!({ "bucket": bucket }))
                ),
            ),
            ("permissions_boundary", value("permissions_boundary")),
        ];
        variables.retain(|(_, value)| !value.is_null());
        if !values.has_tailscale(self) {
            variables.push(("tailscale", Json::Null));
        }
        variables
    }

    fn account_variables(&self, values: &Values) -> Vec<(&'static str, Json)> {
        let value = |key| values.get(key).clone();
        let mut variables = vec![
            ("allowed_account_ids", json!([value("account")])),
            ("state_bucket", json!(self.state_bucket(values))),
            (
                "bucket_prefix",
                json!(bucket_prefix(values).filter(|_| self.declares("bucket_prefix"))),
            ),
            ("zone", value("domain")),
            ("incident_email", value("email")),
            ("delegations", value("delegations")),
            ("shared_account", value("shared_account")),
            ("activate_cost_tag", value("activate_cost_tag")),
        ];
        variables.retain(|(_, value)| !value.is_null());
        variables
    }

    /// Returns the settings of a cluster that depend on the user's values, as Terraform's output
    /// `cluster_settings` has them.
    fn cluster_settings(
        &self,
        values: &Values,
        current: &Json,
    ) -> Result<Vec<(&'static str, String)>, EnvironmentError> {
        let text = |key| values.text(key).map(str::to_owned);
        let clients = values.get("allowed_client_cidrs");
        let mut settings = vec![
            ("ACCOUNT_ID", text("account")),
            ("DNS_ZONE", text("domain")),
            ("IMAGE_REPOSITORY", text("image_repository")),
            (
                "ALLOWED_CLIENT_CIDRS",
                clients.is_array().then(|| clients.to_string()),
            ),
        ];
        if let (Some(region), Some(cluster), true) = (
            current["REGION"].as_str(),
            current["CLUSTER_NAME"].as_str(),
            self.can_span_clouds(),
        ) {
            let placement = self.placement(region)?;
            let nodes = self.size(values).database_nodes;
            settings.push(("FDB_NODES", nodes.map(|nodes| nodes.to_string())));
            settings.push((
                "FDB_NODES_AVAILABLE",
                nodes.map(|nodes| (nodes - 1.0).to_string()),
            ));
            settings.extend(
                self.cloud_settings(values, region, cluster, &placement)?
                    .into_iter()
                    .map(|(key, it)| (key, Some(it))),
            );
            if let Some(prefix) =
                bucket_prefix(values).filter(|_| self.variable("backup").is_object())
            {
                let folder = format!("{}-{region}", self.name);
                let aws_region = placement.aws_region;
                let bucket = format!("{prefix}-{folder}-fdb-backup");
                let url = format!(
                    "blobstore://@s3.{aws_region}.amazonaws.com/{folder}?bucket={bucket}&region={aws_region}&secure_connection=1"
                );
                settings.extend([
                    ("FDB_BACKUP_BUCKET", Some(bucket)),
                    ("FDB_BACKUP_URL", Some(url)),
                ]);
            }
        }
        Ok(settings
            .into_iter()
            .filter_map(|(key, value)| Some((key, value?)))
            .collect())
    }
}

/// Bucket names are global, so the default contains the account.
fn bucket_prefix(values: &Values) -> Option<String> {
    values
        .text("bucket_prefix")
        .map(str::to_owned)
        .or_else(|| Some(format!("idb-{}", values.text("account")?)))
}
