//! Waits until an object has the settings that were sent, and names those that differ.

use std::fmt;
use std::time::Duration;

use clouds::{Error, Result};
use serde::Serialize;
use serde_json::{Value as Json, json};

use super::types::Resource;
use super::{Api, describe};

/// How long an object that is no longer busy may be listed with its earlier settings.
const PATIENCE: Duration = Duration::from_secs(30);

/// A field that the API reports with another value than it was sent.
pub(crate) struct Difference {
    pub(crate) field: &'static str,
    sent: Json,
    reported: Json,
}

impl Difference {
    pub(crate) fn of<T: Serialize + PartialEq + ?Sized>(
        field: &'static str,
        sent: &T,
        reported: &T,
    ) -> Option<Self> {
        (sent != reported).then(|| Self {
            field,
            sent: json!(sent),
            reported: json!(reported),
        })
    }

    /// Returns the error for an object with differences.
    pub(crate) fn check<T: Resource>(object: &T, differences: &[Self]) -> Result<()> {
        if differences.is_empty() {
            return Ok(());
        }
        let lines: Vec<String> = differences.iter().map(ToString::to_string).collect();
        Err(Error::Failed {
            operation: T::UPDATE,
            object: describe::<T>(object.name()),
            message: format!(
                "DigitalOcean accepted the change, but reports other settings.\n{}\nIf no one else \
                 has changed them, please report this message as a bug in the provider.",
                lines.join("\n")
            ),
        })
    }
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (field, sent, reported) = (self.field, &self.sent, &self.reported);
        write!(f, "- `{field}`: sent {sent}, got {reported}")
    }
}

impl Api {
    /// Waits until a changed object is no longer busy, and briefly for its settings. Returns the
    /// object, which can still have differences.
    pub(crate) async fn settle<T: Resource>(
        &self,
        object: &T,
        awaited: &'static str,
        is_idle: impl Fn(&T) -> bool,
        differences: impl Fn(&T) -> Vec<Difference>,
    ) -> Result<T> {
        let idle = self.wait(object, awaited, &is_idle).await?;
        if differences(&idle).is_empty() {
            return Ok(idle);
        }
        let path = object.path();
        let is_changed = |one: &T| one.path() == path && differences(one).is_empty();
        self.watch(PATIENCE, |all: &[T]| {
            all.iter().any(is_changed).then_some(())
        })
        .await?;
        self.wait(object, awaited, is_idle).await
    }
}
