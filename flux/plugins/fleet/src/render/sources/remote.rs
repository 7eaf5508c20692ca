//! Sources whose files only a server has.

use super::Sources;
use crate::downloads::{RemoteSource, Snapshot};
use crate::error::{Error, Result};

impl Sources {
    /// Whether a source is neither this revision of the repository nor a release.
    pub(super) fn is_remote(&self, source: &str) -> bool {
        source != self.root_source
            && !self.releases.contains_key(source)
            && !self.is_this_repository(source)
    }

    /// Whether a source may get the files of this revision later, while its `spec` stays the same.
    /// Its download does not have them yet.
    pub(crate) fn may_follow_this_repository(&self, source: &str) -> bool {
        self.is_remote(source)
            && self.may_be_this_repository(source)
            && self.remote(source).is_some_and(|remote| remote.is_moving())
    }

    /// Returns the files of a source, or says how to get them.
    pub(super) fn download(&self, source: &str) -> Result<Snapshot> {
        let Some(spec) = self.specs.get(source) else {
            return Err(Error::NoSource(source.to_owned()));
        };
        let what = match spec["url"].as_str() {
            Some(_) if self.has_own_url(source) => "another revision of this repository".to_owned(),
            Some(url) => format!("`{url}`"),
            None => "not in this repository".to_owned(),
        };
        let problem = match (self.remote(source), &self.downloads) {
            (Some(remote), Some(downloads)) => match downloads.source(&remote) {
                Ok(snapshot) => return Ok(snapshot),
                // A tag of this repository is often pushed together with the commit that uses it.
                Err(error) if error.is_absent() && !self.has_own_url(source) => {
                    return Err(Error::Absent(format!(
                        "its source {source} fails: {error} If it is published later, pass a local \
                         folder with `--source {source}=DIR`."
                    )));
                }
                Err(error) => format!("is not available: {} You can also pass", error.sentence()),
            },
            (Some(_), None) => format!("is {what}. Pass `--download`, or"),
            (None, _) => format!("is {what}, and cannot be downloaded. Pass"),
        };
        Err(Error::NotRendered(format!(
            "its source {source} {problem} a local folder with `--source {source}=DIR`."
        )))
    }

    fn remote(&self, source: &str) -> Option<RemoteSource> {
        RemoteSource::of(source.split('/').next()?, self.specs.get(source)?)
    }
}
