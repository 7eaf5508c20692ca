//! Applies the rules to built clusters, for `validate` and `diff`.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::rc::Rc;

use super::fleet_builder::FleetBuilder;
use super::releases;
use crate::analysis::unreached;
use crate::builder::Cluster;
use crate::checks::{self, ClusterSchemas, Context, JsonSchemas, Previous, Report, RuleSelection};
use crate::cli::ReleaseArgs;
use crate::error::Result;
use crate::repository::tree::Tree;
use crate::schemas::{Definitions, Locations, SchemaFolder, Settings, pins_of};

/// How to check a fleet.
pub(super) struct FleetChecks<'a> {
    pub(super) builder: &'a FleetBuilder<'a>,
    pub(super) releases: &'a ReleaseArgs,
    pub(super) rules: &'a RuleSelection,
    pub(super) schema_locations: &'a [String],
    pub(super) crd_locations: &'a [PathBuf],
    pub(super) require_schemas: bool,
    /// Whether the repository has no other clusters than those that are checked.
    pub(super) has_all_clusters: bool,
    pub(super) schemas: &'a ReadSchemas,
}

/// The schemas that a command has read and compiled, for each state of the fleet that it checks.
pub(super) type ReadSchemas = RefCell<BTreeMap<Locations, Rc<ClusterSchemas>>>;

/// Schemas that must be downloaded.
pub(super) enum MissingSchemas {
    All,
    /// The titles of their pins.
    Of(BTreeSet<String>),
}

impl FleetChecks<'_> {
    pub(super) fn run(
        &self,
        tree: &Tree,
        clusters: &[Cluster],
        previous: &[Previous<'_>],
    ) -> Result<(Report, Option<MissingSchemas>)> {
        let builder = self.builder;
        let tree = &tree.with_contents(&builder.external_values.secret_files);
        let settings = Settings::read(tree, self.releases.kube_version.as_deref())?;
        let folder = SchemaFolder::of_user(&builder.repository);
        let (schemas, missing) = self.find_schemas(folder.as_ref(), &settings, clusters)?;
        let unreached = if self.has_all_clusters {
            unreached::find(tree, clusters)
        } else {
            Vec::new()
        };
        let report = checks::run(&Context {
            rules: self.rules,
            clusters,
            has_all_clusters: self.has_all_clusters,
            tree,
            schemas: &schemas,
            has_missing_downloads: missing.is_some(),
            charts: &releases::local_charts(self.releases, folder, builder),
            require_schemas: self.require_schemas,
            api_versions: &self.releases.api_versions,
            settings: &settings,
            external: &builder.external_values.with_settings(tree)?,
            source_overrides: &builder.source_overrides(tree)?,
            unreached: &unreached,
            previous,
        });
        Ok((report, missing))
    }

    /// Returns the schemas of each cluster: those in the options, and then those in the folder.
    fn find_schemas(
        &self,
        folder: Option<&SchemaFolder>,
        settings: &Settings,
        clusters: &[Cluster],
    ) -> Result<(Vec<Rc<ClusterSchemas>>, Option<MissingSchemas>)> {
        let downloaded = folder.filter(|folder| folder.is_downloaded());
        let mut read = self.schemas.borrow_mut();
        let mut schemas = Vec::new();
        let mut missing = BTreeSet::new();
        for cluster in clusters {
            let pins = pins_of(cluster, settings);
            for pin in pins.iter().filter(|pin| !self.builder.is_absent(pin)) {
                if downloaded.is_some_and(|folder| !folder.serves(cluster, pin)) {
                    missing.insert(pin.title());
                }
            }
            let locations = folder.map_or_default(|folder| folder.locations(Some(cluster), &pins));
            if !read.contains_key(&locations) {
                let json = JsonSchemas::new(self.schema_locations, &locations.json_schemas)?;
                let crds = Definitions::read(&[self.crd_locations, &locations.crds].concat())?;
                read.insert(locations.clone(), Rc::new(ClusterSchemas { json, crds }));
            }
            schemas.extend(read.get(&locations).cloned());
        }
        let missing = if missing.is_empty() {
            let has_none = schemas.iter().all(|schemas| schemas.is_empty());
            has_none.then_some(MissingSchemas::All)
        } else {
            Some(MissingSchemas::Of(missing))
        };
        Ok((schemas, missing))
    }
}
