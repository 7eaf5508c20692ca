//! The risks that an environment on a cloud only takes if its file accepts them by name.

use std::fmt;

use inferadb_terminal::PAGES;
use serde_json::{Value as Json, json};

use super::environment::Settings;
use super::risk_name::Risk;
use super::workload::KnownBug;
use crate::yaml_edit;

/// The first format with `accepted_risks`.
pub(crate) const RISKS_FORMAT: u32 = 4;

/// A risk that an environment takes, and that its file does not accept.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unaccepted {
    problem: String,
    /// The key that accepts it.
    pub(crate) key: &'static str,
    /// The value with which that key accepts all of the environment's risks.
    pub(crate) value: Json,
}

impl Unaccepted {
    pub(crate) fn is_same_risk(&self, other: &Self) -> bool {
        self.problem == other.problem
    }
}

impl fmt::Display for Unaccepted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            problem,
            key,
            value,
        } = self;
        let value = yaml_edit::inline(value);
        write!(
            f,
            "{problem} To accept the risk, set `{key}: {value}` in the environment's file."
        )
    }
}

impl Risk {
    const ALL: [Self; 2] = [Self::PagesNobody, Self::SharedDatabase];

    fn applies_to(self, settings: &Settings) -> bool {
        match self {
            Self::PagesNobody => settings.pages_nobody(),
            Self::SharedDatabase => {
                settings.database_apps().count() + usize::from(settings.has_inferadb()) > 1
            }
        }
    }

    const fn problem(self) -> &'static str {
        match self {
            Self::PagesNobody => {
                "production has no receiver in `alerts`, so an outage or a failed backup would page \
                 nobody. Set one with `init`, such as `--with monitoring --set alerts.webhook=true`."
            }
            Self::SharedDatabase => {
                "the clients of one FoundationDB can read and change each other's data. Give the app \
                 `postgres` instead of `database`, or an environment of its own."
            }
        }
    }
}

impl Settings {
    /// Returns the risks that the file has yet to accept. While one of its releases has an earlier
    /// format, the file cannot have the key, and `upgrade` accepts the risks later.
    pub fn unaccepted_risks(&self) -> Vec<Unaccepted> {
        if self.format < Some(RISKS_FORMAT) && self.release.pinned().is_some() {
            return Vec::new();
        }
        self.risks_to_accept()
    }

    /// The same in any format. An environment on Docker has none.
    pub(crate) fn risks_to_accept(&self) -> Vec<Unaccepted> {
        if !self.profile.is_on_cloud() {
            return Vec::new();
        }
        let mut taken = Risk::ALL.to_vec();
        taken.retain(|risk| risk.applies_to(self));
        let mut unaccepted = Vec::new();
        for risk in &taken {
            if !self.accepted_risks.contains(risk) {
                unaccepted.push(Unaccepted {
                    problem: risk.problem().to_owned(),
                    key: "accepted_risks",
                    value: json!(taken),
                });
            }
        }
        let is_accepted = |bug| self.accepted_bugs.contains(bug);
        if self.has_inferadb() && !KnownBug::ALL.iter().all(is_accepted) {
            unaccepted.push(Unaccepted {
                problem: format!(
                    "InferaDB's images give wrong answers, and let each client in \
                     `allowed_client_cidrs` act as any user. Read \
                     {PAGES}/docs/deploy/images.md#known-bugs first."
                ),
                key: "accepted_bugs",
                value: json!(KnownBug::ALL),
            });
        }
        unaccepted
    }
}
