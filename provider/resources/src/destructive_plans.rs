//! Refuses a plan that destroys a resource although one of its creates is known to fail.
//!
//! Terraform plans resources concurrently, so the error goes to whichever is planned last: the
//! destroy or the create.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, PoisonError};

use clouds::ResourceKind;
use tf_provider::Diagnostic;

use crate::names::resource_type;

/// The kind and the ID of a resource.
type Key = (ResourceKind, String);

/// The resource that already has the ID of a planned one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Existing {
    /// Unfinished, or kept by a destroy.
    Adoptable,
    InState,
    /// Not in the state, or not read from it yet.
    Foreign,
}

/// What the plans of a run destroy, and which of their creates find an existing resource.
#[derive(Default)]
pub(crate) struct Destructions(Mutex<Plans>);

#[derive(Default)]
struct Plans {
    removed: BTreeSet<Key>,
    replaced: BTreeSet<Key>,
    /// The new IDs of replacements that change the ID.
    renamed_to: BTreeSet<Key>,
    creates: BTreeMap<Key, Existing>,
    is_applying: bool,
}

impl Destructions {
    pub(crate) fn add_removal(&self, kind: ResourceKind, id: &str) -> Result<(), Diagnostic> {
        self.add(|plans| {
            plans.removed.insert((kind, id.to_owned()));
        })
    }

    pub(crate) fn add_replacement(
        &self,
        kind: ResourceKind,
        id: &str,
        new_id: Option<String>,
    ) -> Result<(), Diagnostic> {
        self.add(|plans| {
            plans.replaced.insert((kind, id.to_owned()));
            plans
                .renamed_to
                .extend(new_id.filter(|new| new != id).map(|new| (kind, new)));
        })
    }

    pub(crate) fn add_create(
        &self,
        kind: ResourceKind,
        id: &str,
        existing: Existing,
    ) -> Result<(), Diagnostic> {
        self.add(|plans| {
            plans.creates.insert((kind, id.to_owned()), existing);
        })
    }

    /// Ends the checks, because the apply has begun a create.
    ///
    /// Terraform plans each create again during the apply. With `create_before_destroy`, it then
    /// also plans to destroy the deposed object, which would look like a removed resource. An error
    /// would now prevent nothing, and could leave another object deposed.
    pub(crate) fn begin_apply(&self) {
        let mut plans = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        plans.is_applying = true;
    }

    fn add(&self, change: impl FnOnce(&mut Plans)) -> Result<(), Diagnostic> {
        let mut plans = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if plans.is_applying {
            return Ok(());
        }
        change(&mut plans);
        plans.conflict().map_or(Ok(()), Err)
    }
}

impl Plans {
    fn conflict(&self) -> Option<Diagnostic> {
        if let Some(key) = self
            .removed
            .iter()
            .find(|key| self.creates.contains_key(key))
        {
            let summary = format!(
                "The plan destroys {} and creates it at another address",
                name(key)
            );
            return Some(Diagnostic::error(summary).detail(
                "The destroy would succeed, and the create would fail. Nothing was changed. If you \
                 renamed the resource or its module, add a `moved` block from the old address to \
                 the new one. `terraform state list` shows the old one.",
            ));
        }
        let (failing, _) = self.creates.iter().find(|(key, existing)| match existing {
            Existing::Adoptable => false,
            Existing::InState => self.renamed_to.contains(key),
            Existing::Foreign => true,
        })?;
        let destroyed = self.removed.first().or(self.replaced.first())?;
        let summary = format!(
            "The plan destroys {}, but its apply would fail",
            name(destroyed)
        );
        Some(Diagnostic::error(summary).detail(format!(
            "It also creates {}, which already exists. Nothing was changed. If you renamed a \
             resource or a module, add a `moved` block. Otherwise, choose another `name`, or \
             import the existing resource.",
            name(failing)
        )))
    }
}

fn name((kind, id): &Key) -> String {
    format!("`{}` `{id}`", resource_type(*kind))
}

#[cfg(test)]
mod tests {
    use super::*;

    const KIND: ResourceKind = ResourceKind::Cluster;

    #[test]
    fn the_order_of_the_plans_does_not_matter() {
        for (created, existing, is_refused) in [
            ("a", Existing::InState, true),
            ("a", Existing::Foreign, true),
            ("a", Existing::Adoptable, true),
            ("b", Existing::Foreign, true),
            ("b", Existing::InState, false),
            ("b", Existing::Adoptable, false),
        ] {
            let run = Destructions::default();
            run.add_removal(KIND, "a").unwrap();
            assert_eq!(run.add_create(KIND, created, existing).is_err(), is_refused);

            let run = Destructions::default();
            run.add_create(KIND, created, existing).unwrap();
            assert_eq!(run.add_removal(KIND, "a").is_err(), is_refused);
        }
    }

    #[test]
    fn a_deposed_object_does_not_stop_the_apply() {
        let run = Destructions::default();
        run.add_create(KIND, "a", Existing::Adoptable).unwrap();
        run.begin_apply();
        assert_eq!(run.add_removal(KIND, "a"), Ok(()));
        assert_eq!(run.add_create(KIND, "b", Existing::Foreign), Ok(()));
    }

    #[test]
    fn a_replacement_can_keep_its_id_but_not_take_that_of_another_resource() {
        for (new_id, is_refused) in [("a", false), ("b", true)] {
            let run = Destructions::default();
            run.add_replacement(KIND, "a", Some(new_id.to_owned()))
                .unwrap();
            assert_eq!(
                run.add_create(KIND, new_id, Existing::InState).is_err(),
                is_refused
            );
        }
    }
}
