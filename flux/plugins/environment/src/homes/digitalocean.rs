//! The home on DigitalOcean: Spaces, SOPS files, and a DNS record that `failover` rewrites.

use serde_json::{Value as Json, json};

use super::api::{
    Backend, CostRow, Dns, HomeApi, HomeFacts, HomeUsage, ModuleCall, NewPlace, Places,
    SecretCopies,
};
use crate::hcl::Body;
use crate::settings::{Checked, Problem, Region, Settings, check_region_name, require};

pub(super) struct DigitalOcean;

impl HomeApi for DigitalOcean {
    fn facts(&self) -> &'static HomeFacts {
        &HomeFacts {
            account_noun: "DigitalOcean team",
            account_key: "digitalocean_team",
            account_selection: "Set another `DIGITALOCEAN_TOKEN`",
            dns: Dns::Rewritten,
            secret_copies: SecretCopies::Git,
            has_replicas: false,
            has_proven_buckets: false,
            has_static_keys: true,
            protects_versions: false,
            has_account_root: false,
            spans_clouds: false,
            publishes_issuer: false,
            bucket_domain: "digitaloceanspaces.com",
            state_file: "terraform.tfstate",
        }
    }

    fn account<'a>(&self, settings: &'a Settings) -> Option<&'a str> {
        settings.digitalocean_team.as_deref()
    }

    fn account_label(&self, settings: &Settings) -> Option<String> {
        Some(format!("{:.12}", self.account(settings)?.replace('-', "")))
    }

    fn state_region<'a>(&self, region: &'a Region) -> Option<&'a str> {
        Some((region.cloud.descriptor().bucket_region)(&region.region))
    }

    fn backup_region<'a>(&self, region: &'a Region) -> Option<&'a str> {
        let own = region.backup_region.as_deref();
        own.or_else(|| self.state_region(region))
    }

    /// A region is one data center, so the backups go to another city if the data may go there.
    fn app_backup_region<'a>(&self, region: &'a Region) -> Option<&'a str> {
        let other = region.backup_region.as_deref();
        let other = other.or_else(|| backup_region_of(&region.region));
        other.or_else(|| self.state_region(region))
    }

    fn bucket_host(&self, region: &str) -> String {
        format!("{region}.{}", self.facts().bucket_domain)
    }

    fn secret_prefix(&self, _: &str) -> String {
        String::new()
    }

    fn complete_places<'a>(&self, new: &NewPlace<'a>) -> Result<Places<'a>, String> {
        let mut places = new.given;
        if places.backup_region.is_none() && new.has_backups {
            places.backup_region = Some(backup_region_of(new.region).ok_or_else(|| {
                format!(
                    "`--backup-region` has no default for `{}`. Pass another region of \
                     DigitalOcean in which you may store data.",
                    new.region
                )
            })?);
        }
        Ok(places)
    }

    fn check(&self, settings: &Settings) -> Checked {
        require(
            !(settings.profile.is_full() && settings.has_inferadb())
                || settings.secret_recipients.len() >= 2,
            &["secret_recipients"],
            "losing one age key would lose the master key, and with it all backups. Add a \
                 second key to `secret_recipients`, and keep it in another place.",
        )?;
        require(
            settings.ci.as_ref().is_none_or(|ci| !ci.deploy),
            &["ci", "deploy"],
            "DigitalOcean has no roles that CI could assume. Remove `deploy`.",
        )
    }

    /// Checks that the backups are in another place than the cluster. Spaces cannot replicate a bucket,
    /// so the only copy would otherwise be lost with the region.
    fn check_region(&self, _: &str, settings: &Settings, region: &Region) -> Checked {
        if settings.backup.is_none() {
            return Ok(());
        }
        let path = ["regions", region.name.as_str(), "backup_region"];
        let place = region.backup_region.as_deref();
        if let Some(place) = place {
            check_region_name(region.cloud, place).map_err(|why| Problem::new(&path, why))?;
            let spaces = (region.cloud.descriptor().bucket_region)(place);
            require(
                spaces == place,
                &path,
                format!("`{place}` has no Spaces. Use `{spaces}`."),
            )?;
        }
        // `sfo2` and `sfo3` are in one city.
        let city = |name: &str| name.trim_end_matches(char::is_numeric).to_owned();
        require(
            place.is_some_and(|place| city(place) != city(&region.region)),
            &path,
            "the backups would be lost with the region. Set `backup_region` to a region in another \
         city.",
        )
    }

    /// The options that start with `skip` are those of DigitalOcean's guide for this backend.
    fn backend(&self, backend: &Backend) -> Body {
        let endpoint = format!("https://{}", self.bucket_host(&backend.region));
        let s3 = Body::of(&json!({
            "bucket": backend.bucket,
            "key": backend.key,
            "endpoints": { "s3": endpoint },
            "region": "us-east-1",
            "skip_credentials_validation": true,
            "skip_metadata_api_check": true,
            "skip_region_validation": true,
            "skip_requesting_account_id": true,
            "skip_s3_checksum": true,
            "use_lockfile": true,
            "use_path_style": true,
        }));
        let comment = "# Without the plugin, set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to your key for Spaces.";
        Body::new().block(&format!("{comment}\nbackend \"s3\""), s3)
    }

    fn account_module(&self, _: &str, _: &Settings) -> Option<ModuleCall> {
        None
    }

    /// Pods have Spaces keys, which no state may contain.
    fn services(&self, _: &str, _: &Settings, _: &Region) -> Option<ModuleCall> {
        None
    }

    fn backup_copy(&self, _: &str, _: &Settings, _: &Region) -> Json {
        Json::Null
    }

    fn backup_replica(&self, _: &str, _: &Settings, _: &Region) -> Option<String> {
        None
    }

    /// DNS is free.
    fn costs(&self, usage: &HomeUsage) -> Vec<CostRow> {
        let further = (usage.backups + usage.telemetry - usage.included_storage).max(0.0);
        vec![("further GB in Spaces", "month", "bucket_gb", further)]
    }
}

/// Returns the default for the backups of a region. Data of the United States and
/// of the European Union stays there.
fn backup_region_of(region: &str) -> Option<&'static str> {
    match region {
        "nyc1" | "nyc2" | "nyc3" => Some("sfo3"),
        "atl1" | "sfo2" | "sfo3" => Some("nyc3"),
        "ams3" => Some("fra1"),
        "fra1" => Some("ams3"),
        _ => None,
    }
}
