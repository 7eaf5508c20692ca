//! Whatever an apply sets, a refresh reads: a plan shows each mutation and the apply repairs it,
//! unless it is an exception. No mutation costs a machine.
//!
//! A round changes all objects at once, with one mutation each. Only a mutation whose object the
//! plan does not name gets a plan of its own. `DRIFT_MUTATIONS` selects mutations by a regular
//! expression for the lines that the test prints.

use std::collections::BTreeMap;
use std::fmt::Display;

use acceptance_macros::acceptance;
use regex::Regex;
use terraform_driver::{Kind, Workspace};

use super::deployment::{complete, create, planned_drift};
use super::exceptions::{Exceptions, Treatment};
use super::mutations::{Mutation, Operation, mutations};
use super::objects::{self, Object, Objects};
use crate::harness::world::World;

/// Mutations by the key of their object.
type Round = BTreeMap<String, Mutation>;

struct Trial {
    world: World,
    workspace: Workspace,
    exceptions: Exceptions,
    selection: Regex,
    original: Objects,
    current: Objects,

    counts: BTreeMap<&'static str, usize>,
    faults: usize,
}

impl Trial {
    async fn start(kind: Kind) -> Self {
        let world = World::start().await;
        let workspace = create(&world, kind, &complete(&world)).await;
        let original = objects::read(&world).await;
        let plan = workspace.plan().await.unwrap();
        assert!(
            plan.code == Some(0),
            "{}{}",
            plan.report(),
            planned_drift(&workspace).await
        );
        Self {
            exceptions: Exceptions::of(world.cloud()),
            selection: Regex::new(&std::env::var("DRIFT_MUTATIONS").unwrap_or_default()).unwrap(),
            current: original.clone(),

            counts: BTreeMap::new(),
            faults: 0,
            original,
            world,
            workspace,
        }
    }

    fn record(&mut self, result: &'static str, what: &str) {
        println!("{result}: {what}");
        *self.counts.entry(result).or_default() += 1;
    }

    fn fail(&mut self, problem: impl Display) {
        println!("FAULT: {problem}");
        self.faults += 1;
    }

    fn selected(&self, object: &Object, treatment: Treatment) -> Vec<Mutation> {
        let mut all = mutations(object);
        all.retain(|it| {
            self.exceptions
                .treatment(&object.kind, it.operation, &it.path)
                == treatment
                && self.selection.is_match(&format!("{} {it}", object.key))
        });
        all
    }

    /// Each object starts at another mutation, so that the first round is a varied sample.
    fn rounds(&self, treatment: Treatment) -> Vec<Round> {
        let mut rounds: Vec<Round> = Vec::new();
        let mut objects: Vec<&Object> = self.original.values().collect();
        // Not by key, which can be random.
        objects.sort_by_cached_key(|it| {
            (
                &it.kind,
                it.fields["name"].to_string().len(),
                it.fields["Tags"]["Name"].to_string(),
                it.fields["Port"].as_u64(),
            )
        });
        for (position, object) in objects.into_iter().enumerate() {
            let mut all = self.selected(object, treatment);
            let start = position % all.len().max(1);
            all.rotate_left(start);
            rounds.resize_with(rounds.len().max(all.len()), Round::new);
            for (round, mutation) in rounds.iter_mut().zip(all) {
                round.insert(object.key.clone(), mutation);
            }
        }
        rounds
    }

    /// Makes the mutations, and returns those that the cloud has accepted.
    async fn mutate(&mut self, mut round: Round) -> Round {
        let changed: Vec<Object> = round
            .iter()
            .map(|(key, it)| it.of(&self.original[key]))
            .collect();
        for (key, refusal) in objects::write(&self.world, &self.original, &changed).await {
            let what = format!("{key} {}: {refusal}", round.remove(&key).unwrap());
            if refusal.contains("the test cannot") {
                self.fail(what);
            } else {
                self.record("refused by the cloud", &what);
            }
        }
        round
    }

    /// Undoes a mutation that no apply has followed.
    async fn revert(&self, changed: Object) {
        let original = [self.original[&changed.key].clone()];
        let current = Objects::from([(changed.key.clone(), changed)]);
        assert_eq!(
            objects::write(&self.world, &current, &original).await,
            BTreeMap::new()
        );
    }

    /// Returns whether the plan has changes or fails, with only this mutation.
    async fn is_seen_alone(&self, key: &str, mutation: &Mutation) -> bool {
        let changed = mutation.of(&self.original[key]);
        objects::write(&self.world, &self.original, std::slice::from_ref(&changed)).await;
        let plan = self.workspace.plan().await.unwrap();
        self.revert(changed).await;
        plan.code != Some(0)
    }

    /// Reads the objects after an apply, and returns the keys of those that it has not restored.
    async fn unrestored(&mut self) -> Vec<String> {
        self.current = objects::read(&self.world).await;
        let machines = |all: &Objects| {
            all.values()
                .filter(|it| it.is_machine())
                .map(|it| it.key.clone())
                .collect::<Vec<_>>()
        };
        assert_eq!(machines(&self.current), machines(&self.original));
        let is_restored = |old: &Object| {
            self.current.get(&old.key).is_some_and(|new| {
                self.exceptions
                    .is_restored(&old.kind, "", &old.fields, &new.fields)
            })
        };
        self.original
            .values()
            .filter(|old| !is_restored(old))
            .map(|old| old.key.clone())
            .collect()
    }

    async fn reset(&self, keys: &[String]) {
        let originals: Vec<Object> = keys.iter().map(|key| self.original[key].clone()).collect();
        objects::write(&self.world, &self.current, &originals).await;
    }

    async fn check_repaired(&mut self, round: Round) {
        let round = self.mutate(round).await;
        for (key, mutation) in &round {
            println!("trying: {key} {mutation}");
        }
        let mut outcome = self.workspace.plan().await.unwrap();
        let mut drift = String::new();
        if outcome.code == Some(2) {
            drift = planned_drift(&self.workspace).await;
            outcome = self.workspace.apply_plan().await.unwrap();
        }
        if outcome.code != Some(0) {
            self.fail(outcome.report());
        }
        let unrestored = self.unrestored().await;
        self.reset(&unrestored).await;
        for key in &unrestored {
            let mutation = round.get(key).map_or_default(Mutation::to_string);
            self.fail(format!("not repaired: {key} {mutation}"));
            if let Some(object) = self.current.get(key) {
                println!("  now: {}", object.fields);
            }
        }
        for (key, mutation) in round.iter().filter(|(key, _)| !unrestored.contains(key)) {
            let object = &self.original[key];
            let what = format!("{key} {mutation}");

            // Any update can repair what no plan has shown.
            let is_shown = round.len() == 1 || drift.contains(&object.label());
            if is_shown || self.is_seen_alone(key, mutation).await {
                self.record("repaired", &what);
            } else {
                self.fail(format!("not in the plan: {what}"));
            }
        }
    }

    async fn check_reported(&mut self) {
        for (key, mutation) in self.rounds(Treatment::Reported).into_iter().flatten() {
            if self.is_seen_alone(&key, &mutation).await {
                self.record("reported", &format!("{key} {mutation}"));
            } else {
                self.fail(format!("not reported: {key} {mutation}"));
            }
        }
    }

    /// Changes all ignored values at once. The plan must be empty, so that it harms nothing.
    async fn check_ignored(&mut self) {
        let mut changed = Objects::new();
        for (key, mutation) in self.rounds(Treatment::Ignored).into_iter().flatten() {
            if mutation.operation == Operation::Change {
                self.record("ignored", &format!("{key} {mutation}"));
                let object = mutation.of(changed.get(&key).unwrap_or(&self.original[&key]));
                changed.insert(key, object);
            }
        }
        let objects: Vec<Object> = changed.values().cloned().collect();
        objects::write(&self.world, &self.original, &objects).await;
        let plan = self.workspace.plan().await.unwrap();
        if plan.code != Some(0) {
            self.fail(format!(
                "not ignored: {}{}",
                plan.report(),
                planned_drift(&self.workspace).await
            ));
        }
        self.current = objects::read(&self.world).await;
        self.reset(&changed.into_keys().collect::<Vec<_>>()).await;
    }

    async fn check_deletions(&mut self) {
        // Machines come last, because other objects name them.
        let mut all: Vec<Object> = self.original.values().cloned().collect();
        all.sort_by_key(Object::is_machine);
        for Object { key, kind, .. } in all {
            let what = format!("{key} Delete");
            let Some(object) = self.current.get(&key) else {
                continue;
            };
            // The cluster would not survive the loss of its only control-plane node.
            if self.exceptions.treatment(&kind, Operation::Delete, "") != Treatment::Repaired
                || (object.is_machine() && object.fields.to_string().contains("control-plane"))
                || !self.selection.is_match(&what)
            {
                continue;
            }
            if !objects::delete(&self.world, object).await {
                self.record("refused by the cloud", &what);
                continue;
            }
            let apply = self.workspace.apply().await.unwrap();
            let plan = self.workspace.plan().await.unwrap();
            self.current = objects::read(&self.world).await;
            let count = |all: &Objects| all.values().filter(|it| it.kind == kind).count();
            if apply.planned().is_empty()
                || plan.code != Some(0)
                || count(&self.current) < count(&self.original)
            {
                self.fail(format!(
                    "not repaired: {what}: {}{}",
                    apply.report(),
                    plan.report()
                ));
            } else {
                self.record("repaired", &what);
            }
        }
    }

    async fn finish(self) {
        let generated: usize = self
            .original
            .values()
            .map(|it| mutations(it).len() + 1)
            .sum();
        println!(
            "{generated} mutations of {} objects: {:?}",
            self.original.len(),
            self.counts
        );
        assert_eq!(self.faults, 0, "see the lines with FAULT");
        assert!(self.counts.contains_key("repaired"));
        self.workspace.plan().await.unwrap().is_empty_plan();
        self.workspace.destroy().await.unwrap().succeeds();
    }
}

#[acceptance(every_cloud, exhaustive)]
async fn a_sample_of_mutations_is_repaired(kind: Kind) {
    let mut trial = Trial::start(kind).await;
    let round = trial.rounds(Treatment::Repaired).remove(0);
    trial.check_repaired(round).await;
    trial.finish().await;
}

#[acceptance(every_cloud, slow)]
async fn every_mutation_is_repaired_or_an_exception(kind: Kind) {
    let mut trial = Trial::start(kind).await;
    for round in trial.rounds(Treatment::Repaired) {
        trial.check_repaired(round).await;
    }
    trial.check_reported().await;
    trial.check_ignored().await;
    trial.check_deletions().await;
    trial.finish().await;
}
