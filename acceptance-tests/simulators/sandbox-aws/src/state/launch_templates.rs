//! Launch templates and their versions.

use crate::wire::parameters::Parameters;

/// A launch template. Its tags are in moto.
#[derive(Clone, Debug)]
pub(crate) struct LaunchTemplate {
    pub(crate) account: String,
    pub(crate) region: String,
    pub(crate) name: String,
    /// Version 1 comes first, and is the default.
    pub(crate) versions: Vec<Version>,
}

impl LaunchTemplate {
    /// Returns the number and the content of a version: a number, `$Latest` or `$Default`.
    pub(crate) fn version(&self, name: &str) -> Option<(usize, &Parameters)> {
        let number = match name {
            "$Latest" => self.versions.len(),
            "$Default" => 1,
            number => number.parse().ok()?,
        };
        Some((number, &self.versions.get(number.checked_sub(1)?)?.data))
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Version {
    pub(crate) description: String,
    pub(crate) client_token: Option<String>,
    /// They have the same names as those of `RunInstances`.
    pub(crate) data: Parameters,
}
