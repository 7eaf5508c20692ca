//! The keys at the top of the file.

use std::collections::{BTreeMap, BTreeSet};

use clouds::ProviderType;
use inferadb_environment_macros::keys;
use inferadb_recovery::Redundancy;
use ipnet::Ipv4Net;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::Deserialize;

use super::alerts::Alerts;
use super::app::{App, health_path, name_for, record_name};
use super::attributes::{self, Attributes};
use super::change::{Change, Order, Way};
use super::cloud::{Backup, Ci, Costs, EtcdSnapshots, RetentionDays, enabled};
use super::component::Component;
use super::formats;
use super::home::Home;
use super::network::PrivateNetwork;
use super::oidc::Oidc;
use super::profile::Profile;
use super::region::{self, Region};
use super::release::Release;
use super::risk_name::Risk;
use super::scope::Scope;
use super::vault::Vault;
use super::workload::{Database, ImageTags, KnownBug, Replicas};

/// The format of the files that this plugin writes. The GitOps tree has the number, so that the
/// plugins of other releases can read it too.
pub(crate) const FORMAT: u32 = {
    let text = include_str!("../../../../templates/format");
    match u32::from_str_radix(text.trim_ascii(), 10) {
        Ok(format) => format,
        Err(_) => panic!("flux/templates/format is not a number"),
    }
};

/// An environment.
#[keys]
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct Settings {
    /// Format of this file. `flux inferadb upgrade` changes it.
    #[schemars(range(min = 1, max = FORMAT))]
    #[change(Free)]
    pub format: Option<u32>,
    /// What the environment is for. Choose it before `bootstrap`.
    #[change(Never(Way::NewEnvironment))]
    pub profile: Profile,
    /// Release of the provider, the modules and the GitOps tree. `flux inferadb upgrade` changes
    /// it. `local` uses the files of this repository.
    #[change(Free)]
    pub release: Release,
    /// Optional parts of the clusters. One that is not listed is absent.
    #[schemars(with = "Vec<Component>", example = ["monitoring", "canaries"])]
    #[schemars(extend("uniqueItems" = true))]
    #[change(Ordered(Order::Components))]
    pub components: BTreeSet<Component>,
    /// Start of the clusters' names. Defaults to the environment's name.
    #[schemars(pattern(formats::NAME), length(max = 19), example = &"prod")]
    #[change(Never(Way::NewEnvironment))]
    pub cluster_prefix: Option<String>,
    /// Cloud that has the states, secrets, DNS zone and buckets. Choose it before `bootstrap`.
    /// Defaults to the cloud that all regions share, or else `aws`.
    #[schemars(extend("x-scope" = [Scope::Cloud]))]
    #[change(Never(Way::NewEnvironment))]
    pub home: Option<Home>,
    /// ID of the AWS account.
    #[schemars(pattern(formats::ACCOUNT), example = &"123456789012")]
    #[schemars(extend("x-scope" = [Scope::Cloud, Scope::HomeAws]))]
    #[change(Never(Way::NewEnvironment))]
    pub account: Option<String>,
    /// Whether other environments may use the same account. Defaults to `false`.
    #[serde(default)]
    #[schemars(extend("x-scope" = [Scope::Cloud, Scope::HomeAws]))]
    #[change(Free)]
    pub shared_account: bool,
    /// URL of this Git repository: HTTPS without credentials, or `ssh://USER@HOST/PATH` on port 22
    /// or 443.
    #[schemars(pattern(formats::GIT_URL))]
    #[schemars(example = &"https://github.com/example/deploy.git")]
    #[schemars(extend("x-scope" = [Scope::Cloud]))]
    #[change(Ordered(Order::Source))]
    pub git_url: Option<String>,
    /// Workflows that validate, plan and apply. Defaults to none.
    #[schemars(extend("x-scope" = [Scope::Cloud]))]
    #[change(Free)]
    pub ci: Option<Ci>,
    /// The home's regions with a bucket for Terraform states, besides those of `regions`. The
    /// first has the account's state and the secrets, which the others copy.
    #[serde(default)]
    #[schemars(length(min = 1), example = ["eu-west-1"])]
    #[schemars(extend("x-scope" = [Scope::Cloud, Scope::HomeAwsOrGcp]))]
    #[change(Upwards(Way::Keep))]
    pub state_regions: Vec<String>,
    /// The home's regions that will not return. Nothing calls them any more, and the next of
    /// `state_regions` takes over. See the runbook for a lost region.
    #[serde(default)]
    #[schemars(length(min = 1), example = ["eu-south-2"])]
    #[schemars(extend("x-scope" = [Scope::Full, Scope::HomeAwsOrGcp]))]
    #[change(Upwards(Way::Keep))]
    pub lost_regions: Vec<String>,
    /// Whether OpenTofu encrypts states and plans. Terraform cannot read them then. Defaults to
    /// `false`.
    #[serde(default)]
    #[schemars(extend("x-scope" = [Scope::Cloud, Scope::HomeAws]))]
    #[change(Upwards(Way::Keep))]
    pub state_encryption: bool,
    /// Domain that you delegate to this environment, such as an unused subdomain. Apps need it only
    /// for wildcards, for several regions, and for a bare domain on AWS.
    #[schemars(pattern(formats::DOMAIN), example = &"staging.example.com")]
    #[schemars(extend("x-scope" = [Scope::Cloud]))]
    #[change(Ordered(Order::Zone))]
    pub domain: Option<String>,
    /// Name of InferaDB's DNS record, relative to `domain`. Defaults to `api`.
    #[serde(default = "default_dns_record")]
    #[schemars(pattern(formats::NAME), example = &"authz")]
    #[schemars(extend("x-scope" = [Scope::Cloud, Scope::Domain, Scope::InferaDb]))]
    #[change(Ordered(Order::PublicName))]
    pub dns_record: String,
    /// Name servers of subdomains in other accounts, by domain.
    #[serde(default)]
    #[schemars(extend("propertyNames" = {"pattern": formats::DOMAIN}))]
    #[schemars(extend("additionalProperties" = name_servers()))]
    #[schemars(extend("x-scope" = [Scope::Full, Scope::HomeAwsOrGcp]))]
    #[change(Free)]
    pub delegations: BTreeMap<String, Vec<String>>,
    /// Email address for budget alerts.
    #[schemars(pattern(formats::EMAIL), example = &"ops@example.com")]
    #[schemars(extend("x-scope" = [Scope::Cloud, Scope::HomeAwsOrGcp]))]
    #[change(Free)]
    pub email: Option<String>,
    /// Address that is alerted when the bucket of an OIDC issuer on AWS is opened for writes.
    #[schemars(pattern(formats::EMAIL), example = &"security@example.com")]
    #[schemars(extend("x-scope" = [Scope::Cloud, Scope::HomeAws]))]
    #[change(Free)]
    pub security_email: Option<String>,
    /// Budget of all regions together.
    #[schemars(extend("x-scope" = [Scope::Cloud]))]
    #[change(Free)]
    pub costs: Option<Costs>,
    /// Whether the budget can see costs. Set it some hours after `bootstrap`.
    #[serde(default)]
    #[schemars(extend("x-scope" = [Scope::Cloud, Scope::HomeAws]))]
    #[change(Free)]
    pub activate_cost_tag: bool,
    /// CIDR blocks allowed to reach the apps.
    #[serde(default)]
    #[schemars(with = "Vec<String>")]
    #[schemars(inner(pattern(formats::CIDR)))]
    #[schemars(length(min = 1))]
    #[schemars(example = ["203.0.113.7/32"])]
    #[schemars(extend("x-scope" = [Scope::Cloud]))]
    #[change(Free)]
    pub allowed_client_cidrs: Vec<Ipv4Net>,
    /// CIDR blocks allowed to reach the Kubernetes and Talos APIs from the internet.
    #[serde(default)]
    #[schemars(with = "Vec<String>")]
    #[schemars(inner(pattern(formats::CIDR)))]
    #[schemars(length(min = 1))]
    #[schemars(example = ["203.0.113.7/32"])]
    #[schemars(extend("x-scope" = [Scope::Cloud]))]
    #[change(Free)]
    pub admin_cidrs: Vec<Ipv4Net>,
    /// Whether `admin_cidrs` also gives the APIs of private regions public addresses. Defaults to
    /// `true`.
    #[serde(default = "enabled")]
    #[schemars(extend("x-scope" = [Scope::Full]))]
    #[change(Never(Way::KeepEndpoint))]
    pub public_endpoint: bool,
    /// Whether each private region has subnet routers. Defaults to `true`.
    #[serde(default = "enabled")]
    #[schemars(extend("x-scope" = [Scope::Full, Scope::Tailscale]))]
    #[change(Ordered(Order::Secrets))]
    pub subnet_routers: bool,
    /// Identity provider with which people log in to Kubernetes. Defaults to none.
    #[change(Free)]
    pub oidc: Option<Oidc>,
    /// Vault, from which apps and InferaDB can get their secrets. Defaults to none.
    #[schemars(extend("x-format" = 4))]
    #[change(Free)]
    pub vault: Option<Vault>,
    /// ARN of the policy that limits all IAM roles. Defaults to the one in terraform/accounts.
    #[schemars(pattern("^arn:[a-z-]+:iam::[0-9]{12}:policy/[A-Za-z0-9+=,.@_/-]+$"))]
    #[schemars(example = &"arn:aws:iam::123456789012:policy/example")]
    #[schemars(extend("x-scope" = [Scope::Cloud, Scope::HomeAws]))]
    #[change(Free)]
    pub permissions_boundary: Option<String>,
    /// ID of the project for regions on Google Cloud.
    #[schemars(pattern("^[a-z][a-z0-9-]{4,28}[a-z0-9]$"))]
    #[schemars(example = &"example-staging")]
    #[schemars(extend("x-scope" = [Scope::Cloud]))]
    #[change(NeverIn(Scope::Gcp, Way::NewEnvironment))]
    pub gcp_project: Option<String>,
    /// Number of that project.
    #[schemars(pattern("^[1-9][0-9]{5,12}$"), example = &"123456789012")]
    #[schemars(extend("x-scope" = [Scope::Cloud, Scope::HomeGcp]))]
    #[change(Never(Way::NewEnvironment))]
    pub gcp_project_number: Option<String>,
    /// Billing account of that project, for its budget.
    #[schemars(pattern("^[0-9A-F]{6}(-[0-9A-F]{6}){2}$"))]
    #[schemars(example = &"01A2B3-C4D5E6-F70819")]
    #[schemars(extend("x-scope" = [Scope::Cloud]))]
    #[change(Free)]
    pub gcp_billing_account: Option<String>,
    /// UUID of the team for regions on DigitalOcean.
    #[schemars(pattern("^[0-9a-f-]{32,40}$"))]
    #[schemars(example = &"5df3e300-4a17-4e24-8b7c-20ca6c9fc25b")]
    #[schemars(extend("x-scope" = [Scope::Cloud]))]
    #[change(NeverIn(Scope::DigitalOcean, Way::NewEnvironment))]
    pub digitalocean_team: Option<String>,
    /// Public age keys of the people who can decrypt the secrets. InferaDB needs two in
    /// staging and production.
    #[serde(default)]
    #[schemars(inner(pattern(formats::AGE_RECIPIENT)), length(min = 1))]
    #[schemars(example = ["age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p"])]
    #[schemars(extend("uniqueItems" = true))]
    #[schemars(extend("x-scope" = [Scope::Cloud, Scope::HomeDigitalOcean]))]
    #[change(Ordered(Order::Recipients))]
    pub secret_recipients: Vec<String>,
    /// Registry and path of your images. Only InferaDB, signatures and a private registry need it.
    #[schemars(pattern(formats::IMAGE_REPOSITORY), example = &"ghcr.io/example")]
    #[change(Ordered(Order::Repository))]
    pub image_repository: Option<String>,
    /// Whether the images need the credentials in the secret `registry`. Defaults to `false`.
    #[serde(default)]
    #[schemars(extend("x-scope" = [Scope::Cloud]))]
    #[change(Ordered(Order::Secrets))]
    pub private_registry: bool,
    /// Mirrors by the host that they replace in the names of images and the URLs of charts. Each is
    /// a host with an optional path, and serves HTTPS on port 443. Defaults to none.
    #[serde(default)]
    #[schemars(extend("propertyNames" = {"pattern": formats::DOMAIN}))]
    #[schemars(extend("additionalProperties" = {"type": "string", "pattern": formats::MIRROR}))]
    #[schemars(example = serde_json::json!({"ghcr.io": "mirror.example.com/ghcr.io"}))]
    #[change(Free)]
    pub registry_mirrors: BTreeMap<String, String>,
    /// CAs that the nodes and Flux trust besides the public ones, in PEM format. Defaults to none.
    #[schemars(pattern(formats::CERTIFICATES))]
    #[change(Free)]
    pub ca_certificates: Option<String>,
    /// Public repository with the image of the database's agent. Defaults to that of the release.
    #[schemars(pattern(formats::IMAGE_REPOSITORY), example = &"ghcr.io/example/fdb-agent")]
    #[schemars(extend("x-scope" = [Scope::FoundationDb]))]
    #[change(Free)]
    pub agent_repository: Option<String>,
    /// Identity that signs the images with cosign.
    #[schemars(pattern(formats::SIGNER))]
    #[schemars(example = &"https://github.com/example/deploy/.github/workflows/sign-image.yaml@refs/heads/main")]
    #[schemars(extend("x-scope" = [Scope::Policies]))]
    #[change(Ordered(Order::Signatures))]
    pub image_signer: Option<String>,
    /// OIDC issuer of the signer, unless that is a workflow on GitHub.
    #[schemars(pattern(formats::URL), example = &"https://gitlab.com")]
    #[schemars(extend("x-scope" = [Scope::Policies]))]
    #[change(Ordered(Order::Signatures))]
    pub image_signer_issuer: Option<String>,
    /// Whether clusters refuse unsigned images of `image_repository`. Defaults to `true` in the
    /// profile `production`.
    #[schemars(extend("x-scope" = [Scope::Policies]))]
    #[change(Ordered(Order::Signatures))]
    pub require_signatures: Option<bool>,
    /// Tags of InferaDB's images. The profile `staging` uses them until it finds a build.
    #[schemars(extend("x-scope" = [Scope::InferaDb]))]
    #[change(AtMerge)]
    pub image_tags: Option<ImageTags>,
    /// Number of pods of each service.
    #[schemars(extend("x-scope" = [Scope::InferaDb]))]
    #[change(Free)]
    pub replicas: Option<Replicas>,
    /// Known bugs of InferaDB's images that you accept. In a cloud, `bootstrap` needs all of them.
    /// Defaults to none.
    #[serde(default)]
    #[schemars(extend("x-scope" = [Scope::InferaDb], "uniqueItems" = true))]
    #[schemars(example = ["denies-granted-access"])]
    #[change(Free)]
    pub accepted_bugs: Vec<KnownBug>,
    /// Risks that you accept: production without a receiver of alerts, and several clients of one
    /// FoundationDB. Defaults to none.
    #[serde(default)]
    #[schemars(extend("x-scope" = [Scope::Cloud], "x-format" = 4, "uniqueItems" = true))]
    #[schemars(example = ["pages-nobody"])]
    #[change(Free)]
    pub accepted_risks: Vec<Risk>,
    /// FoundationDB.
    #[schemars(extend("x-scope" = [Scope::FoundationDb]))]
    #[change(Free)]
    pub database: Option<Database>,
    /// Backups of the database.
    #[schemars(extend("x-scope" = [Scope::Full, Scope::FoundationDb]))]
    #[change(Free)]
    pub backup: Option<Backup>,
    /// Your own apps by name. `flux inferadb create app` adds one.
    #[serde(default)]
    #[schemars(extend("propertyNames" = {"pattern": formats::NAME, "maxLength": 40}))]
    #[change(Free)]
    pub apps: BTreeMap<String, App>,
    /// Who is told about alerts. Production needs a receiver. Defaults to nobody.
    #[schemars(extend("x-scope" = [Scope::Monitoring]))]
    #[change(Ordered(Order::Secrets))]
    pub alerts: Option<Alerts>,
    /// Prefix of bucket names. Defaults to `idb-` and the ID of the account, or its start.
    #[schemars(pattern("^[a-z0-9]([a-z0-9-]{0,14}[a-z0-9])?$"), example = &"example")]
    #[schemars(extend("x-scope" = [Scope::Full]))]
    #[change(Never(Way::NewEnvironment))]
    pub bucket_prefix: Option<String>,
    /// Existing bucket for the clusters' secrets and for snapshots of etcd. Defaults to a new bucket
    /// in each region, with only the hourly snapshots.
    #[schemars(extend("x-scope" = [Scope::Full, Scope::HomeAws]))]
    #[change(Ordered(Order::Snapshots))]
    pub etcd_snapshots: Option<EtcdSnapshots>,
    /// Days after which buckets delete logs, traces and metrics.
    #[schemars(extend("x-scope" = [Scope::Full]))]
    #[change(Free)]
    pub observability_retention_days: Option<RetentionDays>,
    /// Whether Terraform refuses to destroy or replace clusters and backup stores. Defaults to
    /// `false`.
    #[serde(default)]
    #[schemars(extend("x-scope" = [Scope::Full]))]
    #[change(Free)]
    pub deletion_protection: bool,
    /// Talos version. A change upgrades one node at a time.
    #[schemars(pattern(formats::TALOS_VERSION), example = &"v1.14.0")]
    #[change(Upwards(Way::NewRegion))]
    pub talos_version: String,
    /// Kubernetes version.
    #[schemars(pattern(formats::VERSION), example = &"1.36.0")]
    #[change(Upwards(Way::NewRegion))]
    pub kubernetes_version: String,
    /// Tags for the objects of regions, clusters and backup stores.
    #[change(Free)]
    pub tags: Option<BTreeMap<String, String>>,
    /// The keys that only pass through to the provider.
    #[serde(flatten)]
    #[schemars(schema_with = "shared_attributes")]
    pub attributes: Attributes,
    /// Regions by name. In a new environment, the first is the active one.
    #[serde(deserialize_with = "region::in_order")]
    #[schemars(with = "BTreeMap<String, Region>")]
    #[schemars(extend("minProperties" = 1))]
    #[schemars(extend("propertyNames" = {"pattern": formats::NAME, "maxLength": 16}))]
    #[change(Ordered(Order::Regions))]
    pub regions: Vec<Region>,
}

fn shared_attributes(_: &mut SchemaGenerator) -> Schema {
    attributes::schema(attributes::shared())
}

fn default_dns_record() -> String {
    "api".to_owned()
}

fn name_servers() -> serde_json::Value {
    serde_json::json!({
        "type": "array",
        "minItems": 1,
        "items": {"type": "string", "pattern": formats::NAME_SERVER},
    })
}

impl Settings {
    /// Returns whether InferaDB's keys are in Vault instead of the home's store.
    pub fn has_inferadb_in_vault(&self) -> bool {
        self.vault.as_ref().is_some_and(|vault| vault.inferadb)
    }

    /// Returns whether the file lists a component.
    pub fn has(&self, component: Component) -> bool {
        self.components.contains(&component)
    }

    /// Returns whether the clusters run InferaDB's services.
    pub fn has_inferadb(&self) -> bool {
        self.has(Component::InferaDb)
    }

    /// Returns whether the clusters run FoundationDB.
    pub fn has_database(&self) -> bool {
        self.has(Component::FoundationDb)
    }

    /// Returns the user's apps that use the database.
    pub fn database_apps(&self) -> impl Iterator<Item = (&String, &App)> {
        self.apps.iter().filter(|(_, app)| app.database)
    }

    /// Returns the health check that tells the gates of the database which region serves: that of
    /// InferaDB, or else of the first app with the database and a health check.
    pub(crate) fn gate_url(&self) -> Option<String> {
        if self.has_inferadb() {
            return Some(format!(
                "https://{}.{}/healthz",
                self.dns_record,
                self.zone()?
            ));
        }
        self.database_apps().find_map(|(name, app)| {
            let host = name_for(app.health().and(app.hosts.first())?);
            Some(format!("https://{host}{}", health_path(name)))
        })
    }

    /// Returns the domain whose records the environment manages, if it has one.
    pub fn zone(&self) -> Option<&str> {
        let on_docker = (!self.profile.is_on_cloud()).then_some("localhost");
        self.domain.as_deref().or(on_docker)
    }

    /// Returns the apps of a region.
    pub fn apps_in<'a>(
        &'a self,
        region: &'a Region,
    ) -> impl Iterator<Item = (&'a String, &'a App)> {
        self.apps.iter().filter(|(_, app)| app.runs_in(region))
    }

    /// Returns whether the user keeps the DNS record of a host, because it is outside of the zone.
    pub fn is_external(&self, host: &str) -> bool {
        self.zone()
            .is_none_or(|zone| record_name(host, zone).is_none())
    }

    /// Returns whether the user keeps the DNS record of any host.
    pub fn has_external_hosts(&self) -> bool {
        self.hosts().any(|host| self.is_external(host))
    }

    /// Returns the hosts of all apps.
    pub fn hosts(&self) -> impl Iterator<Item = &String> {
        self.apps.values().flat_map(|app| &app.hosts)
    }

    /// Returns the name of each record in `domain` that a region serves, with the path of its health
    /// check.
    pub fn app_records<'a>(
        &'a self,
        region: &'a Region,
    ) -> impl Iterator<Item = (&'a str, Option<String>)> {
        self.apps_in(region).flat_map(move |(name, app)| {
            let record = move |host| record_name(host, self.domain.as_deref()?);
            let records = app.hosts.iter().map(String::as_str).filter_map(record);
            records.map(|record| (record, app.health().map(|_| health_path(name))))
        })
    }

    /// Returns an image or a URL with the mirror instead of its host, if that host has one.
    pub fn mirrored(&self, reference: &str) -> Option<String> {
        let start = reference.find("://").map_or(0, |end| end + "://".len());
        let (scheme, name) = reference.split_at(start);
        let (host, path) = name.split_at(name.find('/').unwrap_or(name.len()));
        let mirror = self.registry_mirrors.get(host)?;
        Some(format!("{scheme}{mirror}{path}"))
    }

    /// Returns the registries of all apps.
    pub fn app_registries(&self) -> impl Iterator<Item = &String> {
        self.apps.values().flat_map(|app| &app.registries)
    }

    /// Returns the issuer of InferaDB's certificate.
    pub(crate) const fn issuer_of_inferadb(&self) -> &'static str {
        match self.profile {
            Profile::Dev => "self-signed",
            Profile::Staging => "letsencrypt-staging",
            Profile::Trial | Profile::Production => self.issuer_of_apps(),
        }
    }

    /// Returns the issuer of the certificates for hosts in the zone.
    pub(crate) const fn issuer_of_apps(&self) -> &'static str {
        match self.domain {
            Some(_) => "letsencrypt-production",
            None => "cluster-ca",
        }
    }

    /// Returns whether this is production, and no person is told about an outage.
    pub fn pages_nobody(&self) -> bool {
        self.profile == Profile::Production && !self.alerts.as_ref().is_some_and(Alerts::pages)
    }

    pub(crate) fn cluster_name(&self, environment: &str, region: &Region) -> String {
        let prefix = self.cluster_prefix.as_deref().unwrap_or(environment);
        format!("{prefix}-{}", region.name)
    }

    pub(crate) fn redundancy(&self, region: &Region) -> Redundancy {
        match self.database.as_ref().map(|database| database.redundancy) {
            // Without zones, the three copies are on three nodes.
            Some(Redundancy::ThreeDataHall) if region.zones.len() == 1 => Redundancy::Triple,
            Some(mode) => mode,
            None => Redundancy::Single,
        }
    }

    /// Returns the home. An environment on Docker has none.
    pub fn home(&self) -> Option<Home> {
        let default = || Home::default_for(self.regions.iter().map(|region| region.cloud));
        self.profile
            .is_on_cloud()
            .then(|| self.home.unwrap_or_else(default))
    }

    /// Returns whether one of the home's regions will not return.
    pub fn is_lost(&self, region: &str) -> bool {
        self.lost_regions.iter().any(|lost| lost == region)
    }

    /// Returns the region with the account's state, in which secrets are written.
    pub fn first_state_region(&self) -> Option<&str> {
        let mut regions = self.state_regions.iter().map(String::as_str);
        regions.find(|region| !self.is_lost(region))
    }

    /// Returns whether the file asks for a second copy of the backups. Not every home has one.
    pub(crate) fn asks_for_replicas(&self) -> bool {
        self.backup.as_ref().is_some_and(|backup| backup.replicate)
    }

    /// Returns the regions that also exist outside of a drill.
    pub(crate) fn permanent_regions(&self) -> impl Iterator<Item = &Region> {
        self.regions.iter().filter(|region| !region.drill)
    }

    /// Returns the part of the monthly budget for this number of regions, in US dollars.
    pub(crate) fn monthly_budget(&self, regions: usize) -> Option<usize> {
        let total = usize::try_from(self.costs.as_ref()?.monthly_limit).ok()?;
        Some((total * regions).div_ceil(self.permanent_regions().count().max(1)))
    }

    /// Returns the part of the monthly budget for a cloud's regions, and at least that of one
    /// region.
    pub(crate) fn budget_on(&self, cloud: ProviderType) -> Option<usize> {
        let on_cloud = self.permanent_regions().filter(|it| it.cloud == cloud);
        self.monthly_budget(on_cloud.count().max(1))
    }

    /// Returns the ARN of the policy that limits the environment's roles on AWS.
    pub(crate) fn permissions_boundary(&self, environment: &str) -> Option<String> {
        let account = self.account.as_ref()?;
        let own = format!("arn:aws:iam::{account}:policy/inferadb-{environment}-boundary");
        Some(self.permissions_boundary.clone().unwrap_or(own))
    }

    /// Returns a region's network, if its nodes have no public addresses.
    pub fn private_network(&self, region: &Region) -> Option<PrivateNetwork> {
        PrivateNetwork::on(region.cloud).filter(|_| self.profile.is_full())
    }

    /// Returns the same, if it also has Tailscale's subnet routers.
    pub fn routed_network(&self, region: &Region) -> Option<PrivateNetwork> {
        self.private_network(region)
            .filter(|_| self.has_subnet_routers())
    }

    /// Returns whether the clusters refuse images without a signature of `image_signer`.
    pub fn requires_signatures(&self) -> bool {
        let default = self.profile == Profile::Production
            && self.has(Component::Policies)
            && self.image_repository.is_some();
        self.require_signatures.unwrap_or(default)
    }

    /// Returns whether the images are those of the stand-in, not InferaDB's.
    pub fn runs_stand_in(&self) -> bool {
        let repository = self.image_repository.as_deref();
        self.has_inferadb() && repository.is_some_and(|it| it.ends_with("/stand-in"))
    }

    /// Returns whether the APIs of private regions have public addresses.
    pub fn has_public_endpoint(&self) -> bool {
        self.public_endpoint && !self.admin_cidrs.is_empty()
    }

    /// Returns whether private regions have Tailscale's subnet routers.
    pub fn has_subnet_routers(&self) -> bool {
        self.has(Component::Tailscale) && self.subnet_routers
    }

    /// Returns the keys whose CIDR blocks have more public addresses than a /8, which is more than
    /// one organization has.
    pub fn open_to_the_internet(&self) -> impl Iterator<Item = &'static str> {
        let is_open = |blocks: &[Ipv4Net]| {
            let sizes = blocks
                .iter()
                .filter(|block| !(block.network().is_private() && block.broadcast().is_private()))
                .map(|block| u64::from(block.hostmask().to_bits()) + 1);
            sizes.sum::<u64>() > 1 << 24
        };
        [
            ("allowed_client_cidrs", &self.allowed_client_cidrs),
            ("admin_cidrs", &self.admin_cidrs),
        ]
        .into_iter()
        .filter_map(move |(key, blocks)| is_open(blocks).then_some(key))
    }
}
