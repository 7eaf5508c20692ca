//! Finds, creates and deletes objects of any kind. Names are unique, so no repeated call creates a
//! second one.

use std::any::TypeId;
use std::sync::Arc;
use std::time::Duration;

use clouds::poll::Poll;
use clouds::shared_read::SharedRead;
use clouds::{Error, Result};
use futures_util::future::{BoxFuture, try_join_all};
use google_cloud_compute_v1::model::Region;
use serde::Serialize;
use serde_json::Value;

use super::calls::{Compute, Location, Untyped, read};
use super::kinds::Kind;
use crate::failure::{EXISTS, IN_USE, has_code, if_exists, poll, unless};

/// Maximum age of a list that the resources of a plan share.
pub(crate) const CACHED: Duration = Duration::from_secs(15);
pub(crate) const FRESH: Duration = Duration::ZERO;

/// Returns the name in a URL.
pub(crate) fn last_segment(url: Option<&String>) -> &str {
    url.and_then(|url| url.rsplit('/').next())
        .unwrap_or_default()
}

/// Returns a URL as `projects/…`. Requests can have this form, and responses have whole URLs.
pub(crate) fn path_of(url: &str) -> &str {
    url.split_once("/compute/v1/").map_or(url, |(_, path)| path)
}

/// Returns whether an object has all fields that are set in the desired one. Google adds defaults,
/// and can reorder lists.
pub(crate) fn is_like<T: Serialize>(actual: &T, desired: &T) -> bool {
    fn includes(actual: &Value, desired: &Value) -> bool {
        match (actual, desired) {
            (_, Value::Object(fields)) => fields
                .iter()
                .all(|(key, value)| includes(&actual[key], value)),
            (Value::Array(actual), Value::Array(desired)) => {
                actual.len() == desired.len()
                    && desired
                        .iter()
                        .all(|one| actual.iter().any(|other| includes(other, one)))
            }
            (Value::String(actual), Value::String(desired)) => path_of(actual) == path_of(desired),
            (Value::Null, Value::Bool(false)) => true,
            _ => actual == desired,
        }
    }
    includes(&to_json(actual), &to_json(desired))
}

/// Converts an object to JSON by way of text, for which Google's crate has already compiled the
/// serializers.
pub(crate) fn to_json(object: &impl Serialize) -> Value {
    serde_json::to_vec(object)
        .and_then(|text| serde_json::from_slice(&text))
        .unwrap_or_default()
}

impl Compute {
    /// Returns the path by which other objects refer to this one.
    pub(crate) fn path<K: Kind>(&self, at: &Location, name: &str) -> String {
        let location = match at {
            Location::Global => "global".to_owned(),
            Location::Region => format!("regions/{}", self.region),
            Location::Zone(zone) => format!("zones/{zone}"),
        };
        format!(
            "projects/{}/{location}/{}/{name}",
            self.project,
            K::COLLECTION
        )
    }

    pub(crate) async fn read_region(&self) -> Result<Region> {
        read!(
            self,
            "compute.regions.get",
            &self.region,
            Regions.get().set_region(&self.region)
        )
    }

    /// Returns the zones of the region that end in one letter, sorted. The others are for
    /// accelerators.
    pub(crate) async fn zones(&self) -> Result<&[String]> {
        let read = || async {
            let mut zones: Vec<_> = self
                .read_region()
                .await?
                .zones
                .iter()
                .map(|url| last_segment(Some(url)).to_owned())
                .collect();
            zones.retain(|zone| zone.len() == self.region.len() + 2);
            zones.sort();
            Ok::<_, Error>(zones)
        };
        Ok(self.zones.get_or_try_init(read).await?)
    }

    pub(crate) async fn list<K: Kind>(&self, at: &Location, max_age: Duration) -> Result<Vec<K>> {
        let shared: Arc<SharedRead<Untyped>> = {
            let mut lists = self.lists.lock().await;
            Arc::clone(lists.entry((TypeId::of::<K>(), at.clone())).or_default())
        };
        let compute = self.clone();
        let at = at.clone();
        let read = Box::pin(async move { Ok(Untyped(Box::new(K::list(&compute, &at).await?))) });
        Ok(share(&shared, max_age, read)
            .await?
            .0
            .downcast_ref::<Vec<K>>()
            .cloned()
            .unwrap_or_default())
    }

    /// Lists the objects of all zones. Unlike an aggregated list, this does not depend on other
    /// regions.
    pub(crate) async fn list_zonal<K: Kind>(&self, max_age: Duration) -> Result<Vec<K>> {
        let zones: Vec<Location> = self
            .zones()
            .await?
            .iter()
            .cloned()
            .map(Location::Zone)
            .collect();
        Ok(
            try_join_all(zones.iter().map(|zone| self.list(zone, max_age)))
                .await?
                .into_iter()
                .flatten()
                .collect(),
        )
    }

    /// Returns an object of an owner from the cached list.
    pub(crate) async fn find<K: Kind>(
        &self,
        at: &Location,
        owner: &str,
        name: &str,
    ) -> Result<Option<K>> {
        Ok(self
            .list::<K>(at, CACHED)
            .await?
            .into_iter()
            .find(|object| object.name() == name && object.owner() == owner))
    }

    /// Creates an object unless it exists, and returns it. Fails if it has another owner.
    pub(crate) fn ensure<'a, K: Kind>(
        &'a self,
        at: &'a Location,
        desired: &'a K,
    ) -> BoxFuture<'a, Result<K>> {
        Box::pin(async move {
            let object = format!("`{}`", self.path::<K>(at, desired.name()));
            let mut poll = poll();
            let mut existing = if_exists(K::get(self, at, desired.name()).await)?;
            while existing.is_none() {
                // The operation of a killed apply may still run, and may fail.
                if unless(EXISTS, desired.insert(self, at).await)?.is_none() {
                    poll.pause_or_timeout(&object, "created").await?;
                }
                existing = if_exists(K::get(self, at, desired.name()).await)?;
            }
            existing
                .filter(|existing| existing.owner() == desired.owner())
                .ok_or_else(|| {
                    let message = format!(
                        "its description is not `{}`. Delete it, or choose another `name`",
                        desired.owner()
                    );
                    Error::NotOwned { object, message }
                })
        })
    }

    /// Deletes an object if it exists. It can count as used for a while after its last user is
    /// gone.
    pub(crate) async fn delete<K: Kind>(&self, at: &Location, name: &str) -> Result<()> {
        let mut poll = Poll::new(Duration::from_mins(1), Duration::from_secs(5));
        loop {
            let result = if_exists(K::delete(self, at, name).await);
            if !has_code(&result, IN_USE) || !poll.pause().await {
                return result.map(drop);
            }
        }
    }

    /// Deletes an object if it has this owner.
    pub(crate) async fn delete_own<K: Kind>(
        &self,
        at: &Location,
        owner: &str,
        name: &str,
    ) -> Result<()> {
        let is_own =
            if_exists(K::get(self, at, name).await)?.is_some_and(|object| object.owner() == owner);
        if is_own {
            self.delete::<K>(at, name).await
        } else {
            Ok(())
        }
    }
}

/// Reads a shared list. The function is not generic, so that it is compiled only once.
async fn share(
    list: &SharedRead<Untyped>,
    max_age: Duration,
    read: BoxFuture<'static, Result<Untyped>>,
) -> Result<Arc<Untyped>> {
    list.get(max_age, || read).await
}

/// Describes an out-of-band change. `is_intact` is `None` for a missing object.
pub(crate) fn drift(kind: &str, name: &str, is_intact: Option<bool>) -> Option<String> {
    match is_intact {
        Some(true) => None,
        Some(false) => Some(format!("{kind} `{name}` has other settings")),
        None => Some(format!("{kind} `{name}` is missing")),
    }
}

/// Returns a size or count, which the API has as an optional signed number.
pub(crate) fn unsigned(number: Option<impl TryInto<u32>>) -> u32 {
    number
        .and_then(|number| number.try_into().ok())
        .unwrap_or_default()
}
