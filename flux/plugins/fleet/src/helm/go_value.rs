//! Values with the reference semantics of Go's maps and slices. Helm and Flux modify values that
//! are shared, which affects the result.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use inferadb_go_compat::field_path::PathSegment;
use inferadb_go_compat::yaml;
use serde_json::Value;

/// A shared map.
pub(super) type Map = Rc<RefCell<BTreeMap<String, GoValue>>>;
/// A shared list.
pub(super) type List = Rc<RefCell<Vec<GoValue>>>;

/// A value, like Go's `any`.
#[derive(Clone, Debug)]
pub(super) enum GoValue {
    Null,
    Bool(bool),
    /// Only `targetPath` creates integers. Numbers in YAML are floats, which templates print
    /// differently.
    Int(i64),
    Float(f64),
    Text(String),
    List(List),
    Map(Map),
}

impl GoValue {
    pub(super) fn map() -> Map {
        Rc::default()
    }

    /// Converts a value like Go's JSON decoder.
    pub(super) fn from_json(value: &Value) -> Self {
        match value {
            Value::Null => GoValue::Null,
            Value::Bool(value) => GoValue::Bool(*value),
            Value::Number(number) => GoValue::Float(number.as_f64().unwrap_or_default()),
            Value::String(text) => GoValue::Text(text.clone()),
            Value::Array(items) => GoValue::List(Rc::new(RefCell::new(
                items.iter().map(GoValue::from_json).collect(),
            ))),
            Value::Object(map) => GoValue::Map(map_from_json(map)),
        }
    }

    /// Returns the value as JSON. Adds the path and value of each integer to `integers`.
    pub(super) fn to_json(
        &self,
        path: &mut Vec<PathSegment>,
        integers: &mut Vec<(Vec<PathSegment>, i64)>,
    ) -> Value {
        match self {
            GoValue::Null => Value::Null,
            GoValue::Bool(value) => Value::Bool(*value),
            GoValue::Int(number) => {
                integers.push((path.clone(), *number));
                Value::from(*number)
            }
            GoValue::Float(number) => {
                yaml::number_from_float(*number).map_or(Value::Null, Value::Number)
            }
            GoValue::Text(text) => Value::String(text.clone()),
            GoValue::List(items) => {
                let mut list = Vec::new();
                for (position, item) in items.borrow().iter().enumerate() {
                    path.push(PathSegment::Index(position));
                    list.push(item.to_json(path, integers));
                    path.pop();
                }
                Value::Array(list)
            }
            GoValue::Map(map) => {
                let mut object = serde_json::Map::new();
                for (key, item) in map.borrow().iter() {
                    path.push(PathSegment::Key(key.clone()));
                    object.insert(key.clone(), item.to_json(path, integers));
                    path.pop();
                }
                Value::Object(object)
            }
        }
    }
}

pub(super) fn map_from_json(map: &serde_json::Map<String, Value>) -> Map {
    Rc::new(RefCell::new(
        map.iter()
            .map(|(key, item)| (key.clone(), GoValue::from_json(item)))
            .collect(),
    ))
}

/// Merges maps like Flux: `over` takes precedence, and nested maps are merged too. Null is a value,
/// which later removes a default of the chart. The result shares the maps that only one side has.
pub(super) fn merge(base: &Map, over: &Map) -> Map {
    let mut merged = base.borrow().clone();
    for (key, item) in over.borrow().iter() {
        let item = match (merged.get(key), item) {
            (Some(GoValue::Map(base)), GoValue::Map(over)) => GoValue::Map(merge(base, over)),
            _ => item.clone(),
        };
        merged.insert(key.clone(), item);
    }
    Rc::new(RefCell::new(merged))
}
