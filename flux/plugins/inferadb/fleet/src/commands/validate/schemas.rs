//! Finds the schemas of each cluster: those in the options, and then those in the folder of
//! schemas.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use crate::builder::Cluster;
use crate::checks::{ClusterSchemas, JsonSchemas};
use crate::cli::ValidateArgs;
use crate::error::Result;
use crate::schemas::{Definitions, Locations, Pin, SchemaFolder, Settings, pins_of};

pub(super) struct FleetSchemas {
    /// In the order of the clusters.
    pub(super) clusters: Vec<Rc<ClusterSchemas>>,
    /// Which schemas must be downloaded, with the command for it.
    pub(super) missing: Option<String>,
}

pub(super) fn find(
    args: &ValidateArgs,
    folder: Option<&SchemaFolder>,
    settings: &Settings,
    clusters: &[Cluster],
) -> Result<FleetSchemas> {
    let downloaded = folder.filter(|folder| folder.is_downloaded());
    let mut read: BTreeMap<Locations, Rc<ClusterSchemas>> = BTreeMap::new();
    let mut schemas = Vec::new();
    let mut missing = BTreeSet::new();
    for cluster in clusters {
        let pins = pins_of(cluster, settings);
        missing.extend(
            pins.iter()
                .filter(|pin| downloaded.is_some_and(|folder| !folder.serves(cluster, pin)))
                .map(Pin::title),
        );
        let locations = folder
            .map(|folder| folder.locations(Some(cluster), &pins))
            .unwrap_or_default();
        if !read.contains_key(&locations) {
            let json = JsonSchemas::new(&args.schema_location, &locations.json_schemas)?;
            let crds = Definitions::read(&[&args.crd_location[..], &locations.crds].concat())?;
            read.insert(locations.clone(), Rc::new(ClusterSchemas { json, crds }));
        }
        schemas.extend(read.get(&locations).cloned());
    }
    let missing = if !missing.is_empty() {
        Some(format!(
            "the schemas of {} are not downloaded",
            super::summary::some_of(&missing)
        ))
    } else if schemas.iter().all(|schemas| schemas.is_empty()) {
        Some("schemas not checked, as none are available".to_owned())
    } else {
        None
    };
    Ok(FleetSchemas {
        clusters: schemas,
        missing: missing.map(|what| format!("{what}; run `flux inferadb schemas`")),
    })
}
