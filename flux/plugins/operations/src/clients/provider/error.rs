//! Turns the provider's problems into an error of the plugin.

use inferadb_terminal::error::{Error, ErrorKind};
use provider_requests::{Problem, ProblemKind};

pub(super) fn from_problems(problems: &[Problem]) -> Error {
    let first = problems.first().map_or(ProblemKind::Other, |it| it.kind);
    let kind = match first {
        // Mixed errors get no specific kind, or a caller that handles one kind would ignore the
        // rest.
        _ if problems.iter().any(|it| it.kind != first) => ErrorKind::Other,
        ProblemKind::MissingCluster => ErrorKind::MissingCluster,
        ProblemKind::UnsupportedCloud => ErrorKind::UnsupportedCloud,
        ProblemKind::Unauthorized => ErrorKind::Unauthorized,
        ProblemKind::Unreachable => ErrorKind::Unreachable,
        ProblemKind::Other => ErrorKind::Other,
    };
    let lines: Vec<&str> = problems
        .iter()
        .flat_map(|it| it.summary.lines().chain(it.detail.lines()))
        .filter(|line| !line.trim().is_empty())
        .collect();
    let text = format!("the provider failed: {}", lines.join("\n"));
    tracing::debug!("{text}");
    Error::new(text).with_kind(kind)
}
