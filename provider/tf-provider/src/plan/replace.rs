//! Finds the changes that replace a resource.

use super::proposal::has_same_key;
use crate::cty::Cty;
use crate::pairing::pair;
use crate::path::Path;
use crate::schema::{Block, NestedBlock, Nesting};
use crate::transform::means_the_same;

/// Returns the paths of changes that replace the resource.
///
/// `requires_replace` on an attribute applies if its value changes in a block that exists before
/// and after. `requires_replace` on a nested block applies if a block is added or removed.
pub(crate) fn requires_replace(block: &Block, prior: &Cty, planned: &Cty) -> Vec<Path> {
    let mut paths = Vec::new();
    collect_requires_replace(block, prior, planned, &Path::root(), &mut paths);
    paths
}

fn collect_requires_replace(
    block: &Block,
    prior: &Cty,
    planned: &Cty,
    path: &Path,
    paths: &mut Vec<Path>,
) {
    for (name, attribute) in &block.attributes {
        if attribute.requires_replace
            && !means_the_same(attribute, prior.get(name), planned.get(name))
        {
            paths.push(path.clone().attribute(name));
        }
    }
    for (name, nested) in &block.blocks {
        let prior = prior.get(name);
        let planned = planned.get(name);
        let path = path.clone().attribute(name);
        if nested.requires_replace && may_add_or_remove(nested.nesting, prior, planned) {
            paths.push(path);
            continue;
        }
        match (nested.nesting, prior, planned) {
            // Terraform cannot turn an update into a replacement during the apply, so assume that
            // unknown blocks change.
            (_, _, Cty::Unknown(_))
                if has_blocks(nested, prior) && has_requires_replace(&nested.block) =>
            {
                paths.push(path);
            }
            // Terraform ignores a path whose value does not change, and a block can change its index.
            (_, Cty::List(priors), Cty::List(planned)) if nested.key.is_some() => {
                paths.extend(keyed_requires_replace(nested, priors, planned).then_some(path));
            }
            (Nesting::Single | Nesting::Group, Cty::Map(_), Cty::Map(_)) => {
                collect_requires_replace(&nested.block, prior, planned, &path, paths);
            }
            (Nesting::List, Cty::List(priors), Cty::List(planned)) => {
                for (index, (prior, planned)) in priors.iter().zip(planned).enumerate() {
                    collect_requires_replace(
                        &nested.block,
                        prior,
                        planned,
                        &path.clone().element(index),
                        paths,
                    );
                }
            }
            (Nesting::Map, Cty::Map(priors), Cty::Map(planned)) => {
                for (label, prior) in priors {
                    if let Some(planned) = planned.get(label) {
                        collect_requires_replace(
                            &nested.block,
                            prior,
                            planned,
                            &path.clone().element(label),
                            paths,
                        );
                    }
                }
            }
            // Elements of a set have no path of their own.
            (Nesting::Set, Cty::List(priors), Cty::List(planned))
                if set_requires_replace(&nested.block, priors, planned) =>
            {
                paths.push(path);
            }
            _ => {}
        }
    }
}

/// Returns whether a `requires_replace` value changes in a block that keeps its key, or may keep it
/// because it is unknown.
fn keyed_requires_replace(nested: &NestedBlock, priors: &[Cty], planned: &[Cty]) -> bool {
    let has_unknown_key = |block: &Cty| {
        nested
            .key
            .is_some_and(|key| !block.get(key).is_wholly_known())
    };
    planned.iter().any(|planned| {
        priors
            .iter()
            .filter(|prior| has_unknown_key(planned) || has_same_key(nested, prior, planned))
            .any(|prior| !requires_replace(&nested.block, prior, planned).is_empty())
    })
}

/// Returns whether a `requires_replace` value changes in a set of blocks.
///
/// Pairs prior and planned blocks that differ only by in-place changes. If only one side has
/// unpaired blocks, they were added or removed. If both sides do, assumes that a `requires_replace`
/// value changed.
fn set_requires_replace(block: &Block, priors: &[Cty], planned: &[Cty]) -> bool {
    let is_in_place =
        |prior: &Cty, planned: &Cty| requires_replace(block, prior, planned).is_empty();
    let pairs = pair(priors, planned, is_in_place).iter().flatten().count();
    pairs < priors.len() && pairs < planned.len()
}

/// Returns whether `value` contains at least one block. A group always exists, even if the
/// configuration omits it.
fn has_blocks(nested: &NestedBlock, value: &Cty) -> bool {
    nested.nesting == Nesting::Group || *value != nested.absent()
}

/// Returns whether `requires_replace` is set anywhere in a block's schema.
fn has_requires_replace(block: &Block) -> bool {
    block
        .attributes
        .values()
        .any(|attribute| attribute.requires_replace)
        || block
            .blocks
            .values()
            .any(|nested| nested.requires_replace || has_requires_replace(&nested.block))
}

/// Returns whether the plan adds or removes a block, or might because its blocks are unknown.
fn may_add_or_remove(nesting: Nesting, prior: &Cty, planned: &Cty) -> bool {
    match (nesting, prior, planned) {
        (_, _, Cty::Unknown(_)) => true,
        (Nesting::List | Nesting::Set, _, _) => prior.elements().len() != planned.elements().len(),
        (Nesting::Map, Cty::Map(priors), Cty::Map(planned)) => !priors.keys().eq(planned.keys()),
        _ => prior.is_null() != planned.is_null(),
    }
}
