//! Plans `config_contract`: the format of a cluster's machine configs, which never changes.

use talos::version::TalosVersion;
use tf_provider::{Diagnostic, Diagnostics, Value, path};

use crate::cluster::model::ClusterModel;

fn parse(version: &Value<String>) -> Option<TalosVersion> {
    TalosVersion::parse(version.as_str()?).ok()
}

fn refused(summary: &str, detail: String) -> Diagnostic {
    Diagnostic::error(summary)
        .detail(detail)
        .at(path!("config_contract"))
}

/// Refuses a contract that the nodes cannot read.
pub(super) fn validate(config: &ClusterModel, errors: &mut Diagnostics) {
    if let Some((contract, talos)) =
        parse(&config.config_contract).zip(parse(&config.talos_version))
        && contract.minor() > talos.minor()
    {
        errors.push(refused(
            "`config_contract` is newer than `talos_version`",
            format!("Talos {talos} cannot read such configs. Set it to {talos} or earlier."),
        ));
    }
}

/// Plans the contract of a new cluster. An adopted or restored cluster keeps its own, because the
/// names of its nodes and its encrypted objects in etcd depend on it. `existing` is that contract,
/// and is unknown until its source is.
pub(super) fn plan_new(
    config: &ClusterModel,
    existing: Option<Value<String>>,
    plan: &mut ClusterModel,
    errors: &mut Diagnostics,
) {
    let configured = &config.config_contract;
    if let Some((configured, existing)) = parse(configured).zip(existing.as_ref().and_then(parse))
        && configured.minor() != existing.minor()
    {
        errors.push(refused(
            "`config_contract` differs from that of the existing cluster",
            format!(
                "The cluster that you adopt or restore has the machine configs of Talos \
                 {existing}. Set `config_contract = \"{existing}\"`, or remove it."
            ),
        ));
    }
    plan.config_contract = if configured.is_null() {
        let default = plan.canonical_talos_version();
        existing.unwrap_or_else(|| default.map_or_else(Value::unknown, Value::from))
    } else {
        configured.clone()
    };
}

/// Refuses another contract for an existing cluster.
pub(super) fn check_update(prior: &ClusterModel, plan: &ClusterModel) -> Option<Diagnostic> {
    let (before, after) = parse(&prior.config_contract).zip(parse(&plan.config_contract))?;
    (before != after).then(|| {
        refused(
            "`config_contract` cannot be changed on an existing cluster",
            format!(
                "Another contract can rename the nodes, and make the secrets in etcd unreadable. \
                 Set `config_contract = \"{before}\"`, or remove it. A replacement without it has \
                 the contract of `talos_version`."
            ),
        )
    })
}
