//! The file `flux/clusters/CLUSTER/cluster.yaml`: all that commands know about a cluster.
//!
//! It follows from the region's deployed values. So a command needs neither the release nor the
//! environment's file, which can have a typo or a pending change. The role is not in this file.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use clouds::ProviderType;
use inferadb_fleet::repository::tree::Tree;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use crate::deployed::{self, invalid};
use crate::environment::Environment;
use crate::error::Result;
use crate::generated_file::source_of;
use crate::homes::Bucket;
use crate::names::{CLUSTER_SETTINGS, DATABASE_LAYER, INFERADB_LAYER, ROLE_SETTINGS};
use crate::settings::{Home, Profile, Region};
use crate::{migration, yaml_edit};

/// A cluster as its region has deployed it.
// A region can run another release than the plugin. So unknown keys are ignored, and a new key
// needs a default or a new format.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct ClusterFile {
    /// The format of its region's deployed values.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) format: Option<u32>,
    /// The short name, such as `prod-nyc1`.
    pub name: String,
    /// The environment, such as `production`.
    pub environment: String,
    /// The InferaDB region, such as `nyc1`.
    pub region: String,
    /// The environment's profile.
    pub profile: Profile,
    /// The cloud, such as `aws`.
    pub provider_type: ProviderType,
    /// The cloud's region, such as `us-east-1`.
    pub provider_region: String,
    /// The project of a cluster on Google Cloud.
    pub gcp_project: Option<String>,
    /// The cloud with its state, secrets and buckets. A cluster on Docker has none.
    pub home: Option<Home>,
    /// The home's account.
    pub account: Option<String>,
    /// The home's region with its state.
    pub home_region: Option<String>,
    /// The home's region in which secrets are written, if the home has a secret store.
    pub secrets_region: Option<String>,
    /// The clusters of its environment that also exist outside of a drill.
    pub permanent_clusters: BTreeSet<String>,
    /// The address of its DNS Service.
    pub dns_address: Ipv4Addr,
    /// The environment's domain.
    pub domain: Option<String>,
    /// Whether it is in production, and tells no person about an outage.
    #[serde(default)]
    pub pages_nobody: bool,
    /// FoundationDB, if the cluster runs it.
    pub database: Option<Database>,
    /// InferaDB's services, if the cluster runs them.
    pub inferadb: Option<Services>,
    /// The user's apps, by name.
    #[serde(default)]
    pub apps: BTreeMap<String, App>,
}

/// The database of a cluster.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Database {
    /// The bucket with its backups.
    pub backup_bucket: Option<Bucket>,
    /// The name of the second bucket with its backups.
    pub backup_replica: Option<String>,
}

/// InferaDB's services in a cluster.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Services {
    /// Their name within the domain.
    pub dns_record: String,
    /// Whether every client trusts the issuer of their certificate.
    #[serde(default)]
    pub has_public_issuer: bool,
    /// The images that the cluster verifies while it is a standby.
    #[serde(default)]
    pub verified_images: Vec<String>,
}

/// One of the user's apps in a cluster.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct App {
    /// Its host names.
    #[serde(default)]
    pub hosts: Vec<String>,
    /// Whether it uses the database.
    #[serde(default)]
    pub database: bool,
    /// The path of its health check.
    pub health: Option<String>,
    /// The bucket with the backups of its PostgreSQL.
    pub backup_bucket: Option<Bucket>,
    /// The bucket with the backups of its volumes.
    pub volume_bucket: Option<Bucket>,
}

impl ClusterFile {
    /// The name of the file in a cluster's folder.
    pub const NAME: &str = "cluster.yaml";

    pub(crate) fn new(environment: &Environment, region: &Region) -> Self {
        let settings = environment.settings();
        let database = || Database {
            backup_bucket: environment
                .backup_bucket(region)
                .filter(|_| environment.has_backups()),
            backup_replica: environment.backup_replica(region),
        };
        let services = || Services {
            dns_record: settings.dns_record.clone(),
            has_public_issuer: settings.issuer_of_inferadb() == "letsencrypt-production",
            verified_images: environment.verified_images(),
        };
        let apps = settings.apps_in(region).map(|(name, app)| {
            let entry = App {
                hosts: app.hosts.clone(),
                database: app.database,
                health: app.health().map(str::to_owned),
                backup_bucket: environment.app_bucket(region, name),
                volume_bucket: environment.volume_bucket(region, name),
            };
            (name.clone(), entry)
        });
        let is_on_google = region.cloud == ProviderType::Gcp;
        Self {
            format: settings.format.and_then(migration::key_for),
            name: environment.cluster_name(region),
            environment: environment.name().to_owned(),
            region: region.name.clone(),
            profile: settings.profile,
            provider_type: region.cloud,
            provider_region: region.region.clone(),
            gcp_project: settings.gcp_project.clone().filter(|_| is_on_google),
            home: environment.home(),
            account: settings.home_account().map(str::to_owned),
            home_region: environment.home_region(region).map(str::to_owned),
            secrets_region: settings.first_state_region().map(str::to_owned),
            permanent_clusters: environment.permanent_clusters(),
            dns_address: region.dns_address(),
            domain: settings.domain.clone(),
            pages_nobody: settings.pages_nobody(),
            database: settings.has_database().then(database),
            inferadb: settings.has_inferadb().then(services),
            apps: apps.collect(),
        }
    }

    /// Reads the text of the file at `path`.
    pub fn parse(path: &str, text: &str) -> Result<Self> {
        deployed::parse::<Self>(path, text)?.checked(path)
    }

    /// Returns what the file would say, for a cluster's folder that lacks it. Returns `None` if the
    /// folder is not that of an environment.
    pub fn derive(tree: &Tree, folder: &str) -> Result<Option<Self>> {
        let path = format!("{folder}/{CLUSTER_SETTINGS}");
        let text = tree.text(&path).unwrap_or_default();
        let Some(name) = source_of(&text) else {
            // Flux does not need this file, so it can be missing from a running cluster.
            let has = |file: &&str| tree.has_file(&format!("{folder}/{file}"));
            let has_role = [ROLE_SETTINGS, migration::ROLE_COMPONENT].iter().any(has);
            let missing = deployed::missing(&format!("{folder}/{}", Self::NAME));
            return if has_role { Err(missing) } else { Ok(None) };
        };
        let settings: Json = deployed::parse(&path, &text)?;
        let region = settings["data"]["REGION"].as_str();
        let region = region.ok_or_else(|| invalid(&path, "it lacks `REGION`"))?;
        let environment = Environment::of_region(tree, name, region)?;
        let file = Self::new(&environment, environment.region(region)?);
        file.checked(&path).map(Some)
    }

    fn checked(self, path: &str) -> Result<Self> {
        match self.problem() {
            Some(problem) => Err(invalid(path, &problem)),
            None => Ok(self),
        }
    }

    /// Returns why no command can use it.
    pub(crate) fn problem(&self) -> Option<String> {
        if self.profile.is_on_cloud() && (self.home.is_none() || self.home_region.is_none()) {
            return Some("it lacks `home` or `home_region`".to_owned());
        }
        // These values become arguments of programs and names of files.
        let names = [
            &self.name,
            &self.environment,
            &self.region,
            &self.provider_region,
        ];
        let is_name = |value: &str| {
            value.starts_with(|c: char| c.is_ascii_alphanumeric())
                && value.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
        };
        let mut names = names.into_iter().chain(&self.home_region);
        let name = names.find(|name| !is_name(name))?;
        Some(format!("`{name}` is not a name"))
    }

    pub(crate) fn text(&self) -> String {
        let values = json!(self);
        let entries = values.as_object().into_iter().flatten();
        let lines = entries.map(|(key, value)| yaml_edit::entry(key, value, 0));
        let comment = "# What `flux inferadb` knows about this cluster. Flux does not read it.\n";
        comment.to_owned() + &lines.collect::<String>()
    }

    /// Whether it runs InferaDB's services.
    pub const fn has_inferadb(&self) -> bool {
        self.inferadb.is_some()
    }

    /// Whether it runs FoundationDB.
    pub const fn has_database(&self) -> bool {
        self.database.is_some()
    }

    /// Whether its database can become a standby.
    pub(crate) const fn has_both_roles(&self) -> bool {
        self.has_database() && self.profile.is_full()
    }

    /// Returns the names of the release's layers that depend on the role.
    pub fn layers_with_role<'a>(&self) -> impl Iterator<Item = &'a str> + use<'a> {
        let database = self.has_database().then_some(DATABASE_LAYER);
        let inferadb = self.has_inferadb().then_some(INFERADB_LAYER);
        database.into_iter().chain(inferadb)
    }

    /// Returns the bucket with its backups.
    pub fn backup_bucket(&self) -> Option<&Bucket> {
        self.database.as_ref()?.backup_bucket.as_ref()
    }

    /// Returns the images that it verifies while it is a standby.
    pub fn verified_images(&self) -> &[String] {
        self.inferadb.as_ref().map_or(&[], |it| &it.verified_images)
    }

    /// Returns the user's apps that use the database.
    pub fn database_apps(&self) -> impl Iterator<Item = &str> {
        let clients = self.apps.iter().filter(|(_, app)| app.database);
        clients.map(|(name, _)| name.as_str())
    }

    /// Whether it refers to a cluster as a permanent one of its environment.
    pub fn knows(&self, name: &str) -> bool {
        self.permanent_clusters.contains(name)
    }
}
