//! The quotas that Compute Engine reports for the project and its region.

use std::collections::BTreeMap;

use clouds::{
    ConsumedQuotas, Demand, MachineApi, MachineDemand, Need, Pricing, Quota, QuotaApi, Result,
};
use clouds_macros::async_trait;
use http::Method;
use serde_json::Value;

use crate::client::Gcp;
use crate::rest::items;

const SPOT_CPUS: &str = "PREEMPTIBLE_CPUS";

/// The quotas of a project or a region by metric.
struct Quotas(BTreeMap<String, Quota>);

impl Quotas {
    async fn read(cloud: &Gcp, is_global: bool) -> Result<Self> {
        let project = format!("projects/{}", cloud.project());
        let (permission, path) = if is_global {
            ("compute.projects.get", project)
        } else {
            (
                "compute.regions.get",
                format!("{project}/regions/{}", cloud.region()),
            )
        };
        let response = cloud
            .compute_rest
            .request(permission, Method::GET, &path)
            .send()
            .await?;
        let parse = |quota: &Value| {
            let name = quota["metric"].as_str()?.to_owned();
            let quota = Quota {
                name: name.clone(),
                is_global,
                limit: amount(&quota["limit"])?,
                used: amount(&quota["usage"])?,
                need: Need::default(),
            };
            Some((name, quota))
        };
        Ok(Self(
            items(&response["quotas"])
                .iter()
                .filter_map(parse)
                .collect(),
        ))
    }

    fn add(&mut self, metric: &str, needed: u64) {
        if let Some(quota) = self.0.get_mut(metric) {
            quota.need.needed += needed;
        }
    }

    fn add_machines(&mut self, metric: &str, machines: &MachineDemand, each: u64) {
        if let Some(quota) = self.0.get_mut(metric) {
            quota.need.add_machines(machines, each);
        }
    }

    /// Returns the name of the quota for the CPUs of these machines. Newer series have their quota
    /// only in the Cloud Quotas API.
    fn cpu_metric(&self, machines: &MachineDemand) -> String {
        // Spot VMs count towards the standard quota until the project has one for them.
        let has_spot_quota = self.0.get(SPOT_CPUS).is_some_and(|quota| quota.limit > 0);
        match machines.machine_type.split_once('-') {
            _ if machines.pricing == Pricing::Spot && has_spot_quota => SPOT_CPUS.to_owned(),
            None | Some(("e2" | "n1", _)) => "CPUS".to_owned(),
            Some((series, _)) => format!("{}_CPUS", series.to_uppercase()),
        }
    }
}

/// Returns `None` for -1, which means unlimited.
#[allow(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the API has whole numbers as floats"
)]
fn amount(value: &Value) -> Option<u64> {
    value
        .as_f64()
        .filter(|number| *number >= 0.0)
        .map(|number| number as u64)
}

#[async_trait]
impl QuotaApi for Gcp {
    async fn consumed_quotas(&self, demand: &Demand) -> Result<ConsumedQuotas> {
        let (mut region, mut project) =
            tokio::try_join!(Quotas::read(self, false), Quotas::read(self, true))?;
        for machines in &demand.machines {
            if let Some(size) = self.machine_type(&machines.machine_type).await? {
                region.add_machines(&region.cpu_metric(machines), machines, size.vcpus.into());
                project.add_machines("CPUS_ALL_REGIONS", machines, size.vcpus.into());
            }
            let disks = match machines.disk_type.as_deref() {
                Some("pd-standard") => "DISKS_TOTAL_GB",
                Some("hyperdisk-balanced") => "HDB_TOTAL_GB",
                _ => "SSD_TOTAL_GB",
            };
            region.add_machines(disks, machines, machines.disk_gib);
            region.add_machines("INSTANCES", machines, 1);
            region.add_machines(
                "IN_USE_ADDRESSES",
                machines,
                demand.has_public_machines.into(),
            );
        }
        // One Cloud NAT serves all zones.
        let routers = demand.nat_zones.min(1);
        region.add("IN_USE_ADDRESSES", routers);
        region.add("SSD_TOTAL_GB", demand.volume_gib);
        region.add("INTERNAL_ADDRESSES", demand.internal_balancers);
        region.add(
            "REGIONAL_INTERNAL_MANAGED_BACKEND_SERVICES",
            2 * demand.internal_balancers,
        );
        // A load balancer has a group in each zone, and a pool can have one.
        let zones = self.compute.zones().await?.len() as u64;
        let balancers = demand.public_balancers + demand.internal_balancers;
        region.add("INSTANCE_GROUPS", zones * (balancers + demand.group_pools));
        region.add("INSTANCE_GROUP_MANAGERS", zones * demand.group_pools);
        let ports = 2 * demand.public_balancers;
        for (metric, needed) in [
            ("NETWORKS", demand.networks),
            // A private region has a second subnet for proxies.
            ("SUBNETWORKS", demand.networks + routers),
            ("ROUTERS", routers),
            ("IMAGES", demand.images),
            ("INSTANCE_TEMPLATES", zones * demand.group_pools),
            // A cluster has three rules: from the nodes, from the API load balancer, and from
            // clients.
            ("FIREWALLS", 3 * demand.clusters + demand.firewall_rules),
            ("STATIC_ADDRESSES", demand.public_balancers),
            ("IN_USE_ADDRESSES", demand.public_balancers),
            ("BACKEND_SERVICES", ports),
            ("GLOBAL_EXTERNAL_PROXY_LB_BACKEND_SERVICES", ports),
            ("FORWARDING_RULES", ports),
            ("HEALTH_CHECKS", ports),
            ("TARGET_TCP_PROXIES", ports),
            ("SECURITY_POLICIES", demand.restricted_ports),
            // A policy has at least one rule that allows, and the default rule.
            ("SECURITY_POLICY_RULES", 2 * demand.restricted_ports),
        ] {
            project.add(metric, needed);
        }
        let all = region.0.into_values().chain(project.0.into_values());
        Ok(all.filter(|quota| !quota.need.is_zero()).collect())
    }

    /// Not checked: the descriptor has no limits for firewalls.
    async fn firewall_rule_quota(&self) -> Result<Option<usize>> {
        Ok(None)
    }
}
