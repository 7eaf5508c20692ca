//! Checks plans and results against Terraform's rules. Terraform checks them too, but its errors do
//! not show the attribute's line in the configuration.
//!
//! The rules are those of `AssertPlanValid` and `AssertObjectCompatible` in Terraform's package
//! `objchange`.

use crate::cty::Cty;
use crate::cty::refinement::Refinement;
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::path::Path;
use crate::schema::{Attribute, Block, NestedBlock, Nesting};

/// Checks that a plan contains the configured values, or prior values with the same meaning, and
/// adds only computed values.
pub(crate) fn check_plan(
    block: &Block,
    prior: &Cty,
    config: &Cty,
    planned: &Cty,
) -> Result<(), Diagnostics> {
    let mut violations = Violations::new("Provider produced an invalid plan");
    violations.check_block_against_config(block, prior, config, planned, &Path::root());
    violations.diagnostics.into_result()
}

/// Checks that the state after an apply has no unknown values and contains all known values of the
/// plan.
pub(crate) fn check_apply(block: &Block, planned: &Cty, state: &Cty) -> Result<(), Diagnostics> {
    check_known(block, state)?;
    let mut violations = Violations::new("Provider produced an inconsistent result after apply");
    violations.check_block_against_plan(block, planned, state, &Path::root());
    violations.diagnostics.into_result()
}

/// Checks that a state has no unknown values.
pub(crate) fn check_known(block: &Block, state: &Cty) -> Result<(), Diagnostics> {
    let mut violations = Violations::new("Provider returned an invalid state");
    for path in unknown_paths(block, state) {
        violations.add(
            &path,
            "contains an unknown value, but all values of a state must be known",
        );
    }
    violations.diagnostics.into_result()
}

/// Checks that the data of an ephemeral resource has no unknown values, and contains the configured
/// ones.
pub(crate) fn check_ephemeral(
    block: &Block,
    config: &Cty,
    result: &Cty,
) -> Result<(), Diagnostics> {
    let mut violations = Violations::new("Provider returned an invalid ephemeral resource");
    for path in unknown_paths(block, result) {
        violations.add(
            &path,
            "contains an unknown value, but all values of an ephemeral resource must be known",
        );
    }
    violations.check_block_against_config(block, &Cty::Null, config, result, &Path::root());
    violations.diagnostics.into_result()
}

struct Violations {
    summary: &'static str,
    diagnostics: Diagnostics,
}

impl Violations {
    fn new(summary: &'static str) -> Self {
        Self {
            summary,
            diagnostics: Diagnostics::new(),
        }
    }

    /// Adds an error. It never contains values, because they can be sensitive.
    fn add(&mut self, path: &Path, violation: &str) {
        let diagnostic = Diagnostic::error(self.summary).detail(format!("`{path}` {violation}."));
        self.diagnostics.push(diagnostic.at(path.clone()).bug());
    }

    fn check_block_against_config(
        &mut self,
        block: &Block,
        prior: &Cty,
        config: &Cty,
        planned: &Cty,
        path: &Path,
    ) {
        match (config.is_null(), planned.is_null()) {
            (false, true) => return self.add(path, "is configured, but missing"),
            (true, false) => return self.add(path, "is present, but not configured"),
            (true, true) => return,
            (false, false) => {}
        }
        for (name, attribute) in &block.attributes {
            let path = path.clone().attribute(name);
            self.check_attribute_against_config(
                attribute,
                prior.get(name),
                config.get(name),
                planned.get(name),
                &path,
            );
        }
        for (name, nested) in &block.blocks {
            let path = path.clone().attribute(name);
            self.check_nested_against_config(
                nested,
                prior.get(name),
                config.get(name),
                planned.get(name),
                &path,
            );
        }
    }

    fn check_attribute_against_config(
        &mut self,
        attribute: &Attribute,
        prior: &Cty,
        config: &Cty,
        planned: &Cty,
        path: &Path,
    ) {
        let config = config.without_refinements();
        let planned = planned.without_refinements();
        let is_set_by_provider = attribute.computed && (config.is_null() || !attribute.optional);
        if planned == config || is_set_by_provider || attribute.write_only {
            return;
        }
        // Semantic equality: the prior value can stay if it means the same as the configured one.
        if !prior.is_null() && !config.is_null() && planned == prior.without_refinements() {
            return;
        }
        if config.is_null() {
            self.add(path, "has a value, but is neither configured nor computed");
        } else {
            self.add(path, "differs from the configuration");
        }
    }

    fn check_nested_against_config(
        &mut self,
        nested: &NestedBlock,
        prior: &Cty,
        config: &Cty,
        planned: &Cty,
        path: &Path,
    ) {
        if planned == config {
            return;
        }
        if config.is_unknown() {
            return self.add(
                path,
                "is unknown in the configuration (a `dynamic` block), so it must stay unknown",
            );
        }
        if planned.is_unknown() {
            return self.add(
                path,
                "is unknown as a whole, but only its attributes can be unknown",
            );
        }
        let block = &nested.block;
        match (nested.nesting, config, planned) {
            (Nesting::Single | Nesting::Group, config, planned) => {
                self.check_block_against_config(block, prior, config, planned, path);
            }
            (Nesting::List, Cty::List(configs), Cty::List(planned)) => {
                if configs.len() != planned.len() {
                    return self.add(
                        path,
                        "has a different number of blocks than the configuration",
                    );
                }
                let priors = if let Cty::List(priors) = prior {
                    priors.as_slice()
                } else {
                    &[]
                };
                for (index, (config, planned)) in configs.iter().zip(planned).enumerate() {
                    let prior = priors.get(index).unwrap_or(&Cty::Null);
                    self.check_block_against_config(
                        block,
                        prior,
                        config,
                        planned,
                        &path.clone().element(index),
                    );
                }
            }
            (Nesting::Map, Cty::Map(configs), Cty::Map(planned)) => {
                if !configs.keys().eq(planned.keys()) {
                    return self.add(path, "has different labels than the configuration");
                }
                for (label, config) in configs {
                    let planned = planned.get(label).unwrap_or(&Cty::Null);
                    self.check_block_against_config(
                        block,
                        prior.get(label),
                        config,
                        planned,
                        &path.clone().element(label),
                    );
                }
            }
            // Planned set elements cannot be matched to configured ones. Like Terraform, only check
            // that no block is unknown as a whole.
            (Nesting::Set, Cty::List(_), Cty::List(planned)) => {
                if planned.iter().any(Cty::is_unknown) {
                    self.add(path, "has a block that is unknown as a whole");
                }
            }
            _ => self.add(path, "is null instead of an empty collection"),
        }
    }

    fn check_block_against_plan(&mut self, block: &Block, planned: &Cty, state: &Cty, path: &Path) {
        match (planned, state) {
            (Cty::Null, Cty::Null) | (Cty::Unknown(_), _) => return,
            (Cty::Null, _) => return self.add(path, "exists, but was not planned"),
            (_, Cty::Null) => return self.add(path, "was planned, but does not exist"),
            _ => {}
        }
        for name in block.attributes.keys() {
            self.check_attribute_against_plan(
                planned.get(name),
                state.get(name),
                &path.clone().attribute(name),
            );
        }
        for (name, nested) in &block.blocks {
            let planned = planned.get(name);
            let state = state.get(name);
            let path = path.clone().attribute(name);
            match (nested.nesting, planned, state) {
                (_, Cty::Unknown(_), _) => {}
                (Nesting::Single | Nesting::Group, planned, state) => {
                    self.check_block_against_plan(&nested.block, planned, state, &path);
                }
                (Nesting::List, Cty::List(planned), Cty::List(state))
                    if planned.len() == state.len() =>
                {
                    for (index, (planned, state)) in planned.iter().zip(state).enumerate() {
                        self.check_block_against_plan(
                            &nested.block,
                            planned,
                            state,
                            &path.clone().element(index),
                        );
                    }
                }
                (Nesting::Map, Cty::Map(planned), Cty::Map(state))
                    if planned.keys().eq(state.keys()) =>
                {
                    for (label, planned) in planned {
                        let state = state.get(label).unwrap_or(&Cty::Null);
                        self.check_block_against_plan(
                            &nested.block,
                            planned,
                            state,
                            &path.clone().element(label),
                        );
                    }
                }
                (Nesting::Set, Cty::List(planned), Cty::List(state)) => {
                    let matches = |planned: &Cty, state: &Cty| {
                        let mut violations = Self::new(self.summary);
                        violations.check_block_against_plan(&nested.block, planned, state, &path);
                        violations.diagnostics.is_empty()
                    };
                    if !all_match(planned, state, matches) {
                        self.add(&path, "has different blocks than planned");
                    }
                }
                _ => self.add(&path, "has different blocks than planned"),
            }
        }
    }

    fn check_attribute_against_plan(&mut self, planned: &Cty, state: &Cty, path: &Path) {
        if let Some(keys) = find_difference(planned, state) {
            let within = if keys.is_empty() {
                String::new()
            } else {
                format!(" in `{}`", keys.join("."))
            };
            self.add(path, &format!("has a different value than planned{within}"));
        }
    }
}

/// Returns the keys that lead to the first difference in nested maps and objects, or `None` if
/// `state` conforms to `planned`.
fn find_difference<'v>(planned: &'v Cty, state: &'v Cty) -> Option<Vec<&'v str>> {
    if conforms(planned, state) {
        return None;
    }
    let (Cty::Map(planned), Cty::Map(state)) = (planned, state) else {
        return Some(Vec::new());
    };
    let missing = planned
        .keys()
        .find(|key| !state.contains_key(*key))
        .or_else(|| state.keys().find(|key| !planned.contains_key(*key)));
    if let Some(key) = missing {
        return Some(vec![key]);
    }
    planned.iter().find_map(|(key, planned)| {
        let mut keys = find_difference(planned, state.get(key)?)?;
        keys.insert(0, key);
        Some(keys)
    })
}

/// Returns whether `state` contains everything that was known in `planned`.
pub(crate) fn conforms(planned: &Cty, state: &Cty) -> bool {
    match (planned, state) {
        (Cty::Unknown(refinement), state) => satisfies(state, refinement),
        (Cty::List(planned), Cty::List(state)) => {
            let conforms_in_order = planned.len() == state.len()
                && planned
                    .iter()
                    .zip(state)
                    .all(|(planned, state)| conforms(planned, state));
            // `Cty::List` also represents sets, which are sorted. Their order can change when
            // unknown values become known.
            let may_be_reordered = planned.iter().any(|element| !element.is_wholly_known());
            conforms_in_order || (may_be_reordered && all_match(planned, state, conforms))
        }
        (Cty::Map(planned), Cty::Map(state)) => {
            planned.len() == state.len()
                && planned.iter().all(|(key, planned)| {
                    state.get(key).is_some_and(|state| conforms(planned, state))
                })
        }
        (Cty::Dynamic(planned_type, planned), Cty::Dynamic(state_type, state)) => {
            planned_type == state_type && conforms(planned, state)
        }
        (planned, state) => planned == state,
    }
}

/// Returns whether each element has a match on the other side. Several planned elements can match
/// the same one, because unknown elements of a set can turn out to be equal.
fn all_match(planned: &[Cty], state: &[Cty], matches: impl Fn(&Cty, &Cty) -> bool) -> bool {
    state.len() <= planned.len()
        && planned
            .iter()
            .all(|planned| state.iter().any(|state| matches(planned, state)))
        && state
            .iter()
            .all(|state| planned.iter().any(|planned| matches(planned, state)))
}

/// Returns whether a value satisfies the refinement that it had while it was unknown.
fn satisfies(value: &Cty, refinement: &Refinement) -> bool {
    let length_in_range = |length: usize| {
        let length = u64::try_from(length).unwrap_or(u64::MAX);
        refinement
            .minimum_length
            .is_none_or(|minimum| minimum <= length)
            && refinement
                .maximum_length
                .is_none_or(|maximum| length <= maximum)
    };
    match value {
        Cty::Null => !refinement.not_null,
        Cty::String(text) => refinement
            .prefix
            .as_ref()
            .is_none_or(|prefix| text.starts_with(prefix.as_str())),
        Cty::Number(number) => {
            let number = number.as_f64();
            refinement.minimum.as_ref().is_none_or(|minimum| {
                let bound = minimum.value.as_f64();
                if minimum.inclusive {
                    number >= bound
                } else {
                    number > bound
                }
            }) && refinement.maximum.as_ref().is_none_or(|maximum| {
                let bound = maximum.value.as_f64();
                if maximum.inclusive {
                    number <= bound
                } else {
                    number < bound
                }
            })
        }
        Cty::List(elements) => length_in_range(elements.len()),
        Cty::Map(entries) => length_in_range(entries.len()),
        Cty::Bool(_) | Cty::Unknown(_) | Cty::Dynamic(..) => true,
    }
}

/// Returns the paths of the attributes and blocks that contain unknown values.
fn unknown_paths(block: &Block, value: &Cty) -> Vec<Path> {
    let mut paths = Vec::new();
    unknown_in_block(block, value, &Path::root(), &mut paths);
    paths
}

fn unknown_in_block(block: &Block, value: &Cty, path: &Path, paths: &mut Vec<Path>) {
    let unknown = block
        .attributes
        .keys()
        .filter(|name| !value.get(name).is_wholly_known());
    paths.extend(unknown.map(|name| path.clone().attribute(name)));
    for (name, nested) in &block.blocks {
        let path = path.clone().attribute(name);
        match value.get(name) {
            Cty::Unknown(_) => paths.push(path),
            // Terraform has no paths for elements of a set.
            blocks if nested.nesting == Nesting::Set && !blocks.is_wholly_known() => {
                paths.push(path);
            }
            Cty::List(blocks) => {
                for (index, value) in blocks.iter().enumerate() {
                    unknown_in_block(&nested.block, value, &path.clone().element(index), paths);
                }
            }
            Cty::Map(blocks) if nested.nesting == Nesting::Map => {
                for (label, value) in blocks {
                    unknown_in_block(&nested.block, value, &path.clone().element(label), paths);
                }
            }
            value => unknown_in_block(&nested.block, value, &path, paths),
        }
    }
}

#[cfg(test)]
mod tests;
