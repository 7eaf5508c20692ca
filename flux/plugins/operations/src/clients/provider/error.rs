//! Turns the provider's problems into an error of the plugin.

use clouds::encryption;
use inferadb_terminal::error::{Error, ErrorKind};
use provider_requests::{Problem, ProblemKind};

use crate::clients::variables::KEY_ADVICE;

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
    // The provider treats it as a denied action, and would advise other permissions.
    let variable = encryption::VARIABLE;
    if text.contains(&format!("`{variable}` is not set")) {
        let problem = format!("the cluster's secrets are encrypted, and `{variable}` is not set");
        return Error::new(problem).next(KEY_ADVICE).with_kind(kind);
    }
    Error::new(text).with_kind(kind)
}
