//! Questions on the terminal.

use std::fs::File;
use std::io::{IsTerminal as _, Write as _};

use dialoguer::Password;
use dialoguer::console::Term;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::SCREEN;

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
    let read = move || {
        let prompt = Password::new()
            .with_prompt(question)
            .allow_empty_password(true);
        prompt.interact_on(&terminal()?).map(Secret::from)
    };
    let answer = tokio::task::spawn_blocking(read)
        .await
        .map_err(|_| Error::new("cancelled"))?
        .map_err(|error| Error::new(format!("cannot read the answer: {error}")))?;
    let answer = answer.expose().trim();
    Ok((!answer.is_empty()).then(|| Secret::from(answer.to_owned()).conceal()))
}

/// Returns the user's terminal, even if standard error goes to a log.
fn terminal() -> std::io::Result<Term> {
    if std::io::stderr().is_terminal() {
        return Ok(Term::stderr());
    }
    let device = File::options().write(true).open("/dev/tty")?;
    Ok(Term::read_write_pair(std::io::stdin(), device))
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
