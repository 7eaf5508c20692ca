//! An environment, its regions, and where their files are.

use std::collections::BTreeSet;
use std::path::Path;

use clouds::ProviderType;
use inferadb_fleet::repository::tree::Tree;
use serde::Deserialize as _;
use serde_json::Value as Json;

use crate::deployed::{self, Deployed};
use crate::error::{EnvironmentError, Result};
use crate::migration;
use crate::settings::{Home, Profile, Redundancy, Region, Release, Settings};
use crate::user_patches;
use crate::validation;

/// An environment whose file is complete and valid.
#[derive(Clone, Debug)]
pub struct Environment {
    name: String,
    settings: Settings,
    /// The same as they are in the file, without defaults, and with the user's patches.
    pub(crate) values: Json,
    /// Whether the file has an earlier format, which means something else than `values`.
    pub(crate) awaits_upgrade: bool,
    /// The regions that have left the file, and still have their files.
    leaving: Vec<Region>,
    pub(crate) deployed: Deployed,
    /// The repository.
    pub(crate) tree: Tree,
}

impl Environment {
    /// Reads an environment of the repository in `root`.
    pub fn open(root: &Path, name: &str) -> Result<Self> {
        Self::from_tree(&Tree::from_folder(root)?, name)
    }

    /// Reads an environment as its active region runs it, and ignores its file.
    pub fn open_deployed(root: &Path, name: &str) -> Result<Self> {
        let tree = Tree::from_folder(root)?;
        Self::as_stored(&tree, name, &deployed::deployed_text(&tree, name)?)
    }

    /// Reads an environment from the files of a repository.
    pub fn from_tree(tree: &Tree, name: &str) -> Result<Self> {
        let names = Self::names_in(tree);
        if names.is_empty() {
            return Err(EnvironmentError::Usage(format!(
                "this repository has no environments. Run `flux inferadb init {name}` to create one."
            )));
        }
        if !names.contains(&name) {
            return Err(EnvironmentError::Usage(format!(
                "unknown environment `{name}`. Use one of: {}.",
                names.join(", ")
            )));
        }
        Self::from_text(tree, name, &tree.text(&file_of(name))?)
    }

    /// Reads an environment as if its file had this text.
    pub fn from_text(tree: &Tree, name: &str, text: &str) -> Result<Self> {
        Self::as_stored(tree, name, text).map(Self::followed)
    }

    /// The same, but each region keeps the values that the repository has for it.
    pub(crate) fn as_stored(tree: &Tree, name: &str, text: &str) -> Result<Self> {
        validation::check_name(name).map_err(EnvironmentError::Usage)?;
        let file = file_of(name);
        let mut values = validation::read_values(&file, text)?;
        migration::identify(tree, name, None, &mut values);
        migration::refuse_newer(&file, &values)?;
        let awaits_upgrade = migration::is_needed(&values);
        migration::migrate(&mut values);
        let settings = validation::parse(name, &file, text, &values)?;
        user_patches::add(tree, name, &mut values);
        let deployed = Deployed::read(tree, name, &settings, &values)?;
        let leaving = deployed.applied.iter().filter_map(|(region, current)| {
            let has_left = values["regions"][region].is_null();
            let entry = Region::deserialize(&current.values["regions"][region]).ok();
            Some(Region {
                name: region.clone(),
                release: current.release(region),
                ..entry.filter(|_| has_left)?
            })
        });
        Ok(Self {
            name: name.to_owned(),
            leaving: leaving.collect(),
            deployed,
            settings,
            values,
            awaits_upgrade,
            tree: tree.clone(),
        })
    }

    /// Reads only what one region has deployed, and treats that region as the active one. A rule
    /// that is newer than the deployment must not stop a recovery, so no rule is checked.
    pub(crate) fn of_region(tree: &Tree, name: &str, region: &str) -> Result<Self> {
        // Dev and the region of a drill have no deployed values.
        let deployed = deployed::applied_file(name, region);
        let is_applied = tree.has_file(&deployed);
        let file = if is_applied { deployed } else { file_of(name) };
        let mut values: Json = deployed::read(tree, &file, false)?.unwrap_or_default();
        validation::respell_at(&[], &mut values);
        migration::identify(tree, name, Some(region), &mut values);
        migration::migrate(&mut values);
        let invalid = |why: &str| deployed::invalid(&file, why);
        let settings = Settings::deserialize(&values).map_err(|why| invalid(&why.to_string()))?;
        let own = settings.regions.iter().find(|own| own.name == region);
        let own = own.ok_or_else(|| invalid(&format!("it lacks `{region}`")))?;
        if !is_applied && settings.profile.is_on_cloud() && !own.drill {
            return Err(deployed::missing(&deployed::applied_file(name, region)));
        }
        Ok(Self {
            name: name.to_owned(),
            leaving: Vec::new(),
            deployed: Deployed::alone(own),
            settings,
            values,
            awaits_upgrade: false,
            tree: tree.clone(),
        })
    }

    /// Returns the same environment with other values, or their problem.
    pub(crate) fn with_values(&self, values: &Json) -> Result<Self, String> {
        let mut values = values.clone();
        migration::migrate(&mut values);
        Ok(Self {
            settings: validation::parse_values(&self.name, &user_patches::without(&values))?,
            values,
            ..self.clone()
        })
    }

    /// Returns the names of the environments of the repository in `root`.
    pub fn names(root: &Path) -> Result<Vec<String>> {
        let tree = Tree::from_parts_of_folder(root, &["environments"])?;
        Ok(Self::names_in(&tree)
            .into_iter()
            .map(str::to_owned)
            .collect())
    }

    pub(crate) fn names_in(tree: &Tree) -> Vec<&str> {
        tree.files_below("environments")
            .into_iter()
            .filter_map(|path| path.strip_circumfix("environments/", ".yaml"))
            .filter(|name| !name.contains(['/', '.']))
            .collect()
    }

    /// Returns the name, such as `staging`.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the content of its file.
    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// Returns the profile.
    pub fn profile(&self) -> Profile {
        self.settings.profile
    }

    /// Returns the home. An environment on Docker has none.
    pub fn home(&self) -> Option<Home> {
        self.settings.home()
    }

    /// Returns the path of its file.
    pub fn file(&self) -> String {
        file_of(&self.name)
    }

    /// Returns all regions in the order of the file.
    pub fn regions(&self) -> &[Region] {
        &self.settings.regions
    }

    /// Returns the regions that also exist outside of a drill.
    pub fn permanent_regions(&self) -> impl Iterator<Item = &Region> {
        self.settings.permanent_regions()
    }

    /// Returns the names of their clusters, sorted, so that the order of the file changes nothing.
    pub(crate) fn permanent_clusters(&self) -> BTreeSet<String> {
        let regions = self.permanent_regions();
        regions.map(|region| self.cluster_name(region)).collect()
    }

    /// Returns a region by its name. It can have left the file since the last `apply`.
    pub fn region(&self, name: &str) -> Result<&Region> {
        let regions = || self.regions().iter().chain(&self.leaving);
        regions().find(|region| region.name == name).ok_or_else(|| {
            let names: Vec<&str> = regions().map(|region| region.name.as_str()).collect();
            EnvironmentError::Usage(format!(
                "{} has no region `{name}`. Use one of: {}.",
                self.name,
                names.join(", ")
            ))
        })
    }

    /// Returns whether a region is on a cloud. That of a drill counts.
    pub fn uses_cloud(&self, cloud: ProviderType) -> bool {
        self.regions().iter().any(|region| region.cloud == cloud)
    }

    /// Returns whether the database has backups.
    pub fn has_backups(&self) -> bool {
        self.settings.backup.is_some()
    }

    /// Returns whether the deletion of a region leaves the volumes of its apps. On Docker, they are
    /// part of the nodes.
    pub fn keeps_app_volumes(&self, region: &Region) -> bool {
        let is_disposable = region.force_destroy || region.drill || !self.profile().is_on_cloud();
        !is_disposable && !self.settings.apps.is_empty()
    }

    /// Returns the Terraform root with the state buckets and the DNS zone. Docker has none, and on
    /// DigitalOcean the plugin creates them (docs/architecture-decisions/environments.md).
    pub fn account_folder(&self) -> Option<String> {
        self.home()?
            .facts()
            .has_account_root
            .then(|| format!("terraform/accounts/{}", self.name))
    }

    /// Returns the Terraform root of a region.
    pub fn region_folder(&self, region: &Region) -> String {
        format!("terraform/environments/{}/{}", self.name, region.name)
    }

    /// Returns the name of a region's cluster, such as `prod-nyc1`.
    pub fn cluster_name(&self, region: &Region) -> String {
        self.settings.cluster_name(&self.name, region)
    }

    /// Returns the folder that Flux syncs in a region.
    pub fn cluster_folder(&self, region: &Region) -> String {
        format!("flux/clusters/{}", self.cluster_name(region))
    }

    /// Returns whether Terraform moves the revision from which a region syncs its folder. Dev runs
    /// the working tree, and the region of a drill follows the branch.
    pub(crate) fn has_revision(&self, region: &Region) -> bool {
        self.profile().is_on_cloud() && !region.drill
    }

    /// Returns the release that a region should run. Its Terraform root follows this one.
    pub fn release<'a>(&'a self, region: &'a Region) -> &'a Release {
        region.release.as_ref().unwrap_or(&self.settings.release)
    }

    /// Returns the release that a region's cluster follows. Only `apply` changes it.
    pub fn applied_release(&self, region: &Region) -> Release {
        let current = self.deployed.applied.get(&region.name);
        let applied = current.and_then(|current| current.release(&region.name));
        applied.unwrap_or_else(|| self.release(region).clone())
    }

    /// Returns the name of the region whose database accepts writes. Only `failover` changes it.
    pub fn active_region(&self) -> &str {
        &self.deployed.roles.active_region
    }

    /// Returns the Talos version of a region.
    pub fn talos_version<'a>(&'a self, region: &'a Region) -> &'a str {
        region
            .talos_version
            .as_ref()
            .unwrap_or(&self.settings.talos_version)
    }

    /// Returns the Kubernetes version of a region.
    pub fn kubernetes_version<'a>(&'a self, region: &'a Region) -> &'a str {
        region
            .kubernetes_version
            .as_ref()
            .unwrap_or(&self.settings.kubernetes_version)
    }

    /// Returns the redundancy mode of a region's database, or `single` if it has none.
    pub fn redundancy(&self, region: &Region) -> Redundancy {
        self.settings.redundancy(region)
    }
}

pub(crate) fn file_of(name: &str) -> String {
    format!("environments/{name}.yaml")
}
