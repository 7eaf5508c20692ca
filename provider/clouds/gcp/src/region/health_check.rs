//! The health check of a record set. Its regions share it.

use clouds::gcp::naming::hash;
use clouds::{DnsState, HealthCheckSpec, Result};
use google_cloud_compute_v1::model::{HTTPSHealthCheck, HealthCheck};

use crate::client::Gcp;
use crate::compute::{Location, change, drift, is_like, unsigned};

/// The regions from which Google runs the checks. Cloud DNS needs exactly three.
const SOURCE_REGIONS: [&str; 3] = ["europe-west1", "us-central1", "us-east1"];

pub(super) fn name(fqdn: &str) -> String {
    format!("inferadb-dns-{}", hash(fqdn))
}

/// Returns how a record set refers to it.
pub(super) fn url(cloud: &Gcp, fqdn: &str) -> String {
    let compute = &cloud.compute;
    let path = compute.path::<HealthCheck>(&Location::Global, &name(fqdn));
    format!("https://www.googleapis.com/compute/v1/{path}")
}

fn owner(fqdn: &str) -> String {
    format!("Managed by Terraform: the regions of {fqdn}")
}

fn desired(fqdn: &str, spec: &HealthCheckSpec) -> HealthCheck {
    let request = HTTPSHealthCheck::new()
        .set_port(443)
        .set_request_path(&spec.path);
    HealthCheck::new()
        .set_name(name(fqdn))
        .set_description(owner(fqdn))
        .set_type("HTTPS")
        .set_https_health_check(request)
        .set_source_regions(SOURCE_REGIONS)
        .set_check_interval_sec(spec.request_interval)
        .set_timeout_sec(5)
        .set_healthy_threshold(spec.failure_threshold)
        .set_unhealthy_threshold(spec.failure_threshold)
}

pub(super) async fn apply(cloud: &Gcp, fqdn: &str, spec: &HealthCheckSpec) -> Result<()> {
    let compute = &cloud.compute;
    let desired = desired(fqdn, spec);
    if is_like(
        &compute.ensure(&Location::Global, &desired).await?,
        &desired,
    ) {
        return Ok(());
    }
    let name = &name(fqdn);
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

/// Adds the health check to the state of a record that refers to it.
pub(super) async fn read(cloud: &Gcp, state: &mut DnsState) -> Result<()> {
    let fqdn = &state.fqdn;
    let name = name(fqdn);
    let existing: Option<HealthCheck> = cloud
        .compute
        .find(&Location::Global, &owner(fqdn), &name)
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
        .map(|(check, spec)| is_like(&check, &desired(fqdn, spec)));
    state.drift.extend(drift("health check", &name, is_intact));
    state.health_check_id = is_intact.map(|_| name);
    state.health_check = spec;
    Ok(())
}

pub(super) async fn delete(cloud: &Gcp, fqdn: &str) -> Result<()> {
    cloud
        .compute
        .delete_own::<HealthCheck>(&Location::Global, &owner(fqdn), &name(fqdn))
        .await
}
