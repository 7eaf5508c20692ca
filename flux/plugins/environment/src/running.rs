//! Compares an environment with what its regions run. Terraform records that in its state and in the
//! cluster, because the repository can be ahead.

use std::collections::BTreeMap;
use std::path::Path;

use inferadb_fleet::repository::tree::Tree;
use serde_json::{Map, Value as Json};

use crate::changes::{DeployedValues, KeyChange};
use crate::deployed::{self, applied_file};
use crate::environment::{Environment, file_of};
use crate::error::Result;
use crate::names::{RUNNING_VALUES, STATE_FOLDER};
use crate::pending::read_values;
use crate::settings::Region;

const TAGS: &str = "image_tags";

/// What Terraform has deployed in a region.
#[derive(Clone, Debug)]
pub struct Running {
    /// The commit from which Flux syncs the cluster's folder.
    pub revision: String,
    /// The text of the region's values, without the image tags.
    pub values: String,
}

/// Returns the values in a text of [`Running`], with the image tags of `others`.
fn with_tags(text: &str, others: &Json) -> Result<DeployedValues> {
    let mut values: Map<String, Json> = deployed::parse_any_format(RUNNING_VALUES, text)?;
    values.extend(others.get(TAGS).map(|tags| (TAGS.to_owned(), tags.clone())));
    DeployedValues::from_file(values).map_err(|why| deployed::invalid(RUNNING_VALUES, &why))
}

/// Returns the changes that await an apply in a region, at a commit. `running` has the region's
/// values, if Terraform has recorded them. It works with the files of any release.
pub fn merged_changes(
    root: &Path,
    commit: &str,
    (name, region): (&str, &str),
    running: Option<&str>,
) -> Result<Vec<KeyChange>> {
    let (values, mut regions) = read_values(&Tree::from_commit(root, commit, "")?, name)?;
    let Some(mut current) = regions.remove(region) else {
        return Ok(Vec::new());
    };
    if let Some(text) = running {
        current = with_tags(text, &current.values)?;
    }
    Ok(current.changes(&values, region))
}

impl Environment {
    /// Returns the files in which `base` is ahead of a region, each with the text that the region
    /// runs, unless it lacks the file.
    pub fn rewind(
        &self,
        (root, base): (&Path, &Tree),
        region: &Region,
        running: &Running,
    ) -> Result<BTreeMap<String, Option<String>>> {
        let folder = self.cluster_folder(region);
        let revision = Tree::from_parts_of_commit(root, &running.revision, &[&folder])?;
        let state = format!("{folder}/{STATE_FOLDER}/");
        let mut edits = BTreeMap::new();
        for path in [base, &revision]
            .iter()
            .flat_map(|it| it.files_below(&folder))
        {
            let text = revision.has_file(path).then(|| revision.text(path));
            let text = text.transpose()?;
            if !path.starts_with(&state) && text != base.text(path).ok() {
                edits.insert(path.to_owned(), text);
            }
        }
        if let Some(merged) = read_values(base, self.name())?.1.get(&region.name) {
            let current = with_tags(&running.values, &merged.values)?;
            if current != *merged {
                edits.insert(
                    applied_file(self.name(), &region.name),
                    Some(current.text()),
                );
            }
        }
        Ok(edits)
    }

    /// Returns the keys in which a region of `before` differs from the file.
    pub fn changes_since(&self, before: &Tree, region: &Region) -> Result<Vec<KeyChange>> {
        let earlier = deployed::read_applied(before, self.name(), &self.values)?;
        Ok(match earlier.get(&region.name) {
            Some(earlier) if self.syncs_revision_in(before, region) => {
                earlier.changes(&self.values, &region.name)
            }
            _ => self.changes(&region.name),
        })
    }

    /// Returns why a region of `before` cannot get to the values of the file. `init` refuses that
    /// too, but `--force` overrides it.
    pub fn refusal_since(&self, before: &Tree, region: &Region) -> Result<Option<String>> {
        let earlier = deployed::read_applied(before, self.name(), &self.values)?;
        let earlier = earlier
            .get(&region.name)
            .filter(|_| self.syncs_revision_in(before, region));
        Ok(earlier.and_then(|it| self.refusal(it, &region.name)))
    }

    /// Returns whether the cluster's folder in a tree waits for Terraform.
    pub(crate) fn syncs_revision_in(&self, tree: &Tree, region: &Region) -> bool {
        let state = format!("{}/{STATE_FOLDER}", self.cluster_folder(region));
        self.has_revision(region) && tree.has_folder(&state)
    }

    /// Reads an environment as the regions of a tree have it, whatever its file says.
    pub fn deployed_in(tree: &Tree, name: &str) -> Result<Self> {
        Self::as_stored(tree, name, &tree.text(&file_of(name))?)?.as_deployed()
    }
}
