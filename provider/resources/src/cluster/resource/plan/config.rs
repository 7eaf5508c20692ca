//! Checks that need only the configuration and the state.

use clouds::{Descriptor, ProviderType, Support};
use talos::patch::Patch;
use talos::version::{KubernetesVersion, TalosVersion};
use tf_provider::{Diagnostic, Diagnostics, Path, Value, path};

use super::context::Context;
use super::kubernetes_upgrade::check_kubernetes_upgrade;
use super::public_endpoint::check_public_endpoint;
use super::talos_upgrade::{check_talos_upgrade, incompatible};
use crate::cloud_blocks::Setting;
use crate::cluster::model::{ClusterModel, WorkerPool};
use crate::cluster::spec::patches::with_source;
use crate::firewall::is_restricted;
use crate::ids::RegionId;
use crate::{capabilities, cidr};

/// Checks combinations of attributes.
pub(crate) fn validate(config: &ClusterModel, diagnostics: &mut Diagnostics) {
    if config.control_plane.is_null() {
        diagnostics.push(
            Diagnostic::error("Missing `control_plane` block")
                .detail("Add a `control_plane` block with `count` and `machine_type`.")
                .at(path!("control_plane")),
        );
    }
    let talos = config
        .talos_version
        .as_str()
        .and_then(|version| TalosVersion::parse(version).ok());
    let kubernetes = config
        .kubernetes_version
        .as_str()
        .and_then(|version| KubernetesVersion::parse(version).ok());
    if let (Some(talos), Some(kubernetes)) = (&talos, &kubernetes)
        && let Err(error) = talos.check_kubernetes(kubernetes)
    {
        diagnostics.push(incompatible(&error));
    }
    if let Some(talos) = &talos {
        check_patches(config, talos, diagnostics);
    }
    for (index, name, _) in config.pools() {
        if config
            .pools()
            .any(|(previous, other, _)| previous < index && other == name)
        {
            diagnostics.push(
                Diagnostic::error(format!("Two worker pools have the name `{name}`"))
                    .detail("Change the `name` of one of them.")
                    .at(path!("worker_pool").element(index).attribute("name")),
            );
        }
    }
    check_overlap(config, None, diagnostics);
    check_images(config, diagnostics);
    super::listed_config::validate(config, diagnostics);
    super::config_contract::validate(config, diagnostics);
    super::keys::validate(config, diagnostics);
    super::pool_versions::validate(config, diagnostics);
    super::groups::validate_pools(config, diagnostics);
    if let Some(region) = config
        .region_id
        .as_str()
        .and_then(|id| id.parse::<RegionId>().ok())
    {
        check_capabilities(config, region.cloud_region.provider_type, diagnostics);
    }
}

/// Refuses combinations of attributes that all decide which extensions new nodes have.
fn check_images(config: &ClusterModel, diagnostics: &mut Diagnostics) {
    let attributes = [
        ("image", config.image.is_known()),
        ("extensions", config.extensions.is_known()),
        ("schematic_id", config.schematic_id.is_known()),
    ];
    let set: Vec<&str> = attributes
        .into_iter()
        .filter(|(_, is_set)| *is_set)
        .map(|(name, _)| name)
        .collect();
    // `extensions` and `schematic_id` can be combined, because an import sets both. The plan checks
    // that they agree.
    if let [first @ "image", second, ..] = set[..] {
        diagnostics.push(
            Diagnostic::error(format!("`{first}` and `{second}` cannot be combined"))
                .detail("Each of them decides which system extensions nodes have. Remove one.")
                .at(Path::root().attribute(second)),
        );
    }
    for (block, choice) in config.image_choices() {
        if let [first, .., last @ "installer"] = choice.attributes()[..] {
            diagnostics.push(
                Diagnostic::error(format!("`{first}` and `{last}` cannot be combined"))
                    .detail("The installer decides which system extensions nodes have. Remove one.")
                    .at(block.attribute(last)),
            );
        }
    }
}

/// Refuses attributes that the cloud does not support. Usually, `region_id` and thus the cloud is
/// known only in the plan.
fn check_capabilities(config: &ClusterModel, cloud: ProviderType, diagnostics: &mut Diagnostics) {
    let supported = &cloud.descriptor().capabilities;
    check_cloud_blocks(config, cloud, diagnostics);
    super::listed_config::check_support(config, cloud, diagnostics);
    check_pools(config, cloud, diagnostics);
    super::disk_encryption::check_support(config, cloud, diagnostics);
    let firewall = [
        (!config.firewall_rules.is_null(), path!("firewall_rules")),
        (
            is_restricted(&config.kubernetes_api_allowed_cidrs),
            path!("kubernetes_api_allowed_cidrs"),
        ),
        (
            is_restricted(&config.talos_api_allowed_cidrs),
            path!("talos_api_allowed_cidrs"),
        ),
    ];
    capabilities::check(cloud, supported.firewall, firewall, diagnostics);
    let secret_store = [(config.uses_secret_store(), path!("secrets_in_state"))];
    capabilities::check(cloud, supported.cluster_secrets, secret_store, diagnostics);
    let hostname = [(config.api_hostname.is_known(), path!("api_hostname"))];
    capabilities::check(cloud, supported.dns, hostname, diagnostics);
    let public_endpoint = [(!config.public_endpoint.is_null(), path!("public_endpoint"))];
    capabilities::check(
        cloud,
        supported.private_topology,
        public_endpoint,
        diagnostics,
    );
    let extensions = [
        (!config.extensions.is_null(), path!("extensions")),
        (!config.schematic_id.is_null(), path!("schematic_id")),
    ];
    let of_pools = config.pools().flat_map(|(index, _, pool)| {
        let names = pool.image().attributes().into_iter();
        names.map(move |name| (true, path!("worker_pool", [index]).attribute(name)))
    });
    capabilities::check(
        cloud,
        supported.extensions,
        extensions.into_iter().chain(of_pools),
        diagnostics,
    );
    super::groups::check_support(config, cloud, diagnostics);
    let integration = [(config.has_integration(), path!("cloud_integration"))]
        .into_iter()
        .chain(dependent_attributes(config));
    capabilities::check(cloud, supported.cloud_integration, integration, diagnostics);
    let pulls = supported.cloud_integration.is_supported()
        && config.registry_credentials.known() == Some(&true);
    capabilities::check(
        cloud,
        supported.registry_credentials,
        [(pulls, path!("registry_credentials"))],
        diagnostics,
    );
    super::etcd_snapshots::check_support(config, cloud, diagnostics);
}

/// Refuses the settings of other clouds.
fn check_cloud_blocks(config: &ClusterModel, cloud: ProviderType, diagnostics: &mut Diagnostics) {
    for (other, block) in config
        .cloud_blocks()
        .into_iter()
        .filter(|(other, _)| *other != cloud)
    {
        let attributes = block
            .configured()
            .into_iter()
            .map(|name| (true, Path::root().attribute(other.as_str()).attribute(name)));
        capabilities::check(
            cloud,
            Support::Unsupported("Its block is for another cloud."),
            attributes,
            diagnostics,
        );
    }
}

/// Refuses a machine type that cannot boot from the block's type of disk, or from the default one.
fn check_boot_disk(
    descriptor: &Descriptor,
    block: &Path,
    machine_type: &Value<String>,
    disk_type: &Value<String>,
) -> Option<Diagnostic> {
    let machine_type = descriptor.machine_type(machine_type.as_str()?);
    let disk_type = match disk_type {
        Value::Null => *descriptor.disk_types.first()?,
        other => other.as_str()?,
    };
    let boots_from = |disk_type: &str| (descriptor.boots_from)(machine_type, disk_type);
    if boots_from(disk_type) {
        return None;
    }
    let supported = descriptor
        .disk_types
        .iter()
        .find(|other| boots_from(other))?;
    Some(
        Diagnostic::error(format!("`{machine_type}` cannot boot from `{disk_type}`"))
            .detail(format!(
                "Set `disk_type = \"{supported}\"`, or choose another `machine_type`."
            ))
            .at(block.clone().attribute("disk_type")),
    )
}

/// Checks the disks and zones of the control plane and the pools.
fn check_pools(config: &ClusterModel, cloud: ProviderType, diagnostics: &mut Diagnostics) {
    let Descriptor {
        capabilities: supported,
        disk_types,
        ..
    } = cloud.descriptor();
    let control_plane = config.control_plane.known().map(|it| {
        (
            path!("control_plane"),
            &it.machine_type,
            &it.disk_size,
            &it.disk_type,
            &it.zones,
        )
    });
    let pools = config.pools().map(|(index, _, it)| {
        (
            path!("worker_pool").element(index),
            &it.machine_type,
            &it.disk_size,
            &it.disk_type,
            &it.zones,
        )
    });
    for (block, machine_type, size, disk_type, zones) in control_plane.into_iter().chain(pools) {
        diagnostics.extend(check_boot_disk(
            cloud.descriptor(),
            &block,
            machine_type,
            disk_type,
        ));
        let at = |name: &str| block.clone().attribute(name);
        let disk = [
            (!size.is_null(), at("disk_size")),
            (!disk_type.is_null(), at("disk_type")),
        ];
        capabilities::check(cloud, supported.root_disks, disk, diagnostics);
        capabilities::check(
            cloud,
            supported.zones,
            [(
                zones.known().is_some_and(|zones| zones.len() > 1),
                at("zones"),
            )],
            diagnostics,
        );
        if let Some(name) = disk_type
            .as_str()
            .filter(|name| !disk_types.is_empty() && !disk_types.contains(name))
        {
            let detail = format!(
                "`{name}` is not a supported disk type on `{cloud}`. Use `{}`.",
                disk_types.join("` or `")
            );
            diagnostics.push(
                Diagnostic::error("Invalid `disk_type`")
                    .detail(detail)
                    .at(at("disk_type")),
            );
        }
    }
}

/// Returns all attributes with patches, and their paths.
pub(super) fn patch_lists(config: &ClusterModel) -> Vec<(Path, &Value<Vec<Value<String>>>)> {
    let cluster = (
        Path::root(),
        &config.config_patches,
        &config.config_patches_wo,
    );
    let control_plane = config.control_plane.known().map(|it| {
        (
            path!("control_plane"),
            &it.config_patches,
            &it.config_patches_wo,
        )
    });
    let pools = config.worker_pool.known().into_iter().flatten().enumerate();
    let pools = pools.map(|(index, it)| {
        (
            path!("worker_pool", [index]),
            &it.config_patches,
            &it.config_patches_wo,
        )
    });
    let machines = config.machine_blocks().into_iter();
    let machines = machines.map(|it| {
        (
            it.path,
            &it.machine.config_patches,
            &it.machine.config_patches_wo,
        )
    });
    let blocks = std::iter::once(cluster).chain(control_plane).chain(pools);
    blocks
        .chain(machines)
        .flat_map(|(block, stored, write_only)| {
            [
                (block.clone().attribute("config_patches"), stored),
                (block.attribute("config_patches_wo"), write_only),
            ]
        })
        .collect()
}

fn check_patches(config: &ClusterModel, talos: &TalosVersion, diagnostics: &mut Diagnostics) {
    for (path, list) in patch_lists(config) {
        let own = config.pools().find(|(index, ..)| {
            path.steps()
                .starts_with(path!("worker_pool", [*index]).steps())
        });
        let Some(talos) = &own.map_or(Some(talos.clone()), |(_, name, _)| {
            config.talos_version_of(name)
        }) else {
            continue;
        };
        for (index, patch) in list.known().into_iter().flatten().enumerate() {
            let Some(text) = patch.as_str() else { continue };
            let parse = |text: &str| Patch::parse(text, talos).map_err(|error| error.to_string());
            if let Err(error) = crate::cilium::resolve(text).and_then(parse) {
                diagnostics.push(
                    Diagnostic::error("Invalid machine config patch")
                        .detail(with_source(text, &error))
                        .at(path.clone().element(index)),
                );
            }
        }
    }
}

/// Refuses CIDR blocks for pods and services that overlap each other or the region's network, if it
/// is known.
pub(super) fn check_overlap(
    config: &ClusterModel,
    network: Option<&str>,
    diagnostics: &mut Diagnostics,
) {
    let or_default = |value: &Value<String>, default: &str| match value {
        Value::Null => Some(default.to_owned()),
        value => value.as_str().map(str::to_owned),
    };
    let (Some(pods), Some(services)) = (
        or_default(&config.pod_cidr, cidr::DEFAULT_POD_CIDR),
        or_default(&config.service_cidr, cidr::DEFAULT_SERVICE_CIDR),
    ) else {
        return;
    };
    let mut check = |attribute: &str, block: &str, other_name: &str, other: &str| {
        if let Err(problem) =
            cidr::check_disjoint(&[(&format!("`{attribute}`"), block), (other_name, other)])
        {
            diagnostics.push(
                Diagnostic::error("CIDR blocks overlap")
                    .detail(problem)
                    .at(Path::root().attribute(attribute)),
            );
        }
    };
    check("pod_cidr", &pods, "`service_cidr`", &services);
    if let Some(network) = network {
        check("pod_cidr", &pods, "the region's network", network);
        check("service_cidr", &services, "the region's network", network);
    }
}

/// Checks all tags, including the provider's `default_tags`.
pub(super) fn check_tags(context: Context<'_>, errors: &mut Diagnostics) {
    let plan = context.plan;
    errors.extend(crate::tags::check_all(&plan.tags_all, plan.cloud()).err());
}

/// Checks the configuration against the region's cloud. A new cluster must also fit a network that
/// the same run creates.
pub(super) fn check_region(context: Context<'_>, errors: &mut Diagnostics) {
    let Some(region_id) = context.region_id else {
        return;
    };
    check_capabilities(context.config, region_id.cloud_region.provider_type, errors);
    let network = context.cx.provider_data.planned.network(region_id);
    let network = network.filter(|_| context.prior.is_none());
    check_overlap(
        context.plan,
        network.map(|it| it.to_string()).as_deref(),
        errors,
    );
}

/// Returns whether a value changes. An unknown value may turn out to be the prior one, so it does
/// not count yet.
fn is_changed<T: PartialEq>(prior: &Value<T>, plan: &Value<T>) -> bool {
    !plan.is_unknown() && plan != prior
}

/// Refuses changes that are not supported on existing clusters.
pub(super) fn check_update(
    prior: &ClusterModel,
    plan: &ClusterModel,
    cloud: ProviderType,
) -> Result<(), Diagnostics> {
    let mut errors = Diagnostics::new();
    if is_changed(&prior.talos_version, &plan.talos_version) {
        errors.extend(check_talos_upgrade(prior, plan));
    }
    errors.extend(super::config_contract::check_update(prior, plan));
    errors.extend(check_kubernetes_upgrade(prior, plan).err());
    errors.extend(check_public_endpoint(prior, plan).err());
    if let (Some(before), Some(after)) = (prior.control_plane.known(), plan.control_plane.known()) {
        let machine_types = (&before.machine_type, &after.machine_type);
        check_group(
            cloud,
            &path!("control_plane"),
            machine_types,
            (&before.disk_size, &after.disk_size),
            &mut errors,
        );
        errors.extend(check_disk_type(
            cloud,
            &path!("control_plane"),
            &before.disk_type,
            &after.disk_type,
        ));
    }
    for (index, name, after) in plan.pools() {
        // Groups launch new nodes instead of changing disks, and so does a pool that had groups.
        let has_fixed_nodes = |pool: &WorkerPool| pool.has_groups() == Some(false);
        let Some(before) = prior
            .pool(name)
            .filter(|before| has_fixed_nodes(before) && has_fixed_nodes(after))
        else {
            continue;
        };
        let machine_types = (&before.machine_type, &after.machine_type);
        let path = path!("worker_pool").element(index);
        check_group(
            cloud,
            &path,
            machine_types,
            (&before.disk_size, &after.disk_size),
            &mut errors,
        );
        errors.extend(check_disk_type(
            cloud,
            &path,
            &before.disk_type,
            &after.disk_type,
        ));
    }
    errors.into_result()
}

fn check_disk_type(
    cloud: ProviderType,
    block: &Path,
    before: &Value<String>,
    after: &Value<String>,
) -> Option<Diagnostic> {
    let Support::Unsupported(reason) = cloud.descriptor().capabilities.disk_type_changes else {
        return None;
    };
    let before = before
        .as_str()
        .filter(|before| after.as_str().is_some_and(|after| after != *before))?;
    Some(
        Diagnostic::error(format!(
            "`disk_type` of existing nodes cannot be changed on `{cloud}`"
        ))
        .detail(format!("{reason} Set `disk_type = \"{before}\"`."))
        .at(block.clone().attribute("disk_type")),
    )
}

/// Refuses changes to the control plane or a pool that the cloud cannot make. Each pair has the
/// prior and the planned value.
fn check_group(
    cloud: ProviderType,
    path: &Path,
    (type_before, type_after): (&Value<String>, &Value<String>),
    (size_before, size_after): (&Value<i64>, &Value<i64>),
    errors: &mut Diagnostics,
) {
    let descriptor = cloud.descriptor();
    let machine_type = |value: &Value<String>| {
        value
            .as_str()
            .map(|name| descriptor.machine_type(name).to_owned())
    };
    let changes_type =
        !type_after.is_unknown() && machine_type(type_before) != machine_type(type_after);
    if descriptor.capabilities.rebuilds_machines && changes_type {
        errors.push(
            Diagnostic::error("`machine_type` of existing nodes cannot be changed on this cloud")
                .detail(
                    "Restore the previous value. For workers, add a pool with the new value and \
                     apply. Then remove this pool.",
                )
                .at(path.clone().attribute("machine_type")),
        );
    }
    if let (Some(before), Some(after)) = (size_before.known(), size_after.known())
        && after < before
    {
        errors.push(
            Diagnostic::error(format!("Disks cannot shrink from {before} to {after} GiB"))
                .detail(format!("Set `disk_size` to {before} or more."))
                .at(path.clone().attribute("disk_size")),
        );
    }
}

/// Returns the attributes that need `cloud_integration`, and whether they are set.
pub(super) fn dependent_attributes(config: &ClusterModel) -> [(bool, Path); 7] {
    let setting = |setting| {
        (
            config.setting(setting).is_known(),
            config.setting_path(setting),
        )
    };
    [
        (config.oidc_issuer_url.is_known(), path!("oidc_issuer_url")),
        setting(Setting::ControlPlaneIdentity),
        setting(Setting::WorkerIdentity),
        setting(Setting::PermissionsBoundary),
        setting(Setting::ControllerToken),
        (
            config.registry_credentials.known() == Some(&true),
            path!("registry_credentials"),
        ),
        (
            config.delete_volumes.known() == Some(&true),
            path!("delete_volumes"),
        ),
    ]
}
