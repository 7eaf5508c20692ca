//! The values of a file that can still be incomplete.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::path::Path;

use inferadb_fleet::repository::tree::Tree;
use inferadb_go_compat::yaml;
use serde::Deserialize as _;
use serde_json::{Value as Json, json};

use super::machine_types;
use super::profiles::{self, Size};
use crate::deployed::applied_folder;
use crate::environment::{Environment, file_of};
use crate::error::{EnvironmentError, Result};
use crate::generated_file::GeneratedFile;
use crate::migration;
use crate::settings::{Component, FORMAT, Profile, Release, schema, schema_at, unmet_scope};
use crate::validation;
use crate::writing::WriteLock;
use crate::yaml_edit;

/// Changes to an environment's file. Nothing is written before [`Draft::save`]. A command holds
/// the [`WriteLock`] from before it opens the draft, so that other commands wait for its change.
#[derive(Clone, Debug)]
pub struct Draft {
    pub(super) name: String,
    pub(super) tree: Tree,
    pub(super) values: Json,
    /// The text of an existing file. It is edited, so that the user's comments stay.
    text: Option<String>,
    /// The regions whose deployed values do not count.
    undeployed: Vec<String>,
    /// The regions whose refusals are overridden.
    forced: Vec<String>,
    /// The files of the last commit, if they are known.
    committed: Option<Tree>,
    /// The file as it was read. An editor takes no lock, and can save it while `init` asks.
    original: Option<Vec<u8>>,
}

impl Draft {
    /// Starts a new environment with the values of a profile. It has no region yet.
    pub fn new(root: &Path, name: &str, profile: Profile, release: &Release) -> Result<Self> {
        validation::check_name(name).map_err(EnvironmentError::Usage)?;
        let mut values = profiles::read(profile)?["settings"].take();
        values["format"] = json!(FORMAT);
        values["profile"] = json!(profile);
        values["release"] = json!(release);
        // The runbooks call these clusters `prod-REGION`.
        if name == "production" {
            values["cluster_prefix"] = json!("prod");
        }
        Ok(Self {
            original: None,
            name: name.to_owned(),
            tree: Tree::from_folder(root)?,
            values,
            text: None,
            undeployed: Vec::new(),
            forced: Vec::new(),
            committed: None,
        })
    }

    /// Reads the file of an environment, if it exists.
    pub fn open(root: &Path, name: &str) -> Result<Option<Self>> {
        validation::check_name(name).map_err(EnvironmentError::Usage)?;
        let tree = Tree::from_folder(root)?;
        let file = file_of(name);
        if !tree.has_file(&file) {
            // The file can exist although Git does not list it, and a new draft would overwrite it.
            if root.join(&file).symlink_metadata().is_ok() {
                return Err(EnvironmentError::Usage(format!(
                    "`{file}` is a link, or is ignored by Git. Use a regular file that Git \
                     tracks."
                )));
            }
            return Ok(None);
        }
        // The tree has the line endings of a commit, which can differ from those on disk.
        let original = std::fs::read(root.join(&file)).ok();
        let text = migration::migrate_text(&tree, name, &file, &tree.text(&file)?)?;
        let values = validation::read_values(&file, &text)?;
        Ok(Some(Self {
            name: name.to_owned(),
            tree,
            values,
            text: Some(text),
            undeployed: Vec::new(),
            forced: Vec::new(),
            committed: None,
            original,
        }))
    }

    /// Returns whether the file does not exist yet.
    pub fn is_new(&self) -> bool {
        self.text.is_none()
    }

    /// Returns whether the file already has these values.
    pub fn is_saved(&self) -> bool {
        self.tree
            .text(&file_of(&self.name))
            .is_ok_and(|old| old == self.text())
    }

    /// Returns the value at a path such as `replicas.engine.max`, or null.
    pub fn get(&self, path: &str) -> &Json {
        keys_of(path)
            .into_iter()
            .fold(&self.values, |value, key| &value[key])
    }

    /// Sets the value at a path such as `replicas.engine.max`. Null removes the key.
    pub fn set(&mut self, path: &str, value: impl Into<Json>) -> Result<()> {
        let path = keys_of(path);
        let mut value = value.into();
        validation::respell_at(&path, &mut value);
        if !value.is_null() {
            validation::check_value(&path, &value).map_err(EnvironmentError::Usage)?;
        }
        if let Some(text) = &mut self.text {
            *text = yaml_edit::set(&file_of(&self.name), text, &path, &value)?;
        }
        yaml_edit::set_in(&mut self.values, &path, &value);
        Ok(())
    }

    /// Like [`Draft::set`], for a value in YAML. A key for text takes all of it, so that `2024.10`
    /// and `ticket #42` need no quotes.
    pub fn set_from_text(&mut self, path: &str, text: &str) -> Result<()> {
        let is_literal = schema_at(&keys_of(path))["type"] == "string"
            && !text.starts_with(['"', '\''])
            && !matches!(text, "null" | "~");
        if is_literal {
            return self.set(path, text);
        }
        let value = yaml::parse_strict(text).map_err(|error| {
            EnvironmentError::Usage(format!(
                "the value of `{path}` is not valid YAML: {}. Use a form such as `--set \
                 replicas.engine.max=4`.",
                error.message.trim_end_matches('.')
            ))
        })?;
        if !yaml::comments(text).is_empty() {
            return Err(EnvironmentError::Usage(format!(
                "the value of `{path}` has a `#`, which starts a comment in YAML. Put the text \
                 with the `#` in quotes."
            )));
        }
        self.set(path, value.to_json())
    }

    /// Returns the components that the file lists.
    pub fn components(&self) -> Result<BTreeSet<Component>> {
        validation::check_value(&["components"], self.get("components"))
            .map_err(EnvironmentError::Usage)?;
        BTreeSet::deserialize(self.get("components"))
            .map_err(|error| EnvironmentError::Usage(format!("correct `components`: {error}.")))
    }

    /// Lists exactly these components. The keys and the nodes that only others need go, and a new
    /// one gets the retention that the profile proposes.
    pub fn set_components(&mut self, components: &BTreeSet<Component>) -> Result<()> {
        let before = self.values.clone();
        self.set("components", json!(components))?;
        let proposal = profiles::read(self.profile()?)?;
        let retention = "observability_retention_days";
        for (component, key, _) in Component::WITH_BUCKETS {
            let path = format!("{retention}.{key}");
            let days = &proposal["settings"][retention][key];
            match (components.contains(&component), self.get(&path).is_null()) {
                (true, true) => self.set(&path, days.clone())?,
                (false, false) => self.set(&path, Json::Null)?,
                _ => {}
            }
        }
        if self
            .get(retention)
            .as_object()
            .is_some_and(serde_json::Map::is_empty)
        {
            self.set(retention, Json::Null)?;
        }
        let regions = self.region_names();
        let mut parents = vec![Vec::new()];
        parents.extend(regions.iter().map(|region| vec!["regions", region]));
        for parent in parents {
            let entries = parent.iter().fold(&before, |value, key| &value[key]);
            for (key, _) in entries.as_object().into_iter().flatten() {
                let path = [parent.as_slice(), &[key]].concat();
                let has_effect = |file| unmet_scope(schema_at(&path), file, entries).is_none();
                if has_effect(&before) && !has_effect(&self.values) {
                    self.set(&path.join("."), Json::Null)?;
                }
            }
        }
        if Component::FoundationDb.is_in(&before) && !components.contains(&Component::FoundationDb)
        {
            for region in &regions {
                let pool = format!("regions.{region}.worker_pools.database");
                self.set(&pool, Json::Null)?;
            }
        }
        Ok(())
    }

    /// Gives the database of each region a size of the profile.
    pub fn set_size(&mut self, size: Size) -> Result<()> {
        let profile = self.profile()?;
        if !Component::FoundationDb.is_in(&self.values) {
            return Err(EnvironmentError::Usage(
                "`--size` requires the component `foundationdb`. Remove `--size`.".to_owned(),
            ));
        }
        let size = &profiles::read(profile)?["sizes"][size.as_str()];
        if size.is_null() {
            return Err(EnvironmentError::Usage(format!(
                "the profile `{profile}` has only one size. Remove `--size`."
            )));
        }
        self.set("database.redundancy", size["redundancy"].clone())?;
        for region in self.region_names() {
            self.set(
                &format!("regions.{region}.worker_pools.database.count"),
                size["nodes"].clone(),
            )?;
            self.size_general_nodes(&region, size)?;
        }
        Ok(())
    }

    /// Gives the pool `general` the machine type of a size, if the region offers that type.
    fn size_general_nodes(&mut self, region: &str, size: &Json) -> Result<()> {
        let entry = &self.values["regions"][region];
        let cloud = entry["cloud"].as_str().unwrap_or_default();
        let standard = &profiles::for_file(self.profile()?, &self.values)?["machine_types"][cloud];
        let wanted = size["general"].get(cloud).unwrap_or(&standard["general"]);
        let mut nodes = json!({ "worker_pools": { "general": { "machine_type": wanted } } });
        if let (Ok(cloud), Some(place)) = (cloud.parse(), entry["region"].as_str()) {
            machine_types::fit(&mut nodes, cloud, place);
        }
        self.set(
            &format!("regions.{region}.worker_pools.general.machine_type"),
            nodes["worker_pools"]["general"]["machine_type"].take(),
        )
    }

    /// Sets a budget whose alert at 80% is just above the estimate. Without a total, it stays.
    pub fn fit_budget(&mut self) -> Result<()> {
        if self.get("costs").is_null() {
            return Ok(());
        }
        let Some(total) = self.environment()?.estimate()?.total() else {
            return Ok(());
        };
        #[expect(clippy::cast_possible_truncation, reason = "a whole number of dollars")]
        let limit = (total * 1.3 / 10.0).ceil() as i64 * 10;
        self.set("costs.monthly_limit", limit)
    }

    /// Returns the required keys that have no value. An answer can make another key required.
    pub fn missing_keys(&self) -> Vec<&'static str> {
        validation::missing_keys(&self.values)
    }

    /// Checks all values, and returns the environment that they describe.
    pub fn environment(&self) -> Result<Environment> {
        let read = Environment::from_text(&self.tree, &self.name, &self.text());
        let mut environment = read.map_err(|error| match error {
            // The line number refers to a text that is not saved, so it would mislead the user.
            EnvironmentError::Invalid { message, .. } if !self.is_saved() => {
                EnvironmentError::Usage(message)
            }
            error => error,
        })?;
        if let Some(commit) = self
            .committed
            .as_ref()
            .filter(|_| environment.has_pending_changes())
        {
            environment = environment.followed_from(commit).unwrap_or(environment);
        }
        for region in &self.undeployed {
            environment.start_over(region);
        }
        for region in &self.forced {
            environment.force(region);
        }
        Ok(environment.followed())
    }

    /// Writes the file and all that follow from it. Returns the paths that it wrote or deleted. It
    /// refuses no change: see [`Environment::check_changes`].
    pub fn save(&self, root: &Path) -> Result<Vec<String>> {
        self.save_with(root, Vec::new())
    }

    /// Also writes files that belong to the user, each with its path.
    pub fn save_with(&self, root: &Path, files: Vec<(String, String)>) -> Result<Vec<String>> {
        let _lock = WriteLock::take(root)?;
        let file = file_of(&self.name);
        if std::fs::read(root.join(&file)).ok() != self.original {
            return Err(EnvironmentError::Usage(format!(
                "`{file}` has changed while this command ran. No file was changed. Run the command \
                 again."
            )));
        }
        let files = std::iter::once((file, self.text())).chain(files);
        let files = files.map(|(path, text)| GeneratedFile::new(&self.tree, path, text));
        self.environment()?.write_with(root, files.collect())
    }

    /// Declares that a region has no cluster, so that all its files follow the draft at once.
    pub fn start_over(&mut self, region: &str) {
        self.undeployed.push(region.to_owned());
    }

    /// Overrides the refusal for a region: see [`Environment::force`].
    pub fn force(&mut self, region: &str) {
        self.forced.push(region.to_owned());
    }

    /// Declares that no region has got more than the values in these committed files.
    pub fn start_from(&mut self, committed: Tree) {
        self.committed = Some(committed);
    }

    /// Declares that no region has a cluster.
    pub fn start_over_everywhere(&mut self) {
        let files = self.tree.files_below(&applied_folder(&self.name));
        let names = files
            .iter()
            .filter_map(|path| Path::new(path).file_stem()?.to_str());
        self.undeployed = names.map(str::to_owned).collect();
    }

    /// Returns the text of the file.
    pub fn text(&self) -> String {
        self.text.clone().unwrap_or_else(|| self.first_text())
    }

    fn first_text(&self) -> String {
        let name = &self.name;
        let release = Release::deserialize(&self.values["release"]).unwrap_or(Release::Local);
        let mut text = format!(
            "# yaml-language-server: $schema={}\n\
             # After a change, run `flux inferadb init {name}` and commit the result.\n",
            release.schema_file(name)
        );
        for (key, schema) in schema()["properties"].as_object().into_iter().flatten() {
            if let Some(value) = self.values.get(key) {
                let description = schema["description"].as_str().unwrap_or_default();
                let _ = write!(
                    text,
                    "\n# {description}\n{}",
                    yaml_edit::entry(key, value, 0)
                );
            }
        }
        text
    }

    pub(super) fn profile(&self) -> Result<Profile> {
        Profile::deserialize(&self.values["profile"]).map_err(|error| {
            EnvironmentError::Usage(format!(
                "{}: correct `profile`: {error}.",
                file_of(&self.name)
            ))
        })
    }

    pub(super) fn regions(&self) -> impl Iterator<Item = (&String, &Json)> {
        self.values["regions"].as_object().into_iter().flatten()
    }

    pub(super) fn permanent_regions(&self) -> u64 {
        self.regions()
            .map(|(_, region)| u64::from(region["drill"] != true))
            .sum()
    }

    fn region_names(&self) -> Vec<String> {
        self.regions().map(|(name, _)| name.clone()).collect()
    }
}

/// Splits a path at its dots. In a mapping whose values have no keys, the rest is one key, as in
/// `registry_mirrors.docker.io`.
fn keys_of(path: &str) -> Vec<&str> {
    let mut keys = Vec::new();
    let mut rest = path;
    while let Some((key, after)) = rest.split_once('.') {
        let values = &schema_at(&keys)["additionalProperties"]["type"];
        if values.is_string() && values != "object" {
            break;
        }
        keys.push(key);
        rest = after;
    }
    keys.push(rest);
    keys
}
