//! Collapses a replacement that repeats in many lines, such as that of a variable in every alert.

use std::collections::BTreeMap;

use super::changes::{Change, ChangeKind, Repetition};

/// Fewer lines are easier to read in their context.
const MIN_LINES: usize = 5;
/// A longer text is easier to read in a diff.
const MAX_LENGTH: usize = 200;

/// The field of a line, a text in its old value, and the text that replaces it.
type Replacement = (String, String, String);

/// Removes the hunks that have nothing but repeated replacements, and returns these.
pub(super) fn collapse(changes: &mut [Change]) -> Vec<Repetition> {
    let is_update = |change: &&mut Change| change.kind == ChangeKind::Updated;
    let mut counts: BTreeMap<Replacement, usize> = BTreeMap::new();
    for change in changes.iter_mut().filter(is_update) {
        for replacement in hunks(&change.diff)
            .into_iter()
            .filter_map(replacements)
            .flatten()
        {
            *counts.entry(replacement).or_default() += 1;
        }
    }
    counts.retain(|_, count| *count >= MIN_LINES);
    let mut objects: BTreeMap<Replacement, Vec<String>> = BTreeMap::new();
    for change in changes.iter_mut().filter(is_update) {
        let mut rest = String::new();
        for hunk in hunks(&change.diff) {
            match replacements(hunk).filter(|all| all.iter().all(|one| counts.contains_key(one))) {
                Some(all) => {
                    for one in all {
                        objects
                            .entry(one)
                            .or_default()
                            .push(change.key.id.to_string());
                    }
                }
                None => rest.push_str(hunk),
            }
        }
        change.collapsed = (rest != change.diff).then_some(rest);
    }
    let repetition = |((field, old, new), mut objects): (Replacement, Vec<String>)| {
        let lines = objects.len();
        objects.dedup();
        Repetition {
            field,
            old,
            new,
            lines,
            objects,
        }
    };
    objects.into_iter().map(repetition).collect()
}

/// Splits a diff before each header of a hunk.
fn hunks(mut diff: &str) -> Vec<&str> {
    let mut hunks = Vec::new();
    while let Some(end) = diff.find("\n@@") {
        let (hunk, rest) = diff.split_at(end + 1);
        hunks.push(hunk);
        diff = rest;
    }
    hunks.push(diff);
    hunks
}

/// Returns the replacement in each changed line, unless the hunk also changes something else.
fn replacements(hunk: &str) -> Option<Vec<Replacement>> {
    let lines: Vec<&str> = hunk.strip_prefix("@@")?.lines().collect();
    let mut all = Vec::new();
    for run in lines.split(|line| !line.starts_with(['-', '+'])) {
        let (old, new) = run.split_at(run.len() / 2);
        if old.len() != new.len() {
            return None;
        }
        for (old, new) in old.iter().zip(new) {
            all.push(replacement(old.strip_prefix('-')?, new.strip_prefix('+')?)?);
        }
    }
    (!all.is_empty()).then_some(all)
}

/// Returns the words in which two values of the same field differ.
fn replacement(old: &str, new: &str) -> Option<Replacement> {
    let (start, old) = old.split_once(": ")?;
    let new = new.strip_prefix(start)?.strip_prefix(": ")?;
    let is_separator = |c: char| !c.is_alphanumeric() && !".-_".contains(c);
    let [old, new] = [old, new].map(|text| {
        let separators = text.match_indices(is_separator);
        let ends = separators.flat_map(|(at, separator)| [at, at + separator.len()]);
        let cuts: Vec<usize> = [0].into_iter().chain(ends).chain([text.len()]).collect();
        cuts.windows(2)
            .map(|cut| &text[cut[0]..cut[1]])
            .collect::<Vec<&str>>()
    });
    let is_equal = |(old, new): &(&&str, &&str)| old == new;
    let prefix = old.iter().zip(&new).take_while(is_equal).count();
    let (old, new) = (&old[prefix..], &new[prefix..]);
    let suffix = old
        .iter()
        .rev()
        .zip(new.iter().rev())
        .take_while(is_equal)
        .count();
    let [old, new] = [old, new].map(|words| words[..words.len() - suffix].concat());
    let field = start.trim_start_matches([' ', '-']).to_owned();
    (field.len() + old.len() + new.len() <= MAX_LENGTH).then_some((field, old, new))
}
