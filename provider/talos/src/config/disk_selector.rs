//! Evaluates the CEL expressions that select disks (`celenv` of Talos).
//!
//! It knows the common operators and functions. Anything else is unknown, and an unknown result
//! counts as a match. So it can name too many disks, but never too few.

use std::iter::Peekable;
use std::vec::IntoIter;

use crate::client::Disk;

/// Limits the recursion.
const MAX_TOKENS: usize = 256;

/// The binary operators, from the weakest to the strongest.
const LEVELS: [&[&str]; 4] = [
    &["||"],
    &["&&"],
    &["==", "!=", "<=", ">=", "<", ">", "in"],
    &["*"],
];

const UNITS: [&str; 6] = ["k", "M", "G", "T", "P", "E"];

#[derive(Clone, PartialEq)]
enum Value {
    Unknown,
    Bool(bool),
    Number(u64),
    Text(String),
    List(Vec<Value>),
    Disk,
    Volume,
}

/// Returns `false` only if the expression is known to be false for a disk. `label` is that of a
/// partition, and empty for a whole disk.
pub(super) fn may_match(expression: &str, disk: &Disk, label: &str) -> bool {
    let result = tokens(expression).and_then(|tokens| {
        let tokens = tokens.into_iter().peekable();
        let mut parser = Parser {
            tokens,
            disk,
            label,
        };
        let value = parser.binary(0)?;
        parser.tokens.next().is_none().then_some(value)
    });
    result != Some(Value::Bool(false))
}

fn tokens(expression: &str) -> Option<Vec<&str>> {
    let is_word = |it: char| it.is_ascii_alphanumeric() || it == '_';
    let mut tokens = Vec::new();
    let mut rest = expression.trim_start();
    while let Some(first) = rest.chars().next() {
        let length = match first {
            '\'' | '"' => rest.get(1..)?.find(first)? + 2,
            _ if is_word(first) => rest.find(|it| !is_word(it)).unwrap_or(rest.len()),
            _ if matches!(rest.get(..2), Some("||" | "&&" | "==" | "!=" | "<=" | ">=")) => 2,
            _ => first.len_utf8(),
        };
        let (token, after) = rest.split_at_checked(length)?;
        tokens.push(token);
        rest = after.trim_start();
    }
    // An escape could hide the end of a string.
    (tokens.len() <= MAX_TOKENS && !expression.contains('\\')).then_some(tokens)
}

/// Its methods return `None` for syntax that it does not know.
struct Parser<'a> {
    tokens: Peekable<IntoIter<&'a str>>,
    disk: &'a Disk,
    label: &'a str,
}

impl Parser<'_> {
    fn takes(&mut self, token: &str) -> bool {
        self.tokens.next_if(|it| *it == token).is_some()
    }

    fn binary(&mut self, level: usize) -> Option<Value> {
        let Some(operators) = LEVELS.get(level) else {
            return self.unary();
        };
        let mut left = self.binary(level + 1)?;
        while let Some(operator) = self.tokens.next_if(|it| operators.contains(it)) {
            left = operate(operator, &left, &self.binary(level + 1)?);
        }
        Some(left)
    }

    fn unary(&mut self) -> Option<Value> {
        if self.takes("!") {
            return Some(match self.unary()? {
                Value::Bool(value) => Value::Bool(!value),
                _ => Value::Unknown,
            });
        }
        let mut value = self.primary()?;
        while self.takes(".") {
            let name = self.tokens.next()?;
            value = match value {
                _ if self.takes("(") => call(name, &[vec![value], self.list(")")?].concat()),
                Value::Disk => field(self.disk, name),
                Value::Volume if name == "partition_label" => Value::Text(self.label.to_owned()),
                _ => Value::Unknown,
            };
        }
        Some(value)
    }

    fn primary(&mut self) -> Option<Value> {
        Some(match self.tokens.next()? {
            "(" => self.binary(0).filter(|_| self.takes(")"))?,
            "[" => Value::List(self.list("]")?),
            "true" => Value::Bool(true),
            "false" => Value::Bool(false),
            "disk" => Value::Disk,
            "volume" => Value::Volume,
            "system_disk" => Value::Bool(self.disk.is_system_disk),
            text if text.starts_with(['\'', '"']) => {
                Value::Text(text.get(1..text.len() - 1)?.to_owned())
            }
            digits if digits.starts_with(|it: char| it.is_ascii_digit()) => {
                Value::Number(digits.trim_end_matches(['u', 'U']).parse().ok()?)
            }
            symbol if !symbol.starts_with(|it: char| it.is_ascii_alphabetic()) => return None,
            function if self.takes("(") => call(function, &self.list(")")?),
            name => unit(name).map_or(Value::Unknown, Value::Number),
        })
    }

    fn list(&mut self, end: &str) -> Option<Vec<Value>> {
        let mut values = Vec::new();
        while !self.takes(end) {
            if !values.is_empty() && !self.takes(",") {
                return None;
            }
            values.push(self.binary(0)?);
        }
        Some(values)
    }
}

fn unit(name: &str) -> Option<u64> {
    let (prefix, base) = match name.strip_suffix("iB") {
        Some(prefix) => (prefix, 1024_u64),
        None => (name.strip_suffix('B')?, 1000),
    };
    let mut powers = UNITS.into_iter().zip(1..);
    let (_, power) = powers.find(|(unit, _)| unit.eq_ignore_ascii_case(prefix))?;
    base.checked_pow(power)
}

fn field(disk: &Disk, name: &str) -> Value {
    let text = |value: &Option<String>| Value::Text(value.clone().unwrap_or_default());
    match name {
        "dev_path" => Value::Text(disk.path.clone()),
        "size" => Value::Number(disk.size),
        "model" => text(&disk.model),
        "serial" => text(&disk.serial),
        "wwid" => text(&disk.wwid),
        "transport" => text(&disk.transport),
        "bus_path" => text(&disk.bus_path),
        "rotational" => Value::Bool(disk.is_rotational),
        "readonly" | "cdrom" => Value::Bool(false),
        "symlinks" => Value::List(disk.symlinks.iter().cloned().map(Value::Text).collect()),
        _ => Value::Unknown,
    }
}

fn operate(operator: &str, left: &Value, right: &Value) -> Value {
    use Value::{Bool, List, Number, Text, Unknown};
    let ordering = match (operator, left, right) {
        ("||", Bool(true), _) | ("||", _, Bool(true)) => return Bool(true),
        ("&&", Bool(false), _) | ("&&", _, Bool(false)) => return Bool(false),
        ("||" | "&&", Bool(value), Bool(_)) => return Bool(*value),
        ("*", Number(left), Number(right)) => {
            return left.checked_mul(*right).map_or(Unknown, Number);
        }
        ("in", Text(_), List(items)) if !items.contains(&Unknown) => {
            return Bool(items.contains(left));
        }
        (_, Number(left), Number(right)) => left.cmp(right),
        (_, Text(left), Text(right)) => left.cmp(right),
        (_, Bool(left), Bool(right)) => left.cmp(right),
        _ => return Unknown,
    };
    match operator {
        "==" => Bool(ordering.is_eq()),
        "!=" => Bool(ordering.is_ne()),
        "<" => Bool(ordering.is_lt()),
        "<=" => Bool(ordering.is_le()),
        ">" => Bool(ordering.is_gt()),
        ">=" => Bool(ordering.is_ge()),
        _ => Unknown,
    }
}

fn call(function: &str, arguments: &[Value]) -> Value {
    let [Value::Text(first), Value::Text(second)] = arguments else {
        return Value::Unknown;
    };
    match function {
        "startsWith" => Value::Bool(first.starts_with(second)),
        "endsWith" => Value::Bool(first.ends_with(second)),
        "contains" => Value::Bool(first.contains(second)),
        "glob" => Value::Bool(glob(first, second)),
        _ => Value::Unknown,
    }
}

/// Only `*` is special.
fn glob(pattern: &str, text: &str) -> bool {
    let Some((prefix, rest)) = pattern.split_once('*') else {
        return pattern == text;
    };
    let (middle, suffix) = rest.rsplit_once('*').unwrap_or(("", rest));
    let inner = text.strip_circumfix(prefix, suffix);
    let mut parts = middle.split('*');
    let left = inner.and_then(|it| parts.try_fold(it, |it, part| Some(it.split_once(part)?.1)));
    left.is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn disk() -> Disk {
        Disk {
            path: "/dev/nvme0n1".to_owned(),
            size: 500_000_000_000,
            model: Some("Samsung SSD 980".to_owned()),
            serial: Some("S1".to_owned()),
            transport: Some("nvme".to_owned()),
            symlinks: vec!["/dev/disk/by-id/a".to_owned()],
            ..Disk::default()
        }
    }

    #[test]
    fn evaluates_common_selectors() {
        for expression in [
            "!system_disk",
            "disk.serial == 'S1'",
            r#"disk.transport == "nvme" && !disk.rotational"#,
            "disk.size >= 500u * GB && disk.size < 500u * GiB",
            "disk.wwid != '' || disk.dev_path in ['/dev/sda', '/dev/nvme0n1']",
            "'/dev/disk/by-id/a' in disk.symlinks",
            "glob('Sam*SSD*0', disk.model) && !glob('*SSD', disk.model)",
            "disk.model.startsWith('Sam') && disk.model.contains('SSD')",
            "true || false && false",
            "volume.partition_label.startsWith('r-')",
        ] {
            assert!(may_match(expression, &disk(), "r-a"), "{expression}");
            assert!(
                !may_match(&format!("!({expression})"), &disk(), "r-a"),
                "{expression}"
            );
        }
    }

    #[test]
    fn what_it_does_not_know_may_match() {
        for expression in [
            "disk.model.matches('^Intel')",
            "disk.symlinks.exists(link, link == 'b')",
            "disk.modalias == 'a'",
            "volume.name == 'xfs'",
            "disk.size > 1u + 600u * GB",
            "disk.size > 1.5",
            "system_disk ? false : true",
            r"disk.model == 'a\'b'",
            "disk.serial == r'S2'",
            "disk.serial == 'ä",
            &"(".repeat(100_000),
        ] {
            assert!(may_match(expression, &disk(), "r-a"), "{expression}");
            assert!(
                may_match(&format!("!({expression})"), &disk(), "r-a"),
                "{expression}"
            );
        }
        assert!(!may_match(
            "system_disk && disk.model.matches('a')",
            &disk(),
            ""
        ));
    }
}
