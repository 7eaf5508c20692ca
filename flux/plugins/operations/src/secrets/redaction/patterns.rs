//! Text that looks like a secret.

use std::ops::Range;

use regex::Regex;

/// The endings of names whose values are secret. Control's session IDs count, because they are its
/// cookies.
const NAME: &str = r"(?i-u:password|passwd|passphrase|secret|token|credentials?|authorization|cookie|session(?:[_-]?id)?|(?:api|auth|access|encryption|private|master|routing|signing)[_.-]?key)";
/// The engine colors the names and the equals signs in its logs.
const COLORS: &str = r"(?:\x1b\[[0-9;]*m)*";

pub(super) struct Patterns {
    /// The first group that takes part in a match is the secret.
    secrets: Vec<Regex>,
    name: Regex,
}

impl Patterns {
    pub(super) fn new() -> Result<Self, regex::Error> {
        let value = r#"\\"(.*?)\\"|"((?:[^"\\\n]|\\.)*)"|'([^'\n]*)'|((?:Bearer |Basic )?[^ \t\r\n"'&,;\x1b]+)"#;
        let secrets = [
            &format!(r#"{NAME}{COLORS}\\?["']?[:=]{COLORS} ?(?:{value})"#),
            // A key of the database, as fdbcli prints and sets it.
            &format!(r"/{NAME}(?:' is `| )([0-9A-Za-z+/=]{{16,}})"),
            // If the END line is missing, the whole rest of the text may be the key.
            r"(?s)(-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(?:-----END [A-Z ]*PRIVATE KEY-----|\z))",
            r"(eyJ[A-Za-z0-9_-]{8,}\.[A-Za-z0-9_-]{8,}\.[A-Za-z0-9_-]*)",
            r"(?:Bearer|Basic) ([A-Za-z0-9._~+/=-]{8,})",
            r#"://([^/@ \t\n"]+)@"#,
            r"((?:tskey-|xox[a-z]-|gh[pousr]_|github_pat_|glpat-|AGE-SECRET-KEY-)[A-Za-z0-9_-]{8,}|(?:AKIA|ASIA)[A-Z0-9]{16})",
        ];
        Ok(Self {
            secrets: secrets
                .into_iter()
                .map(Regex::new)
                .collect::<Result<_, _>>()?,
            name: Regex::new(&format!("{NAME}$"))?,
        })
    }

    pub(super) fn find(&self, text: &str) -> Vec<Range<usize>> {
        let matches = self
            .secrets
            .iter()
            .flat_map(|pattern| pattern.captures_iter(text));
        matches
            .filter_map(|groups| Some(groups.iter().skip(1).flatten().next()?.range()))
            .filter(|range| !range.is_empty())
            .collect()
    }

    pub(super) fn is_secret_name(&self, name: &str) -> bool {
        self.name.is_match(name)
    }
}
