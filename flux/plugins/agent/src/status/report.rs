//! What `fdb-status` tells the holder, which has no access to the database.

use std::collections::BTreeMap;
use std::time::Duration;

use inferadb_agent_protocol::Key;
use inferadb_recovery::Volume;
use inferadb_recovery::pods::Tie;
use serde::{Deserialize, Serialize};

use super::metrics::{Sample, members};

/// An older report is not served.
pub(super) const MAX_AGE: Duration = Duration::from_secs(90);

#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct Report {
    /// The volumes of the storage servers that answer, by the ID of their process group.
    pub(crate) volumes: BTreeMap<String, Volume>,
    /// It can be null, but not missing.
    #[serde(deserialize_with = "Option::deserialize")]
    pub(crate) tie: Option<Tie>,
}

impl Report {
    /// Returns `None` unless the database has answered.
    pub(super) fn of(sample: &Sample<'_>) -> Option<Self> {
        if sample.status["client"]["database_status"]["available"] != true {
            return None;
        }
        let (cluster, values) = (&sample.status["cluster"], sample.values.as_ref()?);
        let volumes = members(&cluster["processes"]).filter_map(|process| {
            let server = members(&process["roles"]).find(|role| role["role"] == "storage")?;
            let volume = Volume {
                total: server["kvstore_total_bytes"].as_u64()?,
                available: server["kvstore_available_bytes"].as_u64()?,
            };
            let id = process["locality"]["instance_id"].as_str()?;
            Some((id.to_owned(), volume))
        });
        // Only the status shows a first copy, and only the key outlasts the standby's agents.
        let mut replications = members(&cluster["layers"]["dr_backup"]["tags"]);
        let has_standby =
            values.has(Key::Standby).ok()? || replications.any(|tag| tag["running_backup"] == true);
        Some(Self {
            volumes: volumes.collect(),
            tie: Tie::of(&values.for_pods().ok()?, has_standby),
        })
    }
}
