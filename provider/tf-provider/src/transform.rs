//! Changes to the attributes of a value that the framework makes for every provider: it keeps the
//! user's spelling, and keeps write-only values out of plans and states.

use crate::consistency::conforms;
use crate::cty::Cty;
use crate::pairing::pair;
use crate::schema::{Attribute, Block, NestedBlock, Nesting};

/// Returns the new value of an attribute from its counterpart and its current value.
type Transform<'a> = &'a dyn Fn(&Attribute, &Cty, &Cty) -> Cty;

/// Replaces attributes with those of `reference` that mean the same. Terraform compares values
/// exactly, but a provider's types round numbers and return canonical forms.
pub(crate) fn keep_spelling(block: &Block, reference: &Cty, value: &Cty) -> Cty {
    transform(block, reference, value, &spelled)
}

/// Like [`keep_spelling`] for a plan, in which Terraform accepts a prior value only if it is not
/// null. Null values can differ in their type.
pub(crate) fn keep_prior_spelling(block: &Block, prior: &Cty, plan: &Cty) -> Cty {
    transform(block, prior, plan, &|attribute, prior, value| {
        if prior.is_null() {
            value.clone()
        } else {
            spelled(attribute, prior, value)
        }
    })
}

/// Sets the write-only attributes to those of `config`.
pub(crate) fn with_write_only(block: &Block, config: &Cty, value: &Cty) -> Cty {
    transform(block, config, value, &|attribute, configured, value| {
        if attribute.write_only {
            configured.clone()
        } else {
            value.clone()
        }
    })
}

/// Sets the write-only attributes to null.
pub(crate) fn without_write_only(block: &Block, value: &Cty) -> Cty {
    with_write_only(block, &Cty::Null, value)
}

/// Sets the sensitive attributes to null.
pub(crate) fn without_sensitive(block: &Block, value: &Cty) -> Cty {
    transform(block, &Cty::Null, value, &|attribute, _, value| {
        if attribute.sensitive {
            Cty::Null
        } else {
            value.clone()
        }
    })
}

/// Returns the value with all attributes in their normal form.
pub(crate) fn normalized(block: &Block, value: &Cty) -> Cty {
    transform(block, &Cty::Null, value, &|attribute, _, value| {
        (attribute.normalize)(value).unwrap_or_else(|| value.clone())
    })
}

/// Returns whether two values of an attribute mean the same.
pub(crate) fn means_the_same(attribute: &Attribute, one: &Cty, other: &Cty) -> bool {
    let normalize = attribute.normalize;
    one == other || normalize(one).is_some_and(|one| Some(one) == normalize(other))
}

fn spelled(attribute: &Attribute, reference: &Cty, value: &Cty) -> Cty {
    if means_the_same(attribute, reference, value) {
        reference.clone()
    } else {
        value.clone()
    }
}

/// Transforms all attributes in `value`. The counterpart of each is at the same path in `other`.
fn transform(block: &Block, other: &Cty, value: &Cty, change: Transform<'_>) -> Cty {
    if !matches!(value, Cty::Map(_)) {
        return value.clone();
    }
    let attributes = block.attributes.iter().map(|(name, attribute)| {
        let changed = change(attribute, other.get(name), value.get(name));
        (name.clone(), changed)
    });
    let blocks = block.blocks.iter().map(|(name, nested)| {
        let changed = transform_nested(nested, other.get(name), value.get(name), change);
        (name.clone(), changed)
    });
    Cty::Map(attributes.chain(blocks).collect())
}

fn transform_nested(nested: &NestedBlock, other: &Cty, value: &Cty, change: Transform<'_>) -> Cty {
    let one = |other: Option<&Cty>, value: &Cty| {
        transform(&nested.block, other.unwrap_or(&Cty::Null), value, change)
    };
    match (nested.nesting, value) {
        (Nesting::List, Cty::List(blocks)) => {
            let at_index = |(index, block)| one(other.elements().get::<usize>(index), block);
            Cty::List(blocks.iter().enumerate().map(at_index).collect())
        }
        // Blocks in a set have no path. A counterpart is one that the result conforms to.
        (Nesting::Set, Cty::List(blocks)) => {
            let fits = |block: &Cty, other: &Cty| conforms(other, &one(Some(other), block));
            let pairs = pair(blocks, other.elements(), fits).into_iter().zip(blocks);
            let mut blocks: Vec<Cty> = pairs.map(|(other, block)| one(other, block)).collect();
            blocks.sort();
            Cty::List(blocks)
        }
        (Nesting::Map, Cty::Map(blocks)) => Cty::Map(
            blocks
                .iter()
                .map(|(label, block)| (label.clone(), one(Some(other.get(label)), block)))
                .collect(),
        ),
        _ => one(Some(other), value),
    }
}
