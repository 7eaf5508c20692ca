//! The check of a pull request fails for a change that may lose data, unless a commit accepts that.

use std::collections::BTreeSet;
use std::path::Path;

use inferadb_terminal::error::Result;

use super::report::{ObjectChanges, Preview};
use crate::clients::process::Program;

const TRAILER: &str = "Accept-Data-Loss:";

/// Returns what to do about the objects whose loss no commit accepts, if there are any.
pub(crate) async fn unaccepted_loss(root: &Path, preview: &Preview) -> Result<Option<String>> {
    let at_risk: BTreeSet<String> = preview
        .flux
        .iter()
        .flat_map(ObjectChanges::objects_at_risk)
        .collect();
    if at_risk.is_empty() {
        return Ok(None);
    }
    // The plan also has what is merged and awaits `apply`, so those commits still count.
    let last_apply = Program::git(root, "log")
        .args(["-1", "--format=%H", "--end-of-options", &preview.base, "--"])
        .arg(format!("environments/{}.applied", preview.environment));
    let last_apply = last_apply.output().await?;
    let start = Some(last_apply.expose().trim()).filter(|it| !it.is_empty());
    let range = format!("{}..HEAD", start.unwrap_or(&preview.base));
    let messages = Program::git(root, "log").args(["--format=%B", "--end-of-options", &range]);
    let messages = messages.output().await?;
    // After a squash, the line can be anywhere in a message.
    let lines = messages
        .expose()
        .lines()
        .filter_map(|it| it.trim().strip_prefix(TRAILER));
    let accepted: BTreeSet<&str> = lines.flat_map(str::split_whitespace).collect();
    let names = at_risk.iter().map(String::as_str);
    let names: Vec<&str> = names.filter(|name| !accepted.contains(name)).collect();
    Ok((!names.is_empty()).then(|| {
        format!(
            "This change may lose data, so the check fails. If you want that, add this line to the \
             message of a commit: `{TRAILER} {}`",
            names.join(" ")
        )
    }))
}
