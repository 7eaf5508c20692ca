//! The files of a store in one commit.
//!
//! | file | content | encrypted for |
//! | --- | --- | --- |
//! | `secrets/ENVIRONMENT/KEY.yaml` | a key of the store | the people and the clusters |
//! | `secrets/ENVIRONMENT.cluster-key` | the clusters' age key | the people |
//! | `secrets/ENVIRONMENT.apps/APP/NAME.yaml` | the key `apps/APP/NAME` | the people and the app's age key, which is the key `key-APP` |
//!
//! The people are `secret_recipients` of the environment's file in the same commit.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use inferadb_environment::{KeyChange, SecretFiles};
use inferadb_fleet::repository::tree::path_on_disk;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_warning;
use serde::Deserialize as _;
use serde_json::{Value as Json, json};

use crate::clients::git::{BRANCH, Draft};
use crate::output::secret::Secret;
use crate::secrets::secret_store::age;
use crate::secrets::secret_store::sops::Encrypted;
use crate::secrets::secret_store::values::{Properties, app_metadata, app_of_key};

const PRIVATE_KEY: &str = "key";

#[derive(Clone)]
pub(super) struct Files {
    environment: String,
    paths: SecretFiles,
    people: BTreeSet<String>,
    apps: Vec<String>,
    /// The clusters' age key. The file's note has the public key.
    cluster_key: Option<Encrypted>,
    pub(super) secrets: BTreeMap<String, Encrypted>,
}

impl Files {
    pub(super) fn empty(environment: &str) -> Self {
        Self {
            environment: environment.to_owned(),
            paths: SecretFiles::of(environment),
            people: BTreeSet::new(),
            apps: Vec::new(),
            cluster_key: None,
            secrets: BTreeMap::new(),
        }
    }

    pub(super) fn path(&self, key: &str) -> String {
        match key.strip_prefix("apps/") {
            Some(rest) => format!("{}/{rest}.yaml", self.paths.apps()),
            None => format!("{}/{key}.yaml", self.paths.folder),
        }
    }

    pub(super) async fn read(draft: &Draft, environment: &str) -> Result<Self> {
        let files = Self::empty(environment);
        draft.read(move |tree| files.fill(tree)).await
    }

    fn fill(mut self, tree: &Path) -> Result<Self> {
        let read = |path: &str| match user_files::read(&locate(tree, path)?) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            text => text
                .map(Some)
                .map_err(|error| Error::file("read", Path::new(path), error)),
        };
        self.cluster_key = read(&self.paths.cluster_key())?.map(Encrypted);
        let path = format!("environments/{}.yaml", self.environment);
        if let Some(text) = read(&path)? {
            // Reading needs no people, so a typo in that file only stops writes.
            let file: Json = inferadb_environment::read_values(&path, &text).unwrap_or_default();
            self.people = BTreeSet::deserialize(&file["secret_recipients"]).unwrap_or_default();
            let apps = file["apps"].as_object().into_iter().flatten();
            self.apps = apps.map(|(name, _)| name.clone()).collect();
        }
        let mut names = entries(tree, &self.paths.folder)?;
        for app in entries(tree, &self.paths.apps())? {
            let files = entries(tree, &format!("{}/{app}", self.paths.apps()))?;
            names.extend(files.iter().map(|name| format!("apps/{app}/{name}")));
        }
        let mut secrets = BTreeMap::new();
        for key in names.iter().filter_map(|name| name.strip_suffix(".yaml")) {
            secrets.extend(read(&self.path(key))?.map(|it| (key.to_owned(), Encrypted(it))));
        }
        Ok(Self { secrets, ..self })
    }

    /// Writes the files that differ from `before`, and returns whether there were any.
    pub(super) async fn write(&self, draft: &Draft, before: &Self) -> Result<bool> {
        let old = before.by_path();
        let mut changed = self.by_path();
        changed.retain(|path, file| old.get(path) != Some(file));
        let write = move |tree: &Path| {
            for (path, file) in &changed {
                let target = locate(tree, path)?;
                let folder = target.parent().map_or(Ok(()), fs::create_dir_all);
                folder
                    .and_then(|()| fs::write(&target, &file.0))
                    .map_err(|error| Error::file("write", Path::new(path), error))?;
            }
            Ok(changed.into_keys().collect())
        };
        draft.edit(write).await
    }

    fn by_path(&self) -> BTreeMap<String, Encrypted> {
        let secrets = self.secrets.iter().map(|(key, it)| (self.path(key), it));
        let key = self
            .cluster_key
            .iter()
            .map(|it| (self.paths.cluster_key(), it));
        secrets
            .chain(key)
            .map(|(path, file)| (path, file.clone()))
            .collect()
    }

    pub(super) async fn cluster_key(&self) -> Result<Option<Secret>> {
        let Some(file) = &self.cluster_key else {
            return Ok(None);
        };
        let mut properties = file.decrypt(&self.paths.cluster_key()).await?;
        Ok(properties.remove(PRIVATE_KEY))
    }

    /// Returns the people for whom the files are encrypted and those in the environment's file, if
    /// they differ.
    pub(super) fn change_of_recipients(&self) -> Option<KeyChange> {
        let earlier = self.cluster_key.as_ref()?.recipients();
        (earlier != self.people).then(|| KeyChange {
            path: vec!["secret_recipients".to_owned()],
            before: json!(earlier),
            after: json!(self.people),
        })
    }

    /// Fails while a change of the people awaits `apply`.
    pub(super) fn check_recipients(&self) -> Result<()> {
        if self.change_of_recipients().is_some() {
            let name = &self.environment;
            return Err(Error::new(
                "the secrets are not encrypted for the people in `secret_recipients`",
            )
            .next(format!(
                "Nothing was written. Run `flux inferadb apply {name}` first."
            )));
        }
        Ok(())
    }

    pub(super) async fn set(
        &mut self,
        key: &str,
        properties: &Properties,
        note: Option<&str>,
    ) -> Result<()> {
        self.check_recipients()?;
        let file = match app_of_key(key) {
            Some((app, name)) => {
                let recipients = self.recipients_of_app(app).await?;
                Encrypted::with_metadata(&app_metadata(app, name), properties, &recipients).await?
            }
            None => Encrypted::new(key, properties, note, &self.recipients().await?).await?,
        };
        self.secrets.insert(key.to_owned(), file);
        Ok(())
    }

    pub(super) async fn update_recipients(&mut self) -> Result<()> {
        self.check_people()?;
        if self.secrets.is_empty() && self.cluster_key.is_none() {
            return Ok(());
        }
        if let Some(file) = self.cluster_key.take() {
            let earlier = file.recipients();
            // If a person was removed, the key is replaced, because they can still decrypt it from
            // Git's history.
            if earlier == self.people {
                self.cluster_key = Some(file);
            } else if earlier.is_subset(&self.people) {
                let path = self.paths.cluster_key();
                self.cluster_key = Some(file.for_recipients(&path, &self.people).await?);
            } else {
                self.secrets
                    .retain(|key, _| !key.starts_with(&SecretFiles::key_of("")));
            }
        }
        self.create_keys().await?;
        for (key, file) in self.secrets.clone() {
            let app = app_of_key(&key).map(|(app, _)| app);
            let recipients = match app {
                Some(app) => self.recipients_of_app(app).await?,
                None => self.recipients().await?,
            };
            if file.recipients() == recipients {
                continue;
            }
            match file.for_recipients(&self.path(&key), &recipients).await {
                Ok(file) => drop(self.secrets.insert(key, file)),
                // One app must not keep a person from being removed.
                Err(error) if app.is_some() => print_warning(&format!(
                    "{}. It keeps its recipients, so replace its values",
                    error.problem()
                )),
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Creates the missing age keys of the clusters and of the apps. Flux needs them, even if there is
    /// no secret yet.
    pub(super) async fn create_keys(&mut self) -> Result<()> {
        self.recipients().await?;
        for app in self.apps.clone() {
            self.recipients_of_app(&app).await?;
        }
        Ok(())
    }

    /// Returns the people and an app's key. Creates that key if there is none.
    async fn recipients_of_app(&mut self, app: &str) -> Result<BTreeSet<String>> {
        let key = SecretFiles::key_of(app);
        let public = if let Some(public) = self.secrets.get(&key).and_then(Encrypted::note) {
            public
        } else {
            let (public, private) = age::new_key()?;
            let properties = Properties::from([(PRIVATE_KEY.to_owned(), private)]);
            let file =
                Encrypted::new(&key, &properties, Some(&public), &self.recipients().await?).await?;
            self.secrets.insert(key, file);
            public
        };
        Ok(self.people.iter().cloned().chain([public]).collect())
    }

    /// Returns the people and the clusters. Creates the clusters' key if there is none.
    async fn recipients(&mut self) -> Result<BTreeSet<String>> {
        self.check_people()?;
        let clusters = if let Some(file) = &self.cluster_key {
            file.note().ok_or_else(|| {
                Error::new(format!("`{}` has no public key", self.paths.cluster_key()))
                    .next("Restore it from Git's history.")
            })?
        } else {
            let (public, private) = age::new_key()?;
            let properties = Properties::from([(PRIVATE_KEY.to_owned(), private)]);
            let file = Encrypted::new("cluster", &properties, Some(&public), &self.people).await?;
            self.cluster_key = Some(file);
            public
        };
        Ok(self.people.iter().cloned().chain([clusters]).collect())
    }

    fn check_people(&self) -> Result<()> {
        if !self.people.is_empty() {
            return Ok(());
        }
        let name = &self.environment;
        Err(
            Error::new(format!("`{BRANCH}` has no `secret_recipients` for {name}"))
                .next("Commit and push the files that `flux inferadb init` has written."),
        )
    }
}

/// Returns the names in a folder, and none if it is not one.
fn entries(tree: &Path, folder: &str) -> Result<Vec<String>> {
    let unreadable = |error| Error::file("read", Path::new(folder), error);
    let entries = match fs::read_dir(locate(tree, folder)?) {
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            return Ok(Vec::new());
        }
        entries => entries.map_err(unreadable)?,
    };
    let name = |entry: std::io::Result<fs::DirEntry>| {
        Ok(entry
            .map_err(unreadable)?
            .file_name()
            .to_string_lossy()
            .into_owned())
    };
    entries.map(name).collect()
}

fn locate(tree: &Path, path: &str) -> Result<PathBuf> {
    path_on_disk(tree, path).map_err(|error| Error::new(error.to_string()))
}
