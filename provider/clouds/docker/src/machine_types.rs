//! Machine types: limits for the CPUs and the memory of a container.

use clouds::{Error, MachineType, Result};

use super::ZONE;
use super::client::Docker;

/// Returns the machine type with this name, for example `2cpu-4gib`. Any numbers that the Docker
/// host can provide are valid.
pub(crate) async fn machine_type(docker: &Docker, name: &str) -> Result<Option<MachineType>> {
    let Some((vcpus, gib)) = parse(name) else {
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

/// Returns CPUs and GiB of a machine type.
pub(crate) fn parse(name: &str) -> Option<(u32, u32)> {
    let (cpus, memory) = name.split_once('-')?;
    let number = |text: &str| {
        text.parse::<u32>()
            .ok()
            .filter(|number| (1..=4096).contains(number) && !text.starts_with(['0', '+']))
    };
    Some((
        number(cpus.strip_suffix("cpu")?)?,
        number(memory.strip_suffix("gib")?)?,
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_machine_types() {
        assert_eq!(parse("2cpu-4gib"), Some((2, 4)));
        assert_eq!(parse("16cpu-64gib"), Some((16, 64)));
        for wrong in [
            "",
            "2cpu",
            "2cpu-4",
            "0cpu-4gib",
            "2cpu-04gib",
            "-1cpu-4gib",
            "2cpu-4gib-x",
            "t3.medium",
            "+2cpu-4gib",
        ] {
            assert_eq!(parse(wrong), None, "{wrong}");
        }
    }
}
