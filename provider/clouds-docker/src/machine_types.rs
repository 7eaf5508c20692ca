//! Machine types: limits for the CPUs and the memory of a container.

use clouds::docker::parse_machine_type;
use clouds::{Error, MachineType, Result};

use super::ZONE;
use super::client::Docker;

/// Returns the machine type with this name, for example `2cpu-4gib`. Any numbers that the Docker
/// host can provide are valid.
pub(crate) async fn machine_type(docker: &Docker, name: &str) -> Result<Option<MachineType>> {
    let Some((vcpus, gib)) = parse_machine_type(name) else {
        return Ok(None);
    };
    let facts = docker.engine().facts().await?;
    let memory_mib = u64::from(gib) << 10;
    if memory_mib > facts.memory_mib {
        return Err(Error::Unsupported {
            feature: format!("machine type `{name}`"),
            message: format!(
                "it needs {memory_mib} MiB of memory, but the Docker host has only {} MiB. \
                 Choose a smaller type (a control plane needs at least `1cpu-2gib`), or give the \
                 engine more memory; in Docker Desktop under Settings, Resources",
                facts.memory_mib
            ),
        });
    }
    Ok(Some(MachineType {
        boots_uefi: true,
        name: name.to_owned(),
        architecture: facts.architecture.clone(),
        vcpus,
        memory_mib,
        zones: vec![ZONE.to_owned()],
    }))
}
