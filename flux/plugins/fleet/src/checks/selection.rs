//! Which rules are checked: those on the command line and in the repository's
//! `.flux-inferadb.yaml`.

use std::collections::BTreeSet;

use inferadb_go_compat::yaml::{Kind, Node};

use super::Rule;
use crate::error::{Error, Result};
use crate::repository::settings_file::{self, invalid};
use crate::repository::tree::Tree;

/// The rules to check.
#[derive(Debug, Default)]
pub(crate) struct RuleSelection {
    /// All rules, also those that are not checked.
    pub(crate) all: Vec<&'static Rule>,
    /// Whether strict rules are included.
    pub(crate) is_strict: bool,
    skipped: BTreeSet<String>,
}

impl RuleSelection {
    /// Combines the options of the command line with the settings of the repository.
    pub(crate) fn new(
        all: Vec<&'static Rule>,
        is_strict: bool,
        skipped: &[String],
        repository: &Tree,
    ) -> Result<Self> {
        let mut selection = RuleSelection {
            all,
            is_strict,
            skipped: BTreeSet::new(),
        };
        for rule in skipped {
            selection
                .skip(rule)
                .map_err(|why| Error::Usage(format!("invalid `--skip-rule {rule}`: {why}")))?;
        }
        selection.add_settings(&settings_file::read(repository)?)?;
        Ok(selection)
    }

    /// Whether a missing schema is a failure. `is_requested` is `--require-schemas`.
    pub(crate) fn requires_schemas(&self, is_requested: bool) -> bool {
        (self.is_strict || is_requested) && !self.skipped.contains("schema-missing")
    }

    /// Returns the rules that are checked by default, but that the repository turns off.
    pub(crate) fn turned_off(&self, by_options: &[String]) -> Vec<&'static str> {
        let ids = self
            .all
            .iter()
            .filter(|rule| !rule.is_strict && !self.includes(rule))
            .map(|rule| rule.id);
        ids.filter(|id| !by_options.iter().any(|option| option == id))
            .collect()
    }

    pub(super) fn includes(&self, rule: &Rule) -> bool {
        (self.is_strict || !rule.is_strict) && !self.skipped.contains(rule.id)
    }

    pub(super) fn includes_id(&self, id: &str) -> bool {
        (self.all.iter()).any(|rule| rule.id == id && self.includes(rule))
    }

    fn skip(&mut self, rule: &str) -> std::result::Result<(), String> {
        if !self.all.iter().any(|known| known.id == rule) {
            return Err(format!(
                "there is no rule `{rule}`. Run `flux inferadb validate --rules` for a list."
            ));
        }
        self.skipped.insert(rule.to_owned());
        Ok(())
    }

    fn add_settings(&mut self, settings: &Node) -> Result<()> {
        if let Some(entry) = settings.entry("strict") {
            let Kind::Bool(value) = entry.value.kind else {
                return Err(invalid(entry.line, "`strict` must be `true` or `false`"));
            };
            self.is_strict |= value;
        }
        if let Some(entry) = settings.entry("skip-rules") {
            let Kind::List(rules) = &entry.value.kind else {
                return Err(invalid(entry.line, "`skip-rules` must be a list of rules"));
            };
            for rule in rules {
                self.skip(rule.text().unwrap_or_default())
                    .map_err(|why| invalid(rule.line, &why))?;
            }
        }
        Ok(())
    }
}
