//! Plans `extensions` and `schematic_id`. Asks the Image Factory about new extensions.

use std::collections::BTreeSet;

use clouds::{ProviderType, TalosInstaller};
use talos::image_factory::ImageFactory;
use talos::version::TalosVersion;
use tf_provider::{Diagnostic, Diagnostics, PlanContext, Value, path};

use crate::cluster::model::{ClusterModel, WorkerPool};
use crate::cluster::spec::extensions::{extension_names, with_official};
use crate::provider_data::ProviderData;

/// Sets both attributes in the plan. `cloud` is `None` while it is unknown, and `prior` is the
/// state of an existing cluster.
pub(super) async fn plan_extensions(
    cx: &PlanContext<ProviderData>,
    cloud: Option<ProviderType>,
    prior: Option<&ClusterModel>,
    config: &ClusterModel,
    plan: &mut ClusterModel,
) -> Result<(), Diagnostics> {
    Box::pin(plan_cluster(cx, cloud, prior, config, plan)).await?;
    let mut pools = plan.worker_pool.clone();
    for (index, pool) in pools.known_mut().into_iter().flatten().enumerate() {
        pool.schematic_id =
            pool_schematic(cx, cloud, prior, plan, pool)
                .await
                .map_err(|error| {
                    error.at(path!("worker_pool").element(index).attribute("extensions"))
                })?;
    }
    plan.worker_pool = pools;
    Ok(())
}

/// Returns `schematic_id` of a pool. Checks that its version of Talos has its extensions, also
/// those that it inherits.
async fn pool_schematic(
    cx: &PlanContext<ProviderData>,
    cloud: Option<ProviderType>,
    prior: Option<&ClusterModel>,
    plan: &ClusterModel,
    pool: &WorkerPool,
) -> Result<Value<String>, Diagnostic> {
    let inherits = pool.extensions.is_null();
    let own = |id: Value<String>| if inherits { Value::Null } else { id };
    let inputs = |model: &ClusterModel| {
        let name = pool.name.as_str()?;
        Some((
            model.talos_version_of(name)?,
            extension_names(model.extensions_of(name).0)?,
        ))
    };
    let installer = cloud.and_then(|cloud| cloud.descriptor().talos_installer.as_ref());
    let (Some((version, names)), Some(installer)) = (inputs(plan), installer) else {
        return Ok(own(Value::unknown()));
    };
    if names.is_empty() || (inherits && pool.talos_version.is_null()) {
        return Ok(Value::Null);
    }
    let unchanged = prior.filter(|prior| inputs(prior) == inputs(plan));
    if let Some((prior, name)) = unchanged.zip(pool.name.as_str()) {
        return Ok(own(prior.extensions_of(name).1.clone()));
    }
    Ok(own(match cx.provider_data.image_factory_if_known() {
        Some(host) => create_schematic(host, &version, installer, &names)
            .await?
            .into(),
        None => Value::unknown(),
    }))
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
    Err(
        Diagnostic::error("`extensions` and `schematic_id` cannot be combined")
            .detail("The schematic has other extensions. Remove one of the two attributes.")
            .at(path!("schematic_id"))
            .into(),
    )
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
    let names = extension_names(&config.extensions);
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
            && extension_names(&prior.extensions).as_ref() == Some(&names)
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
    match ImageFactory::new(host).schematic(id).await {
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
