//! Parses the syntax of `--set`, such as `a.b[0].c=value`, like Helm's package `strvals`. Flux uses
//! it for `targetPath`. Path and value are one text, so an unescaped comma in a value starts
//! another path.

use std::cell::RefCell;
use std::rc::Rc;

use super::go_value::{GoValue, List, Map};

/// The largest index.
const MAX_INDEX: i64 = 65_536;
const MAX_DEPTH: usize = 30;

/// Why the parser stops.
#[derive(Debug, PartialEq, Eq)]
enum Stop {
    /// The end of the text. The values that were set before remain.
    End,
    /// An error message. It does not quote the text, which may be secret.
    Invalid(&'static str),
}

/// Applies assignments to `into`. With `as_text`, all values are strings.
pub(super) fn set(text: &str, into: &Map, as_text: bool) -> Result<(), &'static str> {
    let mut parser = Parser {
        text: text.chars().collect(),
        at: 0,
        as_text,
    };
    loop {
        match parser.key(into, 0) {
            Ok(()) => {}
            Err(Stop::End) => return Ok(()),
            Err(Stop::Invalid(message)) => return Err(message),
        }
    }
}

/// Escapes a key for use in a path.
pub(super) fn escape(key: &str) -> String {
    let mut out = String::new();
    for c in key.chars() {
        if matches!(c, '\\' | '.' | ',' | '=' | '[' | ']' | '{' | '}') {
            out.push('\\');
        }
        out.push(c);
    }
    out
}

struct Parser {
    text: Vec<char>,
    at: usize,
    as_text: bool,
}

/// The right side of an assignment.
enum Assigned {
    Value(GoValue),
    /// The text ends after the `=`.
    Nothing,
}

impl Parser {
    fn next(&mut self) -> Option<char> {
        let next = self.text.get(self.at).copied();
        self.at += usize::from(next.is_some());
        next
    }

    /// Reads until one of the stop characters. Returns the text before it, and the stop character
    /// unless the text ends.
    fn read_until(&mut self, stops: &[char]) -> (String, Option<char>) {
        let mut text = String::new();
        while let Some(c) = self.next() {
            if stops.contains(&c) {
                return (text, Some(c));
            }
            match c {
                '\\' => match self.next() {
                    Some(escaped) => text.push(escaped),
                    None => return (text, None),
                },
                c => text.push(c),
            }
        }
        (text, None)
    }

    fn key(&mut self, map: &Map, depth: usize) -> Result<(), Stop> {
        let (key, stop) = self.read_until(&['=', '[', ',', '.']);
        match stop {
            None if key.is_empty() => Err(Stop::End),
            None | Some(',') => Err(Stop::Invalid("a key has no value")),
            Some('[') => {
                let index = self.index()?;
                let list = match map.borrow().get(&key) {
                    None => List::default(),
                    Some(GoValue::List(list)) => Rc::clone(list),
                    Some(_) => {
                        return Err(Stop::Invalid("the value before an index is not a list"));
                    }
                };
                let (list, result) = self.item(list, index, depth);
                put(map, &key, GoValue::List(list));
                result
            }
            Some('=') => match self.value()? {
                Assigned::Value(value) => {
                    put(map, &key, value);
                    Ok(())
                }
                Assigned::Nothing => {
                    put(map, &key, GoValue::Text(String::new()));
                    Err(Stop::End)
                }
            },
            Some(_) => {
                if depth + 1 > MAX_DEPTH {
                    return Err(Stop::Invalid("the path is too deep"));
                }
                let inner = match map.borrow().get(&key) {
                    None => GoValue::map(),
                    Some(GoValue::Map(inner)) => Rc::clone(inner),
                    Some(_) => {
                        return Err(Stop::Invalid("the value before a key is not a mapping"));
                    }
                };
                let result = self.key(&inner, depth + 1);
                let is_empty = inner.borrow().is_empty();
                if result.is_ok() && is_empty {
                    return Err(Stop::Invalid("a key has no value"));
                }
                if !is_empty {
                    put(map, &key, GoValue::Map(inner));
                }
                result
            }
        }
    }

    fn index(&mut self) -> Result<i64, Stop> {
        match self.read_until(&[']']) {
            (_, None) => Err(Stop::End),
            (index, Some(_)) => index
                .parse()
                .map_err(|_| Stop::Invalid("an index is not a number")),
        }
    }

    /// Parses what follows an index. Returns the list that contains the new item, which may be
    /// another one.
    fn item(&mut self, list: List, index: i64, depth: usize) -> (List, Result<(), Stop>) {
        if index < 0 {
            return (list, Err(Stop::Invalid("an index is negative")));
        }
        let position = usize::try_from(index).unwrap_or(usize::MAX);
        let (between, stop) = self.read_until(&['[', '.', '=']);
        if !between.is_empty() {
            return (list, Err(Stop::Invalid("unexpected text after an index")));
        }
        match stop {
            None => (list, Err(Stop::End)),
            Some('=') => match self.value() {
                Ok(Assigned::Value(value)) => put_at(list, index, value),
                Ok(Assigned::Nothing) => put_at(list, index, GoValue::Text(String::new())),
                Err(stop) => (list, Err(stop)),
            },
            Some('[') => {
                let next = match self.index() {
                    Ok(next) => next,
                    Err(stop) => return (list, Err(stop)),
                };
                let inner = match list.borrow().get(position) {
                    None | Some(GoValue::Null) => Ok(List::default()),
                    Some(GoValue::List(inner)) => Ok(Rc::clone(inner)),
                    Some(_) => Err(Stop::Invalid("the value before an index is not a list")),
                };
                match inner.and_then(|inner| {
                    let (inner, result) = self.item(inner, next, depth);
                    result.map(|()| inner)
                }) {
                    Ok(inner) => put_at(list, index, GoValue::List(inner)),
                    Err(stop) => (list, Err(stop)),
                }
            }
            Some(_) => {
                let mut inner = GoValue::map();
                if let Some(item) = list.borrow_mut().get_mut(position) {
                    match item {
                        GoValue::Map(existing) => inner = Rc::clone(existing),
                        item => *item = GoValue::Map(Rc::clone(&inner)),
                    }
                }
                match self.key(&inner, depth) {
                    Ok(()) => put_at(list, index, GoValue::Map(inner)),
                    Err(stop) => (list, Err(stop)),
                }
            }
        }
    }

    /// Parses a value: a list in braces, or the text before the next comma.
    fn value(&mut self) -> Result<Assigned, Stop> {
        match self.text.get(self.at) {
            None => return Ok(Assigned::Nothing),
            Some('{') => self.at += 1,
            Some(_) => {
                let (value, _) = self.read_until(&[',']);
                return Ok(Assigned::Value(self.typed(value)));
            }
        }
        let mut list = Vec::new();
        loop {
            let (item, stop) = self.read_until(&[',', '}']);
            if stop.is_none() {
                return Err(Stop::Invalid("missing `}` after a list"));
            }
            list.push(self.typed(item));
            if stop == Some('}') {
                if self.text.get(self.at) == Some(&',') {
                    self.at += 1;
                }
                return Ok(Assigned::Value(GoValue::List(Rc::new(RefCell::new(list)))));
            }
        }
    }

    fn typed(&self, text: String) -> GoValue {
        if self.as_text {
            return GoValue::Text(text);
        }
        // Go's case folding includes the long s.
        let lower = text.replace('ſ', "s").to_ascii_lowercase();
        match lower.as_str() {
            "true" => GoValue::Bool(true),
            "false" => GoValue::Bool(false),
            "null" => GoValue::Null,
            "0" => GoValue::Int(0),
            _ if text.starts_with('0') => GoValue::Text(text),
            _ => text.parse().map_or(GoValue::Text(text), GoValue::Int),
        }
    }
}

/// Inserts a value. Ignores an empty key.
fn put(map: &Map, key: &str, value: GoValue) {
    if !key.is_empty() {
        map.borrow_mut().insert(key.to_owned(), value);
    }
}

/// Sets an item. Modifies the shared list if it is long enough. Otherwise returns a longer copy,
/// like `append` in Go.
fn put_at(list: List, index: i64, value: GoValue) -> (List, Result<(), Stop>) {
    if index > MAX_INDEX {
        return (list, Err(Stop::Invalid("an index is too large")));
    }
    let position = usize::try_from(index).unwrap_or_default();
    if let Some(item) = list.borrow_mut().get_mut(position) {
        *item = value;
        return (Rc::clone(&list), Ok(()));
    }
    let mut longer = list.borrow().clone();
    longer.resize(position, GoValue::Null);
    longer.push(value);
    (Rc::new(RefCell::new(longer)), Ok(()))
}
