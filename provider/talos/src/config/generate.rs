//! Generates the config of a node: what `talosctl gen config` generates for the same contract, plus
//! labels, taints and other settings of cloud nodes.

use crate::patch::ApplyError;
use crate::secrets::SecretsBundle;
use crate::value::{ConfigValue, Map};
use crate::version::{TalosVersion, VersionError};

use super::context::Context;
use super::contract::Contract;
use super::documents::Documents;
use super::immutable_fields::{self, ImmutableFieldError};
use super::{
    ClusterInput, MachineConfig, NodeInput, Role, kubelet, kubernetes_documents, main_document,
    pod_security, talos_documents,
};

/// The kubelet argument that sets the taints of a worker.
pub(super) const TAINTS_ARGUMENT: &str = "register-with-taints";

/// An error while generating a config.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum GenerateError {
    /// Incompatible versions.
    #[error(transparent)]
    Version(#[from] VersionError),
    /// A config contract that is newer than the nodes' Talos version.
    #[error("Talos `{talos}` cannot read configs of the newer config contract `{contract}`")]
    Contract {
        /// The contract.
        contract: TalosVersion,
        /// The nodes' Talos version.
        talos: TalosVersion,
    },
    /// An invalid taint.
    #[error(
        "taint `{taint}` is invalid. Use `KEY=VALUE:EFFECT` or `KEY:EFFECT`, with the effect \
         `NoSchedule`, `PreferNoSchedule` or `NoExecute`."
    )]
    Taint {
        /// The taint.
        taint: String,
    },
    /// A patch that cannot be applied.
    #[error("patch {}: {source}", .index + 1)]
    Patch {
        /// The index of the patch, from 0.
        index: usize,
        /// The cause.
        source: ApplyError,
    },
    /// A patch that changes an immutable field.
    #[error(transparent)]
    ImmutableField(#[from] ImmutableFieldError),
}

/// Generates the config of a node and applies its patches.
///
/// Does not check that Talos accepts the result: call [`validate`](crate::validate::validate).
pub fn generate(
    bundle: &SecretsBundle,
    cluster: &ClusterInput,
    node: &NodeInput<'_>,
) -> Result<MachineConfig, GenerateError> {
    cluster
        .talos_version
        .check_kubernetes(&cluster.kubernetes_version)?;
    if cluster.contract.minor() > cluster.talos_version.minor() {
        return Err(GenerateError::Contract {
            contract: cluster.contract.clone(),
            talos: cluster.talos_version.clone(),
        });
    }
    let taints = parse_taints(&node.taints)?;
    let context = Context {
        bundle,
        cluster,
        node,
        contract: Contract::new(&cluster.contract),
        is_control_plane: node.role == Role::ControlPlane,
        kubelet_arguments: kubelet_arguments(node, &taints),
        taints,
    };
    let mut documents = vec![main_document::generate(&context)];
    if context.contract.uses_separate_documents() {
        documents.extend(talos_documents::generate(&context));
        documents.extend(kubernetes_documents::for_all_nodes(&context));
        if context.is_control_plane {
            documents.extend(kubernetes_documents::for_control_plane(&context));
        }
    } else if context.contract.has_hostname_document() {
        documents.push(talos_documents::hostname());
    }
    let mut documents = Documents::new(documents);
    if let (true, Some(issuer), Some(previous)) = (
        context.is_control_plane,
        &cluster.service_account_issuer,
        &cluster.previous_service_account_issuer,
    ) {
        super::issuers::set(&mut documents, issuer, previous);
    }
    let unpatched = (!node.patches.is_empty()).then(|| documents.clone());
    for (index, patch) in node.patches.iter().enumerate() {
        kubelet::apply(patch, &mut documents)
            .map_err(|source| GenerateError::Patch { index, source })?;
    }
    if let Some(unpatched) = unpatched {
        immutable_fields::check(&unpatched, &documents)?;
        pod_security::drop_repeated_exemptions(&mut documents);
    }
    Ok(MachineConfig::new(documents))
}

/// Workers get their taints when they register: later, the NodeRestriction admission plugin forbids
/// kubelets to set them.
fn kubelet_arguments(node: &NodeInput<'_>, taints: &[(String, String)]) -> Map {
    let mut arguments: Map = node
        .kubelet_arguments
        .iter()
        .map(|(key, value)| (key.clone(), value.as_str().into()))
        .collect();
    if node.role == Role::Worker && !taints.is_empty() {
        let existing = arguments
            .get(TAINTS_ARGUMENT)
            .and_then(ConfigValue::as_text)
            .map(str::to_owned);
        let taints = taints.iter().map(|(key, value_and_effect)| {
            let separator = if value_and_effect.contains(':') {
                "="
            } else {
                ":"
            };
            format!("{key}{separator}{value_and_effect}")
        });
        let taints: Vec<String> = existing.into_iter().chain(taints).collect();
        arguments.insert(TAINTS_ARGUMENT, taints.join(",").into());
    }
    arguments
}

/// Splits taints into keys and `VALUE:EFFECT`, or `EFFECT` if there is no value.
fn parse_taints(taints: &[String]) -> Result<Vec<(String, String)>, GenerateError> {
    taints
        .iter()
        .map(|taint| {
            let (key, value, effect) = parse_taint(taint).ok_or_else(|| GenerateError::Taint {
                taint: taint.clone(),
            })?;
            let value_and_effect = if value.is_empty() {
                effect.to_owned()
            } else {
                format!("{value}:{effect}")
            };
            Ok((key.to_owned(), value_and_effect))
        })
        .collect()
}

/// Splits a taint into key, value and effect. Returns `None` if it is invalid.
pub(crate) fn parse_taint(taint: &str) -> Option<(&str, &str, &str)> {
    let (rest, effect) = taint.rsplit_once(':')?;
    let (key, value) = rest.split_once('=').unwrap_or((rest, ""));
    let effects = ["NoSchedule", "PreferNoSchedule", "NoExecute"];
    (effects.contains(&effect)
        && crate::validate::qualified_name(key).is_ok()
        && crate::validate::label_value(value).is_ok())
    .then_some((key, value, effect))
}
