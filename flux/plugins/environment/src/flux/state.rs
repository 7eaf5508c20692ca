//! The ConfigMap `cluster-state`, with what reaches a cluster at the merge.
//!
//! The rest of a cluster's folder waits until Terraform moves the revision. A failover must not need
//! Terraform, and no apply may undo one. A new image must not need the cloud's credentials. So the
//! role and the image tags have a Kustomization of their own, which follows the branch.

use serde_json::json;

use super::Files;
use super::kustomization::Kustomization;
use super::layers::Layers;
use super::role::role_values;
use crate::cluster_file::ClusterFile;
use crate::environment::Environment;
use crate::names::{CLUSTER_STATE, IMAGE_TAGS, ROLE_SETTINGS, STATE_FOLDER};

const KUSTOMIZATION: &str = "\
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- role.yaml
";
const METADATA: &str = "  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # every Kustomization needs it
  labels:
    reconcile.fluxcd.io/watch: Enabled # changes trigger a reconciliation
";

/// Returns the Kustomization that applies the ConfigMap.
pub(super) fn layer(layers: &Layers<'_>) -> Kustomization {
    let folder = layers.environment.cluster_folder(layers.region);
    Kustomization {
        name: CLUSTER_STATE.to_owned(),
        template: "state",
        path: format!("{folder}/{STATE_FOLDER}"),
        spec: vec![layers.own_source()],
        ..Kustomization::default()
    }
}

/// Returns the files of that Kustomization, by their paths in the cluster's folder.
pub(super) fn files(environment: &Environment, cluster: &ClusterFile) -> Files {
    let deployed = &environment.deployed;
    let role = role_values(cluster, &deployed.roles, deployed.active_dns);
    let mut files = Files::from([(ROLE_SETTINGS.to_owned(), role_file(cluster, &role))]);
    let mut kustomization = KUSTOMIZATION.to_owned();
    if let Some(tags) = &environment.settings().image_tags {
        let values = [
            ("ENGINE_TAG", tags.engine.clone()),
            ("CONTROL_TAG", tags.control.clone()),
            ("DASHBOARD_TAG", tags.dashboard.clone()),
        ];
        files.insert(IMAGE_TAGS.to_owned(), config_map("", &values));
        kustomization += "patches:\n- path: image-tags.yaml\n";
    }
    files.insert(format!("{STATE_FOLDER}/kustomization.yaml"), kustomization);
    files
}

/// Returns the only file of a cluster that `failover` writes. It needs no template of the release.
pub(crate) fn role_file(cluster: &ClusterFile, values: &[(&str, String)]) -> String {
    let source = format!("environments/{}.roles.yaml", cluster.environment);
    format!(
        "# The role, from {source}.\n{}",
        config_map(METADATA, values)
    )
}

fn config_map(metadata: &str, values: &[(&str, String)]) -> String {
    let line = |(key, value): &(&str, String)| format!("  {key}: {}\n", json!(value));
    format!(
        "apiVersion: v1
kind: ConfigMap
metadata:
  name: {CLUSTER_STATE}
  namespace: flux-system
{metadata}data:
{}",
        values.iter().map(line).collect::<String>()
    )
}
