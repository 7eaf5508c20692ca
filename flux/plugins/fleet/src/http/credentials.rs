//! The user's credentials for downloads. Each is for one URL prefix, so that a repository can
//! neither send it elsewhere nor read more with it.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use reqwest::Url;
use zeroize::Zeroizing;

use crate::error::{Error, Result};

const VARIABLE: &str = "FLUX_INFERADB_CREDENTIALS";

/// Values of the header `Authorization` by URL prefix, the longest first.
#[derive(Default)]
pub(crate) struct Credentials(Vec<(Url, Zeroizing<String>)>);

impl Credentials {
    pub(crate) fn from_env() -> Result<Self> {
        Self::parse(&Zeroizing::new(std::env::var(VARIABLE).unwrap_or_default()))
    }

    fn parse(text: &str) -> Result<Self> {
        let entry = |entry: &str| {
            let (prefix, login) = entry.split_once('=')?;
            let prefix = Url::parse(prefix).ok()?;
            let mut header = Zeroizing::new(String::with_capacity(10 + 2 * login.len()));
            header.push_str("Basic ");
            STANDARD.encode_string(login, &mut header);
            (prefix.scheme() == "https" && login.contains(':')).then_some((prefix, header))
        };
        let entries: Option<Vec<_>> = text.split_whitespace().map(entry).collect();
        let mut entries = entries.ok_or_else(|| {
            Error::Usage(format!(
                "invalid {VARIABLE}: use the format https://HOST/PATH/=USER:PASSWORD, and separate \
                 entries with spaces"
            ))
        })?;
        entries.sort_by_key(|(prefix, _)| std::cmp::Reverse(prefix.path().len()));
        Ok(Credentials(entries))
    }

    /// Returns the header for a URL.
    pub(crate) fn find(&self, url: &str) -> Option<&str> {
        // Servers interpret `%` and `;` differently, so a path with them may lead out of the
        // prefix.
        let url = Url::parse(url).ok()?;
        if url.path().contains(['%', ';']) {
            return None;
        }
        let covers = |prefix: &Url| {
            let rest = url.path().strip_prefix(prefix.path().trim_end_matches('/'));
            prefix.origin() == url.origin()
                && rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        };
        let (_, header) = self.0.iter().find(|(prefix, _)| covers(prefix))?;
        Some(header.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_is_only_for_its_prefix() {
        let credentials = Credentials::parse("https://git.example.com/team=me:a=b").unwrap();
        let header = credentials.find("https://GIT.example.com:443/team/a.git/info/refs");
        assert_eq!(header, Some("Basic bWU6YT1i"));
        for url in [
            "http://git.example.com/team/a",
            "https://git.example.com:8443/team/a",
            "https://git.example.com.evil.example/team/a",
            "https://git.example.com@evil.example/team/a",
            "https://git.example.com/team-two/a",
            "https://git.example.com/team/../other/a",
            "https://git.example.com/team/%2e%2e/other/a",
            "https://git.example.com/team/..%2fother/a",
            "https://git.example.com/team/..;/other/a",
        ] {
            assert_eq!(credentials.find(url), None, "{url}");
        }
    }

    #[test]
    fn an_error_does_not_quote_the_variable() {
        for text in ["hunter2", "http://a/=me:hunter2", "https://a/=hunter2"] {
            let error = Credentials::parse(text).err().unwrap().to_string();
            assert!(error.contains(VARIABLE) && !error.contains("hunter2"));
        }
    }
}
