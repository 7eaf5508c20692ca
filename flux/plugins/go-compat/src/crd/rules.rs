//! Evaluates the CEL rules of CustomResourceDefinitions.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::rc::Rc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use cel::common::ast::Expr;
use cel::{Context, Program, Value};
use serde_json::Value as Json;

use super::cel_value::to_cel;
use super::cost::{self, Size};
use super::engine::{Engine, Outcome, STACK_SIZE, evaluate, visit};
use super::schema::{ListType, Rule, Schema};
use crate::field_path::PathSegment;

/// The result of evaluating an object's rules.
#[derive(Debug, Default)]
pub struct Evaluation {
    /// The path and message of each violation.
    pub violations: Vec<(Vec<PathSegment>, String)>,
    /// Rules that could not be evaluated.
    pub unsupported: BTreeSet<String>,
}

impl Evaluation {
    /// Returns the result when no rule was evaluated.
    fn none(schema: &Schema) -> Self {
        let mut evaluation = Evaluation::default();
        schema.visit_rules(&mut |rule| {
            _ = evaluation
                .unsupported
                .insert(rule.expression.trim().to_owned());
        });
        evaluation
    }
}

/// Each thread reserves `STACK_SIZE`.
const MAX_THREADS: usize = 4;

/// Evaluates the rules for each object. Objects must include their defaults.
pub fn evaluate_rules(objects: &[(&Schema, &Json)]) -> Vec<Evaluation> {
    evaluate_all(objects, None)
}

/// Evaluates only the transition rules, which compare an object with its old version. Both must
/// include their defaults. The messages contain no values.
pub fn evaluate_update(schema: &Schema, old: &Json, new: &Json) -> Evaluation {
    let mut has_transitions = false;
    schema.visit_rules(&mut |rule| has_transitions |= rule.expression.contains("oldSelf"));
    if has_transitions {
        evaluate_all(&[(schema, new)], Some(old))
            .pop()
            .unwrap_or_default()
    } else {
        Evaluation::default()
    }
}

fn evaluate_all(objects: &[(&Schema, &Json)], old: Option<&Json>) -> Vec<Evaluation> {
    // A thread evaluates all objects with the same schema, so that it compiles each rule once.
    let mut groups: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
    for (position, (schema, _)) in objects.iter().enumerate() {
        if schema.has_rules {
            groups
                .entry(std::ptr::from_ref(*schema).addr())
                .or_default()
                .push(position);
        }
    }
    let groups: Vec<Vec<usize>> = groups.into_values().collect();
    let threads = std::thread::available_parallelism()
        .map_or(2, usize::from)
        .min(groups.len())
        .min(MAX_THREADS);
    let next = AtomicUsize::new(0);
    let budget = AtomicU64::new(cost::TOTAL_LIMIT);
    let mut evaluations: Vec<Option<Evaluation>> = objects.iter().map(|_| None).collect();
    std::thread::scope(|scope| {
        let work = || {
            let engine = Engine::new();
            let mut finished = Vec::new();
            while let Some(group) = groups.get(next.fetch_add(1, Ordering::Relaxed)) {
                let Some(engine) = &engine else { continue };
                let mut evaluator = Evaluator::new(engine, &budget);
                for &position in group {
                    if let Some((schema, object)) = objects.get(position) {
                        finished.push((position, evaluator.evaluate(schema, object, old)));
                    }
                }
            }
            finished
        };
        let start = |_| {
            std::thread::Builder::new()
                .stack_size(STACK_SIZE)
                .spawn_scoped(scope, work)
        };
        let running: Vec<_> = (0..threads).map(start).collect();
        for thread in running {
            for (position, evaluation) in thread
                .ok()
                .and_then(|thread| thread.join().ok())
                .unwrap_or_default()
            {
                if let Some(slot) = evaluations.get_mut(position) {
                    *slot = Some(evaluation);
                }
            }
        }
    });
    // Objects without an evaluation have no rules, or their thread failed.
    let evaluations = evaluations.into_iter().zip(objects);
    evaluations
        .map(|(evaluation, (schema, _))| evaluation.unwrap_or_else(|| Evaluation::none(schema)))
        .collect()
}

struct Evaluator<'s> {
    engine: &'s Engine,
    /// The remaining steps for all rules of this run.
    budget: &'s AtomicU64,
    /// Compiled rules by the address of the `Rule`, and by expression. `None` if unsupported.
    by_rule: HashMap<usize, Option<Rc<Program>>>,
    by_expression: HashMap<&'s str, Option<Rc<Program>>>,
    evaluation: Evaluation,
}

impl<'s> Evaluator<'s> {
    fn new(engine: &'s Engine, budget: &'s AtomicU64) -> Self {
        Evaluator {
            engine,
            budget,
            by_rule: HashMap::new(),
            by_expression: HashMap::new(),
            evaluation: Evaluation::default(),
        }
    }

    fn evaluate(&mut self, schema: &'s Schema, object: &Json, old: Option<&Json>) -> Evaluation {
        self.visit(schema, object, old, &mut Vec::new());
        std::mem::take(&mut self.evaluation)
    }

    /// `old` is the value before an update, which is null if there was none.
    fn visit(
        &mut self,
        schema: &'s Schema,
        value: &Json,
        old: Option<&Json>,
        path: &mut Vec<PathSegment>,
    ) {
        if value.is_null()
            || old.is_some_and(Json::is_null)
            || !schema.has_rules
            || !schema.is_accessible()
        {
            return;
        }
        match old {
            _ if schema.rules.is_empty() => {}
            Some(old) => self.evaluate_transitions(schema, value, old, path),
            None => self.evaluate_node(schema, value, path),
        }
        match value {
            Json::Object(map) => {
                for (name, value) in map {
                    if let Some(schema) = schema.field(name) {
                        path.push(PathSegment::Key(name.clone()));
                        self.visit(schema, value, old.map(|old| &old[name]), path);
                        path.pop();
                    }
                }
            }
            Json::Array(items) => {
                let Some(item_schema) = schema.items.as_deref() else {
                    return;
                };
                for (index, item) in items.iter().enumerate() {
                    path.push(PathSegment::Index(index));
                    self.visit(
                        item_schema,
                        item,
                        old.map(|old| old_item(schema, old, item)),
                        path,
                    );
                    path.pop();
                }
            }
            _ => {}
        }
    }

    fn evaluate_node(&mut self, schema: &'s Schema, value: &Json, path: &[PathSegment]) {
        let mut context = self.engine.context();
        let converted = to_cel(
            self.engine,
            schema,
            value,
            path.is_empty() || schema.embedded,
        );
        let has_self = converted.is_ok();
        if let Ok(value) = converted {
            context.add_variable_from_value("self", value);
        }
        if let Some(none) = self.engine.none() {
            context.add_variable_from_value("oldSelf", none);
        }
        let size = Size::of(value);
        for rule in &schema.rules {
            let program = self.program(schema, rule);
            let is_transition = program
                .as_ref()
                .is_some_and(|program| program.references().has_variable("oldSelf"));
            let outcome = match program {
                // Transition rules do not apply when an object is created.
                Some(_) if is_transition && !rule.optional_old_self => Outcome::Valid,
                Some(program) if has_self && self.is_within_budget(&program, size) => {
                    evaluate(&program, &context)
                }
                _ => Outcome::Unsupported,
            };
            let message = match outcome {
                Outcome::Valid => continue,
                Outcome::Unsupported => {
                    self.evaluation
                        .unsupported
                        .insert(rule.expression.trim().to_owned());
                    continue;
                }
                Outcome::Invalid => self.message(rule, &context, size),
                Outcome::Error(reason) => format!("{reason} evaluating rule: {}", rule.message()),
            };
            self.add_violation(rule, path, message);
        }
    }

    fn evaluate_transitions(
        &mut self,
        schema: &'s Schema,
        value: &Json,
        old: &Json,
        path: &[PathSegment],
    ) {
        for rule in schema
            .rules
            .iter()
            .filter(|rule| rule.expression.contains("oldSelf"))
        {
            let words: String = rule.expression.split_whitespace().collect();
            // The most common rule needs no engine, which cannot compare sets.
            let is_valid = if matches!(words.as_str(), "self==oldSelf" | "oldSelf==self") {
                Some(is_equal(schema, value, old))
            } else {
                self.evaluate_transition(
                    schema,
                    rule,
                    [value, old],
                    path.is_empty() || schema.embedded,
                )
            };
            match is_valid {
                Some(true) => {}
                Some(false) => self.add_violation(rule, path, rule.message()),
                None => {
                    _ = self
                        .evaluation
                        .unsupported
                        .insert(rule.expression.trim().to_owned());
                }
            }
        }
    }

    /// Returns whether an update is valid, if that is known.
    fn evaluate_transition(
        &mut self,
        schema: &'s Schema,
        rule: &'s Rule,
        [new, old]: [&Json; 2],
        is_root: bool,
    ) -> Option<bool> {
        let program = self
            .program(schema, rule)
            .filter(|program| self.is_within_budget(program, Size::of(new)))?;
        let mut context = self.engine.context();
        context.add_variable_from_value("self", to_cel(self.engine, schema, new, is_root).ok()?);
        let old = to_cel(self.engine, schema, old, is_root).ok()?;
        context.add_variable_from_value(
            "oldSelf",
            if rule.optional_old_self {
                self.engine.some(old)?
            } else {
                old
            },
        );
        match evaluate(&program, &context) {
            Outcome::Valid => Some(true),
            Outcome::Invalid => Some(false),
            // The rule may need a field that a controller sets.
            Outcome::Unsupported | Outcome::Error(_) => None,
        }
    }

    fn add_violation(&mut self, rule: &Rule, path: &[PathSegment], message: String) {
        let segment = |part: &String| {
            part.parse()
                .map_or_else(|_| PathSegment::Key(part.clone()), PathSegment::Index)
        };
        let path = path
            .iter()
            .cloned()
            .chain(rule.field.iter().map(segment))
            .collect();
        self.evaluation.violations.push((path, message));
    }

    /// Subtracts the estimated cost of a rule from the budget. Returns `false` if the rule is too
    /// expensive.
    fn is_within_budget(&self, program: &Program, size: Size) -> bool {
        let cost = cost::estimate(program.expression(), size);
        let subtract = |budget: u64| budget.checked_sub(cost);
        cost <= cost::RULE_LIMIT
            && self
                .budget
                .try_update(Ordering::Relaxed, Ordering::Relaxed, subtract)
                .is_ok()
    }

    /// Returns the result of `messageExpression`, or else the static message.
    fn message(&self, rule: &Rule, context: &Context<'_, '_>, size: Size) -> String {
        let program = rule
            .message_expression
            .as_deref()
            .and_then(|expression| self.engine.compile(expression));
        let program = program.filter(|program| self.is_within_budget(program, size));
        match program.and_then(|program| program.execute(context).ok()) {
            Some(Value::String(message))
                if !message.trim().is_empty() && !message.contains('\n') =>
            {
                message.trim().to_owned()
            }
            _ => rule.message(),
        }
    }

    fn program(&mut self, schema: &'s Schema, rule: &'s Rule) -> Option<Rc<Program>> {
        let key = std::ptr::from_ref(rule).addr();
        if let Some(program) = self.by_rule.get(&key) {
            return program.clone();
        }
        let engine = self.engine;
        let compile = || engine.compile(&rule.expression).map(Rc::new);
        let program = self
            .by_expression
            .entry(&rule.expression)
            .or_insert_with(compile)
            .clone();
        let program = program.filter(|program| !may_compare_sets(program, schema));
        self.by_rule.insert(key, program.clone());
        program
    }
}

/// Returns the old version of an item, or null. Only the items of a list of the type `map` have
/// one.
fn old_item<'j>(list: &Schema, old: &'j Json, item: &Json) -> &'j Json {
    let ListType::Map(keys) = &list.list_type else {
        return &Json::Null;
    };
    old.as_array()
        .into_iter()
        .flatten()
        .find(|old| keys.iter().all(|key| old[key] == item[key]))
        .unwrap_or(&Json::Null)
}

/// Compares values like an API server, to which the order of a list of the types `set` or `map`
/// does not matter.
fn is_equal(schema: &Schema, one: &Json, other: &Json) -> bool {
    let is_same = |schema: Option<&Schema>, one, other| {
        schema.map_or(one == other, |schema| is_equal(schema, one, other))
    };
    match (one, other) {
        (Json::Object(map), Json::Object(other_map)) if map.len() == other_map.len() => map
            .iter()
            .all(|(key, value)| is_same(schema.field(key), value, &other[key])),
        (Json::Array(items), Json::Array(others)) if items.len() == others.len() => {
            match schema.list_type {
                ListType::Atomic => items
                    .iter()
                    .zip(others)
                    .all(|(one, other)| is_same(schema.items.as_deref(), one, other)),
                _ => items.iter().all(|one| {
                    others
                        .iter()
                        .any(|other| is_same(schema.items.as_deref(), one, other))
                }),
            }
        }
        _ => one == other,
    }
}

/// Returns whether a rule may compare lists of the types `set` or `map`, or values that contain
/// them. Their order does not matter to an API server, but it does to the `cel` crate.
fn may_compare_sets(program: &Program, schema: &Schema) -> bool {
    let mut names = BTreeSet::new();
    if !contains_set(schema, &mut names) {
        return false;
    }
    let may_be_set = |side: &Expr| match side {
        Expr::Select(select) => !select.test && names.contains(select.field.as_str()),
        Expr::Ident(_) => true,
        _ => false,
    };
    let mut result = false;
    visit(program.expression(), &mut |part| {
        if let Expr::Call(call) = part
            && matches!(call.func_name.as_str(), "_==_" | "_!=_")
        {
            let has_literal = call
                .args
                .iter()
                .any(|side| matches!(side.expr, Expr::Literal(_)));
            result |= !has_literal && call.args.iter().any(|side| may_be_set(&side.expr));
        }
    });
    result
}

/// Returns whether a value may contain lists of the types `set` or `map`. Adds the names of the
/// fields that do to `names`.
fn contains_set<'s>(schema: &'s Schema, names: &mut BTreeSet<&'s str>) -> bool {
    let mut result = schema.list_type != ListType::Atomic;
    for (name, property) in &schema.properties {
        if contains_set(property, names) {
            names.insert(name);
            result = true;
        }
    }
    for child in [&schema.items, &schema.additional_properties]
        .into_iter()
        .flatten()
    {
        result |= contains_set(child, names);
    }
    result
}
