//! Whether a region may be destroyed without `flux inferadb destroy`.

use serde::{Deserialize, Serialize};

use super::keys::Keys;
use crate::stamp::Stamp;

/// What ties a database to another region.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Tie {
    /// A standby copies it.
    Feeds,
    /// It copies another region, or hands its data over to one.
    Follows,
    /// It has yielded to another region, and can have commits that the other region lacks.
    Yielded,
}

impl Tie {
    /// Returns why only the rules of `Request::Retire` may let the region go.
    ///
    /// Terraform sees one region at a time, so it cannot know which has the newest data. For
    /// example, a destroy of the active region loses the commits that its standby lacks, and leaves
    /// no region that serves. After a destroy of the standby, the active region keeps every
    /// mutation for that standby until its disks are full.
    pub fn of(keys: &Keys, has_standby: bool) -> Option<Self> {
        let has_served = keys.stamp.is_some_and(Stamp::is_established);
        if keys.source.is_some() {
            Some(Self::Follows)
        } else if has_standby {
            Some(Self::Feeds)
        } else {
            (keys.is_fenced() && has_served).then_some(Self::Yielded)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pods::keys::keys;

    #[test]
    fn only_a_database_on_its_own_is_free() {
        for (text, has_standby, expected) in [
            ("stamp=A.1.nyc1", false, None),
            ("stamp=A.1.nyc1 lock busy", false, None),
            ("stamp=B.0.nyc1 fence=A.1.sfo1 lock", false, None),
            ("stamp=A.1.nyc1", true, Some(Tie::Feeds)),
            ("source=A.1.sfo1 lock", false, Some(Tie::Follows)),
            ("stamp=A.1.nyc1 fence=A.2.sfo1", false, Some(Tie::Yielded)),
        ] {
            assert_eq!(
                Tie::of(&keys("nyc1", text), has_standby),
                expected,
                "{text}"
            );
        }
    }
}
