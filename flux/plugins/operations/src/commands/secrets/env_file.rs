//! Reads the variables of a `.env` file.
//!
//! Shells, Docker Compose and the dotenv libraries disagree about `$`, `\` and `#`. So a value that
//! has one of them needs quotes in which all agree. No error has a part of the file.

use inferadb_terminal::error::{Error, Result};

use crate::output::secret::Secret;
use crate::secrets::secret_store::Properties;

pub(super) fn is_name(name: &str) -> bool {
    name.starts_with(|first: char| !first.is_ascii_digit())
        && name
            .chars()
            .all(|letter| letter.is_ascii_alphanumeric() || letter == '_')
}

pub(super) fn parse(text: &Secret) -> Result<Properties> {
    let text = Secret::from(text.expose().replace("\r\n", "\n"));
    let text = text.expose();
    let mut values = Properties::new();
    let mut rest = skip_comments(text);
    while !rest.is_empty() {
        let before = &text[..text.len() - rest.len()];
        let refuse = |advice: &str| {
            let line = before.matches('\n').count() + 1;
            Error::new(format!(
                "cannot use line {line} of the file in `--env-file`"
            ))
            .next(format!("Nothing was changed. {advice}"))
        };
        let assignment = rest.trim_prefix("export ").split_once('=');
        let (name, after) = assignment
            .filter(|(name, _)| is_name(name))
            .ok_or_else(|| refuse("Write `NAME=VALUE`."))?;
        let (value, after) = split_value(after).map_err(refuse)?;
        if value.is_empty() {
            return Err(refuse("Give the variable a value, or remove the line."));
        }
        let value = Secret::from(value.to_owned()).conceal();
        if values.insert(name.to_owned(), value).is_some() {
            return Err(refuse("The variable is set twice. Remove one."));
        }
        rest = skip_comments(after);
    }
    if values.is_empty() {
        return Err(Error::new("the file in `--env-file` has no variables"));
    }
    Ok(values)
}

fn skip_comments(mut text: &str) -> &str {
    while let Some(comment) = text.trim_start().strip_prefix('#') {
        text = comment.split_once('\n').unwrap_or_default().1;
    }
    text.trim_start()
}

/// Returns the value at the start of a text and the lines after it, or advice.
fn split_value(text: &str) -> std::result::Result<(&str, &str), &'static str> {
    const AMBIGUOUS: &str = "Programs read this value in different ways. Put it in single quotes.";
    let quoted = |quote| text[1..].split_once(quote).ok_or("Close the quote.");
    let ((value, after), special): (_, &[char]) = match text.chars().next() {
        Some('\'') => (quoted('\'')?, &['\0']),
        Some('"') => (quoted('"')?, &['\0', '$', '\\', '`']),
        _ => (
            text.split_at(text.find(char::is_whitespace).unwrap_or(text.len())),
            &['\0', '$', '\\', '`', '#', '"', '\''],
        ),
    };
    let (end, lines) = after.split_once('\n').unwrap_or((after, ""));
    if value.contains(special) || !skip_comments(end).is_empty() {
        return Err(AMBIGUOUS);
    }
    Ok((value, lines))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_what_all_dialects_agree_on() {
        let text = "# c\r\nexport A=x=y # c\r\n\r\nB='$ \\n#'\nC=\"one\r\ntwo\"";
        let values = parse(&text.to_owned().into()).unwrap();
        let values: Vec<&str> = values.values().map(Secret::expose).collect();
        assert_eq!(values, ["x=y", "$ \\n#", "one\ntwo"]);
    }

    #[test]
    fn refuses_the_rest_with_its_line() {
        for line in [
            "A=2",
            "B=",
            "B",
            "B = 1",
            "B=a b",
            "B=a#b",
            "B=$A",
            "B=\"\\n\"",
            "B='a",
            "B='a'b",
        ] {
            let error = parse(&format!("A=1\n{line}\n").into()).err().unwrap();
            assert!(error.problem().contains("line 2 "), "{line}");
        }
    }
}
