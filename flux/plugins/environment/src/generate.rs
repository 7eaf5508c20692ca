//! All files that follow from an environment's file, and the changes that commands make to them.
//! While a change is pending, a cluster's folder keeps the values that its region has reached.

use std::collections::BTreeMap;
use std::path::Path;

use inferadb_go_compat::yaml;

use crate::deployed::{applied_file, applied_folder, roles_file};
use crate::environment::Environment;
use crate::error::{EnvironmentError, Result};
use crate::generated_file::{self, GeneratedFile, header, source_of};
use crate::settings::{Release, schema};
use crate::writing::{self, WriteLock};
use crate::{ci, flux, starter_files, terraform};

impl Environment {
    /// Returns all generated files as they should be.
    pub fn generated_files(&self) -> Result<Vec<GeneratedFile>> {
        let name = self.name();
        if self.awaits_upgrade {
            let command = match self.settings().release {
                Release::Local => format!("init {name}"),
                Release::Pinned(_) => format!("upgrade {name} --to RELEASE"),
            };
            return Err(EnvironmentError::Usage(format!(
                "`{}` has the format of an earlier release. Run `flux inferadb {command}`.",
                self.file()
            )));
        }
        self.check_new_names()?;
        let mut texts = terraform::files(self);
        texts.extend(flux::secrets_placeholders(self));
        texts.extend(flux::promotion_script(self));
        texts.extend(
            ci::files(self)
                .into_iter()
                .filter(|(path, _)| !starter_files::is_shared(path)),
        );
        for region in self.regions() {
            if !self.has_other_release(&region.name) {
                let deployed = self.as_deployed_in(&region.name)?;
                texts.extend(flux::files(&deployed, deployed.region(&region.name)?)?);
            }
        }
        let schema_file = format!("environments/{}", self.settings().release.schema_file(name));
        let mut files = vec![
            self.file_with(roles_file(name), self.deployed.roles.text()),
            self.file_with(schema_file, format!("{:#}\n", schema())),
        ];
        for (region, current) in &self.deployed.applied {
            files.push(self.file_with(applied_file(name, region), current.text()));
        }
        files.extend(self.with_headers(texts)?);
        Ok(files)
    }

    /// Returns the files that were generated once, but no longer are.
    pub fn obsolete_files(&self) -> Result<Vec<String>> {
        Ok(self.obsolete_besides(&self.generated_files()?))
    }

    pub(crate) fn obsolete_besides(&self, files: &[GeneratedFile]) -> Vec<String> {
        let kept = self.folders_awaiting_apply();
        let is_kept = |path: &str| {
            files.iter().any(|file| file.path == path)
                || kept
                    .iter()
                    .any(|folder| Path::new(path).starts_with(folder))
        };
        let deployed_files = self.tree.files_below(&applied_folder(self.name()));
        let is_obsolete = |path: &&str| {
            Path::new(path).extension().is_some_and(|it| it == "yaml") && !is_kept(path)
        };
        let mut obsolete: Vec<String> = deployed_files
            .into_iter()
            .filter(is_obsolete)
            .map(str::to_owned)
            .collect();
        for (path, source) in generated_file::with_header(&self.tree) {
            if source == self.name() && !is_kept(path) {
                let lock = path
                    .strip_suffix("main.tf")
                    .map(|root| format!("{root}.terraform.lock.hcl"));
                obsolete.extend(lock.filter(|lock| self.tree.has_file(lock)));
                obsolete.push(path.to_owned());
            }
        }
        obsolete
    }

    /// Returns the generated files that differ, are missing, or are obsolete.
    pub fn stale_paths(&self) -> Result<Vec<String>> {
        let files = self.generated_files()?;
        let obsolete = self.obsolete_besides(&files);
        let stale = files.into_iter().filter(|file| file.stale_line.is_some());
        Ok(stale.map(|file| file.path).chain(obsolete).collect())
    }

    /// Brings the generated files up to date, and returns the paths that it wrote or deleted.
    pub fn write(&self, root: &Path) -> Result<Vec<String>> {
        self.check_changes()?;
        self.write_with(root, Vec::new())
    }

    /// Also writes further files, and refuses no change. Nothing is written if generating fails.
    pub(crate) fn write_with(
        &self,
        root: &Path,
        mut files: Vec<GeneratedFile>,
    ) -> Result<Vec<String>> {
        let _lock = WriteLock::take(root)?;
        let generated = self.generated_files()?;
        let stale = generated.iter().filter(|file| file.stale_line.is_some());
        files.retain(|file| stale.clone().all(|other| other.path != file.path));
        files.extend(generated);
        let obsolete = self.obsolete_besides(&files);
        let mut starters = starter_files::missing(self, root)?;
        starters.retain(|starter| files.iter().all(|file| file.path != starter.path));
        files.extend(starters);
        writing::change(root, files, obsolete)
    }

    /// Flux substitutes these names without quotes, so a region `no` would become `false` in an
    /// app's manifests. A deployed region cannot be renamed, so the platform's manifests add quotes.
    fn check_new_names(&self) -> Result<()> {
        let name = self.name();
        let is_new = |region: &&str| !self.tree.has_file(&applied_file(name, region));
        let regions = self.regions().iter().map(|region| region.name.as_str());
        let own = (!self.tree.has_folder(&applied_folder(name))).then_some(name);
        let is_text = |word: &str| yaml::parse_one(word).is_ok_and(|node| node.text().is_some());
        match regions
            .filter(is_new)
            .chain(own)
            .find(|word| !is_text(word))
        {
            Some(word) => Err(EnvironmentError::Usage(format!(
                "YAML does not read `{word}` as a name where Flux substitutes it. Choose another one."
            ))),
            None => Ok(()),
        }
    }

    /// Returns the folders that stay as they are until `apply`. Only the plugin of a release can
    /// generate the folder for it, and a region that has left the file needs its root to be
    /// destroyed.
    fn folders_awaiting_apply(&self) -> Vec<String> {
        let name = self.name();
        let prefix = self.settings().cluster_prefix.as_deref().unwrap_or(name);
        let mut folders = Vec::new();
        for region in self.deployed.applied.keys() {
            let has_left = self.values["regions"][region].is_null();
            if has_left || self.has_other_release(region) {
                folders.push(format!("flux/clusters/{prefix}-{region}"));
            }
            if has_left {
                folders.push(format!("terraform/environments/{name}/{region}"));
            }
        }
        folders
    }

    pub(crate) fn file_with(&self, path: String, content: String) -> GeneratedFile {
        GeneratedFile::new(&self.tree, path, content)
    }

    /// Fails for a file of the user or of another environment, which would be overwritten.
    fn with_headers(&self, texts: BTreeMap<String, String>) -> Result<Vec<GeneratedFile>> {
        let name = self.name();
        let with_header = |(path, text): (String, String)| {
            let old = self.tree.has_file(&path).then(|| self.tree.text(&path));
            let old = old.transpose()?.unwrap_or_default();
            match source_of(&old) {
                Some(other) if other != name => Err(EnvironmentError::Usage(format!(
                    "`{path}` belongs to the environment {other}. Set another `cluster_prefix` for {name}."
                ))),
                None if !old.is_empty() => Err(EnvironmentError::Usage(format!(
                    "{name} needs the path `{path}`, but that file was not generated. Move or delete it."
                ))),
                _ => Ok(self.file_with(path, header(name) + &text)),
            }
        };
        texts.into_iter().map(with_header).collect()
    }
}
