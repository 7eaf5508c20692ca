//! Up to format 4, a cluster's whole folder follows the branch. Its component `role` adds the role to
//! `cluster-settings`, and selects one of two copies of the layers.

use inferadb_fleet::repository::tree::Tree;
use serde_json::json;

use super::Cluster;
use crate::generated_file::{GeneratedFile, header};
use crate::names::ROLE_SETTINGS;

/// The first format whose folders deploy from the revision that Terraform moves.
pub(super) const FIRST_WITH_REVISION: u32 = 5;

/// The file with the role's values in a cluster's folder of these formats.
pub const ROLE_COMPONENT: &str = "role/settings.yaml";

/// Returns the files that give a cluster another role, if its folder has one of these formats.
pub(super) fn with_role(
    tree: &Tree,
    folder: &str,
    cluster: Cluster<'_>,
    values: &[(&str, String)],
) -> Option<Vec<GeneratedFile>> {
    // A person can have deleted any one of these files.
    let is_current = cluster.format >= Some(FIRST_WITH_REVISION)
        || tree.has_file(&format!("{folder}/{ROLE_SETTINGS}"))
        || tree.has_file(&format!("{folder}/state.yaml"));
    let (_, role) = values.first().filter(|_| !is_current)?;
    let name = cluster.environment;
    let layers = cluster
        .has_both_roles
        .then(|| format!("resources:\n- {role}\n"));
    let component = format!(
        "# The role, from environments/{name}.roles.yaml.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
{}patches:
- path: settings.yaml
",
        layers.unwrap_or_default()
    );
    let line = |(key, value): &(&str, String)| format!("  {key}: {}\n", json!(value));
    let settings = format!(
        "apiVersion: v1
kind: ConfigMap
metadata:
  name: cluster-settings
  namespace: flux-system
data:
{}",
        values.iter().map(line).collect::<String>()
    );
    let file = |(path, text): (&str, String)| {
        GeneratedFile::new(tree, format!("{folder}/{path}"), header(name) + &text)
    };
    let texts = [
        ("role/kustomization.yaml", component),
        (ROLE_COMPONENT, settings),
    ];
    Some(texts.map(file).into())
}
