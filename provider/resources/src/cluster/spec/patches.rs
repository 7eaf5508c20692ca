//! The user's patches of a node, and the mark of a machine config with write-only ones.

use std::collections::BTreeSet;
use std::fmt;

use talos::config::{Change, DetectedInputs, MachineConfig};
use talos::version::TalosVersion;
use tf_provider::{Path, Value};
use zeroize::Zeroizing;

use crate::cluster::model::ClusterModel;
use crate::cluster::model::patch_blocks::Block;
use crate::values::strings;

/// Prefix of the annotations that mark a machine config with write-only patches.
///
/// The marks reach a node together with the secrets. So no refresh or import stores such a config,
/// whatever the state says.
const WRITE_ONLY: &str = "inferadb.com/write-only-patches";
const OF_CLUSTER: &str = "inferadb.com/write-only-patches.cluster";
const OF_BLOCK: &str = "inferadb.com/write-only-patches.block";
const OF_MACHINE: &str = "inferadb.com/write-only-patches.machine";

type List = Value<Vec<Value<String>>>;

/// An element of `config_patches` or `config_patches_wo`.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct NodePatch {
    pub(crate) path: Path,
    pub(crate) text: Zeroizing<String>,
    /// Marks the configs that have this patch, if it is write-only.
    pub(crate) annotation: Option<&'static str>,
}

/// Adds the file that a patch names in a comment `# Source: FILE`, as Helm's output does.
pub(crate) fn with_source(patch: &str, problem: &dyn fmt::Display) -> String {
    let last = patch.lines().last();
    match last.and_then(|line| line.strip_prefix("# Source: ")) {
        Some(file) => format!("{file}, {problem}"),
        None => problem.to_string(),
    }
}

impl fmt::Debug for NodePatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.path)
    }
}

/// Returns the patches for all nodes, or `None` if one is unknown.
pub(crate) fn of_cluster(model: &ClusterModel) -> Option<Vec<NodePatch>> {
    append(
        &[],
        &Path::root(),
        &model.config_patches,
        &model.config_patches_wo,
    )
}

/// Returns `earlier` and then the patches of a block, or `None` if one is unknown.
pub(super) fn append(
    earlier: &[NodePatch],
    block: &Path,
    stored: &List,
    write_only: &List,
) -> Option<Vec<NodePatch>> {
    let mut patches = earlier.to_vec();
    // A pool has two steps, and a machine of the control plane has three.
    let mark = match block.steps().len() {
        0 => OF_CLUSTER,
        1 | 2 => OF_BLOCK,
        _ => OF_MACHINE,
    };
    for (name, list, annotation) in [
        ("config_patches", stored, None),
        ("config_patches_wo", write_only, Some(mark)),
    ] {
        for (index, text) in strings(list)?.into_iter().enumerate() {
            patches.push(NodePatch {
                path: block.clone().attribute(name).element(index),
                text: Zeroizing::new(
                    crate::cilium::resolve_stored(&Zeroizing::new(text)).into_owned(),
                ),
                annotation,
            });
        }
    }
    Some(patches)
}

/// Returns whether a machine config has write-only patches. Takes text, so that it also works for a
/// config that the provider cannot parse.
pub(crate) fn has_write_only(config: &str) -> bool {
    config.contains(WRITE_ONLY)
}

/// Returns the changes between two configs, apart from the marks of write-only patches.
pub(crate) fn visible_changes(
    old: &MachineConfig,
    new: &MachineConfig,
    version: &TalosVersion,
) -> BTreeSet<Change> {
    let mut changes = old.changes_to(new, version);
    changes.retain(|change| !has_write_only(&change.path));
    changes
}

/// Returns the entries of `unstored_patches` for the write-only patches in the config of a node.
pub(crate) fn write_only_entries(config: &str, pool: &str, index: Option<u32>) -> Vec<String> {
    [
        (OF_CLUSTER, Block::Cluster),
        (OF_BLOCK, Block::of_pool(pool)),
    ]
    .into_iter()
    .chain(index.map(|index| (OF_MACHINE, Block::Machine(pool, index))))
    .filter(|(annotation, _)| config.contains(annotation))
    .map(|(_, block)| block.write_only())
    .collect()
}

/// Returns the inputs of a config, except for those that a write-only patch can have set.
pub(crate) fn storable_inputs(config: &MachineConfig) -> DetectedInputs {
    let inputs = config.detect_inputs();
    if !has_write_only(config.to_yaml()) {
        return inputs;
    }
    DetectedInputs {
        kubernetes_version: inputs.kubernetes_version,
        pod_cidrs: inputs.pod_cidrs,
        service_cidrs: inputs.service_cidrs,
        ..DetectedInputs::default()
    }
}
