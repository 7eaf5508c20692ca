//! What reading a backup in its bucket has shown, and what it has not.

use inferadb_terminal::PAGES;
use inferadb_terminal::error::{Error, Result};
use serde::Deserialize;

use crate::output::{bytes, count};

/// All files for a version exist, and those that were read are well-formed.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Verification(inferadb_agent_protocol::Verification);

impl Verification {
    /// Whether a restore must first copy the original files into a new backup.
    pub(crate) fn needs_recovery(&self) -> bool {
        self.0.obstacle.is_some()
    }

    /// Returns the size of the snapshot and the logs together. The restored data is no larger.
    pub(crate) fn bytes(&self) -> u64 {
        self.0.bytes
    }

    /// Returns why FoundationDB cannot restore from the files where they are.
    pub(crate) fn obstacle(&self) -> Option<&str> {
        self.0.obstacle.as_deref()
    }

    /// Describes what was checked, and what remains unchecked.
    pub(crate) fn summary(&self) -> String {
        let mut sentences = vec![format!(
            "Found {} ({}) in the bucket, and decoded {} ({}).",
            count(self.0.files, "file"),
            bytes(self.0.bytes),
            self.0.read_files,
            bytes(self.0.read_bytes)
        )];
        if self.0.read_files < self.0.files {
            sentences.push("The content of the others is unchecked.".to_owned());
        }
        sentences.push("Keys and values are unchecked, because they have no checksums.".to_owned());
        if let Some(obstacle) = &self.0.obstacle {
            sentences.push(format!(
                "A restore first copies the original files, because {obstacle}."
            ));
        }
        sentences.join(" ")
    }

    /// Fails if the cluster has another master key than the backup, because control could not
    /// decrypt the restored data. The smoke test would not notice, because it creates a new client.
    /// Returns a warning if the keys cannot be compared with certainty.
    pub(crate) fn check_master_key(&self) -> Result<Option<String>> {
        let recorded = self.0.master_keys.join(" and ");
        let warning = match (&self.0.cluster_key, self.0.master_keys.as_slice()) {
            (Some(key), [only]) if key == only => return Ok(None),
            (_, []) => "The backup records no master key, so it was not compared.".to_owned(),
            (Some(key), all) if all.contains(key) => format!(
                "The master key changed during the backup: it records {recorded}. Control cannot \
                 read what another key has encrypted."
            ),
            (Some(key), _) => {
                return Err(Error::new(format!(
                    "the backup needs the master key {recorded}, but the cluster has {key}"
                ))
                .next(format!(
                    "Nothing was changed. Follow \
                     {PAGES}/docs/runbooks/fdb-restore.md#use-the-right-master-key. If that key \
                     is lost, pass `--ignore-master-key`."
                )));
            }
            (None, _) => {
                return Err(Error::new("cannot compare the master key").next(
                    "Nothing was changed. Repair the ExternalSecret `master-key-fingerprint` in \
                     `inferadb`, or pass `--ignore-master-key`.",
                ));
            }
        };
        Ok(Some(warning))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn verification(recorded: &str, cluster_key: Option<&str>) -> Verification {
        Verification(inferadb_agent_protocol::Verification {
            files: 3,
            bytes: 30,
            read_files: 3,
            read_bytes: 30,
            obstacle: None,
            master_keys: recorded.split_whitespace().map(str::to_owned).collect(),
            cluster_key: cluster_key.map(str::to_owned),
        })
    }

    #[test]
    fn only_the_same_master_key_passes_in_silence() {
        for (recorded, cluster_key, expected) in [
            ("a", Some("a"), "passes"),
            ("a", Some("b"), "fails"),
            ("a b", Some("c"), "fails"),
            ("a", None, "fails"),
            ("a b", Some("b"), "warns"),
            ("", Some("a"), "warns"),
            ("", None, "warns"),
        ] {
            let outcome = match verification(recorded, cluster_key).check_master_key() {
                Ok(None) => "passes",
                Ok(Some(_)) => "warns",
                Err(_) => "fails",
            };
            assert_eq!(outcome, expected, "{recorded} {cluster_key:?}");
        }
    }

    #[test]
    fn says_that_unread_files_are_unchecked() {
        let mut verification = verification("", None);
        assert!(!verification.summary().contains("the others"));
        verification.0.read_files = 2;
        assert!(verification.summary().contains("the others is unchecked"));
    }
}
