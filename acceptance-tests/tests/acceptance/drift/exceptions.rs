//! The changes that an apply does not repair, from the tables in `exceptions.txt`.

use regex::Regex;
use serde_json::Value as Json;
use serde_json::json;

use super::mutations::{Operation, child_path};
use crate::harness::cloud::Cloud;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Treatment {
    /// No table lists the change.
    Repaired,
    Reported,
    Ignored,
    Trusted,
    Fixed,
}

struct Exception {
    kinds: Vec<String>,
    operations: &'static [Operation],
    path: Regex,
    treatment: Treatment,
}

pub(super) struct Exceptions(Vec<Exception>);

fn quoted(cell: &str) -> impl Iterator<Item = &str> {
    cell.split('`').skip(1).step_by(2)
}

fn parse_row(row: &str) -> Vec<Exception> {
    let [_, kinds, fields, treatment, reason, _] =
        row.split('|').map(str::trim).collect::<Vec<_>>()[..]
    else {
        panic!("a row needs four cells: {row}");
    };
    assert!(!reason.is_empty(), "a row needs a reason: {row}");
    let treatment = match treatment {
        "reported" => Treatment::Reported,
        "ignored" => Treatment::Ignored,
        "trusted" => Treatment::Trusted,
        "fixed" => Treatment::Fixed,
        other => panic!("unknown result `{other}`"),
    };
    let exception = |field: &str| {
        let (operations, path): (&[Operation], _) = match field.split_at(1) {
            _ if field == "DELETE" => (&[Operation::Delete], ""),
            ("+", path) => (&[Operation::Add], path),
            ("-", path) => (&[Operation::Remove], path),
            ("~", path) => (&[Operation::Change], path),
            _ => (
                &[Operation::Add, Operation::Remove, Operation::Change],
                field,
            ),
        };
        let below = if operations.len() == 1 {
            ""
        } else {
            r"(\..*)?"
        };
        let path = regex::escape(path).replace(r"\*", "[^.]*");
        Exception {
            kinds: quoted(kinds).map(str::to_owned).collect(),
            operations,
            path: Regex::new(&format!("^{path}{below}$")).unwrap(),
            treatment,
        }
    };
    quoted(fields).map(exception).collect()
}

impl Exceptions {
    pub(super) fn of(cloud: Cloud) -> Self {
        let heading = match cloud {
            Cloud::Aws => "### AWS\n",
            Cloud::Gcp => "### Google Cloud\n",
            _ => "### DigitalOcean\n",
        };
        let page = include_str!("exceptions.txt");
        let section = page
            .split_once(heading)
            .unwrap()
            .1
            .lines()
            .take_while(|line| !line.starts_with('#'));
        Self(
            section
                .filter(|line| line.starts_with('|'))
                .skip(2)
                .flat_map(parse_row)
                .collect(),
        )
    }

    pub(super) fn treatment(&self, kind: &str, operation: Operation, path: &str) -> Treatment {
        let applies = |it: &&Exception| {
            (it.kinds.is_empty() || it.kinds.iter().any(|listed| listed == kind))
                && it.operations.contains(&operation)
                && it.path.is_match(path)
        };
        self.0
            .iter()
            .find(applies)
            .map_or(Treatment::Repaired, |it| it.treatment)
    }

    /// Returns whether two values are equal, except for the order of lists and the exceptions.
    pub(super) fn is_restored(&self, kind: &str, path: &str, before: &Json, after: &Json) -> bool {
        let is_listed = |operation| self.treatment(kind, operation, path) != Treatment::Repaired;
        let is_empty =
            |value: &Json| [Json::Null, json!(false), json!([]), json!({})].contains(value);
        match (before, after) {
            _ if before == after || (is_empty(before) && is_empty(after)) => true,
            (Json::Object(old), Json::Object(new)) => {
                let added = new
                    .keys()
                    .filter(|name| !old.contains_key(*name) && !is_listed(Operation::Add));
                old.keys().chain(added).all(|name| {
                    self.is_restored(kind, &child_path(path, name), &before[name], &after[name])
                })
            }
            (Json::Array(old), Json::Array(new)) => {
                let is_kept = |old| new.iter().any(|new| self.is_restored(kind, path, old, new));
                let is_known = |new| old.iter().any(|old| self.is_restored(kind, path, old, new));
                let has_no_more = new.len() <= old.len() && new.iter().all(is_known);
                let has_no_less = new.len() >= old.len() && old.iter().all(is_kept);
                (has_no_more || is_listed(Operation::Add))
                    && (has_no_less || is_listed(Operation::Remove))
            }
            (_, Json::Null) => is_listed(Operation::Remove),
            _ => is_listed(Operation::Change),
        }
    }
}
