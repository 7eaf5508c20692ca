//! Chooses the Kustomize components of each layer: `flux/optional/README.md`.
//!
//! The path of a folder lists its conditions, and ends with its layer. A cluster gets
//! `flux/optional/policies/with-monitoring/configs` if it has `policies` and `monitoring`.

use inferadb_fleet::repository::tree::Tree;

use crate::environment::Environment;
use crate::names::HTTP_ISSUER;
use crate::settings::{Alerts, App, Component, PodSecurity, Region, Settings};

/// The first minor version of Kubernetes that serves `MutatingAdmissionPolicy` by default.
const MUTATING_POLICIES_MINOR: u32 = 36;

/// The conditions that hold in a cluster.
#[derive(Clone)]
pub(super) struct Parts {
    /// In the order in which their patches apply.
    conditions: Vec<String>,
    home: Option<String>,
    cloud: String,
}

impl Parts {
    pub(super) fn new(environment: &Environment, region: &Region) -> Self {
        let settings = environment.settings();
        let profile = settings.profile;
        let apps = || settings.apps_in(region).map(|(_, app)| app);
        let hosts = || {
            let apps = settings.apps_in(region);
            apps.flat_map(|(name, app)| environment.served_hosts(region, name, app))
        };
        let has_health_checks = apps().any(|app| app.health().is_some());
        let has_inferadb = settings.has_inferadb();
        let receivers = settings.alerts.iter().flat_map(Alerts::receivers);
        let receivers: Vec<&str> = receivers.collect();
        let mut with_buckets = Component::WITH_BUCKETS.iter();
        let permanent = settings.regions.iter().filter(|region| !region.drill);
        let minor = environment.kubernetes_version(region).split('.').nth(1);
        let minor = minor.and_then(|minor| minor.parse().ok());
        let vault = settings.vault.as_ref();
        let derived = [
            (profile.as_str(), true),
            ("cloud", profile.is_on_cloud()),
            ("full", profile.is_full()),
            ("secret-store", needs_secret_store(settings)),
            ("unencrypted", !region.pod_encryption),
            ("domain", settings.domain.is_some()),
            (settings.issuer_of_inferadb(), has_inferadb),
            (
                settings.issuer_of_apps(),
                hosts().any(|it| !settings.is_external(&it)),
            ),
            (HTTP_ISSUER, hosts().any(|it| settings.is_external(&it))),
            ("apps", apps().next().is_some()),
            ("egress-limits", apps().any(|app| app.egress.is_some())),
            (
                "volume-backups",
                environment.volume_buckets(region).next().is_some(),
            ),
            ("mutating-policies", minor >= Some(MUTATING_POLICIES_MINOR)),
            ("alerts", !receivers.is_empty()),
            (
                "probes",
                settings.has(Component::Monitoring)
                    && (has_health_checks || has_inferadb && profile.is_full()),
            ),
            (
                "telemetry-buckets",
                with_buckets.any(|(it, ..)| settings.has(*it)),
            ),
            ("standbys", permanent.count() > 1),
            ("subnet-routers", settings.routed_network(region).is_some()),
            // Without a signer, InferaDB's images are reported as unsigned.
            (
                "signatures",
                settings.has(Component::Policies)
                    && (has_inferadb || settings.image_signer.is_some()),
            ),
            ("private-registry", settings.private_registry),
            ("vault", vault.is_some()),
            (
                "vault-ca",
                vault.is_some_and(|it| it.certificate_authority.is_some()),
            ),
            ("keys-in-vault", settings.has_inferadb_in_vault()),
        ];
        let derived = derived
            .into_iter()
            .filter_map(|(name, holds)| holds.then_some(name));
        let mut conditions: Vec<String> = settings
            .components
            .iter()
            .map(Component::to_string)
            .collect();
        conditions.extend(derived.chain(receivers).map(str::to_owned));
        // Both issuers can be the same.
        conditions.dedup();
        Self {
            conditions,
            home: environment.home().map(|home| format!("flux/homes/{home}")),
            cloud: format!("flux/clouds/{}", region.cloud),
        }
    }

    /// Returns the conditions for the layer `app` of one app.
    pub(super) fn of_app(&self, app: &App, has_volume_bucket: bool) -> Self {
        let mut parts = self.clone();
        for (name, holds) in [
            ("hosts", !app.hosts.is_empty()),
            ("health-check", app.health().is_some()),
            ("database-client", app.database),
            ("postgres-client", app.postgres),
            ("vault-client", app.vault),
            ("egress-hosts", app.egress.is_some()),
            ("follower", app.follows.is_some()),
            ("volume-backup-client", has_volume_bucket),
            ("buckets", app.postgres || has_volume_bucket),
            ("baseline", app.pod_security == PodSecurity::Baseline),
        ] {
            parts.conditions.extend(holds.then(|| name.to_owned()));
        }
        parts
    }

    /// Returns the conditions for the layer `host` of one of the app's hosts.
    pub(super) fn of_host(mut self, is_first: bool, is_external: bool) -> Self {
        let conditions = &mut self.conditions;
        conditions.retain(|name| is_external || name != HTTP_ISSUER);
        conditions.extend(is_first.then(|| "first-host".to_owned()));
        self
    }

    /// Returns the folders of a layer. Each comes after those whose objects it may patch: the home's
    /// base, the optional parts, and what the home and the cloud adapt in them. `layers` adds the
    /// cloud's base.
    pub(super) fn folders(&self, release: &Tree, layer: &str) -> Vec<String> {
        let optional = self
            .conditions
            .iter()
            .map(|name| format!("flux/optional/{name}"));
        let optional: Vec<String> = optional.collect();
        let places: Vec<String> = self.home.iter().chain([&self.cloud]).cloned().collect();
        let folders = [
            self.home.iter().cloned().collect(),
            optional.clone(),
            self.below(release, &optional),
            self.below(release, &places),
        ];
        let layers = folders
            .iter()
            .flatten()
            .map(|folder| format!("{folder}/{layer}"));
        layers
            .filter(|folder| release.has_file(&format!("{folder}/kustomization.yaml")))
            .collect()
    }

    /// Returns the folders `with-CONDITION` below others. Those with fewer conditions come first.
    fn below(&self, release: &Tree, parents: &[String]) -> Vec<String> {
        let mut children = Vec::new();
        for parent in parents {
            let folders = release.folders_in(parent).into_iter();
            let present: Vec<&str> = folders.filter_map(|it| it.strip_prefix("with-")).collect();
            let conditions = self.conditions.iter();
            let conditions = conditions.filter(|name| present.contains(&name.as_str()));
            children.extend(conditions.map(|name| format!("{parent}/with-{name}")));
        }
        if !children.is_empty() {
            children.extend(self.below(release, &children));
        }
        children
    }
}

/// On Docker, the smallest platform has no secrets. The plugin writes those of apps itself.
fn needs_secret_store(settings: &Settings) -> bool {
    settings.profile.is_on_cloud()
        || settings.vault.is_some()
        || settings
            .components
            .iter()
            .any(|it| *it != Component::Postgres)
}
