//! Terraform's `set` type.

use crate::cty::Cty;
use crate::value::Value;

/// An unordered collection without duplicates. Unknown elements are kept even if they are equal,
/// because their final values can differ.
///
/// Modify a planned set with [`Set::iter_mut`] instead of rebuilding it. Two elements that look
/// equal can differ after the apply if they *contain* unknown values. Decoding keeps both, but
/// [`Set::insert`] and `collect` merge them.
#[derive(Clone, Debug)]
pub struct Set<T>(Vec<Value<T>>);

impl<T> Default for Set<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<T: PartialEq> Set<T> {
    /// Creates an empty set.
    pub fn new() -> Self {
        Self::default()
    }

    /// Decodes a set. Removes duplicates only among wholly known elements.
    pub(crate) fn decode<E>(
        elements: Vec<Cty>,
        decode: impl Fn(Cty) -> Result<Value<T>, E>,
    ) -> Result<Self, E> {
        let mut set = Self::new();
        for element in elements {
            if element.is_wholly_known() {
                set.insert(decode(element)?);
            } else {
                set.0.push(decode(element)?);
            }
        }
        Ok(set)
    }

    /// Adds an element and returns whether the set did not contain it.
    pub fn insert(&mut self, element: impl Into<Value<T>>) -> bool {
        let element = element.into();
        let is_new = element.is_unknown() || !self.0.contains(&element);
        if is_new {
            self.0.push(element);
        }
        is_new
    }

    /// Returns whether the set contains `element`.
    pub fn contains(&self, element: &T) -> bool {
        self.0.iter().any(|own| own.known() == Some(element))
    }
}

impl<T> Set<T> {
    /// Returns an iterator over the elements.
    pub fn iter(&self) -> std::slice::Iter<'_, Value<T>> {
        self.0.iter()
    }

    /// Returns an iterator that allows modifying the elements. Terraform merges elements that
    /// become equal.
    pub fn iter_mut(&mut self) -> std::slice::IterMut<'_, Value<T>> {
        self.0.iter_mut()
    }

    /// Returns the number of elements.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Returns whether the set is empty.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl<T: PartialEq> PartialEq for Set<T> {
    fn eq(&self, other: &Self) -> bool {
        // Unknown elements can repeat, so compare how often each element occurs.
        let count = |set: &Self, element: &Value<T>| {
            set.iter().filter(|candidate| *candidate == element).count()
        };
        self.len() == other.len()
            && self
                .iter()
                .all(|element| count(self, element) == count(other, element))
    }
}

impl<T: PartialEq, E: Into<Value<T>>> FromIterator<E> for Set<T> {
    fn from_iter<I: IntoIterator<Item = E>>(elements: I) -> Self {
        let mut set = Self::default();
        for element in elements {
            set.insert(element);
        }
        set
    }
}

impl<T> IntoIterator for Set<T> {
    type Item = Value<T>;
    type IntoIter = std::vec::IntoIter<Value<T>>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl<'a, T> IntoIterator for &'a Set<T> {
    type Item = &'a Value<T>;
    type IntoIter = std::slice::Iter<'a, Value<T>>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.iter()
    }
}

impl<'a, T> IntoIterator for &'a mut Set<T> {
    type Item = &'a mut Value<T>;
    type IntoIter = std::slice::IterMut<'a, Value<T>>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.iter_mut()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Path;
    use crate::model::{AttributeValue, BlockValue};
    use crate::test_models::{Nested, configured};

    #[test]
    fn keeps_equal_elements_that_contain_unknown_values() {
        let twice = |element: Cty| Cty::List(vec![element.clone(), element]);
        let blocks = |block: Nested| {
            <Set<Nested> as BlockValue>::from_cty(twice(block.to_cty()), &Path::root())
                .unwrap()
                .len()
        };
        assert_eq!(
            blocks(Nested {
                key: Value::unknown(),
                computed: Value::Null
            }),
            2
        );
        assert_eq!(blocks(configured("a")), 1);
        let lists = twice(Cty::List(vec![Cty::unknown()]));
        assert_eq!(
            <Set<Vec<Value<String>>> as AttributeValue>::from_cty(lists, &Path::root())
                .unwrap()
                .len(),
            2
        );
    }
}
