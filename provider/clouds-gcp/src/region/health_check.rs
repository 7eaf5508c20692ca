//! The health checks of record sets. A health check has no address, so all record sets of a zone
//! with the same settings share one, with all their regions.

use clouds::gcp::naming::hash;
use clouds::{DnsState, HealthCheckSpec, Result};
use google_cloud_compute_v1::model::{HTTPSHealthCheck, HealthCheck};

use crate::client::Gcp;
use crate::compute::{Location, change, drift, is_like, unsigned};

/// The regions from which Google runs the checks. Cloud DNS needs exactly three.
const SOURCE_REGIONS: [&str; 3] = ["europe-west1", "us-central1", "us-east1"];

/// The start of all names.
pub(super) const PREFIX: &str = "inferadb-dns-";

pub(super) fn name(zone: &str, spec: &HealthCheckSpec) -> String {
    let HealthCheckSpec {
        path,
        failure_threshold,
        request_interval,
    } = spec;
    let settings = format!("{zone} {path} {failure_threshold} {request_interval}");
    format!("{PREFIX}{}", hash(&settings))
}

/// Returns how a record set refers to it.
pub(super) fn url(cloud: &Gcp, name: &str) -> String {
    let path = cloud.compute.path::<HealthCheck>(&Location::Global, name);
    format!("https://www.googleapis.com/compute/v1/{path}")
}

fn owner(zone: &str) -> String {
    format!("Managed by Terraform: the DNS records of regions in {zone}")
}

fn desired(zone: &str, name: &str, spec: &HealthCheckSpec) -> HealthCheck {
    let request = HTTPSHealthCheck::new()
        .set_port(443)
        .set_request_path(&spec.path);
    HealthCheck::new()
        .set_name(name)
        .set_description(owner(zone))
        .set_type("HTTPS")
        .set_https_health_check(request)
        .set_source_regions(SOURCE_REGIONS)
        .set_check_interval_sec(spec.request_interval)
        .set_timeout_sec(5)
        .set_healthy_threshold(spec.failure_threshold)
        .set_unhealthy_threshold(spec.failure_threshold)
}

pub(super) async fn apply(cloud: &Gcp, zone: &str, spec: &HealthCheckSpec) -> Result<()> {
    let compute = &cloud.compute;
    let name = &name(zone, spec);
    let desired = desired(zone, name, spec);
    if is_like(
        &compute.ensure(&Location::Global, &desired).await?,
        &desired,
    ) {
        return Ok(());
    }
    change!(
        compute,
        "compute.healthChecks.update",
        name,
        HealthChecks
            .update()
            .set_health_check(name)
            .set_body(desired)
    )
}

/// Adds the health check to the state of a record that refers to it. Returns its drift.
pub(super) async fn read(cloud: &Gcp, name: &str, state: &mut DnsState) -> Result<Option<String>> {
    let zone = &state.zone;
    let existing: Option<HealthCheck> = cloud
        .compute
        .find(&Location::Global, &owner(zone), name)
        .await?;
    let small = |number| u8::try_from(unsigned(number)).unwrap_or(u8::MAX);
    let spec = existing.as_ref().map(|check| HealthCheckSpec {
        path: check
            .https_health_check
            .as_ref()
            .and_then(|request| request.request_path.clone())
            .unwrap_or_default(),
        failure_threshold: small(check.unhealthy_threshold),
        request_interval: small(check.check_interval_sec),
    });
    let is_intact = existing
        .zip(spec.as_ref())
        .map(|(check, spec)| is_like(&check, &desired(zone, name, spec)));
    state.health_check_id = is_intact.map(|_| name.to_owned());
    state.health_check = spec;
    Ok(drift("health check", name, is_intact))
}

pub(super) async fn delete(cloud: &Gcp, zone: &str, name: &str) -> Result<()> {
    cloud
        .compute
        .delete_own::<HealthCheck>(&Location::Global, &owner(zone), name)
        .await
}
