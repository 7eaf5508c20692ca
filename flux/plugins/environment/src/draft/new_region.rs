//! Adds a region to an environment's file.

use clap::Args;
use clap::builder::PossibleValue;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use clouds::ProviderType;
use ipnet::Ipv4Net;
use serde_json::{Value as Json, json};

use super::file::Draft;
use super::{cidr_blocks, machine_types, profiles};
use crate::error::{EnvironmentError, Result};
use crate::homes::{NewPlace, Places};
use crate::locations;
use crate::settings::parse_cloud;
use crate::settings::{Home, Nat, PrivateNetwork, Profile, check_region_name};
use crate::validation::check_value;
use crate::yaml_edit::set_in;

/// What the user chooses about a new region.
#[derive(Args, Clone, Debug, Default, PartialEq, Eq)]
pub struct NewRegion {
    /// Cloud of the region [default: that of the home, or else aws, or docker in the profile dev]
    #[arg(long, value_parser = clouds())]
    pub cloud: Option<ProviderType>,
    /// The cloud's name of the region, such as `eu-central-1`. In an existing environment, this
    /// option adds a region [default: one near New York]
    #[arg(long)]
    pub region: Option<String>,
    /// Name of the region in the environment [default: a short name, such as `fra1`]
    #[arg(long = "region-name", value_name = "NAME", requires = "region")]
    pub name: Option<String>,
    /// Availability zones [default: the first three of the region]
    #[arg(long, value_name = "ZONE", value_delimiter = ',', requires = "region")]
    pub zones: Vec<String>,
    /// AWS region for the state, secrets and buckets of a region on another cloud [default: a
    /// nearby one]
    #[arg(long, value_name = "REGION", requires = "region")]
    pub aws_region: Option<String>,
    /// Region of the home to copy backups to [default: a nearby one]
    #[arg(long, value_name = "REGION", requires = "region")]
    pub backup_replica_region: Option<String>,
    /// Region for the backups with the home digitalocean [default: a nearby one]
    #[arg(long, value_name = "REGION", requires = "region")]
    pub backup_region: Option<String>,
    /// CIDR block of the network [default: an unused block]
    #[arg(long, requires = "region")]
    pub cidr: Option<Ipv4Net>,
    /// CIDR block for pods [default: an unused block]
    #[arg(long, value_name = "CIDR", requires = "region")]
    pub pod_cidr: Option<Ipv4Net>,
    /// CIDR block for services [default: an unused block]
    #[arg(long, value_name = "CIDR", requires = "region")]
    pub service_cidr: Option<Ipv4Net>,
    /// Add a region that exists only during `flux inferadb drill`
    #[arg(long, requires = "region")]
    pub drill: bool,
}

fn clouds() -> impl TypedValueParser<Value = ProviderType> {
    let value = |cloud: &ProviderType| {
        PossibleValue::new(cloud.as_str()).hide(parse_cloud(cloud.as_str()).is_err())
    };
    PossibleValuesParser::new(ProviderType::ALL.iter().map(value))
        .try_map(|name| parse_cloud(&name))
}

impl NewRegion {
    /// Returns whether an existing region has everything that was chosen.
    fn describes(&self, existing: &Json) -> bool {
        [
            (
                "zones",
                json!(Some(&self.zones).filter(|zones| !zones.is_empty())),
            ),
            ("aws_region", json!(self.aws_region)),
            ("backup_replica_region", json!(self.backup_replica_region)),
            ("backup_region", json!(self.backup_region)),
            ("cidr_block", json!(self.cidr)),
            ("pod_cidr", json!(self.pod_cidr)),
            ("service_cidr", json!(self.service_cidr)),
        ]
        .iter()
        .all(|(key, value)| value.is_null() || existing[key] == *value)
            && self.drill == (existing["drill"] == true)
    }
}

impl Draft {
    /// Adds a region and returns its name. Returns `None` if the environment has that region, so
    /// that a command can be repeated.
    pub fn add_region(&mut self, new: &NewRegion) -> Result<Option<String>> {
        let usage = EnvironmentError::Usage;
        let profile = self.profile()?;
        let cloud = new.cloud.unwrap_or(if profile.is_on_cloud() {
            self.home().cloud()
        } else {
            ProviderType::Docker
        });
        profile.check_cloud(cloud).map_err(usage)?;
        if profile.is_on_cloud() {
            self.settle_home(cloud)?;
        }
        let region = new.region.as_deref().unwrap_or(match cloud {
            ProviderType::Aws => "us-east-1",
            ProviderType::DigitalOcean => "nyc1",
            ProviderType::Docker | ProviderType::Metal => "local",
            ProviderType::Gcp => "us-east4",
        });
        check_region_name(cloud, region).map_err(usage)?;
        let is_there = |other: &Json| other["cloud"] == cloud.as_str() && other["region"] == region;
        let existing = self
            .regions()
            .find(|(_, other)| is_there(other))
            .map(|(name, _)| name);
        let name = new
            .name
            .as_ref()
            .or(existing)
            .cloned()
            .unwrap_or_else(|| locations::name_of(region));
        if let Some(existing) = self.values["regions"].get(&name) {
            if is_there(existing) && new.describes(existing) {
                return Ok(None);
            }
            return Err(usage(format!(
                "{} already has a different region `{name}`. Change the region in the \
                 environment's file, or pass another `--region-name`.",
                self.name
            )));
        }

        let mut values = self.placement(new, profile, cloud, region)?;
        let template = profiles::for_file(profile, &self.values)?;
        let number = template["network_number"]
            .as_u64()
            .and_then(|number| number.try_into().ok());
        let blocks = cidr_blocks::choose(
            self,
            cloud,
            region,
            [new.cidr, new.pod_cidr, new.service_cidr],
            number,
        )?;
        for (key, block) in cidr_blocks::KEYS.into_iter().zip(blocks) {
            values[key] = json!(block);
        }
        let others = self.permanent_regions();
        if new.drill {
            values["drill"] = json!(true);
        } else if profile.is_full() && !self.home().rewrites_dns() {
            values["failover"] = json!(if others == 0 { "PRIMARY" } else { "SECONDARY" });
        }
        // The other clouds encrypt all disks themselves. No running cluster can get it later.
        if profile == Profile::Production && cloud == ProviderType::DigitalOcean {
            values["disk_encryption"] = json!(true);
        }
        let mut nodes = self.nodes_on(cloud, &template);
        machine_types::fit(&mut nodes, cloud, region);
        for key in ["single_nat_gateway", "control_plane", "worker_pools"] {
            set_in(&mut values, &[key], &nodes[key]);
        }
        check_value(&["regions"], &json!({&name: values})).map_err(usage)?;

        // `state_regions` keeps the state bucket when the region is removed later.
        if profile.is_on_cloud() && self.home().facts().has_account_root {
            let place = values.get("aws_region").unwrap_or(&values["region"]);
            let mut regions = self
                .get("state_regions")
                .as_array()
                .cloned()
                .unwrap_or_default();
            if !regions.contains(place) {
                regions.push(place.clone());
            }
            self.set("state_regions", regions)?;
        }
        let limit = self
            .get("costs.monthly_limit")
            .as_u64()
            .filter(|_| !new.drill);
        if let Some(raised) = limit.and_then(|limit| limit.checked_add(limit.checked_div(others)?))
        {
            self.set("costs.monthly_limit", raised)?;
        }
        self.set(&format!("regions.{name}"), values)?;
        Ok(Some(name))
    }

    fn home(&self) -> Home {
        Home::of_file(&self.values)
    }

    /// Writes the home with the first region, so that no later region changes the default.
    fn settle_home(&mut self, cloud: ProviderType) -> Result<()> {
        if self.get("home").is_null() && self.regions().next().is_none() {
            self.set("home", json!(Home::default_for(std::iter::once(cloud))))?;
        }
        self.home()
            .check_cloud(cloud)
            .map_err(EnvironmentError::Usage)
    }

    /// Returns the keys that say where a region and its buckets are.
    fn placement(
        &self,
        new: &NewRegion,
        profile: Profile,
        cloud: ProviderType,
        region: &str,
    ) -> Result<Json> {
        let count = profile.zones_on(cloud);
        let mut zones = new.zones.clone();
        if zones.is_empty() {
            zones.extend(locations::zones_of(cloud, region).into_iter().take(count));
            if zones.len() < count {
                return Err(EnvironmentError::Usage(format!(
                    "most accounts have only two zones in `{region}`. Choose another region, or \
                     pass three with `--zones`."
                )));
            }
        }
        let has_backups = self.get("backup").is_object();
        let mut places = Places {
            aws_region: new.aws_region.as_deref(),
            backup_replica_region: new.backup_replica_region.as_deref(),
            backup_region: new.backup_region.as_deref(),
        };
        if profile.is_on_cloud() {
            let completed = self.home().api().complete_places(&NewPlace {
                cloud,
                region,
                has_backups,
                asks_for_replicas: has_backups && self.get("backup.replicate") != false,
                given: places,
            });
            places = completed.map_err(EnvironmentError::Usage)?;
        }
        let mut values = json!({"cloud": cloud.as_str(), "region": region, "zones": zones});
        for (key, place) in [
            ("aws_region", places.aws_region),
            ("backup_replica_region", places.backup_replica_region),
            ("backup_region", places.backup_region),
        ] {
            set_in(&mut values, &[key], &json!(place));
        }
        Ok(values)
    }

    /// Returns a region whose nodes the new one copies. A standby must carry the same load, so an
    /// existing region takes precedence over the profile.
    fn nodes_on(&self, cloud: ProviderType, profile: &Json) -> Json {
        let regions = || self.regions().map(|(_, region)| region);
        if let Some(region) = regions().find(|region| region["cloud"] == cloud.as_str()) {
            return region.clone();
        }
        let mut region = regions().next().unwrap_or(&profile["region"]).clone();
        let shares_gateway = profile["region"]
            .get("single_nat_gateway")
            .filter(|_| PrivateNetwork::on(cloud).is_some_and(|it| it.nat == Nat::Zonal));
        set_in(&mut region, &["single_nat_gateway"], &json!(shares_gateway));
        let types = &profile["machine_types"][cloud.as_str()];
        if let Some(nodes) = region.get_mut("control_plane") {
            adapt(nodes, cloud, &types["control_plane"]);
        }
        for (name, pool) in region
            .get_mut("worker_pools")
            .and_then(Json::as_object_mut)
            .into_iter()
            .flatten()
        {
            adapt(pool, cloud, types.get(name).unwrap_or(&types["general"]));
        }
        region
    }
}

/// Gives a pool a cloud's machine type, and removes what that cloud does not support.
fn adapt(pool: &mut Json, cloud: ProviderType, machine_type: &Json) {
    set_in(pool, &["machine_type"], machine_type);
    set_in(pool, &["disk_type"], &Json::Null);
    match cloud {
        ProviderType::Gcp if pool["spot"].is_object() => pool["spot"] = json!({}),
        ProviderType::DigitalOcean => {
            if let Some(min) = pool["autoscaling"]["min"].as_u64() {
                pool["count"] = json!(min);
            }
            for key in ["autoscaling", "disk_size", "spot"] {
                set_in(pool, &[key], &Json::Null);
            }
        }
        ProviderType::Aws | ProviderType::Docker | ProviderType::Gcp | ProviderType::Metal => {}
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::settings::Release;
    use crate::validation::overlap;

    /// Returns the first region of a new environment, unless `init` asks for another choice.
    fn first_region(mut draft: Draft, cloud: ProviderType, region: &str) -> Option<Json> {
        let elsewhere = Some(cloud.descriptor().regions[0].to_owned());
        let new = NewRegion {
            cloud: Some(cloud),
            region: Some(region.to_owned()),
            backup_region: elsewhere
                .clone()
                .filter(|_| cloud == ProviderType::DigitalOcean),
            backup_replica_region: elsewhere.filter(|_| cloud == ProviderType::Aws),
            ..NewRegion::default()
        };
        let name = draft.add_region(&new).ok()??;
        Some(draft.values["regions"][name].take())
    }

    #[test]
    fn the_defaults_fit_every_region() {
        let without_environments = Path::new(env!("CARGO_MANIFEST_DIR")).join("profiles");
        let drafts = [Profile::Trial, Profile::Staging, Profile::Production].map(|profile| {
            Draft::new(&without_environments, "qa", profile, &Release::Local).unwrap()
        });
        let clouds = [
            ProviderType::Aws,
            ProviderType::DigitalOcean,
            ProviderType::Gcp,
        ];
        for (cloud, descriptor) in clouds.map(|cloud| (cloud, cloud.descriptor())) {
            let regions = descriptor.regions.iter();
            for (region, draft) in regions.flat_map(|region| drafts.iter().map(|it| (*region, it)))
            {
                let Some(values) = first_region(draft.clone(), cloud, region) else {
                    assert_eq!(region, "us-west-1", "only it has too few zones");
                    continue;
                };
                let network = values["cidr_block"].as_str().unwrap().parse().unwrap();
                for reserved in descriptor.reserved_in(Some(region)) {
                    assert!(!overlap(network, reserved.parse().unwrap()), "{region}");
                }
                let pools = values["worker_pools"].as_object().unwrap().values();
                for pool in pools.chain([&values["control_plane"]]) {
                    let others = pool["spot"]["instance_types"]
                        .as_array()
                        .into_iter()
                        .flatten();
                    for name in others.chain([&pool["machine_type"]]) {
                        assert!(
                            !descriptor.lacks(region, name.as_str().unwrap()),
                            "{region}: {name}"
                        );
                    }
                }
            }
        }
    }
}
