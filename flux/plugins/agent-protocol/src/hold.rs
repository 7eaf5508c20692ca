//! The database's hold, which the agent keeps and `flux inferadb destroy` lifts.

use std::time::Duration;

/// The name of its ConfigMap.
pub const NAME: &str = "fdb-holder";
/// The pool that it holds.
pub const POOL: &str = "database";
/// The annotation with the time at which the plugin has retired the region, in seconds since 1970.
pub const RETIRED_AT: &str = "inferadb.com/retired-at";
/// For this long, a retired region is not held. If the destroy is interrupted, and the region gets
/// used again, it must not stay unprotected.
pub const RETIREMENT: Duration = Duration::from_hours(2);
