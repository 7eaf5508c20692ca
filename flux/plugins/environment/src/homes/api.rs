//! What every home provides.

use std::collections::BTreeSet;

use clouds::ProviderType;
use serde_json::Value as Json;

use super::bucket::{has_snapshot_bucket, volume_bucket};
use crate::hcl::Body;
use crate::settings::{Checked, Home, Region, Settings};

/// A home. No method has a default that a new one could inherit by mistake, except for those that
/// only combine others. `environment` is always the name of the environment.
pub(crate) trait HomeApi {
    fn facts(&self) -> &'static HomeFacts;

    /// Returns the ID of the account.
    fn account<'a>(&self, settings: &'a Settings) -> Option<&'a str>;

    /// Returns what makes the names of the account's buckets unique.
    fn account_label(&self, settings: &Settings) -> Option<String>;

    /// Returns the home's region with a region's state and telemetry.
    fn state_region<'a>(&self, region: &'a Region) -> Option<&'a str>;

    /// Returns the home's region with a region's backups.
    fn backup_region<'a>(&self, region: &'a Region) -> Option<&'a str>;

    /// Returns the home's region with the backups of a region's apps and of its etcd.
    fn app_backup_region<'a>(&self, region: &'a Region) -> Option<&'a str> {
        self.backup_region(region)
    }

    /// Returns the host that serves the S3 API in one of the home's regions.
    fn bucket_host(&self, region: &str) -> String;

    /// Returns the prefix of the names in the cloud's secret store.
    fn secret_prefix(&self, environment: &str) -> String;

    /// Fills in where the buckets of a new region are, or says which option the user must pass.
    fn complete_places<'a>(&self, new: &NewPlace<'a>) -> Result<Places<'a>, String>;

    fn check(&self, settings: &Settings) -> Checked;

    fn check_region(&self, environment: &str, settings: &Settings, region: &Region) -> Checked;

    /// Returns the content of the block `terraform` that stores a state.
    fn backend(&self, backend: &Backend) -> Body;

    /// Returns the module for what the regions share. Without one, the plugin creates that.
    fn account_module(&self, environment: &str, settings: &Settings) -> Option<ModuleCall>;

    /// Returns the module that gives a region's pods their identities and buckets.
    fn services(
        &self,
        environment: &str,
        settings: &Settings,
        region: &Region,
    ) -> Option<ModuleCall>;

    /// Returns the arguments of `fdb-backup` that say where the copy of the backups is.
    fn backup_copy(&self, environment: &str, settings: &Settings, region: &Region) -> Json;

    /// Returns the name of the second bucket with a region's backups, if there is one.
    fn backup_replica(
        &self,
        environment: &str,
        settings: &Settings,
        region: &Region,
    ) -> Option<String>;

    /// Returns what the home bills.
    fn costs(&self, usage: &HomeUsage) -> Vec<CostRow>;

    /// Names of buckets are global, so the default contains the account.
    fn default_bucket_prefix(&self, settings: &Settings) -> Option<String> {
        Some(format!("idb-{}", self.account_label(settings)?))
    }

    fn bucket_prefix(&self, settings: &Settings) -> Option<String> {
        let own = settings.bucket_prefix.clone();
        own.or_else(|| self.default_bucket_prefix(settings))
    }

    fn bucket_name(
        &self,
        environment: &str,
        settings: &Settings,
        region: &Region,
        suffix: &str,
    ) -> Option<String> {
        let prefix = self.bucket_prefix(settings)?;
        Some(format!("{prefix}-{environment}-{}-{suffix}", region.name))
    }

    /// Returns the home's regions that have a bucket for states, and are not lost.
    fn state_regions<'a>(&self, settings: &'a Settings) -> BTreeSet<&'a str> {
        let of_regions = settings.regions.iter();
        of_regions
            .filter_map(|region| self.state_region(region))
            .chain(settings.state_regions.iter().map(String::as_str))
            .filter(|region| !settings.is_lost(region))
            .collect()
    }
}

/// What is the same in all environments with one home.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub struct HomeFacts {
    /// What the cloud calls an account.
    pub account_noun: &'static str,
    /// The key of the environment's file with the account's ID.
    pub account_key: &'static str,
    /// How to use another account, as an instruction without its full stop.
    pub account_selection: &'static str,
    /// How clients find the active region.
    pub dns: Dns,
    /// How the secrets survive the loss of a region.
    pub secret_copies: SecretCopies,
    /// Whether other regions read the backups from a second bucket.
    pub has_replicas: bool,
    /// Whether FoundationDB is known to work with its object storage.
    pub has_proven_buckets: bool,
    /// Whether pods need keys for DNS and buckets, because they can have no identity there.
    pub has_static_keys: bool,
    /// Whether a pod that writes to a bucket cannot destroy the versions in it.
    pub(crate) protects_versions: bool,
    /// Whether it has a root module for the state buckets and the zone.
    pub(crate) has_account_root: bool,
    /// Whether regions can be on other clouds.
    pub(crate) spans_clouds: bool,
    /// Whether the module `services` says where a cluster publishes the keys of its tokens.
    pub(crate) publishes_issuer: bool,
    /// The domain of the certificates of its object storage.
    pub(crate) bucket_domain: &'static str,
    /// The name of a state's object in its folder.
    pub(crate) state_file: &'static str,
}

/// How the public name follows a failover.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dns {
    /// Each region has a record, which DNS returns while it is healthy.
    HealthChecks {
        /// Failed checks after which a region is unhealthy.
        failure_threshold: u32,
        /// Seconds between two checks.
        request_interval: u32,
        /// Whether a record without failover can have a check too.
        is_always_possible: bool,
    },
    /// The record belongs to no region, and `failover` rewrites it.
    Rewritten,
}

/// Where the secrets are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SecretCopies {
    /// In one region of the cloud's store, with read-only replicas in those of the clusters.
    Replicas,
    /// In the cloud's store, which keeps copies by itself.
    Automatic,
    /// In SOPS files.
    Git,
}

/// An object with a Terraform state. Its bucket follows from the environment's file, so it is known
/// before it exists.
#[derive(Clone, Debug)]
pub struct Backend {
    /// The cloud of the bucket.
    pub home: Home,
    /// Name of the bucket.
    pub bucket: String,
    /// Key of the state.
    pub key: String,
    /// The cloud's region of the bucket.
    pub region: String,
    pub(crate) account: String,
    pub(crate) is_encrypted_by_opentofu: bool,
}

/// The call of a module in a generated root.
pub(crate) struct ModuleCall {
    pub(crate) module: &'static str,
    pub(crate) arguments: Body,
    /// The outputs that the root gets with it.
    pub(crate) outputs: Body,
}

/// A region that `init` adds.
pub(crate) struct NewPlace<'a> {
    pub(crate) cloud: ProviderType,
    pub(crate) region: &'a str,
    pub(crate) has_backups: bool,
    pub(crate) asks_for_replicas: bool,
    /// What the user has chosen.
    pub(crate) given: Places<'a>,
}

/// The keys of a region that say where its buckets are.
#[derive(Clone, Copy)]
#[expect(clippy::struct_field_names, reason = "they are the keys of the file")]
pub(crate) struct Places<'a> {
    pub(crate) aws_region: Option<&'a str>,
    pub(crate) backup_replica_region: Option<&'a str>,
    pub(crate) backup_region: Option<&'a str>,
}

/// What all permanent regions together use in the home. Sizes are in GB, and traffic is monthly.
pub(crate) struct HomeUsage {
    pub(crate) regions: f64,
    pub(crate) state_buckets: f64,
    pub(crate) zones: f64,
    /// One for each app in each region.
    pub(crate) health_checks: f64,
    pub(crate) secrets: f64,
    pub(crate) backups: f64,
    pub(crate) telemetry: f64,
    /// The storage that a subscription includes.
    pub(crate) included_storage: f64,
    pub(crate) to_replicas: f64,
    /// What regions on other clouds download. `None` if there are none.
    pub(crate) to_other_clouds: Option<f64>,
}

/// The name of an item, the unit and the name of its price, and its quantity.
pub(crate) type CostRow = (&'static str, &'static str, &'static str, f64);

/// Returns arguments that are outputs of the region's other modules.
pub(super) fn from_cluster(
    arguments: Body,
    environment: &str,
    settings: &Settings,
    region: &Region,
    outputs: &[&str],
) -> Body {
    let mut arguments = outputs.iter().fold(arguments.gap(), |body, name| {
        body.expression(name, &format!("module.cluster.{name}"))
    });
    if settings.backup.is_some() {
        arguments = arguments.expression("backup_bucket", "module.backup.bucket");
    }
    if has_snapshot_bucket(settings, region) {
        arguments = arguments.expression("etcd_snapshot_bucket", "module.etcd_snapshots.bucket");
    }
    let apps = || settings.apps_in(region);
    let with_postgres = apps().filter(|(_, app)| app.postgres);
    let with_volumes =
        apps().filter(|(app, _)| volume_bucket(environment, settings, region, app).is_some());
    for (argument, module, apps) in [
        ("postgres_buckets", "backup", Vec::from_iter(with_postgres)),
        ("volume_buckets", "volumes", Vec::from_iter(with_volumes)),
    ] {
        if !apps.is_empty() {
            let buckets = apps.into_iter().fold(Body::new(), |body, (app, _)| {
                body.expression(app, &format!("module.{module}_{app}.bucket"))
            });
            arguments = arguments.expression(argument, &buckets.into_object());
        }
    }
    // A component that leaves the file takes its bucket with it. `apply` asks before that.
    arguments.expression("force_destroy", "true")
}

/// Adds the output with the buckets that the module `services` creates in staging and production.
pub(super) fn with_telemetry_output(outputs: Body, settings: &Settings) -> Body {
    if !settings.profile.is_full() {
        return outputs;
    }
    outputs.output(
        "observability_buckets",
        "Names of the buckets for Loki, Tempo and Thanos.",
        "module.services.observability_buckets",
    )
}
