//! What `upgrade` changes before the plugin of the new release generates the other files.

use std::path::Path;

use inferadb_fleet::repository::tree::Tree;
use serde_json::{Value as Json, json};

use crate::deployed::{Roles, read_applied, roles_file};
use crate::environment::Environment;
use crate::error::Result;
use crate::generated_file::GeneratedFile;
use crate::settings::{Region, Release};
use crate::{migration, yaml_edit};

impl Environment {
    /// Returns the environment's file with another release for one region or for all, and its roles.
    /// Each has a format that the plugins which will read it know. Fails if a release cannot be
    /// downloaded.
    pub fn with_release(
        &self,
        release: &Release,
        only: Option<&Region>,
    ) -> Result<[GeneratedFile; 2]> {
        let (name, file) = (self.name(), self.file());
        let text = self.text_with_release(release, only)?;
        let format_of = |release| migration::of_release(&self.release_tree(release)?);
        let mut formats = vec![format_of(release)?];
        if let Some(only) = only {
            let others = self.regions().iter().filter(|other| *other != only);
            let staying = others.map(|other| self.release(other));
            for release in staying.chain([&self.settings().release]) {
                formats.push(format_of(release)?);
            }
        }
        let (text, format) = migration::for_releases(&self.tree, name, (&file, &text), &formats)?;

        let regions = read_applied(&self.tree, name, &Json::Null)?.into_values();
        let deployed = regions.map(|region| migration::of_values(&region.values));
        let roles = Roles {
            format: migration::key_for(deployed.fold(format, u32::min)),
            ..self.deployed.roles.clone()
        };
        Ok([
            self.file_with(file, text),
            self.file_with(roles_file(name), roles.text()),
        ])
    }

    /// Returns the release whose plugin generates the environment once it has these files.
    pub fn release_with(&self, files: &[GeneratedFile]) -> Result<Option<Release>> {
        Release::in_tree(&self.tree_with(files), self.name())
    }

    /// Writes the files of [`Environment::with_release`] and all that follow from them. Returns what
    /// the user must do for the upgrade, because no key keeps the earlier behavior.
    pub fn upgrade(&self, root: &Path, files: Vec<GeneratedFile>) -> Result<Vec<String>> {
        let upgraded = Self::from_tree(&self.tree_with(&files), self.name())?;
        let steps = migration::steps(&upgraded.tree, self.name(), upgraded.settings());
        upgraded.check_changes()?;
        upgraded.write_with(root, files)?;
        Ok(steps)
    }

    fn tree_with(&self, files: &[GeneratedFile]) -> Tree {
        let texts = files
            .iter()
            .map(|file| (file.path.clone(), file.content.clone()));
        self.tree.edited(texts, &[])
    }

    fn text_with_release(&self, release: &Release, only: Option<&Region>) -> Result<String> {
        let file = self.file();
        let mut text = self.tree.text(&file)?;
        if let Some(region) = only {
            let own = json!((*release != self.settings().release).then_some(release));
            return yaml_edit::set(&file, &text, &["regions", &region.name, "release"], &own);
        }
        text = yaml_edit::set(&file, &text, &["release"], &json!(release))?;
        for region in self.regions() {
            let path = ["regions", &region.name, "release"];
            text = yaml_edit::set(&file, &text, &path, &Json::Null)?;
        }
        Ok(text)
    }
}
