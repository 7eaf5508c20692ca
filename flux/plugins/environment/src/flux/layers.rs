//! The layers of a cluster: which folders each Flux Kustomization builds, and in which order.

use inferadb_fleet::repository::tree::Tree;
use serde_json::{Value as Json, json};

use super::kustomization::{Kustomization, Patches};
use super::parts::Parts;
use super::role::RoleText;
use super::{mirrors, patches, sources};
use crate::environment::Environment;
use crate::error::Result;
use crate::names::{DATABASE_LAYER, INFERADB_LAYER};
use crate::settings::Region;

/// What the layers of one cluster are generated from.
pub(super) struct Layers<'a> {
    pub(super) environment: &'a Environment,
    pub(super) region: &'a Region,
    pub(super) release: &'a Tree,
    pub(super) parts: Parts,
}

impl Layers<'_> {
    /// Returns the layers that are the same in both roles.
    pub(super) fn of_platform(&self) -> Vec<Kustomization> {
        let profile = self.environment.profile();
        let layer = |name, overlay: &str, of_cloud: Option<&str>| {
            // The cloud's base comes last, because it patches the workloads of the others.
            let mut components = self.parts.folders(self.release, name);
            components.extend(of_cloud.map(|folder| self.cloud_folder(folder)));
            let path = format!("flux/infrastructure/{overlay}/{name}");
            self.of_release(name, path, components)
        };
        let mut operations = layer("operations", profile.as_str(), None);
        if operations.components.is_empty() {
            // It stays, so that Flux deletes the objects of the last component that has left.
            operations.values.push((
                &[
                    "metadata",
                    "annotations",
                    "waive.inferadb.com/kustomization",
                ],
                json!("No component adds to this layer"),
            ));
        }
        vec![
            layer("sources", "base", None),
            layer("controllers", profile.as_str(), Some("controllers")),
            layer("configs", profile.as_str(), Some("workloads")),
            operations,
        ]
    }

    /// Returns the layers of the database and of InferaDB's services. They depend on the role.
    pub(super) fn with_role(&self, role: RoleText) -> Vec<Kustomization> {
        let settings = self.environment.settings();
        let mut layers = Vec::new();
        if settings.has_database() {
            // The role removes objects of the optional parts, and the home patches what it adds.
            let folders = self.parts.folders(self.release, DATABASE_LAYER).into_iter();
            let (mut components, of_home): (Vec<_>, Vec<_>) =
                folders.partition(|folder| folder.starts_with("flux/optional/"));
            let mode = settings.redundancy(self.region).as_str();
            components.extend([
                format!("flux/database/roles/{role}"),
                format!("flux/database/modes/{mode}"),
                self.cloud_folder("workloads"),
            ]);
            components.extend(of_home);
            let path = format!("flux/database/{}", settings.profile);
            layers.push(self.of_release(DATABASE_LAYER, path, components));
        }
        if settings.has_inferadb() {
            let mut components = vec![
                format!("flux/inferadb/roles/{role}"),
                self.cloud_folder("workloads"),
            ];
            components.extend(self.parts.folders(self.release, INFERADB_LAYER));
            if settings.runs_stand_in() {
                components.push("flux/common/stand-in".to_owned());
            }
            let path = format!("flux/inferadb/{}", settings.profile);
            layers.push(self.of_release(INFERADB_LAYER, path, components));
        }
        layers
    }

    /// Returns the layer that decrypts the secrets, if the home has no secret store.
    pub(super) fn secrets(&self) -> Option<Kustomization> {
        Some(Kustomization {
            name: "secrets".to_owned(),
            template: "secrets",
            path: self.environment.secrets_folder()?,
            spec: vec![self.own_source()],
            ..Kustomization::default()
        })
    }

    /// Returns a layer's text with all its patches. The user's patches come last.
    pub(super) fn text(&self, mut layer: Kustomization) -> Result<String> {
        let folders = std::iter::once(&layer.path).chain(&layer.components);
        let mirrors = mirrors::patches(self.environment.settings(), self.release, folders)?;
        let mirrors = Patches::new("The key `registry_mirrors`", mirrors);
        layer.patches.push(mirrors);
        let generated = patches::generated(self.environment, self.region, &layer.name);
        layer.patches.extend(generated);
        let of_user = patches::of_user(self.environment, &layer.name)?;
        layer.patches.extend(of_user);
        // The variables of a patch are for the layer itself, and must survive the root.
        if layer.variables.is_some() {
            let items = layer.patches.iter_mut().flat_map(|it| &mut it.items);
            for item in items {
                *item = escape(item);
            }
        }
        layer.text(self.release)
    }

    /// Returns a Kustomization that builds folders of the release, and has its template's name.
    pub(super) fn of_release(
        &self,
        template: &'static str,
        path: String,
        components: Vec<String>,
    ) -> Kustomization {
        let source = match self.environment.release(self.region).pinned() {
            Some(pinned) => source_ref(sources::kind_of(pinned), "release"),
            None => self.own_source(),
        };
        Kustomization {
            name: template.to_owned(),
            template,
            path,
            components,
            spec: vec![source],
            ..Kustomization::default()
        }
    }

    /// Returns the entry `sourceRef` for the user's repository.
    pub(super) fn own_source(&self) -> (&'static str, Json) {
        source_ref(sources::own_kind(self.region), "flux-system")
    }

    fn cloud_folder(&self, name: &str) -> String {
        format!("flux/clouds/{}/{name}", self.region.cloud)
    }
}

/// Returns the value that becomes this one when Flux substitutes variables.
fn escape(value: &Json) -> Json {
    match value {
        Json::String(text) => json!(text.replace('$', "$$")),
        Json::Array(items) => items.iter().map(escape).collect(),
        Json::Object(entries) => (entries.iter())
            .map(|(key, value)| (key.clone(), escape(value)))
            .collect(),
        _ => value.clone(),
    }
}

fn source_ref(kind: &str, name: &str) -> (&'static str, Json) {
    ("sourceRef", json!({ "kind": kind, "name": name }))
}
