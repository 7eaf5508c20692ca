//! Plans `cloud_integration` and the attributes that depend on it.

use clouds::{Cloud, CloudController, CredentialProvider, Support};
use talos::config::{Component, MachineConfig};
use talos::patch::Patch;
use talos::secrets::SecretsBundle;
use talos::version::TalosVersion;
use tf_provider::{Diagnostic, Diagnostics, PlanContext, Value, path};

use super::config::{dependent_attributes, patch_lists};
use super::context::Context;
use crate::cloud_blocks::{DigitalOceanCluster, Setting};
use crate::cluster::model::{ClusterModel, ImageChoice};
use crate::cluster::spec::cloud_controller::of_cloud;
use crate::cluster::spec::machine_config::{ConfigGenerator, ConfigInput, PLACEHOLDER_ZONE};
use crate::cluster::spec::nodes::{DesiredNode, desired_nodes};
use crate::ids::RegionId;
use crate::provider_data::ProviderData;
use crate::values::string_set;

/// Since this minor version, Talos lets an API server accept several issuers.
const SEVERAL_ISSUERS_SINCE: u16 = 13;

fn controller(region_id: &RegionId) -> Option<&'static CloudController> {
    region_id
        .cloud_region
        .descriptor()
        .cloud_controller
        .as_ref()
}

/// Plans the integration of a new cluster.
pub(super) fn plan_new(
    region_id: &RegionId,
    config: &ClusterModel,
    plan: &mut ClusterModel,
    errors: &mut Diagnostics,
) {
    if config.cloud_integration.is_null() {
        plan.cloud_integration = match (
            controller(region_id),
            config.setting(Setting::ControllerToken),
        ) {
            (None, _) => false.into(),
            (Some(_), Value::Unknown(_)) => Value::unknown(),
            (Some(controller), token) => {
                (controller.token_secret.is_none() || token.is_known()).into()
            }
        };
    }
    plan.previous_issuer_url = Value::Null;
    if let (true, true, Some(controller)) = (
        plan.has_integration(),
        config.registry_credentials.is_null(),
        controller(region_id),
    ) {
        plan.registry_credentials = default_registry_credentials(controller, config)
            .map_or_else(Value::unknown, Value::from);
    }
    check_token(region_id, config, plan, errors);
    plan_dependent(region_id, config, plan, errors);
}

/// Plans the integration of an existing cluster. It can be enabled, but not disabled: pods have the
/// tokens of its issuer.
pub(super) fn plan_existing(
    cx: &PlanContext<ProviderData>,
    region_id: &RegionId,
    secrets: Option<&SecretsBundle>,
    (prior, config): (&ClusterModel, &ClusterModel),
    plan: &mut ClusterModel,
    errors: &mut Diagnostics,
) {
    if prior.has_integration() {
        check_unchanged(prior, plan, errors);
        check_identities(prior, plan, errors);
        check_credential_provider(prior, config, plan, errors);
    } else if plan.has_integration() || plan.cloud_integration.is_unknown() {
        plan.cloud_cluster_id = Value::unknown();
        plan.oidc_provider_id = Value::unknown();
        plan.oidc_documents = Value::unknown();
        plan.previous_issuer_url = Value::unknown();
        if config.oidc_issuer_url.is_null() {
            plan.oidc_issuer_url = Value::unknown();
        }
        if plan.has_integration() && controller(region_id).is_some() {
            let configs = current_configs(prior, secrets).unwrap_or_default();
            // The previous issuer is the endpoint, unless a patch sets another one.
            let issuer = configs
                .first()
                .and_then(|config| config.service_account_issuers().first().copied());
            plan.previous_issuer_url = issuer
                .or(prior.load_balancer_endpoint.as_str())
                .map(str::to_owned)
                .into();
            match check_enabling(prior, plan, &configs) {
                Ok(()) => cx.warn(enabling_warning(prior)),
                Err(error) => errors.push(error),
            }
        }
    }
    // An import cannot read the token, but the cluster has one.
    if !prior.has_integration()
        || prior
            .digitalocean
            .known()
            .is_some_and(DigitalOceanCluster::had_token)
    {
        check_token(region_id, config, plan, errors);
    }
    plan_dependent(region_id, config, plan, errors);
}

fn check_token(
    region_id: &RegionId,
    config: &ClusterModel,
    plan: &ClusterModel,
    errors: &mut Diagnostics,
) {
    let Some(controller) = controller(region_id).filter(|_| plan.has_integration()) else {
        return;
    };
    if controller.token_secret.is_some() && config.setting(Setting::ControllerToken).is_null() {
        errors.push(
            Diagnostic::error("The cloud controller manager has no API token")
                .detail(format!(
                    "`cloud_integration` needs one on this cloud. Set `{}`.",
                    config.setting_path(Setting::ControllerToken)
                ))
                .at(path!("cloud_integration")),
        );
    }
}

/// Plans the cluster's ID. Without the integration, its attributes are null and must not be
/// configured.
fn plan_dependent(
    region_id: &RegionId,
    config: &ClusterModel,
    plan: &mut ClusterModel,
    errors: &mut Diagnostics,
) {
    let controller = controller(region_id);
    if let (true, Some(controller)) = (plan.has_integration(), controller) {
        let cluster_id = plan
            .name
            .as_str()
            .map(|name| (controller.cluster_id)(&region_id.scope(), name));
        plan.cloud_cluster_id = cluster_id.map_or_else(Value::unknown, Value::from);
        errors.extend(check_official_image(controller, config).err());
    } else if !plan.cloud_integration.is_unknown() {
        plan.oidc_issuer_url = config.oidc_issuer_url.clone();
        plan.registry_credentials = config.registry_credentials.clone();
        plan.cloud_cluster_id = Value::Null;
        plan.oidc_provider_id = Value::Null;
        plan.oidc_documents = Value::Null;
        // On other clouds, they are reported as unsupported.
        for (_, attribute) in dependent_attributes(config)
            .into_iter()
            .filter(|(is_set, _)| *is_set && controller.is_some())
        {
            errors.push(
                Diagnostic::error(format!(
                    "`{attribute}` has no effect without `cloud_integration`"
                ))
                .detail(format!(
                    "Set `cloud_integration = true`, or remove `{attribute}`."
                ))
                .at(attribute),
            );
        }
    }
}

/// Returns whether the nodes have the credential provider, and no patch configures one. `None` if
/// that is not known yet.
fn default_registry_credentials(
    controller: &CloudController,
    config: &ClusterModel,
) -> Option<bool> {
    let Some(provider) = &controller.credential_provider else {
        return Some(false);
    };
    if config.image.is_unknown()
        || config.schematic_id.is_unknown()
        || config.worker_pool.is_unknown()
    {
        return None;
    }
    let version = TalosVersion::parse(config.talos_version.as_str()?).ok()?;
    // Another check reports invalid patches.
    let configures = |text: &String| {
        Patch::parse(text, &version).is_ok_and(|patch| patch.sets_credential_providers())
    };
    let mut is_configured = false;
    for (_, patches) in patch_lists(config) {
        is_configured |= crate::values::strings(patches)?.iter().any(configures);
    }
    Some(has_official_image(config) && version.minor() >= provider.since && !is_configured)
}

/// Returns whether the nodes boot an official image, with or without `extensions`.
fn has_official_image(config: &ClusterModel) -> bool {
    // Beside `extensions`, the ID only repeats them.
    let has_own_schematic = |(_, it): &(_, ImageChoice<'_>)| it.attributes() == ["schematic_id"];
    config.image.is_null()
        && config.schematic_id.is_null()
        && !config.image_choices().iter().any(has_own_schematic)
}

/// Refuses the credential provider for official images that do not have its program. The kubelet
/// would not start.
fn check_official_image(
    controller: &CloudController,
    config: &ClusterModel,
) -> Result<(), Diagnostic> {
    let Some(CredentialProvider {
        registry,
        extension,
        since,
        ..
    }) = controller.credential_provider
    else {
        return Ok(());
    };
    let has_no_extensions = string_set(&config.extensions).is_some_and(|names| names.is_empty());
    let version = config
        .talos_version
        .as_str()
        .and_then(|text| TalosVersion::parse(text).ok());
    match version.filter(|version| version.minor() < since) {
        Some(version)
            if has_official_image(config)
                && has_no_extensions
                && config.registry_credentials.known() == Some(&true) =>
        {
            Err(Diagnostic::error(format!(
                "The official images of Talos {version} cannot log in to {registry}"
            ))
            .detail(format!(
                "Add `{extension}` to `extensions`, or remove `registry_credentials`."
            ))
            .at(path!("registry_credentials")))
        }
        _ => Ok(()),
    }
}

/// A custom image or schematic may lack the credential provider. Unless
/// `registry_credentials = true` confirms that it is there, a new image disables
/// `registry_credentials`, and a new schematic is refused.
fn check_credential_provider(
    prior: &ClusterModel,
    config: &ClusterModel,
    plan: &mut ClusterModel,
    errors: &mut Diagnostics,
) {
    let provider = of_cloud(prior).and_then(|controller| controller.credential_provider.as_ref());
    let Some(CredentialProvider {
        registry,
        extension,
        ..
    }) = provider
    else {
        return;
    };
    if prior.registry_credentials.known() != Some(&true)
        || config.registry_credentials.is_unknown()
        || config.registry_credentials.known() == Some(&true)
    {
        return;
    }
    if config.image.is_known() && config.image != prior.image {
        // Only new nodes boot the image, so it is enough to disable the credential provider.
        plan.registry_credentials = false.into();
    } else if config.image.is_unknown() && config.registry_credentials.is_null() {
        plan.registry_credentials = Value::unknown();
    }
    let of_pools = config
        .pools()
        .filter(|(_, _, pool)| pool.extensions.is_null());
    let mut of_pools = of_pools
        .map(|(_, name, pool)| (&pool.schematic_id, prior.image_of(name, None).schematic_id));
    let is_new = |(id, before): (&Value<String>, &Value<String>)| id.is_known() && id != before;
    if is_new((&config.schematic_id, &prior.schematic_id)) || of_pools.any(is_new) {
        errors.push(
            Diagnostic::error(format!(
                "The new schematic may not have the credential provider for {registry}"
            ))
            .detail(format!(
                "Without it, kubelets do not start after the upgrade. If the schematic has \
                 the extension `{extension}`, set `registry_credentials = true`. Otherwise, \
                 apply `registry_credentials = false` before you change `schematic_id`."
            ))
            .at(path!("schematic_id")),
        );
    }
}

/// Refuses other identities on a cloud that cannot give them to running nodes.
fn check_identities(prior: &ClusterModel, plan: &ClusterModel, errors: &mut Diagnostics) {
    let Some(Support::Unsupported(reason)) = prior
        .cloud()
        .map(|cloud| cloud.descriptor().capabilities.late_integration)
    else {
        return;
    };
    for setting in [Setting::ControlPlaneIdentity, Setting::WorkerIdentity] {
        if !plan.setting(setting).is_unknown() && plan.setting(setting) != prior.setting(setting) {
            errors.push(
                Diagnostic::error(format!(
                    "`{}` of an existing cluster cannot be changed",
                    prior.setting_path(setting)
                ))
                .detail(format!(
                    "{reason} Restore the previous value, or create a new cluster."
                ))
                .at(prior.setting_path(setting)),
            );
        }
    }
}

fn check_unchanged(prior: &ClusterModel, plan: &ClusterModel, errors: &mut Diagnostics) {
    const CAUSE: &str = "The change would invalidate the service account tokens of running pods.";
    if plan.cloud_integration.known() == Some(&false) {
        errors.push(
            Diagnostic::error("`cloud_integration` of an existing cluster cannot be disabled")
                .detail(format!(
                    "{CAUSE} Set `cloud_integration = true`, or create a new cluster."
                ))
                .at(path!("cloud_integration")),
        );
    } else if !plan.oidc_issuer_url.is_unknown() && prior.oidc_issuer_url != plan.oidc_issuer_url {
        errors.push(
            Diagnostic::error("`oidc_issuer_url` of an existing cluster cannot be changed")
                .detail(format!(
                    "{CAUSE} Restore the previous value, or create a new cluster."
                ))
                .at(path!("oidc_issuer_url")),
        );
    }
}

/// Returns the machine config of the first node of the control plane and of each pool, in this
/// order.
fn current_configs(
    prior: &ClusterModel,
    secrets: Option<&SecretsBundle>,
) -> Option<Vec<MachineConfig>> {
    let configs = ConfigInput::new(prior)?.with_secrets(secrets?);
    let mut nodes: Vec<DesiredNode> = desired_nodes(prior)?
        .into_values()
        .filter(|node| node.index == 0)
        .collect();
    nodes.sort_by_key(|node| node.role);
    nodes
        .iter()
        .map(|node| {
            configs
                .node_config(node, PLACEHOLDER_ZONE, &node.machine_type)
                .ok()
        })
        .collect()
}

fn check_enabling(
    prior: &ClusterModel,
    plan: &ClusterModel,
    configs: &[MachineConfig],
) -> Result<(), Diagnostic> {
    if let Some(Support::Unsupported(reason)) = prior
        .cloud()
        .map(|cloud| cloud.descriptor().capabilities.late_integration)
    {
        return Err(Diagnostic::error(
            "`cloud_integration` cannot be enabled on a running cluster on this cloud",
        )
        .detail(format!(
            "{reason} Set `cloud_integration = false`, or create a new cluster."
        ))
        .at(path!("cloud_integration")));
    }
    let refused = |cause: String| {
        Diagnostic::error("`cloud_integration` cannot be enabled yet")
            .detail(cause)
            .at(path!("cloud_integration"))
    };
    let nodes = prior
        .nodes
        .known()
        .into_iter()
        .flatten()
        .filter_map(|(_, node)| node.known());
    let versions = nodes
        .map(|node| &node.talos_version)
        .chain([&prior.talos_version]);
    let oldest = versions
        .filter_map(|version| TalosVersion::parse(version.as_str()?).ok())
        .min_by_key(TalosVersion::minor);
    if let Some(oldest) = oldest.filter(|version| version.minor() < SEVERAL_ISSUERS_SINCE) {
        return Err(refused(format!(
            "The API servers have to accept two issuers of service-account tokens, which Talos \
             {oldest} does not support. First upgrade to Talos v1.{SEVERAL_ISSUERS_SINCE} without \
             `cloud_integration`."
        )));
    }
    if configs.iter().any(names_node) {
        return Err(refused(
            "A patch sets the hostname of a node. First remove it and apply without \
             `cloud_integration`."
                .to_owned(),
        ));
    }
    if prior.load_balancer_endpoint.is_null() {
        return Err(refused(
            "The API load balancer is missing. First apply without `cloud_integration`.".to_owned(),
        ));
    }
    if plan.oidc_issuer_url == plan.previous_issuer_url {
        return Err(refused(
            "`oidc_issuer_url` is already the issuer of the cluster. Remove it, or use another \
             URL."
                .to_owned(),
        ));
    }
    Ok(())
}

fn enabling_warning(prior: &ClusterModel) -> Diagnostic {
    let name = prior.name.display();
    let is_single = prior
        .control_plane
        .known()
        .is_some_and(|block| block.count.known() == Some(&1));
    let outage = if is_single {
        " The Kubernetes API is down during each restart."
    } else {
        ""
    };
    let [control_plane, worker] =
        [Setting::ControlPlaneIdentity, Setting::WorkerIdentity].map(|it| prior.setting_path(it));
    let identities = if worker == tf_provider::Path::root() {
        String::new()
    } else {
        format!(
            "\n\nThe apply replaces roles that you have given the nodes. To keep them, set \
             `{control_plane}` and `{worker}`."
        )
    };
    Diagnostic::warning(format!(
        "Cluster `{name}` gets a new issuer of service-account tokens"
    ))
    .detail(format!(
        "The API servers restart up to three times, one at a time.{outage} Existing tokens \
         stay valid, and no node reboots for this change. You cannot disable \
         `cloud_integration` afterwards.{identities}"
    ))
    .at(path!("cloud_integration"))
}

fn names_node(config: &MachineConfig) -> bool {
    config.hostname().is_some() || config.has_argument(Component::Kubelet, "hostname-override")
}

/// Refuses patches that undo what the integration sets in the machine config of a node.
pub(super) fn check_config(
    configs: &ConfigGenerator<'_>,
    node: &DesiredNode,
    config: &MachineConfig,
) -> Result<(), Diagnostic> {
    let Some(controller) = configs.controller() else {
        return Ok(());
    };
    let conflict = if names_node(config) {
        "sets the hostname, but the cloud controller manager finds an instance by the name that \
         the cloud gives it"
    } else if !config.has_external_cloud_provider() {
        "disables `cluster.externalCloudProvider`"
    } else if node.is_control_plane() && !controller.is_in(config) {
        "replaces the inline manifest of the cloud controller manager"
    } else if node.is_control_plane()
        && config.service_account_issuers().first().copied() != configs.issuer()
    {
        "sets the issuer of service-account tokens, which only `oidc_issuer_url` can set"
    } else {
        return Ok(());
    };
    Err(Diagnostic::error(format!(
        "A patch for {} conflicts with `cloud_integration`",
        node.group()
    ))
    .detail(format!(
        "The patch {conflict}. Remove this setting from the patch, or set `cloud_integration \
         = false` if the cluster is new."
    ))
    .at(node.config_path()))
}

/// Refuses a new public bucket for the issuer if the account blocks those.
pub(super) async fn check_public_buckets(context: Context<'_>, errors: &mut Diagnostics) {
    let Context { config, plan, .. } = context;
    let cloud = context.cloud().filter(|_| context.can_gain_integration());
    let Some(issuers) = cloud.and_then(Cloud::token_issuers) else {
        return;
    };
    if !plan.has_integration() || !config.oidc_issuer_url.is_null() {
        return;
    }
    match issuers.allows_public_buckets().await {
        Ok(true) => {}
        Ok(false) => errors.push(
            Diagnostic::error("The account blocks public buckets")
                .detail(
                    "The cloud reads the public keys of the cluster from a public bucket, so that pods can assume roles. Do one of these:\n\n\
                     - Allow public bucket policies in the account's settings.\n\
                     - Set `oidc_issuer_url` to an `https` URL, and publish `oidc_documents` there, for example on a CDN.\n\
                     - Set `cloud_integration = false`.",
                )
                .at(path!("cloud_integration")),
        ),
        Err(error) => context.cx.warn(
            Diagnostic::warning("Cannot check whether the account allows public buckets")
                .detail(format!("{error}\n\nIf the account blocks them, the apply fails before it creates a node."))
                .at(path!("cloud_integration")),
        ),
    }
}
