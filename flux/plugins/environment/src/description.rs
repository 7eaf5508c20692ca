//! What a cluster of the module `platform` says about itself and its peers. It takes the place of
//! the files `cluster.yaml`, so the commands for such a cluster need no checkout.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use clouds::{CloudRegion, ProviderType};
use serde::Deserialize;
use serde_json::Value as Json;

use crate::cluster_file::{App, ClusterFile, Database, Services};
use crate::error::{EnvironmentError, Result};
use crate::homes::Bucket;
use crate::settings::{Home, Profile};

/// The key of the ConfigMap `cluster-settings` with the description, as JSON.
pub const KEY: &str = "FLEET_DESCRIPTION";
const FORMAT: u64 = 1;

/// An environment, as the last apply of one of its regions knew it. Unknown keys are ignored.
#[derive(Debug, Deserialize)]
pub struct Description {
    /// The environment, such as `production`.
    pub environment: String,
    /// The region that gives this description.
    pub region: String,
    /// The account on the cloud, or the project on Google Cloud.
    pub account: Option<String>,
    profile: Profile,
    cloud: ProviderType,
    components: BTreeSet<String>,
    domain: Option<String>,
    dns_record: String,
    regions: BTreeMap<String, Member>,
}

#[derive(Debug, Deserialize)]
struct Member {
    cluster: String,
    /// The cloud's region, or an alias.
    provider_region: String,
    dns_address: Ipv4Addr,
    backup_bucket: Option<String>,
    /// The region of that bucket, unless it is the cluster's own.
    backup_region: Option<String>,
    backup_replica: Option<String>,
}

/// What the cluster's folder decides, and the module does not know.
#[derive(Debug)]
pub struct Folder {
    /// The data of the ConfigMap `cluster-settings`.
    pub settings: Json,
    /// The user's apps, by name.
    pub apps: BTreeMap<String, App>,
}

impl Description {
    /// Reads the value of [`KEY`].
    pub fn parse(text: &str) -> Result<Self> {
        let values: Json = serde_json::from_str(text).map_err(invalid)?;
        match values["format"].as_u64() {
            Some(FORMAT) => Self::deserialize(values).map_err(invalid),
            Some(format) if format > FORMAT => Err(EnvironmentError::Usage(format!(
                "`{KEY}` has format {format}, but this plugin only reads format {FORMAT}. Install \
                 the release of the module `platform`, and run the command again."
            ))),
            _ => Err(invalid("it has no `format`")),
        }
    }

    /// Returns the clusters of all regions. They sync the same folder.
    pub fn clusters(&self, folder: &Folder) -> Result<Vec<ClusterFile>> {
        let members = self.regions.iter();
        members
            .map(|(region, member)| self.cluster(region, member, folder))
            .collect()
    }

    fn cluster(&self, region: &str, member: &Member, folder: &Folder) -> Result<ClusterFile> {
        let place = CloudRegion::named(self.cloud, &member.provider_region).map_err(invalid)?;
        let home = Home::on(self.cloud);
        let bucket = || {
            let region = member.backup_region.as_ref();
            let region = region.unwrap_or(&place.provider_region).clone();
            Some(Bucket {
                name: member.backup_bucket.clone()?,
                host: home?.bucket_host(&region),
                region,
            })
        };
        let database = || Database {
            backup_bucket: bucket(),
            backup_replica: member.backup_replica.clone(),
        };
        let services = || Services {
            dns_record: self.dns_record.clone(),
            has_public_issuer: folder.settings["TLS_ISSUER"] == "letsencrypt-production",
            verified_images: folder.service_images(),
        };
        let members = self.regions.values();
        let file = ClusterFile {
            format: None,
            name: member.cluster.clone(),
            environment: self.environment.clone(),
            region: region.to_owned(),
            profile: self.profile,
            provider_type: self.cloud,
            gcp_project: (self.account.clone()).filter(|_| self.cloud == ProviderType::Gcp),
            home,
            account: self.account.clone(),
            home_region: home.map(|_| place.provider_region.clone()),
            provider_region: place.provider_region.clone(),
            secrets_region: None,
            permanent_clusters: members.map(|it| it.cluster.clone()).collect(),
            dns_address: member.dns_address,
            domain: self.domain.clone(),
            pages_nobody: false,
            database: self.components.contains("foundationdb").then(database),
            inferadb: self.components.contains("inferadb").then(services),
            apps: folder.apps.clone(),
        };
        match file.problem() {
            Some(problem) => Err(invalid(problem)),
            None => Ok(file),
        }
    }
}

impl Folder {
    /// Returns the images that a standby pulls in advance.
    fn service_images(&self) -> Vec<String> {
        let image = |(service, key): (&str, &str)| {
            let repository = self.settings["IMAGE_REPOSITORY"].as_str()?;
            let tag = self.settings[key].as_str()?;
            Some(format!("{repository}/{service}:{tag}"))
        };
        let services = [("engine", "ENGINE_TAG"), ("control", "CONTROL_TAG")];
        services.into_iter().filter_map(image).collect()
    }
}

fn invalid(cause: impl std::fmt::Display) -> EnvironmentError {
    EnvironmentError::Usage(format!(
        "`{KEY}` in the ConfigMap `cluster-settings` is invalid: {cause}. Run `terraform apply`, \
         which writes it again."
    ))
}
