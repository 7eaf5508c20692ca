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
pub(crate) struct Evaluation {
    /// The path and message of each violation.
    pub(crate) violations: Vec<(Vec<PathSegment>, String)>,
    /// Rules that could not be evaluated.
    pub(crate) unsupported: BTreeSet<String>,
}

impl Evaluation {
    /// Returns the result when no rule was evaluated.
    fn none(schema: &Schema) -> Self {
        let mut evaluation = Evaluation::default();
        schema.visit_rules(&mut |rule| _ = evaluation.unsupported.insert(rule.expression.trim().to_owned()));
        evaluation
    }
}

/// Each thread reserves `STACK_SIZE`.
const MAX_THREADS: usize = 4;

/// Evaluates the rules for each object. Objects must include their defaults.
pub(crate) fn evaluate_rules(objects: &[(&Schema, &Json)]) -> Vec<Evaluation> {
    // A thread evaluates all objects with the same schema, so that it compiles each rule once.
    let mut groups: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
    for (position, (schema, _)) in objects.iter().enumerate() {
        if schema.has_rules {
            groups.entry(std::ptr::from_ref(*schema).addr()).or_default().push(position);
        }
    }
    let groups: Vec<Vec<usize>> = groups.into_values().collect();
    let threads = std::thread::available_parallelism().map_or(2, usize::from).min(groups.len()).min(MAX_THREADS);
    let (next, budget) = (AtomicUsize::new(0), AtomicU64::new(cost::TOTAL_LIMIT));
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
                        finished.push((position, evaluator.evaluate(schema, object)));
                    }
                }
            }
            finished
        };
        let start = |_| std::thread::Builder::new().stack_size(STACK_SIZE).spawn_scoped(scope, work);
        let running: Vec<_> = (0..threads).map(start).collect();
        for thread in running {
            for (position, evaluation) in thread.ok().and_then(|thread| thread.join().ok()).unwrap_or_default() {
                if let Some(slot) = evaluations.get_mut(position) {
                    *slot = Some(evaluation);
                }
            }
        }
    });
    // Objects without an evaluation have no rules, or their thread failed.
    let evaluations = evaluations.into_iter().zip(objects);
    evaluations.map(|(evaluation, (schema, _))| evaluation.unwrap_or_else(|| Evaluation::none(schema))).collect()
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
        Evaluator { engine, budget, by_rule: HashMap::new(), by_expression: HashMap::new(), evaluation: Evaluation::default() }
    }

    fn evaluate(&mut self, schema: &'s Schema, object: &Json) -> Evaluation {
        self.visit(schema, object, &mut Vec::new());
        std::mem::take(&mut self.evaluation)
    }

    fn visit(&mut self, schema: &'s Schema, value: &Json, path: &mut Vec<PathSegment>) {
        if value.is_null() || !schema.has_rules || !schema.is_accessible() {
            return;
        }
        if !schema.rules.is_empty() {
            self.evaluate_node(schema, value, path);
        }
        match value {
            Json::Object(map) => {
                for (name, value) in map {
                    if let Some(schema) = schema.field(name) {
                        path.push(PathSegment::Key(name.clone()));
                        self.visit(schema, value, path);
                        path.pop();
                    }
                }
            }
            Json::Array(items) => {
                let Some(schema) = schema.items.as_deref() else { return };
                for (index, item) in items.iter().enumerate() {
                    path.push(PathSegment::Index(index));
                    self.visit(schema, item, path);
                    path.pop();
                }
            }
            _ => {}
        }
    }

    fn evaluate_node(&mut self, schema: &'s Schema, value: &Json, path: &[PathSegment]) {
        let mut context = self.engine.context();
        let converted = to_cel(self.engine, schema, value, path.is_empty() || schema.embedded);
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
            let is_transition = program.as_ref().is_some_and(|program| program.references().has_variable("oldSelf"));
            let outcome = match program {
                // Transition rules do not apply when an object is created.
                Some(_) if is_transition && !rule.optional_old_self => Outcome::Valid,
                Some(program) if has_self && self.is_within_budget(&program, size) => evaluate(&program, &context),
                _ => Outcome::Unsupported,
            };
            let message = match outcome {
                Outcome::Valid => continue,
                Outcome::Unsupported => {
                    self.evaluation.unsupported.insert(rule.expression.trim().to_owned());
                    continue;
                }
                Outcome::Invalid => self.message(rule, &context, size),
                Outcome::Error(reason) => format!("{reason} evaluating rule: {}", rule.message()),
            };
            let segment = |part: &String| part.parse().map_or_else(|_| PathSegment::Key(part.clone()), PathSegment::Index);
            let path = path.iter().cloned().chain(rule.field.iter().map(segment)).collect();
            self.evaluation.violations.push((path, message));
        }
    }

    /// Subtracts the estimated cost of a rule from the budget. Returns `false` if the rule is too expensive.
    fn is_within_budget(&self, program: &Program, size: Size) -> bool {
        let cost = cost::estimate(program.expression(), size);
        let subtract = |budget: u64| budget.checked_sub(cost);
        cost <= cost::RULE_LIMIT && self.budget.fetch_update(Ordering::Relaxed, Ordering::Relaxed, subtract).is_ok()
    }

    /// Returns the result of `messageExpression`, or else the static message.
    fn message(&self, rule: &Rule, context: &Context<'_, '_>, size: Size) -> String {
        let program = rule.message_expression.as_deref().and_then(|expression| self.engine.compile(expression));
        let program = program.filter(|program| self.is_within_budget(program, size));
        match program.and_then(|program| program.execute(context).ok()) {
            Some(Value::String(message)) if !message.trim().is_empty() && !message.contains('\n') => message.trim().to_owned(),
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
        let program = self.by_expression.entry(&rule.expression).or_insert_with(compile).clone();
        let program = program.filter(|program| !may_compare_sets(program, schema));
        self.by_rule.insert(key, program.clone());
        program
    }
}

/// Returns whether a rule may compare lists of the types `set` or `map`, or values that contain them. Their order does not matter
/// to an API server, but it does to the `cel` crate.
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
            let has_literal = call.args.iter().any(|side| matches!(side.expr, Expr::Literal(_)));
            result |= !has_literal && call.args.iter().any(|side| may_be_set(&side.expr));
        }
    });
    result
}

/// Returns whether a value may contain lists of the types `set` or `map`. Adds the names of the fields that do to `names`.
fn contains_set<'s>(schema: &'s Schema, names: &mut BTreeSet<&'s str>) -> bool {
    let mut result = schema.list_type != ListType::Atomic;
    for (name, property) in &schema.properties {
        if contains_set(property, names) {
            names.insert(name);
            result = true;
        }
    }
    for child in [&schema.items, &schema.additional_properties].into_iter().flatten() {
        result |= contains_set(child, names);
    }
    result
}
