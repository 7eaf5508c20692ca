//! The provider: its configuration block, types and functions.

use std::collections::BTreeMap;
use std::future::ready;
use std::sync::Arc;

use clouds::ProviderType;
use tf_provider::{Diagnostics, Model, Value};

use crate::backup::{BackupDataSource, BackupResource};
use crate::cloud_settings::{Aws, CloudSettings, Connectors, DigitalOcean, Docker, Gcp, Metal};
use crate::cluster::{ClusterDataSource, ClusterResource};
use crate::credentials::{KubeconfigResource, TalosconfigResource};
use crate::flux::FluxResource;
use crate::functions::{CiliumPatches, GroupName, ParseId};
use crate::ids::MAX_SCOPE_NAME;
use crate::lists::{BackupList, ClusterList, RegionList};
use crate::machine::MachineDataSource;
use crate::names::check_dns_label;
use crate::provider_data::ProviderData;
use crate::region::{RegionDataSource, RegionResource};
use crate::safeguards::Safeguards;

/// Creates Kubernetes clusters on Talos Linux for InferaDB, with their networks, load balancers,
/// DNS records and FoundationDB backup stores, on AWS, Google Cloud, DigitalOcean or Docker.
/// It also installs and adopts clusters on machines that already exist.
#[derive(Model, Clone, PartialEq)]
pub(crate) struct ProviderModel {
    /// Name of the environment, such as `production`: lower-case letters, digits and hyphens, at
    /// most 24 characters. It becomes part of the tags of all cloud resources and of most names,
    /// but not of bucket names. You cannot change it for existing resources.
    #[attr(required, validate = environment)]
    pub(crate) environment: Value<String>,
    /// IDs of the cloud accounts that the provider may use. For Google Cloud, use the project's ID.
    /// For DigitalOcean, use the team's UUID. For Docker, use the engine's ID in `docker info`. Set
    /// this to avoid changes in the wrong account. Defaults to all accounts.
    #[attr(optional, validate = account_ids)]
    pub(crate) allowed_account_ids: Value<Vec<Value<String>>>,
    /// Tags for all cloud resources. A resource's own `tags` override them.
    #[attr(optional, validate = crate::tags::check)]
    pub(crate) default_tags: Value<BTreeMap<String, Value<String>>>,

    /// Host name of the Talos Image Factory, such as `factory.example.com`. The provider uses it
    /// for Talos upgrades and for `extensions`. Defaults to the environment variable
    /// `INFERADB_IMAGE_FACTORY`, or `factory.talos.dev`.
    #[attr(optional, validate = registry_host)]
    pub(crate) image_factory: Value<String>,
    /// Whether a refresh fails if it cannot check a part of a cluster, such as a node that does not
    /// respond. Enable it in drift checks, for example with `INFERADB_STRICT_REFRESH=true`. Defaults
    /// to `false`, which only warns, so that an apply can repair the cluster.
    #[attr(optional)]
    pub(crate) strict_refresh: Value<bool>,

    /// Settings for AWS, with the same names as in the `hashicorp/aws` provider. You can omit the
    /// block if environment variables or shared config files contain all settings.
    #[block]
    pub(crate) aws: Value<Aws>,
    /// Settings for DigitalOcean, with the same names as in the `digitalocean/digitalocean`
    /// provider. You can omit the block if environment variables contain all settings.
    #[block]
    pub(crate) digitalocean: Value<DigitalOcean>,
    /// Settings for Docker. `host`, `cert_path` and `context` are the same as in the
    /// `kreuzwerker/docker` provider. You can omit the block if the Docker CLI is set up.
    #[block]
    pub(crate) docker: Value<Docker>,
    /// Settings for Google Cloud, with the same names as in the `hashicorp/google` provider. You
    /// can omit the block if the environment has a project and credentials.
    #[block]
    pub(crate) gcp: Value<Gcp>,
    /// Settings for machines that already exist, with `provider_type = "metal"`.
    #[block]
    pub(crate) metal: Value<Metal>,
}

fn environment(name: &str) -> Result<(), String> {
    check_dns_label(name, MAX_SCOPE_NAME)
}

fn registry_host(host: &str) -> Result<(), String> {
    let (name, port) = host.split_once(':').unwrap_or((host, "443"));
    let is_name = !name.is_empty()
        && name
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || b".-".contains(&byte));
    if is_name && port.parse::<u16>().is_ok() {
        Ok(())
    } else {
        Err(format!(
            "`{host}` is not a host. Use a name such as `factory.example.com`, without `https://`."
        ))
    }
}

/// Falls back to the environment.
fn image_factory(configured: Value<String>) -> Result<Value<String>, Diagnostics> {
    let variable = std::env::var("INFERADB_IMAGE_FACTORY")
        .ok()
        .filter(|host| configured.is_null() && !host.is_empty());
    let Some(host) = variable else {
        return Ok(configured);
    };
    registry_host(&host).map_err(|detail| {
        tf_provider::Diagnostic::error("Invalid `INFERADB_IMAGE_FACTORY`").detail(detail)
    })?;
    Ok(Value::Known(host))
}

fn account_ids(ids: &[Value<String>]) -> Result<(), String> {
    if ids.is_empty() {
        return Err(
            "The list is empty, so no account is allowed. Add an account, or remove the attribute."
                .to_owned(),
        );
    }
    let formats = || {
        ProviderType::ALL
            .iter()
            .map(|cloud| &cloud.descriptor().account_id_format)
    };
    match ids
        .iter()
        .filter_map(Value::as_str)
        .find(|id| !formats().any(|format| (format.is_valid)(id)))
    {
        Some(id) => {
            let expected: Vec<&str> = formats().map(|format| format.description).collect();
            Err(format!(
                "`{id}` is not an account ID. Use {}.",
                expected.join(", or ")
            ))
        }
        None => Ok(()),
    }
}

/// The `inferadb` provider.
pub(crate) struct Inferadb {
    pub(crate) connectors: Connectors,
}

impl Inferadb {
    fn data(&self, config: ProviderModel) -> Result<Arc<ProviderData>, Diagnostics> {
        let mut clouds = CloudSettings::new(
            self.connectors,
            &config.aws,
            &config.digitalocean,
            &config.docker,
            &config.gcp,
            &config.metal,
        )?;
        let safeguards = Safeguards::new(&config.strict_refresh)?;
        if safeguards.skip_global_services {
            clouds.skip_global_services();
        }
        let mut data = ProviderData::new(
            config.environment,
            config.allowed_account_ids,
            config.default_tags,
            image_factory(config.image_factory)?,
            clouds,
        );
        data.safeguards = safeguards;
        data.gate = crate::safeguards::gate()?;
        Ok(Arc::new(data))
    }
}

impl tf_provider::Provider for Inferadb {
    const NAME: &'static str = "inferadb";
    const ADDRESS: Option<&'static str> = Some(include_str!("../../package/address").trim_ascii());
    const DESTROYS_DESPITE_ERRORS: bool = true;
    const ISSUES_URL: Option<&'static str> = Some("https://github.com/inferadb/deploy/issues");
    const USAGE: Option<&'static str> =
        Some("To get credentials for a cluster, run the program with `--help`.");
    // These are prefixes: `clouds` includes the crate of each cloud.
    const LOG_TARGETS: &'static [&'static str] = &[
        "terraform_provider_inferadb",
        "clouds",
        "s3_client",
        "talos",
    ];
    // It logs an error for each request to an API server that is still starting.
    const MUTED_LOG_TARGETS: &'static [&'static str] = &["kube_client"];
    type Config = ProviderModel;
    type ProviderData = ProviderData;

    fn configure(
        &self,
        _cx: &tf_provider::ConfigureContext,
        config: ProviderModel,
    ) -> impl Future<Output = Result<Arc<ProviderData>, Diagnostics>> {
        ready(self.data(config))
    }

    fn resources() -> Vec<Box<dyn tf_provider::ErasedResource<ProviderData>>> {
        vec![
            tf_provider::resource(RegionResource),
            tf_provider::resource(ClusterResource),
            tf_provider::resource(BackupResource),
            tf_provider::resource(FluxResource),
        ]
    }

    fn data_sources() -> Vec<Box<dyn tf_provider::ErasedDataSource<ProviderData>>> {
        vec![
            tf_provider::data_source(RegionDataSource),
            tf_provider::data_source(ClusterDataSource),
            tf_provider::data_source(BackupDataSource),
            tf_provider::data_source(MachineDataSource),
        ]
    }

    fn list_resources() -> Vec<Box<dyn tf_provider::ErasedListResource<ProviderData>>> {
        vec![
            tf_provider::list_resource(RegionList),
            tf_provider::list_resource(ClusterList),
            tf_provider::list_resource(BackupList),
        ]
    }

    fn functions() -> Vec<tf_provider::ErasedFunction> {
        vec![
            tf_provider::function::<CiliumPatches>(),
            tf_provider::function::<GroupName>(),
            tf_provider::function::<ParseId>(),
        ]
    }

    fn ephemeral_resources() -> Vec<Box<dyn tf_provider::ErasedEphemeralResource<ProviderData>>> {
        vec![
            tf_provider::ephemeral_resource(KubeconfigResource),
            tf_provider::ephemeral_resource(TalosconfigResource),
        ]
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use sha2::{Digest as _, Sha256};
    use tf_provider::Provider;

    /// Terraform drops the attributes that a provider does not know, unless their state has a higher
    /// schema version. So each change of the attributes needs one, or an older release would lose
    /// the new attribute without a word.
    #[test]
    fn each_set_of_attributes_has_its_own_schema_version() {
        // The digest of the attributes' names and types in each version, from 0.
        let versions: [(&str, &[&str]); 4] = [
            ("cluster", &["85f0045b7289", "f05a8391c457"]),
            ("fdb_backup", &["53bdca413641"]),
            ("flux", &["2c98a883136f", "918728d78516", "e360c07981de"]),
            ("region", &["6f3a4b07cf69"]),
        ];
        let expected = versions.map(|(name, digests)| {
            let version = i64::try_from(digests.len()).unwrap() - 1;
            (name, version, (*digests.last().unwrap()).to_owned())
        });
        let resources = Inferadb::resources();
        let actual = resources.iter().map(|resource| {
            let digest = Sha256::digest(resource.block().ty().to_json().to_string());
            let start = hex::encode(&digest[..6]);
            (resource.name(), resource.schema_version(), start)
        });
        assert_eq!(
            actual.collect::<BTreeSet<_>>(),
            expected.into(),
            "raise `SCHEMA_VERSION`, migrate older states in `Resource::upgrade`, and append the \
             new digest"
        );
    }

    #[test]
    fn accepts_only_account_ids() {
        let check =
            |ids: &[&str]| account_ids(&ids.iter().map(|id| Value::from(*id)).collect::<Vec<_>>());
        assert_eq!(
            check(&["123456789012", "0f5e0a4f-7d0e-4a6c-9b0e-0d7c4b5a6f10"]),
            Ok(())
        );
        assert_eq!(
            check(&["123456789012", "abc"]).unwrap_err(),
            "`abc` is not an account ID. Use the 12 digits of an AWS account, or the UUID of a \
             DigitalOcean team, or the ID of a Docker engine, or the ID of a Google Cloud \
             project, or `metal` for existing machines."
        );
        for wrong in [&[][..], &[""], &["1234-5678-9012"]] {
            assert!(check(wrong).is_err(), "{wrong:?}");
        }
    }

    #[test]
    fn accepts_only_hosts_of_image_factories() {
        for host in ["factory.example.com", "10.0.0.5:8443"] {
            assert_eq!(registry_host(host), Ok(()), "{host}");
        }
        for wrong in [
            "",
            "https://factory.example.com",
            "factory.example.com/path",
            "me@factory.example.com",
        ] {
            assert!(registry_host(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn the_cluster_page_documents_changes_of_all_attributes() {
        let page = std::fs::read_to_string(concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../../docs/resources/cluster.md"
        ))
        .unwrap();
        let section = page
            .split("## ")
            .find(|section| section.starts_with("Change a cluster"))
            .unwrap();
        let cluster = Inferadb::resources()
            .into_iter()
            .find(|resource| resource.name() == "cluster")
            .unwrap();
        let cluster = cluster.block();
        let pools = ["control_plane", "worker_pool"].map(|name| &cluster.blocks[name].block);
        let settable: BTreeSet<&str> = std::iter::once(cluster)
            .chain(pools)
            .flat_map(|block| &block.attributes)
            .filter(|(_, attribute)| attribute.required || attribute.optional)
            .map(|(name, _)| name.as_str())
            .chain(cluster.blocks.keys().map(String::as_str))
            .collect();
        let missing: Vec<&&str> = settable
            .iter()
            .filter(|name| !section.contains(&format!("`{name}`")))
            .collect();
        assert!(
            missing.is_empty(),
            "provider/resources/templates/resources/cluster.md.tmpl does not mention {missing:?}"
        );
    }
}
