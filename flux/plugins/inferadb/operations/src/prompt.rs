//! Questions on the terminal.

use std::io::{IsTerminal as _, Write as _};

use inferadb_terminal::error::{Error, Result};
use rustix::termios::{LocalModes, OptionalActions, tcgetattr, tcsetattr};

use crate::secret::Secret;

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
        Ok(Some(Ok(answer))) => Ok(answer.trim().to_owned()),
        _ => Err(Error::new("cancelled")),
    }
}

/// Asks for a value without showing it. Returns `None` if the answer is empty, or if there is no
/// terminal.
pub async fn ask_secret(question: &str) -> Result<Option<Secret>> {
    let Ok(original) = tcgetattr(std::io::stdin()) else {
        return Ok(None);
    };
    let mut hidden = original.clone();
    hidden.local_modes = (hidden.local_modes - LocalModes::ECHO) | LocalModes::ECHONL;
    let set = |modes| tcsetattr(std::io::stdin(), OptionalActions::Now, modes);
    set(&hidden).map_err(|error| Error::new(format!("cannot hide the input: {error}")))?;
    // Shells reset the terminal after Ctrl-C.
    let answer = ask(question, "").await.map(Secret::from);
    let _ = set(&original);
    Ok(Some(answer?).filter(|answer| !answer.expose().is_empty()))
}

/// Asks for approval, and fails without it. `is_approved` is the option `--yes`.
pub async fn confirm(question: &str, is_approved: bool) -> Result<()> {
    if is_approved
        || matches!(
            ask(&format!("{question} [y/N]"), "--yes")
                .await?
                .to_lowercase()
                .as_str(),
            "y" | "yes"
        )
    {
        Ok(())
    } else {
        Err(Error::new("cancelled").next("Nothing was changed."))
    }
}
