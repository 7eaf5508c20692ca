//! The URL of a backup, as FoundationDB's programs take it.

use std::fmt;
use std::str::FromStr;

use anyhow::{Context as _, Error, Result};

/// `blobstore://@HOST/NAME?bucket=BUCKET&region=REGION&…`. The URL of a bucket has no name.
#[derive(Clone)]
pub(crate) struct BackupUrl {
    pub(super) host: String,
    name: String,
    pub(crate) bucket: String,
    pub(super) region: String,
    /// The others, as `NAME=VALUE`.
    parameters: Vec<String>,
}

impl BackupUrl {
    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// Returns the URL of another backup in the same bucket.
    pub(crate) fn with_name(&self, name: &str) -> Self {
        Self {
            name: name.to_owned(),
            ..self.clone()
        }
    }

    pub(super) fn is_secure(&self) -> bool {
        !self.parameters.iter().any(|it| it == "secure_connection=0")
    }

    /// Returns the name of its credentials.
    pub(super) fn account(&self) -> String {
        let host = self.host.rsplit_once(':').map_or(&*self.host, |it| it.0);
        format!("@{host}")
    }
}

impl FromStr for BackupUrl {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let is_valid = |it: char| it.is_ascii_alphanumeric() || it == '-' || it == '_';
        let parts = || {
            let (host, rest) = text.strip_prefix("blobstore://@")?.split_once('/')?;
            let (name, query) = rest.split_once('?')?;
            name.chars().all(is_valid).then_some((host, name, query))
        };
        let (host, name, query) = parts().with_context(|| format!("invalid backup URL: {text}"))?;
        let mut parameters: Vec<String> = query.split('&').map(str::to_owned).collect();
        let mut take = |name: &str| {
            let start = format!("{name}=");
            let value = parameters.iter().find_map(|it| it.strip_prefix(&start));
            let value = value.map(str::to_owned);
            parameters.retain(|it| !it.starts_with(&start));
            value.with_context(|| format!("the backup URL has no {name}: {text}"))
        };
        Ok(Self {
            host: host.to_owned(),
            name: name.to_owned(),
            bucket: take("bucket")?,
            region: take("region")?,
            parameters,
        })
    }
}

impl fmt::Display for BackupUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "blobstore://@{}/{}", self.host, self.name)?;
        write!(f, "?bucket={}&region={}", self.bucket, self.region)?;
        self.parameters.iter().try_for_each(|it| write!(f, "&{it}"))
    }
}
