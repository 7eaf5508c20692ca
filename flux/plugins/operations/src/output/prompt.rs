//! Questions on the terminal.

use std::io::{IsTerminal as _, Write as _};

use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::SCREEN;

use crate::clients::process::blocking;
use crate::output::hidden_input;
use crate::output::secret::Secret;

/// Asks a question, and returns the answer. `option` is what replaces the answer if there is no
/// terminal, such as `--yes`.
pub async fn ask(question: &str, option: &str) -> Result<String> {
    if !std::io::stdin().is_terminal() {
        return Err(
            Error::new(format!("cannot ask \"{question}\" without a terminal"))
                .next(format!("Pass `{option}`.")),
        );
    }
    let _ = write!(std::io::stderr().lock(), "{question} ");
    match tokio::task::spawn_blocking(|| std::io::stdin().lines().next()).await {
        Ok(Some(Ok(answer))) => {
            tracing::info!(target: SCREEN, "{question} {answer}");
            Ok(answer.trim().to_owned())
        }
        _ => Err(Error::new("cancelled")),
    }
}

/// Asks for a value without showing it. Returns `None` if the answer is empty, or if there is no
/// terminal.
pub async fn ask_secret(question: &str) -> Result<Option<Secret>> {
    if !std::io::stdin().is_terminal() {
        return Ok(None);
    }
    let question = question.to_owned();
    blocking(move || hidden_input::read(&question)).await
}

/// Returns whether the answer is yes. The default is no.
pub(crate) async fn ask_yes_or_no(question: &str) -> Result<bool> {
    let answer = ask(&format!("{question} [y/N]"), "--yes").await?;
    Ok(matches!(answer.to_lowercase().as_str(), "y" | "yes"))
}

/// Asks for approval, and fails without it. `is_approved` is the option `--yes`.
pub async fn confirm(question: &str, is_approved: bool) -> Result<()> {
    if is_approved || ask_yes_or_no(question).await? {
        Ok(())
    } else {
        Err(Error::new("cancelled").next("Nothing was changed."))
    }
}
