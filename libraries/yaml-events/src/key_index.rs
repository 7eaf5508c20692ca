//! Finds the keys of a mapping.

use std::collections::HashMap;

/// Mappings with fewer entries are searched, which is faster than hashing their keys.
const SEARCHED: usize = 32;

/// The positions of the keys in the entries of a mapping, to detect duplicates in large mappings.
#[derive(Debug, Default)]
pub struct KeyIndex(HashMap<String, usize>);

impl KeyIndex {
    /// Returns the position of `key` in `entries`. Between calls, entries can only be added, and
    /// only with new keys.
    pub fn position<E>(
        &mut self,
        entries: &[E],
        key: &str,
        key_of: impl Fn(&E) -> &str,
    ) -> Option<usize> {
        if entries.len() < SEARCHED {
            return entries.iter().position(|entry| key_of(entry) == key);
        }
        for (position, entry) in entries.iter().enumerate().skip(self.0.len()) {
            self.0.insert(key_of(entry).to_owned(), position);
        }
        self.0.get(key).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_keys_in_small_and_large_mappings() {
        let mut index = KeyIndex::default();
        let mut entries = Vec::new();
        for number in 0..3 * SEARCHED {
            let key = number.to_string();
            assert_eq!(index.position(&entries, &key, String::as_str), None);
            entries.push(key);
            assert_eq!(index.position(&entries, "0", String::as_str), Some(0));
            assert_eq!(
                index.position(&entries, &number.to_string(), String::as_str),
                Some(number)
            );
        }
    }
}
