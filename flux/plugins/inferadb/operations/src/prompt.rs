//! Questions on the terminal.

use std::io::{IsTerminal as _, Write as _};

use crate::error::{Error, Result};

/// Asks a question, and returns the answer. `option` is what replaces the answer if there is no terminal, such as `--yes`.
pub async fn ask(question: &str, option: &str) -> Result<String> {
    if !std::io::stdin().is_terminal() {
        return Err(Error::new(format!("cannot ask \"{question}\" without a terminal")).next(format!("Pass `{option}`.")));
    }
    let _ = write!(std::io::stderr().lock(), "{question} ");
    match tokio::task::spawn_blocking(|| std::io::stdin().lines().next()).await {
        Ok(Some(Ok(answer))) => Ok(answer.trim().to_owned()),
        _ => Err(Error::new("cancelled")),
    }
}

/// Asks for approval, and fails without it. `is_approved` is the option `--yes`.
pub async fn confirm(question: &str, is_approved: bool) -> Result<()> {
    if is_approved || matches!(ask(&format!("{question} [y/N]"), "--yes").await?.to_lowercase().as_str(), "y" | "yes") {
        Ok(())
    } else {
        Err(Error::new("cancelled").next("Nothing was changed."))
    }
}
