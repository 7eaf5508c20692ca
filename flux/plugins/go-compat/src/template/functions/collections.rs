//! Functions on lists and maps. Those with the prefix `must` differ only in how they fail.

use std::rc::Rc;

use super::wrong_arguments;
use crate::template::value::{Value, unknown};
use crate::template::{Result, invalid, unsupported};

pub(super) fn call(name: &str, arguments: &[Value]) -> Option<Result<Value>> {
    use Value::{Bool, Int, List, Map, Text};
    let plain = without_must(name);
    Some(match (plain.as_str(), arguments) {
        ("list" | "tuple", items) => Ok(Value::list(items.iter().cloned())),
        ("dict", entries) => dict(entries),
        ("len", [List(items)]) => Ok(length(items.len())),
        ("len", [Map(map)]) => Ok(length(map.len())),
        ("len", [Text(text)]) => Ok(length(text.len())),
        ("index", [value, keys @ ..]) if *value != Value::Nil => keys
            .iter()
            .try_fold(value.clone(), |value, key| index(&value, key))
            .and_then(known),
        // Go accepts a missing map in some places only.
        ("get" | "hasKey" | "values" | "pick" | "omit", [Value::Nil, ..]) => {
            unsupported(format!("`{plain}` of `nil` is not supported"))
        }
        ("get", [Map(map), Text(key)]) => {
            known(map.get(key).cloned().unwrap_or_else(|| Value::text("")))
        }
        ("hasKey", [Map(map), Text(key)]) => Ok(Bool(map.contains_key(key))),
        ("dig", [keys @ .., default, map @ Map(_)])
            if !keys.is_empty() && keys.iter().all(is_text) =>
        {
            dig(map, keys, default)
        }
        ("keys", maps) if maps.iter().all(|map| matches!(map, Map(_))) => {
            Ok(Value::list(entries(maps).map(|(key, _)| Value::text(key))))
        }
        ("values", [Map(map)]) => Ok(Value::list(map.values().cloned())),
        ("pick", [map @ Map(_), keys @ ..]) if keys.iter().all(is_text) => Ok(Value::map(
            entries(std::slice::from_ref(map))
                .filter(|(key, _)| keys.contains(&Value::text(*key)))
                .map(owned),
        )),
        ("omit", [map @ Map(_), keys @ ..]) if keys.iter().all(is_text) => Ok(Value::map(
            entries(std::slice::from_ref(map))
                .filter(|(key, _)| !keys.contains(&Value::text(*key)))
                .map(owned),
        )),
        ("append" | "push", [List(items), item]) => {
            Ok(Value::list(items.iter().chain([item]).cloned()))
        }
        ("prepend", [List(items), item]) => {
            Ok(Value::list([item].into_iter().chain(items.iter()).cloned()))
        }
        ("concat", lists) if lists.iter().all(|list| matches!(list, List(_))) => Ok(Value::list(
            lists.iter().flat_map(|list| items(list).iter().cloned()),
        )),
        ("first", [List(items)]) => Ok(items.first().cloned().unwrap_or(Value::Nil)),
        ("last", [List(items)]) => Ok(items.last().cloned().unwrap_or(Value::Nil)),
        // Go has two kinds of empty lists, which JSON distinguishes.
        ("rest" | "initial", [List(items)]) if items.is_empty() => {
            unsupported(format!("`{plain}` of an empty list is not supported"))
        }
        ("rest", [List(items)]) => Ok(Value::list(items.iter().skip(1).cloned())),
        ("initial", [List(items)]) => Ok(Value::list(items.iter().take(items.len() - 1).cloned())),
        ("reverse", [List(items)]) => Ok(Value::list(items.iter().rev().cloned())),
        ("uniq", [List(items)]) => Ok(Value::list(unique(items))),
        ("without", [List(items), omitted @ ..]) => Ok(Value::list(
            items.iter().filter(|item| !omitted.contains(item)).cloned(),
        )),
        ("has", [_, Value::Nil]) => Ok(Bool(false)),
        ("has", [item, List(items)]) => Ok(Bool(items.contains(item))),
        ("compact", [List(items)]) => {
            let set = items.iter().filter_map(|item| {
                item.is_true()
                    .map(|is_set| is_set.then(|| item.clone()))
                    .transpose()
            });
            set.collect::<Result<Vec<Value>>>().map(Value::list)
        }
        ("toStrings", [value]) => {
            texts(value).map(|texts| Value::list(texts.into_iter().map(Text)))
        }
        ("join", [Text(separator), value]) => texts(value).map(|texts| Text(texts.join(separator))),
        ("sortAlpha", [Value::Nil]) => Ok(Value::list([Value::text("<nil>")])),
        ("sortAlpha", [value]) => texts(value).map(|mut texts| {
            texts.sort();
            Value::list(texts.into_iter().map(Text))
        }),
        ("until", [Int(count @ 0..=100_000)]) => Ok(Value::list((0..*count).map(Int))),
        ("until", [Int(count @ -100_000..0)]) => Ok(Value::list((count + 1..=0).rev().map(Int))),
        (
            "dig" | "len" | "index" | "get" | "hasKey" | "keys" | "values" | "pick" | "omit"
            | "append" | "push" | "prepend" | "concat" | "first" | "last" | "rest" | "initial"
            | "reverse" | "uniq" | "without" | "has" | "compact" | "toStrings" | "join"
            | "sortAlpha" | "until",
            _,
        ) => wrong_arguments(name, arguments),
        _ => return None,
    })
}

/// Returns `first` for `mustFirst`.
fn without_must(name: &str) -> String {
    let Some(rest) = name.strip_prefix("must") else {
        return name.to_owned();
    };
    let mut letters = rest.chars();
    let first = letters.next().map(|first| first.to_ascii_lowercase());
    first.into_iter().chain(letters).collect()
}

/// Returns the value at a path, or the default if there is none.
fn dig(map: &Value, keys: &[Value], default: &Value) -> Result<Value> {
    let mut value = map;
    for key in keys {
        let (Value::Map(map), Value::Text(key)) = (value, key) else {
            return invalid(format!("`dig` expects a map, not {}", value.type_name()));
        };
        let Some(next) = map.get(key) else {
            return known(default.clone());
        };
        value = next;
    }
    known(value.clone())
}

fn is_text(value: &Value) -> bool {
    matches!(value, Value::Text(_))
}

fn length(length: usize) -> Value {
    Value::Int(i64::try_from(length).unwrap_or(i64::MAX))
}

fn known(value: Value) -> Result<Value> {
    match value {
        Value::Unknown(description) => unknown(&description),
        known => Ok(known),
    }
}

fn items(value: &Value) -> &[Value] {
    match value {
        Value::List(items) => items,
        _ => &[],
    }
}

fn entries(maps: &[Value]) -> impl Iterator<Item = (&str, &Value)> {
    maps.iter().flat_map(|map| match map {
        Value::Map(map) => map
            .iter()
            .map(|(key, value)| (key.as_str(), value))
            .collect::<Vec<_>>(),
        _ => Vec::new(),
    })
}

fn owned((key, value): (&str, &Value)) -> (String, Value) {
    (key.to_owned(), value.clone())
}

fn dict(arguments: &[Value]) -> Result<Value> {
    let entries = arguments.chunks(2).map(|entry| {
        let key = entry
            .first()
            .map_or_else(|| Ok(String::new()), Value::print)?;
        Ok((
            key,
            entry.get(1).cloned().unwrap_or_else(|| Value::text("")),
        ))
    });
    entries
        .collect::<Result<_>>()
        .map(|map| Value::Map(Rc::new(map)))
}

fn index(value: &Value, key: &Value) -> Result<Value> {
    match (value, key) {
        (Value::Map(map), Value::Text(key)) => Ok(map.get(key).cloned().unwrap_or(Value::Nil)),
        (Value::List(items), Value::Int(position) | Value::Int64(position)) => {
            match usize::try_from(*position)
                .ok()
                .and_then(|position| items.get(position))
            {
                Some(item) => Ok(item.clone()),
                None => invalid(format!("a list has no item {position}")),
            }
        }
        (Value::Text(_), Value::Int(_) | Value::Int64(_)) => {
            unsupported("`index` of a text is not supported")
        }
        _ => wrong_arguments("index", &[value.clone(), key.clone()]),
    }
}

fn unique(items: &[Value]) -> Vec<Value> {
    let mut unique: Vec<Value> = Vec::new();
    for item in items {
        if !unique.contains(item) {
            unique.push(item.clone());
        }
    }
    unique
}

/// Converts the items of a list to texts. Another value is its only item.
fn texts(value: &Value) -> Result<Vec<String>> {
    match value {
        Value::Nil => Ok(Vec::new()),
        Value::List(items) => items
            .iter()
            .filter(|item| **item != Value::Nil)
            .map(Value::print)
            .collect(),
        other => other.print().map(|text| vec![text]),
    }
}
