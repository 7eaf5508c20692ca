//! Current and former replicas, as the tags of the anchor record them.

use std::collections::BTreeMap;

use clouds::ReplicaSpec;

use super::external::ExternalReplica;
use crate::tags::{self, Tags};

/// Replica buckets of a backup store.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Replicas {
    /// Region and name of the current one.
    pub(crate) current: Option<(String, String)>,
    /// The current replica, if another account owns it. Such a bucket never becomes a former
    /// replica.
    pub(super) external: Option<ExternalReplica>,
    /// Regions of former ones by name.
    former: BTreeMap<String, String>,
}

/// Returns the value of [`tags::REPLICA`].
fn tag_value(replica: &ReplicaSpec) -> String {
    format!("{}/{}", replica.provider_region, replica.name)
}

fn former_key(bucket: &str) -> String {
    format!("{}{bucket}", tags::FORMER_REPLICA)
}

impl Replicas {
    /// Reads the tags of an anchor.
    pub(crate) fn from_tags(anchor: &Tags) -> Self {
        let current = anchor
            .get(tags::REPLICA)
            .and_then(|value| value.split_once('/'));
        let former = anchor.iter().filter_map(|(key, region)| {
            Some((
                key.strip_prefix(tags::FORMER_REPLICA)?.to_owned(),
                region.clone(),
            ))
        });
        Self {
            current: current.map(|(region, name)| (region.to_owned(), name.to_owned())),
            external: anchor
                .get(tags::EXTERNAL_REPLICA)
                .and_then(|value| ExternalReplica::from_tag(value)),
            former: former.collect(),
        }
    }

    /// Returns whether there is a current replica.
    pub(crate) const fn has_current(&self) -> bool {
        self.current.is_some() || self.external.is_some()
    }

    /// Returns the regions of this account's replicas by name. Bucket names are unique.
    pub(crate) fn all(&self) -> BTreeMap<String, String> {
        let current = self
            .current
            .iter()
            .map(|(region, name)| (name.clone(), region.clone()));
        self.former.clone().into_iter().chain(current).collect()
    }

    /// Returns which tags to set and to remove so that `replica` is the current one and all others
    /// are former ones. Those in `missing` are forgotten.
    pub(crate) fn changes(
        &self,
        replica: Option<&ReplicaSpec>,
        missing: &[String],
    ) -> (Tags, Vec<String>) {
        let mut set = Tags::new();
        let mut removed = Vec::new();
        match replica.and_then(ExternalReplica::of) {
            external if external == self.external => {}
            Some(external) => {
                set.insert(tags::EXTERNAL_REPLICA.to_owned(), external.tag());
            }
            None => removed.push(tags::EXTERNAL_REPLICA.to_owned()),
        }
        let replica = replica.filter(|replica| replica.account_id.is_none());
        match replica {
            Some(replica) => {
                set.insert(tags::REPLICA.to_owned(), tag_value(replica));
            }
            None if self.current.is_some() => removed.push(tags::REPLICA.to_owned()),
            None => {}
        }
        let current = replica.map(|replica| replica.name.as_str());
        for (name, region) in self.all() {
            if current == Some(name.as_str()) || missing.contains(&name) {
                removed.extend(self.former.contains_key(&name).then(|| former_key(&name)));
            } else if !self.former.contains_key(&name) {
                set.insert(former_key(&name), region);
            }
        }
        if replica.is_some_and(|replica| {
            self.current.as_ref() == Some(&(replica.provider_region.clone(), replica.name.clone()))
        }) {
            set.remove(tags::REPLICA);
        }
        (set, removed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn anchor(pairs: &[(&str, &str)]) -> Tags {
        pairs
            .iter()
            .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()))
            .collect()
    }

    fn replica(provider_region: &str, name: &str) -> ReplicaSpec {
        ReplicaSpec {
            provider_region: provider_region.to_owned(),
            name: name.to_owned(),
            account_id: None,
            permissions_boundary: None,
        }
    }

    /// Returns the tags of the anchor after the changes.
    fn after(mut anchor: Tags, current: Option<&ReplicaSpec>, missing: &[&str]) -> Tags {
        let deleted: Vec<String> = missing.iter().map(|name| (*name).to_owned()).collect();
        let (set, removed) = Replicas::from_tags(&anchor).changes(current, &deleted);
        anchor.retain(|key, _| !removed.contains(key));
        anchor.extend(set);
        anchor
    }

    #[test]
    fn records_replicas_until_they_are_deleted() {
        let first = anchor(&[(tags::REPLICA, "us-west-1/a")]);
        assert_eq!(
            after(Tags::new(), Some(&replica("us-west-1", "a")), &[]),
            first
        );
        assert_eq!(
            after(first.clone(), Some(&replica("us-west-1", "a")), &[]),
            first,
            "nothing to change"
        );

        let moved = after(first.clone(), Some(&replica("eu-west-2", "b")), &[]);
        assert_eq!(
            moved,
            anchor(&[
                (tags::REPLICA, "eu-west-2/b"),
                ("inferadb.com/former-replica/a", "us-west-1")
            ])
        );
        let none = after(moved, None, &[]);
        assert_eq!(
            none,
            anchor(&[
                ("inferadb.com/former-replica/a", "us-west-1"),
                ("inferadb.com/former-replica/b", "eu-west-2")
            ])
        );
        assert_eq!(Replicas::from_tags(&none).all().len(), 2);

        let back = after(none.clone(), Some(&replica("us-west-1", "a")), &[]);
        assert_eq!(
            back,
            anchor(&[
                (tags::REPLICA, "us-west-1/a"),
                ("inferadb.com/former-replica/b", "eu-west-2")
            ])
        );
        assert_eq!(
            after(none, None, &["a", "b"]),
            Tags::new(),
            "manually deleted replicas are forgotten"
        );
        assert_eq!(after(first, None, &["a"]), Tags::new());
    }
}
