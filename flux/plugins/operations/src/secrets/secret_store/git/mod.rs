//! The store of a home that has none: a SOPS file for each key, on the branch that the clusters
//! sync (docs/architecture-decisions/environments.md). The user's checkout is never read, so an old
//! one cannot bring back a secret.

mod files;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use inferadb_environment::{Environment, KeyChange};
use inferadb_terminal::error::{Error, Result};
use time::OffsetDateTime;
use tokio::sync::Mutex;

use self::files::Files;
use super::age;
use super::sops::{DOCUMENT, Encrypted};
use super::values::{Properties, StoredKey, VersionId, changed_meanwhile};
use crate::clients::git::{BRANCH, Branch, Checkout, Draft, check_origin};
use crate::clients::process::{Program, blocking};
use crate::output::progress::Step;
use crate::output::secret::Secret;

/// The SOPS files of an environment.
pub struct GitStore {
    root: PathBuf,
    environment: String,
    /// The files as they were last fetched or pushed.
    files: Mutex<Option<Files>>,
}

impl GitStore {
    pub(crate) fn new(root: &Path, environment: &str) -> Self {
        Self {
            root: root.to_owned(),
            environment: environment.to_owned(),
            files: Mutex::default(),
        }
    }

    pub(super) fn path(&self, key: &str) -> String {
        Files::empty(&self.environment).path(key)
    }

    /// Fails unless the programs are installed, and the user has the key of one of these people.
    /// Otherwise, nobody might be able to read what is stored.
    pub(crate) async fn check_access(people: &[String]) -> Result<()> {
        let (_, value) = age::new_key()?;
        let properties = Properties::from([("probe".to_owned(), value)]);
        let people: BTreeSet<String> = people.iter().cloned().collect();
        let probe = Encrypted::new("probe", &properties, None, &people).await?;
        probe.decrypt("a test secret").await.map(drop)
    }

    pub(crate) async fn list(&self) -> Result<Vec<StoredKey>> {
        let files = self.files().await?;
        let mut keys = Vec::new();
        for (key, file) in &files.secrets {
            keys.push(StoredKey {
                key: key.clone(),
                changed: self.changed(&files.path(key), file).await?,
            });
        }
        Ok(keys)
    }

    /// Returns when the value in a file last changed. A commit that only encrypts the file for other
    /// recipients does not count: whoever could read the value before still knows it.
    async fn changed(&self, path: &str, current: &Encrypted) -> Result<Option<OffsetDateTime>> {
        let log = Program::git(&self.root, "log")
            .args([
                "--format=%H %ct %P",
                &format!("origin/{BRANCH}"),
                "--",
                path,
            ])
            .output()
            .await?;
        let mut commits = log.expose().lines().filter_map(|line| {
            let mut words = line.split_whitespace();
            let (commit, time) = (words.next()?, words.next()?);
            // A commit without a parent ends a shallow clone, so the value can be much older.
            Some((commit, words.next().map(|_parent| time)))
        });
        let Some((_, mut time)) = commits.next() else {
            return Ok(None);
        };
        let mut newer = current.clone();
        for (commit, earlier_time) in commits {
            let show = Program::git(&self.root, "show").arg(format!("{commit}:{path}"));
            // This commit can have deleted the file.
            let Ok(text) = show.output().await else { break };
            let earlier = Encrypted(text.expose().to_owned());
            // An app's age key is replaced in the same commit, and its note shows that.
            if earlier.recipients() == newer.recipients() || earlier.note() != newer.note() {
                break;
            }
            (newer, time) = (earlier, earlier_time);
        }
        let seconds = time.and_then(|time| time.parse().ok());
        Ok(seconds.and_then(|seconds| OffsetDateTime::from_unix_timestamp(seconds).ok()))
    }

    pub(super) async fn get_for_update(
        &self,
        key: &str,
    ) -> Result<Option<(Properties, VersionId)>> {
        let files = self.files().await?;
        let Some(file) = files.secrets.get(key) else {
            return Ok(None);
        };
        Ok(Some((
            file.decrypt(&files.path(key)).await?,
            file.version(),
        )))
    }

    /// Returns what [`GitStore::overwrite`] has noted. It needs no age key.
    pub(crate) async fn note(&self, key: &str) -> Result<Option<String>> {
        let files = self.files().await?;
        Ok(files.secrets.get(key).and_then(Encrypted::note))
    }

    /// Returns the age key with which Flux decrypts the files, once there are any.
    pub(crate) async fn cluster_key(&self) -> Result<Option<Secret>> {
        self.files().await?.cluster_key().await
    }

    pub(super) async fn create<'a>(
        &self,
        entries: &[(&'a str, Properties)],
    ) -> Result<Vec<&'a str>> {
        let message = format!("Add secrets of {}", self.environment);
        let add = async |files: &mut Files| {
            files.create_keys().await?;
            for (key, properties) in entries {
                if !files.secrets.contains_key(*key) {
                    files.set(key, properties, None).await?;
                }
            }
            Ok(())
        };
        let (before, _) = self.change(&message, true, add).await?;
        let keys = entries.iter().map(|(key, _)| *key);
        Ok(keys
            .filter(|key| !before.secrets.contains_key(*key))
            .collect())
    }

    pub(super) async fn edit(
        &self,
        key: &str,
        edit: impl Fn(&mut Properties),
    ) -> Result<Properties> {
        let message = format!("Change {key} of {}", self.environment);
        let set = async |files: &mut Files| {
            let path = files.path(key);
            let before = match files.secrets.get(key) {
                Some(file) => file.decrypt(&path).await?,
                None => Properties::new(),
            };
            if before.contains_key(DOCUMENT) {
                return Err(
                    Error::new(format!("`{path}` is not one Secret with text in `data`")).next(
                        "Move its other values to another file, or change it with `sops edit`.",
                    ),
                );
            }
            let mut after = before.clone();
            edit(&mut after);
            if after != before {
                files.set(key, &after, None).await?;
            }
            Ok(())
        };
        self.change(&message, true, set).await?;
        Ok(self.get_for_update(key).await?.map_or_default(|(it, _)| it))
    }

    /// Creates or replaces keys in one commit, each with a note that is not encrypted.
    pub(crate) async fn overwrite(&self, entries: &[(String, Properties, String)]) -> Result<()> {
        let message = format!("Store the keys of the buckets of {}", self.environment);
        let set = async |files: &mut Files| {
            for (key, properties, note) in entries {
                files.set(key, properties, Some(note)).await?;
            }
            Ok(())
        };
        self.change(&message, true, set).await.map(drop)
    }

    /// Replaces a version of a key, with a note like that of [`GitStore::overwrite`]. On a protected branch, it fails instead of proposing the
    /// commit. After a merge, the next run would generate another value, and never reach the
    /// restarts.
    pub(crate) async fn put(
        &self,
        key: &str,
        properties: &Properties,
        note: Option<&str>,
        replaces: &VersionId,
    ) -> Result<VersionId> {
        let message = format!("Rotate {key} of {}", self.environment);
        let replace = async |files: &mut Files| {
            let current = files.secrets.get(key).map(Encrypted::version);
            if current.is_none_or(|current| current.0 != replaces.0) {
                return Err(changed_meanwhile(&files.path(key)));
            }
            files.set(key, properties, note).await
        };
        let (_, after) = self.change(&message, false, replace).await?;
        let version = after.secrets.get(key).map(Encrypted::version);
        version.ok_or_else(|| changed_meanwhile(&after.path(key)))
    }

    /// Returns the change that [`GitStore::update_recipients`] would make. It needs no age key.
    pub(crate) async fn change_of_recipients(&self) -> Result<Option<KeyChange>> {
        Ok(self.files().await?.change_of_recipients())
    }

    /// Encrypts all files again whose recipients are not the current ones.
    pub(crate) async fn update_recipients(&self) -> Result<()> {
        let message = format!("Change who can read the secrets of {}", self.environment);
        self.change(&message, true, Files::update_recipients)
            .await
            .map(drop)
    }

    /// Gives an app another age key, and encrypts the app's files for that key.
    pub(crate) async fn replace_age_key(&self, key: &str) -> Result<()> {
        let message = format!("Rotate {key} of {}", self.environment);
        let replace = async |files: &mut Files| {
            files.check_recipients()?;
            files.secrets.remove(key);
            files.update_recipients().await
        };
        self.change(&message, false, replace).await.map(drop)
    }

    async fn files(&self) -> Result<Files> {
        let mut cached = self.files.lock().await;
        if let Some(files) = &*cached {
            return Ok(files.clone());
        }
        let files = match self.fetch().await? {
            Some(branch) => Files::read(&branch.files, &self.environment).await?,
            None => Files::empty(&self.environment),
        };
        Ok(cached.insert(files).clone())
    }

    /// Returns `None` before the first push.
    async fn fetch(&self) -> Result<Option<Branch>> {
        let (root, name) = (self.root.clone(), self.environment.clone());
        let url = blocking(move || {
            // A typo in the file must not keep the secrets from a recovery.
            let environment = Environment::open(&root, &name)
                .or_else(|error| Environment::open_deployed(&root, &name).map_err(|_| error))?;
            Ok(environment.settings().git_url.clone())
        });
        check_origin(&self.root, &url.await?.unwrap_or_default()).await?;
        if !Branch::exists(&self.root, BRANCH).await? {
            return Ok(None);
        }
        Branch::fetch(&self.root, BRANCH).await.map(Some)
    }

    /// Pushes what `edit` changes, and returns the files before and after it. If someone else
    /// pushes first, it edits their files.
    async fn change(
        &self,
        message: &str,
        may_propose: bool,
        edit: impl AsyncFn(&mut Files) -> Result<()>,
    ) -> Result<(Files, Files)> {
        let name = &self.environment;
        let mut branch = self.fetch().await?.ok_or_else(|| {
            Error::new(format!("`origin` has no branch `{BRANCH}`"))
                .next(format!("Push the files of {name} first."))
        })?;
        let last = Mutex::new((Files::empty(name), Files::empty(name)));
        let write = async |draft: &Draft| {
            let before = Files::read(draft, name).await?;
            let mut after = before.clone();
            edit(&mut after).await?;
            let has_changed = after.write(draft, &before).await;
            *last.lock().await = (before, after);
            has_changed
        };
        let proposal = may_propose.then(|| format!("secrets/{name}"));
        if branch.change(message, proposal.as_deref(), write).await? {
            let checkout = Checkout {
                root: &self.root,
                branch: BRANCH,
            };
            Step::done(&checkout.follow(&branch.commit, message).await);
        }
        let (before, after) = last.into_inner();
        *self.files.lock().await = Some(after.clone());
        Ok((before, after))
    }
}
