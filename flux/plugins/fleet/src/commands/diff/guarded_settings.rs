//! Settings whose change does more than the changed objects show.

use super::side::Side;

/// A key of a ConfigMap in `flux-system` whose change `diff` warns about.
pub struct GuardedSetting {
    /// The names of the ConfigMaps that can have the key. The first one in a cluster counts.
    pub config_maps: &'static [&'static str],
    /// The key in its `data`.
    pub key: &'static str,
    /// The risk, and what to do instead.
    pub warning: &'static str,
}

impl GuardedSetting {
    /// Returns the warning if the setting had another value. It quotes no value, because a secret
    /// can be substituted into one.
    pub(super) fn check(&self, before: &Side<'_>, after: &Side<'_>) -> Option<String> {
        let old = self.value(before).filter(|value| !value.is_null())?;
        (old != self.value(after)?)
            .then(|| format!("warning: {} changes. {}", self.key, self.warning))
    }

    fn value<'c>(&self, side: &Side<'c>) -> Option<&'c serde_json::Value> {
        let settings = self.config_maps.iter().find_map(|name| {
            let mut objects = side.objects.values().map(|applied| applied.object);
            objects.find(|object| {
                object.is("", "ConfigMap")
                    && (object.namespace(), object.name()) == ("flux-system", name)
            })
        })?;
        Some(&settings.0["data"][self.key])
    }
}
