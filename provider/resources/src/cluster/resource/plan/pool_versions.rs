//! Checks `talos_version` and `extensions` of worker pools.

use talos::version::{KubernetesVersion, TalosVersion};
use tf_provider::{Diagnostic, Diagnostics, Path, Value, path};

use super::context::Context;
use crate::cluster::model::ClusterModel;

fn parse(version: &Value<String>) -> Option<TalosVersion> {
    TalosVersion::parse(version.as_str()?).ok()
}

fn attribute(index: usize, name: &str) -> Path {
    path!("worker_pool").element(index).attribute(name)
}

fn refused(index: usize, name: &str, version: &TalosVersion, detail: String) -> Diagnostic {
    Diagnostic::error(format!("Pool `{name}` cannot run Talos {version}"))
        .detail(detail)
        .at(attribute(index, "talos_version"))
}

/// Checks that `talos_version` and `extensions` of the pools fit the other attributes.
pub(super) fn validate(config: &ClusterModel, errors: &mut Diagnostics) {
    let kubernetes = config
        .kubernetes_version
        .as_str()
        .and_then(|text| KubernetesVersion::parse(text).ok());
    for (index, name, pool) in config.pools() {
        for (own, is_set) in [
            ("talos_version", pool.talos_version.is_known()),
            ("extensions", pool.extensions.is_known()),
            ("schematic_id", pool.schematic_id.is_known()),
        ] {
            if is_set && config.image.is_known() {
                errors.push(
                    Diagnostic::error(format!("`image` and `{own}` of a pool cannot be combined"))
                        .detail("All new nodes boot `image`. Remove one of them.")
                        .at(attribute(index, own)),
                );
            }
        }
        let Some(version) = parse(&pool.talos_version) else {
            continue;
        };
        if let Some(cluster) =
            parse(&config.talos_version).filter(|it| it.minor().abs_diff(version.minor()) > 1)
        {
            let detail =
                format!("Choose a version that is at most one minor version from {cluster}.");
            errors.push(refused(index, name, &version, detail));
        } else if let Some(Err(error)) = kubernetes.as_ref().map(|it| version.check_kubernetes(it))
        {
            errors.push(refused(index, name, &version, error.to_string()));
        }
    }
}

/// Checks that the planned versions can read the cluster's machine configs, and the disks that
/// they are rebuilt on.
pub(super) fn check(context: Context<'_>, errors: &mut Diagnostics) {
    let Context { prior, plan, .. } = context;
    let rebuilds = plan
        .cloud()
        .is_some_and(|cloud| cloud.descriptor().capabilities.rebuilds_machines);
    for (index, name, pool) in plan.pools() {
        let Some(version) = plan.talos_version_of(name) else {
            continue;
        };
        let is_newer = |other: &TalosVersion| other.minor() > version.minor();
        let contract = parse(&plan.config_contract).filter(|_| pool.talos_version.is_known());
        let rebuilt = prior.filter(|prior| rebuilds && prior.pool(name).is_some());
        if let Some(contract) = contract.filter(is_newer) {
            let detail = format!(
                "The cluster has the machine configs of Talos {contract}. Choose v1.{} or later.",
                contract.minor()
            );
            errors.push(refused(index, name, &version, detail));
        } else if let Some(running) = rebuilt
            .and_then(|prior| prior.talos_version_of(name))
            .filter(is_newer)
        {
            let detail = format!(
                "Its disks have the data of Talos {running}. Keep that version, or rename the pool."
            );
            errors.push(refused(index, name, &version, detail));
        }
    }
}
