//! Machine types.

use clouds::{MachineType, Result};
use futures_util::future::try_join_all;
use google_cloud_compute_v1::model::{self, machine_type};

use crate::client::Gcp;
use crate::compute::{read, unsigned};
use crate::failure::if_exists;

async fn in_zone(cloud: &Gcp, zone: &str, name: &str) -> Result<Option<model::MachineType>> {
    if_exists(read!(
        cloud.compute,
        "compute.machineTypes.get",
        name,
        MachineTypes.get().set_zone(zone).set_machine_type(name)
    ))
}

pub(super) async fn find(cloud: &Gcp, name: &str) -> Result<Option<MachineType>> {
    let mut known = cloud.machine_types.lock().await;
    // For a name of another cloud, Google would report an invalid request.
    if known.contains_key(name)
        || !name
            .bytes()
            .all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == b'-')
    {
        return Ok(known.get(name).cloned());
    }
    let zones = cloud.compute.zones().await?;
    let offers = try_join_all(zones.iter().map(|zone| in_zone(cloud, zone, name))).await?;
    let Some(first) = offers.iter().flatten().next() else {
        return Ok(None);
    };
    let machine_type = MachineType {
        name: name.to_owned(),
        architecture: if first.architecture == Some(machine_type::Architecture::Arm64) {
            "arm64"
        } else {
            "amd64"
        }
        .to_owned(),
        vcpus: unsigned(first.guest_cpus),
        memory_mib: unsigned(first.memory_mb).into(),
        zones: zones
            .iter()
            .zip(&offers)
            .filter(|(_, offer)| offer.is_some())
            .map(|(zone, _)| zone.clone())
            .collect(),
        boots_uefi: true,
    };
    known.insert(name.to_owned(), machine_type.clone());
    Ok(Some(machine_type))
}
