//! Access to the attributes of a cloud's block by their meaning.

use tf_provider::Value;

/// What an attribute means.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Setting {
    ControlPlaneIdentity,
    WorkerIdentity,
    PermissionsBoundary,
    GroupRole,
    DiskKey,
    ControllerToken,
    BucketOwner,
    BucketKey,
}

/// The meaning, the name and the value of an attribute.
pub(crate) type Attribute<'a> = (Setting, &'static str, &'a mut Value<String>);

pub(crate) trait CloudBlock: Clone + Default + PartialEq {
    fn attributes(&mut self) -> Vec<Attribute<'_>>;
}

/// A block that can be missing or unknown.
pub(crate) trait Settings {
    /// Returns the meaning, the name and the value of each attribute.
    fn entries(&self) -> Vec<(Setting, &'static str, Value<String>)>;

    /// Sets an attribute, if the block has one with this meaning. A block without values becomes
    /// null.
    fn set_setting(&mut self, setting: Setting, value: Value<String>);

    /// Returns null if the block has no attribute with this meaning.
    fn setting(&self, setting: Setting) -> Value<String> {
        self.entries()
            .into_iter()
            .find(|(other, ..)| *other == setting)
            .map_or(Value::Null, |(.., value)| value)
    }

    /// Returns the names of the attributes that are known to be set.
    fn configured(&self) -> Vec<&'static str> {
        self.entries()
            .into_iter()
            .filter(|(.., value)| value.is_known())
            .map(|(_, name, _)| name)
            .collect()
    }
}

impl<B: CloudBlock> Settings for Value<B> {
    fn entries(&self) -> Vec<(Setting, &'static str, Value<String>)> {
        let mut block = self.known().cloned().unwrap_or_default();
        let read = |value: &mut Value<String>| {
            if self.is_unknown() {
                Value::unknown()
            } else {
                value.take()
            }
        };
        block
            .attributes()
            .into_iter()
            .map(|(setting, name, value)| (setting, name, read(value)))
            .collect()
    }

    fn set_setting(&mut self, setting: Setting, value: Value<String>) {
        let mut block = self.known().cloned().unwrap_or_default();
        if let Some((.., attribute)) = block
            .attributes()
            .into_iter()
            .find(|(other, ..)| *other == setting)
        {
            *attribute = value;
        }
        *self = if block == B::default() {
            Self::Null
        } else {
            Self::Known(block)
        };
    }
}
