//! The value type of machine configs, like `serde_json::Value`. It wipes its strings from memory
//! when dropped, because most of a machine config is secret.

use indexmap::IndexMap;
use zeroize::Zeroizing;

/// A YAML or JSON value. Has no `Debug` because it holds secrets.
#[derive(Clone, PartialEq, Eq, Default)]
pub enum ConfigValue {
    /// `null`.
    #[default]
    Null,
    /// `true` or `false`.
    Bool(bool),
    /// A number with its original digits.
    Number(String),
    /// A string.
    Text(Zeroizing<String>),
    /// A list.
    List(Vec<ConfigValue>),
    /// A mapping.
    Map(Map),
}

/// A mapping that keeps the order of its keys.
#[derive(Clone, Eq, Default)]
pub struct Map(IndexMap<String, ConfigValue>);

/// The order of the keys counts. Use [`ConfigValue::is_equivalent`] to ignore it.
impl PartialEq for Map {
    fn eq(&self, other: &Self) -> bool {
        self.0.iter().eq(other.0.iter())
    }
}

impl ConfigValue {
    /// Creates a string.
    pub fn text(text: impl Into<String>) -> Self {
        Self::Text(Zeroizing::new(text.into()))
    }

    /// Returns the string if this is one.
    pub fn as_text(&self) -> Option<&str> {
        match self {
            Self::Text(text) => Some(text),
            _ => None,
        }
    }

    /// Returns the mapping if this is one.
    pub fn as_map(&self) -> Option<&Map> {
        match self {
            Self::Map(map) => Some(map),
            _ => None,
        }
    }

    /// Returns the mapping if this is one.
    pub fn as_map_mut(&mut self) -> Option<&mut Map> {
        match self {
            Self::Map(map) => Some(map),
            _ => None,
        }
    }

    /// Returns the list if this is one.
    pub fn as_list(&self) -> Option<&[ConfigValue]> {
        match self {
            Self::List(list) => Some(list),
            _ => None,
        }
    }

    /// Returns the boolean if this is one.
    pub fn as_bool(&self) -> Option<bool> {
        match self {
            Self::Bool(value) => Some(*value),
            _ => None,
        }
    }

    /// Returns the value at a path of keys.
    pub fn at(&self, path: &[&str]) -> Option<&ConfigValue> {
        path.iter()
            .try_fold(self, |value, key| value.as_map()?.get(key))
    }

    /// Like [`Self::at`], to change the value.
    pub(crate) fn at_mut(&mut self, path: &[&str]) -> Option<&mut ConfigValue> {
        path.iter()
            .try_fold(self, |value, key| value.as_map_mut()?.get_mut(key))
    }

    /// Returns the string at a path of keys.
    pub fn text_at(&self, path: &[&str]) -> Option<&str> {
        self.at(path)?.as_text()
    }

    /// Returns whether both values are equal, regardless of the order of keys.
    pub fn is_equivalent(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Map(a), Self::Map(b)) => {
                a.len() == b.len()
                    && a.iter().all(|(key, value)| {
                        b.get(key).is_some_and(|other| value.is_equivalent(other))
                    })
            }
            (Self::List(a), Self::List(b)) => {
                a.len() == b.len() && a.iter().zip(b).all(|(a, b)| a.is_equivalent(b))
            }
            (a, b) => a == b,
        }
    }
}

impl Map {
    /// Creates an empty mapping.
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns the value of a key.
    pub fn get(&self, key: &str) -> Option<&ConfigValue> {
        self.0.get(key)
    }

    /// Returns the value of a key.
    pub fn get_mut(&mut self, key: &str) -> Option<&mut ConfigValue> {
        self.0.get_mut(key)
    }

    /// Sets the value of a key. An existing key keeps its position, a new one goes to the end.
    pub fn insert(&mut self, key: impl Into<String>, value: ConfigValue) {
        self.0.insert(key.into(), value);
    }

    /// Removes a key and returns its value.
    pub fn remove(&mut self, key: &str) -> Option<ConfigValue> {
        self.0.shift_remove(key)
    }

    /// Returns keys and values in order.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &ConfigValue)> {
        self.0.iter().map(|(key, value)| (key.as_str(), value))
    }

    /// Returns the number of keys.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Returns whether there are no keys.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl FromIterator<(String, ConfigValue)> for Map {
    fn from_iter<I: IntoIterator<Item = (String, ConfigValue)>>(entries: I) -> Self {
        Self(entries.into_iter().collect())
    }
}

/// Creates a value like `serde_json::json!`:
/// `value!({ "a": text, "b": { "c": true }, "d": [x, y] })`. `"key"?: option` adds the key only if
/// `option` is `Some`.
macro_rules! value {
    ({ $($body:tt)* }) => {{
        #[allow(unused_mut, reason = "an empty mapping is not changed")]
        let mut map = $crate::value::Map::new();
        $crate::value::value_entries!(map; $($body)*);
        $crate::value::ConfigValue::Map(map)
    }};
    ([ $($item:expr),* $(,)? ]) => {
        $crate::value::ConfigValue::List(vec![$($crate::value::ConfigValue::from($item)),*])
    };
    ($value:expr) => { $crate::value::ConfigValue::from($value) };
}

macro_rules! value_entries {
    ($map:ident;) => {};
    ($map:ident; $key:literal : { $($body:tt)* } $(, $($rest:tt)*)?) => {
        $map.insert($key, $crate::value::value!({ $($body)* }));
        $($crate::value::value_entries!($map; $($rest)*);)?
    };
    ($map:ident; $key:literal : [ $($body:tt)* ] $(, $($rest:tt)*)?) => {
        $map.insert($key, $crate::value::value!([ $($body)* ]));
        $($crate::value::value_entries!($map; $($rest)*);)?
    };
    ($map:ident; $key:literal ? : $value:expr $(, $($rest:tt)*)?) => {
        if let Some(value) = $value {
            $map.insert($key, $crate::value::ConfigValue::from(value));
        }
        $($crate::value::value_entries!($map; $($rest)*);)?
    };
    ($map:ident; $key:literal : $value:expr $(, $($rest:tt)*)?) => {
        $map.insert($key, $crate::value::ConfigValue::from($value));
        $($crate::value::value_entries!($map; $($rest)*);)?
    };
}

pub(crate) use {value, value_entries};

impl From<bool> for ConfigValue {
    fn from(value: bool) -> Self {
        Self::Bool(value)
    }
}

impl From<i64> for ConfigValue {
    fn from(value: i64) -> Self {
        Self::Number(value.to_string())
    }
}

impl From<&str> for ConfigValue {
    fn from(value: &str) -> Self {
        Self::text(value)
    }
}

impl From<String> for ConfigValue {
    fn from(value: String) -> Self {
        Self::text(value)
    }
}

impl From<Map> for ConfigValue {
    fn from(value: Map) -> Self {
        Self::Map(value)
    }
}

impl From<Vec<ConfigValue>> for ConfigValue {
    fn from(value: Vec<ConfigValue>) -> Self {
        Self::List(value)
    }
}

impl From<&[String]> for ConfigValue {
    fn from(value: &[String]) -> Self {
        Self::List(value.iter().map(|text| Self::text(text.as_str())).collect())
    }
}
