//! The home on Google Cloud: Cloud Storage, Secret Manager, Cloud DNS and workload identity.

use clouds::gcp::{dual_region, second_regions};
use serde_json::{Value as Json, json};

use super::api::{
    Backend, CostRow, Dns, HomeApi, HomeFacts, HomeUsage, ModuleCall, NewPlace, Places,
    SecretCopies, from_cluster, with_telemetry_output,
};
use crate::hcl::Body;
use crate::settings::{Checked, Problem, Region, Settings, require};

pub(super) struct Gcp;

impl HomeApi for Gcp {
    fn facts(&self) -> &'static HomeFacts {
        &HomeFacts {
            account_noun: "Google Cloud project",
            account_key: "gcp_project",
            account_selection: "Run `flux inferadb init`",
            dns: Dns::HealthChecks {
                failure_threshold: 2,
                // The shortest interval of Cloud DNS.
                request_interval: 30,
                is_always_possible: false,
            },
            secret_copies: SecretCopies::Automatic,
            has_replicas: false,
            has_proven_buckets: false,
            has_static_keys: false,
            protects_versions: true,
            has_account_root: true,
            spans_clouds: false,
            publishes_issuer: false,
            bucket_domain: "googleapis.com",
            // The backend `gcs` has no option for it.
            state_file: "default.tfstate",
        }
    }

    fn account<'a>(&self, settings: &'a Settings) -> Option<&'a str> {
        settings.gcp_project.as_deref()
    }

    /// The project's number, because its ID can have 30 characters, too many for a bucket name.
    fn account_label(&self, settings: &Settings) -> Option<String> {
        settings.gcp_project_number.clone()
    }

    fn state_region<'a>(&self, region: &'a Region) -> Option<&'a str> {
        Some(&region.region)
    }

    fn backup_region<'a>(&self, region: &'a Region) -> Option<&'a str> {
        Some(&region.region)
    }

    fn bucket_host(&self, _: &str) -> String {
        format!("storage.{}", self.facts().bucket_domain)
    }

    /// There is none, because external-secrets cannot add a prefix here.
    fn secret_prefix(&self, _: &str) -> String {
        String::new()
    }

    /// If there is no default, checking the file fails with an error that lists the choices.
    fn complete_places<'a>(&self, new: &NewPlace<'a>) -> Result<Places<'a>, String> {
        let mut places = new.given;
        if places.backup_replica_region.is_none() && new.asks_for_replicas {
            places.backup_replica_region = second_region_of(new.region);
        }
        Ok(places)
    }

    fn check(&self, settings: &Settings) -> Checked {
        require(
            settings.ci.as_ref().is_none_or(|ci| !ci.deploy),
            &["ci", "deploy"],
            "the roles of CI exist only with the home `aws`. Remove `deploy`.",
        )
    }

    /// Checks the second region of the backups. Cloud Storage keeps one bucket in both regions.
    fn check_region(&self, _: &str, settings: &Settings, region: &Region) -> Checked {
        if !settings.asks_for_replicas() {
            return Ok(());
        }
        let path = ["regions", region.name.as_str(), "backup_replica_region"];
        let second = region.backup_replica_region.as_deref().ok_or_else(|| {
            Problem::new(
                &path,
                "the backups would be lost with the region. Set `backup_replica_region` to another \
             region of Google Cloud, or `backup.replicate` to `false`.",
            )
        })?;
        dual_region(&region.region, second)
            .map(drop)
            .map_err(|why| {
                let message =
                    format!("{why} To do without a copy, set `backup.replicate` to `false`.");
                Problem::new(&path, message)
            })
    }

    /// It locks without any option.
    fn backend(&self, backend: &Backend) -> Body {
        let prefix = backend.key.rsplit_once('/').map(|(folder, _)| folder);
        let gcs = Body::of(&json!({ "bucket": backend.bucket, "prefix": prefix }));
        Body::new().block(r#"backend "gcs""#, gcs)
    }

    fn account_module(&self, environment: &str, settings: &Settings) -> Option<ModuleCall> {
        let regions = settings.regions.iter().map(|region| &region.name);
        let backup_regions: Vec<&String> = regions.filter(|_| settings.backup.is_some()).collect();
        let arguments = Body::of(&json!({
            "environment": environment,
            "project": settings.gcp_project,
            "project_number": settings.gcp_project_number,
            "state_regions": self.state_regions(settings),
            "backup_regions": backup_regions,
            "zone": settings.domain,
            "delegations": settings.delegations,
            "incident_email": settings.email,
        }));
        Some(ModuleCall {
            module: "gcp-account",
            arguments,
            outputs: Body::new(),
        })
    }

    fn services(
        &self,
        environment: &str,
        settings: &Settings,
        region: &Region,
    ) -> Option<ModuleCall> {
        let apps: Vec<&String> = settings.apps_in(region).map(|(name, _)| name).collect();
        let arguments = Body::of(&json!({
            "project": settings.gcp_project,
            "environment": environment,
            "region": region.name,
            "provider_region": region.region,
            "dns_challenges": settings.domain.is_some(),
            "app_namespaces": (!apps.is_empty()).then_some(apps),
            "bucket_prefix": self.bucket_prefix(settings),
            "observability_retention_days": settings.observability_retention_days,
        }));
        let outputs = Body::new().output(
            "pod_principal_prefix",
            "Start of the IAM principals of pods. Append `:NAMESPACE:SERVICE_ACCOUNT`.",
            "module.services.pod_principal_prefix",
        );
        Some(ModuleCall {
            module: "gcp-services",
            arguments: from_cluster(
                arguments,
                environment,
                settings,
                region,
                &["oidc_provider_id"],
            ),
            outputs: with_telemetry_output(outputs, settings),
        })
    }

    fn backup_copy(&self, _: &str, settings: &Settings, region: &Region) -> Json {
        let second = region.backup_replica_region.as_ref();
        json!({ "second_region": second.filter(|_| settings.asks_for_replicas()) })
    }

    fn backup_replica(&self, _: &str, _: &Settings, _: &Region) -> Option<String> {
        None
    }

    /// A dual-region bucket costs about as much as two in one region.
    fn costs(&self, usage: &HomeUsage) -> Vec<CostRow> {
        let stored = usage.backups + usage.telemetry;
        vec![
            ("GB in Cloud Storage", "month", "bucket_gb", stored),
            (
                "GB between regions",
                "gb",
                "between_regions",
                usage.to_replicas,
            ),
            ("health check", "month", "health_check", usage.health_checks),
            ("DNS zone", "month", "hosted_zone", usage.zones),
            ("secret", "month", "secret", usage.secrets),
        ]
    }
}

/// Returns the default for the second region of a bucket. Data of the United States
/// and of the European Union stays there.
fn second_region_of(region: &str) -> Option<&'static str> {
    let choices = second_regions(region);
    let preferred: &[&'static str] = if region.starts_with("us-west") {
        &["us-east4"]
    } else {
        &["us-west1", "europe-west4", "europe-west3"]
    };
    preferred.iter().copied().find(|it| choices.contains(it))
}
