//! Estimates the cost of a rule before it is evaluated. The `cel` crate has no limit, so an
//! expensive rule could run for hours.

use std::collections::HashMap;

use cel::common::ast::{EntryExpr, Expr, IdedExpr, LiteralValue};
use serde_json::Value as Json;

/// The maximum number of steps for one rule and one value. The limit of an API server is much
/// lower.
pub(super) const RULE_LIMIT: u64 = 10_000_000;
/// The maximum number of steps for all rules of a run.
pub(super) const TOTAL_LIMIT: u64 = 1_000_000_000;

/// The size of the largest list or mapping, and the length of the longest text in a value.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Size {
    items: u64,
    text: u64,
}

/// The size of numbers, times and types, which may be converted to text.
const SCALAR: Size = Size { items: 0, text: 40 };

impl Size {
    pub(super) fn of(value: &Json) -> Self {
        match value {
            Json::String(text) => Size {
                items: 0,
                text: length(text.len()),
            },
            Json::Array(items) => items.iter().map(Size::of).fold(
                Size {
                    items: length(items.len()),
                    ..SCALAR
                },
                Size::max,
            ),
            Json::Object(map) => {
                let keys = map.keys().map(|key| Size {
                    items: 0,
                    text: length(key.len()),
                });
                let parts = map.values().map(Size::of).chain(keys);
                // `apiVersion`, `kind` and `metadata` are always accessible.
                parts.fold(
                    Size {
                        items: length(map.len()).saturating_add(3),
                        ..SCALAR
                    },
                    Size::max,
                )
            }
            _ => SCALAR,
        }
    }

    fn max(self, other: Self) -> Self {
        Size {
            items: self.items.max(other.items),
            text: self.text.max(other.text),
        }
    }

    fn sum(self, other: Self) -> Self {
        Size {
            items: self.items.saturating_add(other.items),
            text: self.text.saturating_add(other.text),
        }
    }

    fn steps(self) -> u64 {
        self.items.saturating_add(self.text) / 64
    }
}

fn length(length: usize) -> u64 {
    u64::try_from(length).unwrap_or(u64::MAX)
}

/// Returns an upper bound for the number of steps. `value` is the size of `self`.
pub(super) fn estimate(expression: &IdedExpr, value: Size) -> u64 {
    let mut names = HashMap::from([("self", value), ("oldSelf", value)]);
    estimate_part(expression, &mut names).0
}

type Names<'e> = HashMap<&'e str, Size>;

/// Returns the number of steps and the size of the result.
fn estimate_part<'e>(expression: &'e IdedExpr, names: &mut Names<'e>) -> (u64, Size) {
    let mut steps = 1_u64;
    let mut part = |part: &'e IdedExpr, names: &mut Names<'e>| {
        let (more, size) = estimate_part(part, names);
        steps = steps.saturating_add(more);
        size
    };
    let size = match &expression.expr {
        Expr::Ident(name) => names.get(name.as_str()).copied().unwrap_or(SCALAR),
        Expr::Literal(LiteralValue::String(text)) => Size {
            items: 0,
            text: length(text.inner().len()),
        },
        Expr::Literal(_) | Expr::Unspecified | Expr::Struct(_) => SCALAR,
        Expr::Select(select) => part(&select.operand, names),
        Expr::List(list) => {
            let items = Size {
                items: length(list.elements.len()),
                ..SCALAR
            };
            list.elements
                .iter()
                .fold(items, |size, item| size.max(part(item, names)))
        }
        Expr::Map(map) => {
            let mut size = Size {
                items: length(map.entries.len()),
                ..SCALAR
            };
            for entry in &map.entries {
                if let EntryExpr::MapEntry(entry) = &entry.expr {
                    size = size
                        .max(part(&entry.key, names))
                        .max(part(&entry.value, names));
                }
            }
            size
        }
        Expr::Call(call) => {
            let parts = call.target.as_deref().into_iter().chain(&call.args);
            let sizes: Vec<Size> = parts.map(|one| part(one, names)).collect();
            let (more, size) = estimate_call(&call.func_name, &sizes);
            steps = steps.saturating_add(more);
            size
        }
        Expr::Comprehension(one) => {
            let range = part(&one.iter_range, names);
            let start = part(&one.accu_init, names);
            let before = [&one.iter_var, &one.accu_var]
                .map(|name| (name.as_str(), names.get(name.as_str()).copied()));
            names.insert(&one.iter_var, range);
            // With an empty accumulator, this is the size that each iteration adds.
            names.insert(&one.accu_var, Size::default());
            let condition = estimate_part(&one.loop_cond, names).0;
            let (step, added) = estimate_part(&one.loop_step, names);
            let iterations = range.items;
            steps = steps.saturating_add(iterations.saturating_mul(condition.saturating_add(step)));
            let accumulated = Size {
                items: start
                    .items
                    .saturating_add(iterations.saturating_mul(added.items.max(1))),
                ..start.max(added)
            };
            names.insert(&one.accu_var, accumulated);
            let (result, size) = estimate_part(&one.result, names);
            steps = steps.saturating_add(result);
            for (name, size) in before {
                match size {
                    Some(size) => names.insert(name, size),
                    None => names.remove(name),
                };
            }
            size
        }
    };
    (steps, size)
}

/// Returns the number of steps and the size of the result of a function.
fn estimate_call(name: &str, sizes: &[Size]) -> (u64, Size) {
    let at = |position: usize| sizes.get(position).copied().unwrap_or_default();
    let all = sizes.iter().copied().fold(Size::default(), Size::sum);
    let times = |one: u64, other: u64| {
        one.saturating_add(1)
            .saturating_mul(other.saturating_add(1))
    };
    let size = match name {
        "replace" => Size {
            items: 0,
            text: times(at(0).text, at(2).text),
        },
        "join" => Size {
            items: 0,
            text: times(at(0).items, at(0).text.saturating_add(at(1).text)),
        },
        "split" => Size {
            items: at(0).text.saturating_add(1),
            text: at(0).text,
        },
        "_?_:_" => at(1).max(at(2)),
        "_[_]" | "_?._" | "_[?_]" => at(0),
        "_+_" | "substring" | "trim" | "lowerAscii" | "upperAscii" | "charAt" | "optional.of" => {
            all
        }
        _ => all.max(SCALAR),
    };
    let steps = match name {
        "contains" | "indexOf" | "lastIndexOf" | "split" | "replace" => {
            times(at(0).text, at(1).text) / 64
        }
        // Includes compiling the pattern.
        "matches" => times(at(0).text, at(1).text) / 16,
        "_&&_" | "_||_" | "!_" | "_?_:_" | "_[_]" => 0,
        _ => all.steps(),
    };
    (steps.saturating_add(size.steps()), size)
}
