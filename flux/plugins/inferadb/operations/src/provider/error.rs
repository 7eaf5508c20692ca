//! The errors of the provider's commands, which it prints as lines of JSON.

use inferadb_terminal::error::{Error, ErrorKind};
use serde::Deserialize;

#[derive(Deserialize)]
struct Line {
    kind: Kind,
    summary: String,
    detail: String,
}

#[derive(Deserialize, PartialEq)]
#[serde(rename_all = "kebab-case")]
enum Kind {
    Conflict,
    MissingCluster,
    Unauthorized,
    Unreachable,
    #[serde(other)]
    Other,
}

/// Returns `None` if the provider has described no error, as after a crash.
pub(super) fn parse(messages: &str) -> Option<Error> {
    let lines: Vec<Line> = messages
        .lines()
        .filter_map(|line| serde_json::from_str(line).ok())
        .collect();
    let first = &lines.first()?.kind;
    let kind = match first {
        // Mixed errors get no specific kind, or a caller that handles one kind would ignore the
        // rest.
        _ if lines.iter().any(|line| line.kind != *first) => ErrorKind::Other,
        Kind::Conflict => ErrorKind::Conflict,
        Kind::MissingCluster => ErrorKind::MissingCluster,
        Kind::Unauthorized => ErrorKind::Unauthorized,
        Kind::Unreachable => ErrorKind::Unreachable,
        Kind::Other => ErrorKind::Other,
    };
    let text: Vec<&str> = lines
        .iter()
        .flat_map(|line| line.summary.lines().chain(line.detail.lines()))
        .filter(|line| !line.trim().is_empty())
        .collect();
    Some(Error::new(text.join("\n")).with_kind(kind))
}
