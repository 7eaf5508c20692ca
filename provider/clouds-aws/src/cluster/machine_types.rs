//! Machine types: EC2's instance types.

use aws_sdk_ec2::types::{
    ArchitectureType, BootModeType, Filter, InstanceType, InstanceTypeInfo, LocationType,
    MemoryInfo, ProcessorInfo, VCpuInfo,
};
use clouds::{MachineType, Result};

use crate::call::Api;
use crate::client::Aws;

/// Returns the machine type with this name, or `None` if the region does not offer it.
pub(crate) async fn machine_type(aws: &Aws, name: &str) -> Result<Option<MachineType>> {
    if let Some(cached) = aws.caches().machine_types.lock().await.get(name) {
        return Ok(cached.clone());
    }
    let client = &aws.clients().ec2;
    let answer = aws
        .call(
            Api::Ec2,
            "ec2:DescribeInstanceTypes",
            format!("machine type `{name}`"),
        )
        .send(|| {
            client
                .describe_instance_types()
                .instance_types(InstanceType::from(name))
                .send()
        })
        .await;
    let info = match answer {
        Err(failure) if failure.is(&["InvalidInstanceType", "InvalidParameterValue"]) => None,
        other => other?.instance_types().first().cloned(),
    };
    let machine_type = match info {
        Some(info) => Some(from_instance_type(name, &info, zones_of(aws, name).await?)),
        None => None,
    };
    aws.caches()
        .machine_types
        .lock()
        .await
        .insert(name.to_owned(), machine_type.clone());
    Ok(machine_type)
}

fn from_instance_type(name: &str, info: &InstanceTypeInfo, zones: Vec<String>) -> MachineType {
    let architectures = info
        .processor_info()
        .map_or_default(ProcessorInfo::supported_architectures);
    let arm = architectures.contains(&ArchitectureType::Arm64);
    MachineType {
        name: name.to_owned(),
        architecture: if arm { "arm64" } else { "amd64" }.to_owned(),
        vcpus: info
            .v_cpu_info()
            .and_then(VCpuInfo::default_v_cpus)
            .and_then(|n| n.try_into().ok())
            .unwrap_or(0),
        memory_mib: info
            .memory_info()
            .and_then(MemoryInfo::size_in_mib)
            .and_then(|n| n.try_into().ok())
            .unwrap_or(0),
        zones,
        // If EC2 lists no boot modes, assume that UEFI is supported.
        boots_uefi: info.supported_boot_modes().is_empty()
            || info.supported_boot_modes().contains(&BootModeType::Uefi),
    }
}

/// Lists the zones that offer an instance type. Offers differ by zone, and zone names differ by
/// account.
async fn zones_of(aws: &Aws, name: &str) -> Result<Vec<String>> {
    let client = &aws.clients().ec2;
    let filter = Filter::builder().name("instance-type").values(name).build();
    let answer = aws
        .call(
            Api::Ec2,
            "ec2:DescribeInstanceTypeOfferings",
            format!("machine type `{name}`"),
        )
        .send(|| {
            let request = client
                .describe_instance_type_offerings()
                .location_type(LocationType::AvailabilityZone);
            request.filters(filter.clone()).send()
        })
        .await?;
    let mut zones: Vec<String> = answer
        .instance_type_offerings()
        .iter()
        .filter_map(|offering| offering.location().map(str::to_owned))
        .collect();
    zones.sort();
    Ok(zones)
}
