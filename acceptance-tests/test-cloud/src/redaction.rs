//! Removes credentials, and what identifies a user or an account, from a record. A record has no
//! bodies of responses, so only URLs and the clouds' messages can carry them.

use std::cmp::Reverse;
use std::env;

use regex_lite::{Regex, escape};

use crate::Result;

/// Parts of the names of environment variables with credentials, accounts or personal paths.
const PRIVATE_VARIABLES: [&str; 8] = [
    "ACCOUNT",
    "CREDENTIAL",
    "HOME",
    "KEY",
    "PASSWORD",
    "PROJECT",
    "SECRET",
    "TOKEN",
];

/// A shorter value, such as `true`, would match ordinary words.
const SHORTEST_VALUE: usize = 6;

const PATTERNS: [&str; 9] = [
    r#"arn:aws[^\s"'`]*"#,
    r"[\w.+-]+@[\w-]+(\.[\w-]+)+",
    r"\b\d{1,3}(\.\d{1,3}){3}\b",
    // IPv6 addresses. A time of day has only two colons, with digits between them.
    r"\b([0-9a-f]{1,4}:){3,7}[0-9a-f:]+|\b([0-9a-f]{1,4}:){1,2}:[0-9a-f:]*",
    r"\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b",
    // The numbers of accounts and projects.
    r"\b\d{10,}\b",
    // EC2's objects, such as `vpc-0123456789abcdef0`.
    r"\b[a-z]+-[0-9a-f]{8,17}\b",
    r"\b(AKIA|ASIA|AROA|AIDA)[A-Z0-9]{12,}\b",
    // Tokens, and AWS' encoded reasons for a denial.
    r"[\w+=-]{48,}",
];

/// Replaces `names`, the values of private environment variables, and whatever looks like an ID or
/// an address.
pub(crate) fn redact(text: &str, names: impl Iterator<Item = String>) -> Result<String> {
    let variables = env::vars_os().filter_map(|(name, value)| {
        let name = name.to_str()?;
        let is_private = PRIVATE_VARIABLES.iter().any(|part| name.contains(part));
        let value = value.to_str()?.trim();
        (is_private && value.len() >= SHORTEST_VALUE).then(|| value.to_owned())
    });
    let mut values: Vec<_> = names.chain(variables).collect();
    // The first alternative wins, and one value can start with another.
    values.sort_by_key(|value| Reverse(value.len()));
    let values = values.iter().map(|value| escape(value));
    let alternatives: Vec<_> = values.chain(PATTERNS.map(str::to_owned)).collect();
    let private = Regex::new(&alternatives.join("|"))?;
    Ok(private.replace_all(text, "[redacted]").into_owned())
}
