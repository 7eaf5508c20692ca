//! Drops repeated exemptions from Pod Security.
//!
//! A patch appends to the generated list, which has `kube-system`. Talos' own example names that
//! namespace again, and the API server exits on a duplicate.

use std::collections::HashSet;

use crate::value::ConfigValue;

use super::documents::Documents;

pub(super) fn drop_repeated_exemptions(documents: &mut Documents) {
    let path = ["cluster", "apiServer", "admissionControl"];
    if let Some(ConfigValue::List(plugins)) = documents.at_mut(None, &path) {
        plugins.iter_mut().for_each(drop_in_plugin);
    }
    documents
        .all_mut()
        .iter_mut()
        .filter(|document| document.text_at(&["kind"]) == Some("KubeAdmissionControlConfig"))
        .for_each(drop_in_plugin);
}

fn drop_in_plugin(plugin: &mut ConfigValue) {
    if plugin.text_at(&["name"]) != Some("PodSecurity") {
        return;
    }
    for list in ["namespaces", "runtimeClasses", "usernames"] {
        if let Some(ConfigValue::List(names)) =
            plugin.at_mut(&["configuration", "exemptions", list])
        {
            let mut seen = HashSet::new();
            names.retain(|name| {
                name.as_text()
                    .is_none_or(|name| seen.insert(name.to_owned()))
            });
        }
    }
}
