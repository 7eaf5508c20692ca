//! Combines the configuration, the defaults and the prior state.

use crate::cty::Cty;
use crate::pairing::{pair, pair_in_order};
use crate::schema::{Attribute, Block, NestedBlock, Nesting};
use crate::transform::{keep_spelling, means_the_same, without_write_only};

/// The value of computed attributes that have neither a configured value nor a default.
#[derive(Clone, Copy)]
enum Computed {
    Null,
    /// The prior value, or unknown in a new block.
    Prior,
    /// As `Prior` for stable attributes. All others are unknown.
    PriorIfStable,
}

/// Returns the proposed plan. Attributes have their configured value or their default. Computed
/// attributes without either keep their prior value if they are stable, or if nothing changes.
/// Otherwise, they are unknown.
pub(crate) fn propose(block: &Block, prior: &Cty, config: &Cty) -> Cty {
    let computed = if is_unchanged(block, prior, config) {
        Computed::Prior
    } else {
        Computed::PriorIfStable
    };
    propose_block(block, prior, config, computed)
}

/// Applies defaults to the configuration of a provider or data source.
pub(crate) fn with_defaults(block: &Block, config: &Cty) -> Cty {
    propose_block(block, &Cty::Null, config, Computed::Null)
}

/// Returns whether two blocks have the same value in the attribute that identifies them.
pub(super) fn has_same_key(nested: &NestedBlock, one: &Cty, other: &Cty) -> bool {
    let key = nested
        .key
        .and_then(|key| nested.block.attributes.get_key_value(key));
    key.is_some_and(|(name, attribute)| means_the_same(attribute, one.get(name), other.get(name)))
}

fn is_unchanged(block: &Block, prior: &Cty, config: &Cty) -> bool {
    let proposed = propose_block(block, prior, config, Computed::Prior);
    keep_spelling(block, prior, &without_write_only(block, &proposed)) == *prior
}

fn propose_block(block: &Block, prior: &Cty, config: &Cty, computed: Computed) -> Cty {
    let attributes = block.attributes.iter().map(|(name, attribute)| {
        let prior = (!prior.is_null()).then(|| prior.get(name));
        let proposed = propose_attribute(attribute, prior, config.get(name), computed);
        (name.clone(), proposed)
    });
    let blocks = block.blocks.iter().map(|(name, nested)| {
        let proposed = propose_nested(nested, prior.get(name), config.get(name), computed);
        (name.clone(), proposed)
    });
    Cty::Map(attributes.chain(blocks).collect())
}

/// `prior` is `None` in a new block.
fn propose_attribute(
    attribute: &Attribute,
    prior: Option<&Cty>,
    config: &Cty,
    computed: Computed,
) -> Cty {
    if !config.is_null() || !attribute.computed {
        return config.clone();
    }
    if let Some(default) = &attribute.default {
        return default.clone();
    }
    match (computed, prior) {
        (Computed::Null, _) => Cty::Null,
        (Computed::Prior, Some(prior)) => prior.clone(),
        (Computed::PriorIfStable, Some(prior)) if attribute.stable => prior.clone(),
        _ => Cty::unknown(),
    }
}

fn propose_nested(nested: &NestedBlock, prior: &Cty, config: &Cty, computed: Computed) -> Cty {
    let propose_one =
        |prior: &Cty, config: &Cty| propose_block(&nested.block, prior, config, computed);
    match (nested.nesting, config) {
        (Nesting::Single, Cty::Null) | (_, Cty::Unknown(_)) => config.clone(),
        (Nesting::Single | Nesting::Group, config) => propose_one(prior, config),
        (Nesting::List | Nesting::Set, Cty::List(configs)) => {
            let mut proposed: Vec<Cty> = prior_blocks(nested, configs, prior.elements())
                .into_iter()
                .zip(configs)
                .map(|(prior, config)| propose_one(prior.unwrap_or(&Cty::Null), config))
                .collect();
            if nested.nesting == Nesting::Set {
                proposed.sort();
            }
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

/// Returns the prior block of each configured one. An index does not identify a block, because it
/// changes when a neighbor is removed. Without a key, a changed block therefore counts as new.
fn prior_blocks<'p>(
    nested: &NestedBlock,
    configs: &[Cty],
    priors: &'p [Cty],
) -> Vec<Option<&'p Cty>> {
    let fits = |config: &Cty, prior: &Cty| match nested.key {
        Some(_) => has_same_key(nested, prior, config),
        None => is_unchanged(&nested.block, prior, config),
    };
    match nested.nesting {
        Nesting::List => pair_in_order(configs, priors, fits),
        _ => pair(configs, priors, fits),
    }
}
