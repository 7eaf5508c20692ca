//! Builds the plan that a resource then modifies, from its configuration, defaults and prior state.

mod pairing;

use crate::cty::Cty;
use crate::path::Path;
use crate::schema::{Attribute, Block, NestedBlock, Nesting};
use pairing::pair;

/// Returns the proposed plan. Attributes have their configured value or their default. Computed
/// attributes without either keep their prior value. In a new resource or block, they are unknown.
pub(crate) fn propose(block: &Block, prior: &Cty, config: &Cty) -> Cty {
    propose_block(block, prior, config, &Cty::unknown())
}

/// Applies defaults to the configuration of a provider or data source.
pub(crate) fn with_defaults(block: &Block, config: &Cty) -> Cty {
    propose_block(block, &Cty::Null, config, &Cty::Null)
}

/// `new_computed` is the value of computed attributes in new blocks.
fn propose_block(block: &Block, prior: &Cty, config: &Cty, new_computed: &Cty) -> Cty {
    let is_new = prior.is_null();
    let attributes = block.attributes.iter().map(|(name, attribute)| {
        let computed = if is_new {
            new_computed
        } else {
            prior.get(name)
        };
        (
            name.clone(),
            propose_attribute(attribute, config.get(name), computed),
        )
    });
    let blocks = block.blocks.iter().map(|(name, nested)| {
        (
            name.clone(),
            propose_nested(nested, prior.get(name), config.get(name), new_computed),
        )
    });
    Cty::Map(attributes.chain(blocks).collect())
}

/// `computed` is the value of a computed attribute that has neither a configured value nor a
/// default.
fn propose_attribute(attribute: &Attribute, config: &Cty, computed: &Cty) -> Cty {
    if !config.is_null() {
        return config.clone();
    }
    if let Some(default) = &attribute.default {
        return default.clone();
    }
    if attribute.computed {
        computed.clone()
    } else {
        Cty::Null
    }
}

fn propose_nested(nested: &NestedBlock, prior: &Cty, config: &Cty, new_computed: &Cty) -> Cty {
    let propose_one =
        |prior: &Cty, config: &Cty| propose_block(&nested.block, prior, config, new_computed);
    match (nested.nesting, config) {
        (Nesting::Single, Cty::Null) | (_, Cty::Unknown(_)) => config.clone(),
        (Nesting::Single | Nesting::Group, config) => propose_one(prior, config),
        (Nesting::List, Cty::List(configs)) => {
            let priors = elements(prior);
            let proposed = configs.iter().enumerate();
            Cty::List(
                proposed
                    .map(|(i, config)| propose_one(priors.get(i).unwrap_or(&Cty::Null), config))
                    .collect(),
            )
        }
        (Nesting::Set, Cty::List(configs)) => {
            // Blocks in a set have no identity. Pair each configured block with a prior one that it
            // would leave unchanged.
            let is_unchanged = |config: &Cty, prior: &Cty| propose_one(prior, config) == *prior;
            let priors = pair(configs, elements(prior), is_unchanged);
            let mut proposed: Vec<Cty> = configs
                .iter()
                .zip(priors)
                .map(|(config, prior)| propose_one(prior.unwrap_or(&Cty::Null), config))
                .collect();
            proposed.sort();
            Cty::List(proposed)
        }
        (Nesting::Map, Cty::Map(configs)) => Cty::Map(
            configs
                .iter()
                .map(|(label, config)| (label.clone(), propose_one(prior.get(label), config)))
                .collect(),
        ),
        // Terraform sends no other values.
        (Nesting::List | Nesting::Set | Nesting::Map, _) => nested.absent(),
    }
}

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
        if attribute.requires_replace && prior.get(name) != planned.get(name) {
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
        (Nesting::List | Nesting::Set, _, _) => elements(prior).len() != elements(planned).len(),
        (Nesting::Map, Cty::Map(priors), Cty::Map(planned)) => !priors.keys().eq(planned.keys()),
        _ => prior.is_null() != planned.is_null(),
    }
}

fn elements(list: &Cty) -> &[Cty] {
    match list {
        Cty::List(elements) => elements,
        _ => &[],
    }
}

#[cfg(test)]
mod tests;
