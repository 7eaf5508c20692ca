//! What holds object to, in words.

use holds::Hold;
use planner::{Objection, Objections};
use tf_provider::Diagnostic;

/// How to get past a hold whose holder is gone for good.
pub(crate) const REMOVE_HOLD: &str = "If its workload no longer exists, delete a hold with \
    `kubectl -n kube-system delete configmap NAME`.";

fn reason(objection: &Objection) -> String {
    let text = match objection {
        Objection::Unanswered => "it has not answered yet",
        Objection::Waits(reason) | Objection::Refuses(reason) if reason.is_empty() => {
            "it gives no reason"
        }
        Objection::Waits(reason) | Objection::Refuses(reason) => reason,
        Objection::Unreadable(problem) => &format!("it holds everything, because {problem}"),
        Objection::Missing => &format!(
            "the pool has the annotation `{}`, but its holder is not installed yet. Apply the \
             other changes first, or remove the annotation if the pool has no such workload",
            Hold::LABEL
        ),
    };
    // A line break would forge a progress line, and an escape sequence could hide text.
    text.replace(char::is_control, " ")
}

/// Returns a line for each hold, with its reason.
pub(crate) fn list(objections: &Objections) -> String {
    let line = |(name, objection)| format!("- `{name}`: {}", reason(objection));
    Vec::from_iter(objections.iter().map(line)).join("\n")
}

/// Returns the progress line of a step that waits for these holds.
pub(super) fn activity(objections: &Objections) -> String {
    let item = |(name, objection)| format!("{name}: {}", reason(objection));
    let items = Vec::from_iter(objections.iter().map(item));
    format!("Waiting for holds: {}", items.join("; "))
}

/// Returns whether waiting cannot help.
pub(super) fn is_final(objections: &Objections) -> bool {
    let mut all = objections.values();
    all.any(|objection| !matches!(objection, Objection::Unanswered | Objection::Waits(_)))
}

/// Explains why nodes cannot leave. `severity` is [`Diagnostic::error`] or [`Diagnostic::warning`].
pub(crate) fn held_nodes(
    cluster: &str,
    objections: &Objections,
    severity: fn(String) -> Diagnostic,
) -> Diagnostic {
    let (summary, next_step) = if is_final(objections) {
        (
            format!("A hold refuses to let nodes leave cluster `{cluster}`"),
            "Remove the cause, and apply again.",
        )
    } else {
        (
            format!("Nodes of cluster `{cluster}` are held"),
            "An apply announces which nodes leave, and waits for their release until \
             `timeouts.update`. The next apply resumes that wait.",
        )
    };
    severity(summary).detail(format!(
        "These holds keep nodes from being drained and deleted:\n{}\n\n{next_step} To keep the \
         nodes, revert the change and apply, which withdraws the announcement. {REMOVE_HOLD}",
        list(objections)
    ))
}
