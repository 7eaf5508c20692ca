//! Plans `extensions` and `schematic_id`. Asks the Image Factory about new extensions.

use std::collections::BTreeSet;

use clouds::{ProviderType, TalosInstaller};
use talos::image_factory::{Addition, ImageFactory};
use talos::version::TalosVersion;
use tf_provider::{Diagnostic, Diagnostics, Path, PlanContext, Value, path};

use crate::cluster::model::{ClusterModel, ImageChoice};
use crate::cluster::spec::extensions::with_official;
use crate::provider_data::ProviderData;
use crate::values::string_set;

const WIPE: &str = "talos.experimental.wipe";

/// Sets both attributes in the plan, for the cluster, its pools and its machines. `cloud` is `None`
/// while it is unknown, and `prior` is the state of an existing cluster.
pub(super) async fn plan_extensions(
    cx: &PlanContext<ProviderData>,
    cloud: Option<ProviderType>,
    prior: Option<&ClusterModel>,
    config: &ClusterModel,
    plan: &mut ClusterModel,
) -> Result<(), Diagnostics> {
    Box::pin(plan_cluster(cx, cloud, prior, config, plan)).await?;
    let installer = cloud.and_then(|cloud| cloud.descriptor().talos_installer.as_ref());
    let planner = Schematics {
        cx,
        installer,
        prior,
    };
    // By name, because the plan can have the pools in their prior order.
    for (index, name, pool) in config.pools() {
        let id = planner.of_block(plan, pool.image(), (name, None)).await;
        let id = id.map_err(|error| at(error, path!("worker_pool", [index]), pool.image()))?;
        let mut planned = plan.worker_pool.known_mut().into_iter().flatten();
        if let Some(planned) = planned.find(|it| it.name == pool.name) {
            planned.schematic_id = id;
        }
    }
    let pools = plan.worker_pool.known_mut().into_iter().flatten();
    for pool in pools.filter(|it| it.name.is_unknown() && !it.extensions.is_null()) {
        if pool.schematic_id.is_null() {
            pool.schematic_id = Value::unknown();
        }
    }
    let mut ids = Vec::new();
    for block in config.machine_blocks() {
        let choice = block.machine.image();
        let place = (block.pool.unwrap_or_default(), block.index);
        let id = planner.of_block(plan, choice, place).await;
        ids.push(id.map_err(|error| at(error, block.path, choice))?);
    }
    for (machine, id) in plan.machines_mut().zip(ids) {
        machine.schematic_id = id;
    }
    Ok(())
}

fn at(error: Diagnostic, block: Path, choice: ImageChoice<'_>) -> Diagnostic {
    error.at(block.attribute(choice.attributes().pop().unwrap_or("extensions")))
}

struct Schematics<'a> {
    cx: &'a PlanContext<ProviderData>,
    /// `None` while the cloud is unknown.
    installer: Option<&'a TalosInstaller>,
    prior: Option<&'a ClusterModel>,
}

impl Schematics<'_> {
    /// Returns `schematic_id` of a pool, or of its machine with this index.
    async fn of_block(
        &self,
        plan: &ClusterModel,
        configured: ImageChoice<'_>,
        (pool, index): (&str, Option<u32>),
    ) -> Result<Value<String>, Diagnostic> {
        let id = configured.schematic_id;
        if !configured.extensions.is_null() {
            let derived = self.derive(plan, configured, (pool, index)).await?;
            return match id {
                Value::Null => Ok(derived),
                Value::Known(_) if !derived.is_unknown() && derived != *id => Err(cannot_combine()),
                _ => Ok(id.clone()),
            };
        }
        let is_new = self
            .prior
            .is_none_or(|it| it.image_of(pool, index).schematic_id != id);
        let host = self.cx.provider_data.image_factory_if_known();
        if let (Some(id), Some(host), Some(_), true) = (id.as_str(), host, self.installer, is_new) {
            check_schematic(host, id).await?;
        }
        // A pool's own version of Talos must have the extensions that the pool inherits.
        let has_own_version = plan
            .pool(pool)
            .is_some_and(|it| !it.talos_version.is_null());
        if index.is_none() && has_own_version && configured.attributes().is_empty() {
            self.derive(plan, plan.image_of(pool, None), (pool, None))
                .await?;
        }
        Ok(id.clone())
    }

    /// Returns the schematic with the extensions of a choice. Checks that they exist.
    async fn derive(
        &self,
        plan: &ClusterModel,
        choice: ImageChoice<'_>,
        (pool, index): (&str, Option<u32>),
    ) -> Result<Value<String>, Diagnostic> {
        let inputs = plan
            .talos_version_of(pool)
            .zip(string_set(choice.extensions));
        let (Some((version, names)), Some(installer)) = (&inputs, self.installer) else {
            return Ok(Value::unknown());
        };
        if names.is_empty() {
            return Ok(Value::Null);
        }
        if let Some(prior) = self.prior {
            let before = prior.image_of(pool, index);
            if prior
                .talos_version_of(pool)
                .zip(string_set(before.extensions))
                == inputs
            {
                return Ok(before.schematic_id.clone());
            }
        }
        Ok(match self.cx.provider_data.image_factory_if_known() {
            Some(host) => create_schematic(host, version, installer, names)
                .await?
                .into(),
            None => Value::unknown(),
        })
    }
}

fn cannot_combine() -> Diagnostic {
    Diagnostic::error("`extensions` and `schematic_id` cannot be combined")
        .detail("The schematic has other extensions. Remove one of the two attributes.")
}

async fn plan_cluster(
    cx: &PlanContext<ProviderData>,
    cloud: Option<ProviderType>,
    prior: Option<&ClusterModel>,
    config: &ClusterModel,
    plan: &mut ClusterModel,
) -> Result<(), Diagnostics> {
    if config.extensions.is_null() || config.schematic_id.is_null() {
        return plan_from_one(cx, cloud, prior, config, plan).await;
    }
    // A configuration that was generated from the state has both attributes. Derive the schematic
    // from the extensions, and check that they agree.
    let by_name = ClusterModel {
        schematic_id: Value::Null,
        ..config.clone()
    };
    plan_from_one(cx, cloud, prior, &by_name, plan).await?;
    let derived = std::mem::replace(&mut plan.schematic_id, config.schematic_id.clone());
    if derived.is_unknown() || plan.schematic_id.is_unknown() || derived == plan.schematic_id {
        return Ok(());
    }
    Err(cannot_combine().at(path!("schematic_id")).into())
}

/// Plans a configuration that sets at most one of the two attributes.
async fn plan_from_one(
    cx: &PlanContext<ProviderData>,
    cloud: Option<ProviderType>,
    prior: Option<&ClusterModel>,
    config: &ClusterModel,
    plan: &mut ClusterModel,
) -> Result<(), Diagnostics> {
    plan.extensions = config.extensions.clone();
    plan.schematic_id = config.schematic_id.clone();
    if config.schematic_id.is_unknown() {
        plan.extensions = Value::unknown();
        return Ok(());
    }
    // An import finds the extensions of a configured schematic, and the other way round.
    let same_schematic =
        |plan: &ClusterModel| prior.filter(|prior| prior.schematic_id == plan.schematic_id);
    if config.schematic_id.is_known() {
        if let Some(prior) = same_schematic(plan) {
            plan.extensions = prior.extensions.clone();
        } else if let (Some(id), Some(host)) = (
            config.schematic_id.as_str(),
            cx.provider_data.image_factory_if_known(),
        ) && cloud.is_some_and(|cloud| cloud.descriptor().talos_installer.is_some())
        {
            check_schematic(host, id).await?;
        }
        return Ok(());
    }
    let names = string_set(&config.extensions);
    if names.as_ref().is_some_and(BTreeSet::is_empty) {
        return Ok(());
    }
    let installer = match cloud {
        // Other checks refuse the attribute.
        Some(cloud) => match &cloud.descriptor().talos_installer {
            Some(installer) => Some(installer),
            None => return Ok(()),
        },
        None => None,
    };
    plan.schematic_id = Value::unknown();
    let (Some(names), Some(installer), Some(host)) =
        (names, installer, cx.provider_data.image_factory_if_known())
    else {
        return Ok(());
    };
    let Some(version) = plan
        .talos_version
        .as_str()
        .and_then(|text| TalosVersion::parse(text).ok())
    else {
        return Ok(());
    };
    let is_unchanged = |prior: &&ClusterModel| {
        prior.schematic_id.is_known()
            && prior.talos_version == plan.talos_version
            && string_set(&prior.extensions).as_ref() == Some(&names)
    };
    if let Some(prior) = prior.filter(is_unchanged) {
        plan.schematic_id = prior.schematic_id.clone();
        return Ok(());
    }
    plan.schematic_id = create_schematic(host, &version, installer, &names)
        .await?
        .into();
    if let Some(prior) = same_schematic(plan).filter(|prior| prior.extensions.is_known()) {
        plan.extensions = prior.extensions.clone();
    }
    Ok(())
}

/// Refuses a schematic that does not exist. Ignores other errors, because older Image Factories do
/// not return schematics.
async fn check_schematic(host: &str, id: &str) -> Result<(), Diagnostic> {
    let wipes =
        |it: &Addition| matches!(it, Addition::KernelArgument(text) if text.starts_with(WIPE));
    match ImageFactory::new(host).additions(id).await {
        Ok(additions) if additions.iter().any(wipes) => Err(Diagnostic::error(format!(
            "Schematic `{id}` erases the disk at each boot"
        ))
        .detail(format!(
            "Use a schematic without the kernel argument `{WIPE}`."
        ))
        .at(path!("schematic_id"))),
        Err(talos::image_factory::Error::Refused {
            status: 404,
            message,
            ..
        }) if message.contains("schematic") => Err(Diagnostic::error(format!(
            "The Image Factory `{host}` has no schematic `{id}`"
        ))
        .detail(
            "Correct the ID, or create the schematic. To use another Image Factory, set \
             `image_factory` in the provider configuration.",
        )
        .at(path!("schematic_id"))),
        Err(error) => {
            tracing::info!(%error, "cannot check the schematic");
            Ok(())
        }
        Ok(_) => Ok(()),
    }
}

/// Checks that the extensions exist, and returns the ID of their schematic.
async fn create_schematic(
    host: &str,
    version: &TalosVersion,
    installer: &TalosInstaller,
    names: &BTreeSet<String>,
) -> Result<String, Diagnostic> {
    let factory = ImageFactory::new(host);
    let failed = |error: talos::image_factory::Error| {
        Diagnostic::error(format!("Cannot look up the extensions of Talos {version}"))
            .detail(format!(
                "{error}.\n\nCheck the connection to the Image Factory. To use another one, set \
                 `image_factory` in the provider configuration."
            ))
            .at(path!("extensions"))
    };
    let available = factory.extensions(version).await.map_err(failed)?;
    let missing: Vec<String> = names
        .difference(&available)
        .map(|name| format!("`{name}`"))
        .collect();
    if !missing.is_empty() {
        let (extensions, are, them) = if missing.len() == 1 {
            ("Extension", "is", "it")
        } else {
            ("Extensions", "are", "them")
        };
        let available: Vec<&str> = available.iter().map(String::as_str).collect();
        return Err(Diagnostic::error(format!(
            "{extensions} {} {are} not available for Talos {version}",
            missing.join(", ")
        ))
        .detail(format!(
            "Correct or remove {them}. The Image Factory `{host}` has: {}.",
            available.join(", ")
        ))
        .at(path!("extensions")));
    }
    factory
        .create_schematic(&with_official(installer, names))
        .await
        .map_err(failed)
}
