//! JSON patches (RFC 6902).

use crate::config::Documents;
use crate::schema::{self, FieldType, Problem, Schema};
use crate::value::ConfigValue;
use crate::version::TalosVersion;
use crate::yaml::{self, Node, Value};

use super::{ApplyError, PatchError, error};

/// The type of the main document, the only one that JSON patches can change.
const MAIN_DOCUMENT: &str = "@v1alpha1.Config";
/// How much one patch can copy, as YAML. Each copy of a value into itself doubles its size, so a
/// few dozen operations would fill the memory.
const MAX_COPIED_BYTES: usize = 1 << 20;

#[derive(Clone, PartialEq, Eq)]
pub(super) struct Operation {
    op: Op,
    path: Pointer,
}

#[derive(Clone, PartialEq, Eq)]
enum Op {
    Add(ConfigValue),
    Remove,
    Replace(ConfigValue),
    Move(Pointer),
    Copy(Pointer),
    Test(ConfigValue),
}

/// A JSON pointer.
#[derive(Clone, PartialEq, Eq)]
struct Pointer {
    text: String,
    /// The unescaped parts.
    parts: Vec<String>,
}

impl Operation {
    /// Returns whether the operation sets the value at a path of keys, or a part of it.
    pub(super) fn sets(&self, path: &[&str]) -> bool {
        let own: Vec<&str> = self.path.parts.iter().map(String::as_str).collect();
        match &self.op {
            Op::Add(value) | Op::Replace(value) => {
                own.starts_with(path)
                    || path
                        .strip_prefix(own.as_slice())
                        .is_some_and(|rest| value.at(rest).is_some())
            }
            Op::Move(_) | Op::Copy(_) => own.starts_with(path),
            Op::Remove | Op::Test(_) => false,
        }
    }
}

impl Op {
    fn name(&self) -> &'static str {
        match self {
            Self::Add(_) => "add",
            Self::Remove => "remove",
            Self::Replace(_) => "replace",
            Self::Move(_) => "move",
            Self::Copy(_) => "copy",
            Self::Test(_) => "test",
        }
    }
}

pub(super) fn read(
    node: &Node,
    version: &TalosVersion,
    problems: &mut Vec<Problem>,
) -> Result<Vec<Operation>, PatchError> {
    let Value::List(items) = &node.value else {
        return Ok(Vec::new());
    };
    items
        .iter()
        .map(|item| operation(item, version, problems))
        .collect()
}

fn operation(
    item: &Node,
    version: &TalosVersion,
    problems: &mut Vec<Problem>,
) -> Result<Operation, PatchError> {
    let Value::Map(entries) = &item.value else {
        return Err(error(
            item.line,
            "expected an operation: a mapping with `op` and `path`",
        ));
    };
    for entry in entries {
        if !matches!(entry.key.as_str(), "op" | "path" | "from" | "value") {
            let message = format!(
                "unknown field `{}`. Available fields: `op`, `path`, `from`, `value`",
                entry.key
            );
            return Err(error(entry.line, message));
        }
    }
    let required = |key: &str| {
        item.get(key)
            .ok_or_else(|| error(item.line, format!("the operation has no `{key}`")))
    };
    let pointer = |key: &str| -> Result<Pointer, PatchError> {
        let node = required(key)?;
        node.scalar().and_then(Pointer::parse).ok_or_else(|| {
            error(
                node.line,
                format!("`{key}` is not a JSON pointer such as `/machine/certSANs`"),
            )
        })
    };
    let path = pointer("path")?;
    let op = required("op")?;
    let value = || required("value").map(schema::decode_any);
    let op = match op.scalar().unwrap_or_default() {
        "add" => Op::Add(value()?),
        "remove" => Op::Remove,
        "replace" => Op::Replace(value()?),
        "move" => Op::Move(pointer("from")?),
        "copy" => Op::Copy(pointer("from")?),
        "test" => Op::Test(value()?),
        _ => {
            let message = "`op` is not one of `add`, `remove`, `replace`, `move`, `copy`, `test`";
            return Err(error(op.line, message));
        }
    };
    if matches!(op, Op::Add(_) | Op::Replace(_) | Op::Move(_) | Op::Copy(_)) {
        check(
            item,
            &path,
            matches!(op, Op::Add(_) | Op::Replace(_)),
            version,
            problems,
        );
    }
    Ok(Operation { op, path })
}

/// Checks the path and the value against the schema.
fn check(
    item: &Node,
    path: &Pointer,
    with_value: bool,
    version: &TalosVersion,
    problems: &mut Vec<Problem>,
) {
    let schema = Schema::new(version.minor());
    let mut expression = MAIN_DOCUMENT;
    let mut location = String::new();
    let line = item.get("path").map_or(item.line, |node| node.line);
    for part in &path.parts {
        let separator = if location.is_empty() { "" } else { "." };
        match FieldType::base(expression) {
            FieldType::Struct(name) => {
                location = format!("{location}{separator}{part}");
                let Some(field) = schema.field(name, part) else {
                    let message = schema::unknown_field(version, name, part);
                    problems.push(Problem {
                        line,
                        path: location,
                        message,
                    });
                    return;
                };
                expression = field;
            }
            FieldType::Map(inner) => {
                location = format!("{location}{separator}{part}");
                expression = inner;
            }
            FieldType::List(inner) => {
                if part != "-" && part.parse::<usize>().is_err() {
                    let message = format!(
                        "`{part}` is not a list index. Use a number, or `-` for the end of the \
                         list."
                    );
                    problems.push(Problem {
                        line,
                        path: location,
                        message,
                    });
                    return;
                }
                location = format!("{location}[{part}]");
                expression = inner;
            }
            FieldType::Any | FieldType::Format("arg") => return,
            _ => {
                let message = format!(
                    "this value is not a mapping, so it cannot have a field `{part}`. Correct \
                     the path."
                );
                problems.push(Problem {
                    line,
                    path: location,
                    message,
                });
                return;
            }
        }
    }
    if let (true, Some(value)) = (with_value, item.get("value")) {
        schema::check_value(value, expression, &location, version, problems);
    }
}

impl Pointer {
    fn parse(text: &str) -> Option<Self> {
        let rest = text.strip_prefix('/')?;
        Some(Self {
            text: text.to_owned(),
            parts: rest
                .split('/')
                .map(|part| part.replace("~1", "/").replace("~0", "~"))
                .collect(),
        })
    }

    /// Returns the last part and those before it.
    fn split(&self) -> (&str, &[String]) {
        match self.parts.split_last() {
            Some((last, parents)) => (last, parents),
            None => ("", &[]),
        }
    }
}

pub(super) fn apply(
    operations: &[Operation],
    documents: &mut Documents,
    version: &TalosVersion,
) -> Result<(), ApplyError> {
    let count = documents.len();
    let [document] = documents.all_mut().as_mut_slice() else {
        return Err(ApplyError::SeveralDocuments(count));
    };
    let mut copied_bytes = 0;
    for (index, operation) in operations.iter().enumerate() {
        operation
            .apply(document, &mut copied_bytes)
            .map_err(|reason| ApplyError::Operation {
                index,
                op: operation.op.name(),
                path: operation.path.text.clone(),
                reason: reason.to_owned(),
            })?;
    }
    match schema::decode_again(document, version) {
        Ok(decoded) => {
            *document = decoded;
            Ok(())
        }
        Err(Problem { path, message, .. }) => Err(ApplyError::InvalidResult { path, message }),
    }
}

const MISSING: &str = "the path does not exist";

impl Operation {
    fn apply(
        &self,
        document: &mut ConfigValue,
        copied_bytes: &mut usize,
    ) -> Result<(), &'static str> {
        match &self.op {
            Op::Add(value) => add(document, &self.path, value.clone()),
            Op::Remove => remove(document, &self.path).map(|_| ()),
            Op::Replace(value) => replace(document, &self.path, value.clone()),
            Op::Move(from) => {
                let value = remove(document, from)?;
                add(document, &self.path, value)
            }
            Op::Copy(from) => {
                let value = find_mut(document, &from.parts)
                    .ok_or("the path in `from` does not exist")?
                    .clone();
                *copied_bytes += yaml::estimated_bytes(&value, 0);
                if *copied_bytes > MAX_COPIED_BYTES {
                    return Err("the patch copies more than 1 MiB. Copy smaller values.");
                }
                add(document, &self.path, value)
            }
            Op::Test(value) => match find_mut(document, &self.path.parts) {
                Some(existing) if existing.is_equivalent(value) => Ok(()),
                None if *value == ConfigValue::Null => Ok(()),
                _ => Err("the value at this path differs from the operation's `value`"),
            },
        }
    }
}

fn find_mut<'d>(document: &'d mut ConfigValue, parts: &[String]) -> Option<&'d mut ConfigValue> {
    parts.iter().try_fold(document, |value, part| match value {
        ConfigValue::Map(map) => map.get_mut(part),
        ConfigValue::List(list) => list.get_mut(part.parse::<usize>().ok()?),
        _ => None,
    })
}

/// Operations can nest values without end. The config could then not be read again, or would
/// overflow the stack.
fn check_depth(path: &Pointer, value: &ConfigValue) -> Result<(), &'static str> {
    if path.parts.len() + depth(value) > yaml::LIMITS.depth {
        return Err("the config would be nested too deeply. Use a shorter path.");
    }
    Ok(())
}

/// Returns the number of lists and mappings around the innermost part of a value.
fn depth(value: &ConfigValue) -> usize {
    let deepest = match value {
        ConfigValue::List(list) => list.iter().map(depth).max(),
        ConfigValue::Map(map) => map.iter().map(|(_, value)| depth(value)).max(),
        _ => None,
    };
    deepest.map_or(0, |depth| depth + 1)
}

fn add(document: &mut ConfigValue, path: &Pointer, value: ConfigValue) -> Result<(), &'static str> {
    check_depth(path, &value)?;
    let (key, parents) = path.split();
    match find_mut(document, parents) {
        Some(ConfigValue::Map(map)) => map.insert(key, value),
        Some(ConfigValue::List(list)) if key == "-" => list.push(value),
        Some(ConfigValue::List(list)) => match key.parse::<usize>() {
            Ok(index) if index <= list.len() => list.insert(index, value),
            _ => return Err("the list index is out of range"),
        },
        _ => return Err("the parent of this path does not exist. Add it first."),
    }
    Ok(())
}

/// Unlike the RFC, Talos' library also accepts a key that does not exist.
fn replace(
    document: &mut ConfigValue,
    path: &Pointer,
    value: ConfigValue,
) -> Result<(), &'static str> {
    check_depth(path, &value)?;
    let (key, parents) = path.split();
    match find_mut(document, parents) {
        Some(ConfigValue::Map(map)) => map.insert(key, value),
        Some(ConfigValue::List(list)) => {
            let index = key.parse::<usize>().map_err(|_| MISSING)?;
            *list.get_mut(index).ok_or(MISSING)? = value;
        }
        _ => return Err(MISSING),
    }
    Ok(())
}

fn remove(document: &mut ConfigValue, path: &Pointer) -> Result<ConfigValue, &'static str> {
    let (key, parents) = path.split();
    match find_mut(document, parents) {
        Some(ConfigValue::Map(map)) => map.remove(key).ok_or(MISSING),
        Some(ConfigValue::List(list)) => match key.parse::<usize>() {
            Ok(index) if index < list.len() => Ok(list.remove(index)),
            _ => Err(MISSING),
        },
        _ => Err(MISSING),
    }
}
