//! The home on AWS: S3, Secrets Manager, Route 53, and IAM roles for the pods on every cloud.

use clouds::ProviderType;
use serde_json::{Value as Json, json};

use super::api::{
    Backend, CostRow, Dns, HomeApi, HomeFacts, HomeUsage, ModuleCall, NewPlace, Places,
    SecretCopies, from_cluster, with_telemetry_output,
};
use super::bucket::MAX_BUCKET_NAME;
use crate::hcl::Body;
use crate::locations;
use crate::settings::{Checked, Region, Settings, require};

pub(super) struct Aws;

impl HomeApi for Aws {
    fn facts(&self) -> &'static HomeFacts {
        &HomeFacts {
            account_noun: "AWS account",
            account_key: "account",
            account_selection: "Select other credentials with `AWS_PROFILE`",
            dns: Dns::HealthChecks {
                failure_threshold: 3,
                request_interval: 10,
                is_always_possible: true,
            },
            secret_copies: SecretCopies::Replicas,
            has_replicas: true,
            has_proven_buckets: true,
            has_static_keys: false,
            protects_versions: true,
            has_account_root: true,
            spans_clouds: true,
            publishes_issuer: true,
            bucket_domain: "amazonaws.com",
            state_file: "terraform.tfstate",
        }
    }

    fn account<'a>(&self, settings: &'a Settings) -> Option<&'a str> {
        settings.account.as_deref()
    }

    fn account_label(&self, settings: &Settings) -> Option<String> {
        settings.account.clone()
    }

    fn state_region<'a>(&self, region: &'a Region) -> Option<&'a str> {
        region.aws_region()
    }

    fn backup_region<'a>(&self, region: &'a Region) -> Option<&'a str> {
        region.aws_region()
    }

    fn bucket_host(&self, region: &str) -> String {
        format!("s3.{region}.{}", self.facts().bucket_domain)
    }

    fn secret_prefix(&self, environment: &str) -> String {
        format!("inferadb/{environment}/")
    }

    fn complete_places<'a>(&self, new: &NewPlace<'a>) -> Result<Places<'a>, String> {
        // An unknown region gets no default, because the law can limit where data is stored.
        let location = |region: &str, option: &str| {
            locations::find(region).ok_or_else(|| {
                format!(
                    "`{option}` has no default for `{region}`. Pass an AWS region in which you may \
                     store data."
                )
            })
        };
        let mut places = new.given;
        if places.aws_region.is_none() && new.cloud != ProviderType::Aws {
            places.aws_region = Some(location(new.region, "--aws-region")?.aws_region);
        }
        if places.backup_replica_region.is_none() && new.asks_for_replicas {
            let own = places.aws_region.unwrap_or(new.region);
            let location = location(own, "--backup-replica-region")?;
            places.backup_replica_region = Some(location.replica_region);
        }
        Ok(places)
    }

    fn check(&self, _: &Settings) -> Checked {
        Ok(())
    }

    fn check_region(&self, environment: &str, settings: &Settings, region: &Region) -> Checked {
        let at = |key| ["regions", region.name.as_str(), key];
        require(
            region.aws_region().is_some(),
            &at("aws_region"),
            "the region's state, secrets and buckets are on AWS. Set `aws_region` to a nearby region.",
        )?;
        let replica = region.backup_replica_region.as_deref();
        let is_elsewhere = |it: &str| Some(it) != region.aws_region() && !settings.is_lost(it);
        require(
            !settings.asks_for_replicas() || replica.is_some_and(is_elsewhere),
            &at("backup_replica_region"),
            format!(
                "the backups of `{}` would be lost with the region. Set its \
                 `backup_replica_region` to another AWS region.",
                region.name
            ),
        )?;
        if let Some(name) = self.backup_replica(environment, settings, region) {
            require(
                name.len() <= MAX_BUCKET_NAME,
                &["regions", &region.name],
                format!(
                    "`{name}` exceeds the limit of {MAX_BUCKET_NAME} characters for buckets. Choose \
                     a shorter region name or `bucket_prefix`."
                ),
            )?;
        }
        let partition = |name: &str| ["cn-", "eusc-", "us-gov-"].map(|it| name.starts_with(it));
        let first = settings.first_state_region().map(partition);
        let mut places = region.aws_region().into_iter().chain(replica);
        require(
            places.all(|name| Some(partition(name)) == first),
            &at("region"),
            "an account cannot use regions in different AWS partitions. Choose another region.",
        )
    }

    fn backend(&self, backend: &Backend) -> Body {
        let s3 = Body::of(&json!({
            "bucket": backend.bucket,
            "key": backend.key,
            "region": backend.region,
            "allowed_account_ids": [backend.account],
            "encrypt": true,
            "kms_key_id": kms_alias(backend),
            "use_lockfile": true,
        }));
        let mut terraform = Body::new().block(r#"backend "s3""#, s3);
        if backend.is_encrypted_by_opentofu {
            terraform = terraform.block("encryption", encryption(backend));
        }
        terraform
    }

    fn account_module(&self, environment: &str, settings: &Settings) -> Option<ModuleCall> {
        let drills = settings.regions.iter().filter(|region| region.drill);
        let drill_regions: Vec<&String> = drills.map(|region| &region.name).collect();
        let budget = settings.costs.as_ref().map(|costs| {
            json!({
                "monthly_limit": settings.budget_on(ProviderType::Aws),
                "emails": [settings.email],
                "urgent_emails": costs.urgent_emails,
            })
        });
        let arguments = Body::of(&json!({
            "environment": environment,
            "shared_account": settings.shared_account,
            "state_regions": self.state_regions(settings),
            "drill_regions": drill_regions,
            "bucket_prefix": self.bucket_prefix(settings),
            "zone": settings.domain,
            "delegations": settings.delegations,
            "incident_email": settings.email,
            "security_email": settings.security_email,
            "activate_cost_tag": settings.activate_cost_tag,
            "budget": budget,
            "ci": ci(settings),
        }));
        let outputs = Body::new()
            .output(
                "permissions_boundary",
                "ARN of the policy that limits the environment's IAM roles.",
                "module.account.permissions_boundary",
            )
            .output(
                "ci_roles",
                "ARNs of the roles of CI.",
                "module.account.ci_roles",
            );
        Some(ModuleCall {
            module: "account",
            arguments,
            outputs,
        })
    }

    fn services(
        &self,
        environment: &str,
        settings: &Settings,
        region: &Region,
    ) -> Option<ModuleCall> {
        let backup = settings.backup.as_ref();
        let snapshots = settings.etcd_snapshots.as_ref();
        let arguments = Body::of(&json!({
            "environment": environment,
            "region": region.name,
            "cluster_name": settings.cluster_name(environment, region),
            "provider_type": region.cloud.as_str(),
            "account_id": settings.account,
            "aws_region": region.aws_region(),
            "permissions_boundary": settings.permissions_boundary(environment),
            "oidc_issuer_url": region.options.oidc_issuer_url,
            "autoscaling": settings.profile.is_full(),
            "dns_zone": settings.domain,
            "bucket_prefix": self.bucket_prefix(settings),
            "backup_replica_owner": backup.map(|it| &it.replica_account_id),
            "etcd_snapshot_bucket": snapshots.map(|it| &it.bucket),
            "etcd_snapshot_bucket_owner": snapshots.map(|it| &it.expected_bucket_owner),
            "observability_retention_days": settings.observability_retention_days,
        }));
        let outputs = Body::new()
            .output(
                "roles",
                "ARNs of the IAM roles for pods.",
                "module.services.roles",
            )
            .output(
                "oidc_provider_arn",
                "ARN of the cluster's OIDC provider, for the module `pod-role`.",
                "module.services.oidc_provider_arn",
            )
            .output(
                "oidc_issuer_url",
                "URL of the issuer of service-account tokens.",
                "module.cluster.oidc_issuer_url",
            );
        Some(ModuleCall {
            module: "aws-services",
            arguments: from_cluster(
                arguments,
                environment,
                settings,
                region,
                &["oidc_provider_id", "oidc_documents"],
            ),
            outputs: with_telemetry_output(outputs, settings),
        })
    }

    fn backup_copy(&self, environment: &str, settings: &Settings, region: &Region) -> Json {
        let name = self.backup_replica(environment, settings, region);
        let replica = name.zip(settings.backup.as_ref()).map(|(name, backup)| {
            json!({
                "provider_region": region.backup_replica_region,
                "name": name,
                "account_id": backup.replica_account_id,
                "permissions_boundary": settings.permissions_boundary(environment),
            })
        });
        json!({ "replica": replica })
    }

    /// The name has the replica's region. A bucket cannot move, and the earlier one keeps its name.
    fn backup_replica(
        &self,
        environment: &str,
        settings: &Settings,
        region: &Region,
    ) -> Option<String> {
        let place = region.backup_replica_region.as_deref();
        let place = locations::abbreviation(place.filter(|_| settings.asks_for_replicas())?);
        let suffix = format!("fdb-backup-replica-{place}");
        self.bucket_name(environment, settings, region, &suffix)
    }

    fn costs(&self, usage: &HomeUsage) -> Vec<CostRow> {
        let mut rows = vec![
            (
                "GB of backups, all copies",
                "month",
                "bucket_gb",
                usage.backups,
            ),
            (
                "GB of logs, traces and metrics",
                "month",
                "bucket_gb",
                usage.telemetry,
            ),
            (
                "GB between regions",
                "gb",
                "between_regions",
                usage.to_replicas,
            ),
            ("health check", "month", "health_check", usage.health_checks),
            ("hosted zone", "month", "hosted_zone", usage.zones),
            // Each state bucket has its own key.
            ("KMS key", "month", "kms_key", usage.state_buckets),
            ("secret", "month", "secret", usage.secrets * usage.regions),
        ];
        let traffic = usage.to_other_clouds;
        rows.extend(traffic.map(|size| ("GB from S3 to other clouds", "gb", "internet", size)));
        rows
    }
}

fn kms_alias(backend: &Backend) -> String {
    format!("alias/{}", backend.bucket)
}

/// Encrypted states refer to the labels, so no release may change them.
fn encryption(backend: &Backend) -> Body {
    let key = Body::of(&json!({
        "kms_key_id": kms_alias(backend),
        "region": backend.region,
        "key_spec": "AES_256",
    }));
    let keys = Body::new().expression("keys", "key_provider.aws_kms.state");
    let encrypted = || Body::new().expression("method", "method.aes_gcm.state");
    // OpenTofu only uses the fallback for reading. Without it, turning encryption on would make
    // the existing state unreadable.
    let fallback = Body::new().expression("method", "method.unencrypted.earlier");
    Body::new()
        .block(r#"key_provider "aws_kms" "state""#, key)
        .block(r#"method "aes_gcm" "state""#, keys)
        .block(r#"method "unencrypted" "earlier""#, Body::new())
        .block("state", encrypted().block("fallback", fallback))
        .block("plan", encrypted())
}

fn ci(settings: &Settings) -> Option<Json> {
    let ci = settings.ci.as_ref().filter(|ci| ci.deploy)?;
    let (host, repository) = host_and_repository(settings.git_url.as_ref()?)?;
    Some(json!({
        "provider": ci.provider,
        "host": host,
        "repository": repository,
        "create_oidc_provider": ci.create_oidc_provider,
    }))
}

/// Returns the host and the repository as the OIDC tokens of CI jobs name them.
fn host_and_repository(git_url: &str) -> Option<(&str, &str)> {
    let (authority, path) = git_url.split_once("://")?.1.split_once('/')?;
    let host = match authority.rsplit('@').next()?.split(':').next()? {
        // These hosts only serve SSH on port 443.
        "ssh.github.com" => "github.com",
        "altssh.gitlab.com" => "gitlab.com",
        host => host,
    };
    let path = path.trim_end_matches('/');
    Some((host, path.trim_suffix(".git")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_url_of_a_repository_gives_the_same_trust() {
        for url in [
            "https://github.com/Acme/infra",
            "https://github.com/Acme/infra.git/",
            "ssh://git@github.com/Acme/infra.git",
            "ssh://git@ssh.github.com:443/Acme/infra.git",
        ] {
            assert_eq!(host_and_repository(url), Some(("github.com", "Acme/infra")));
        }
    }
}
