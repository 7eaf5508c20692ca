//! The schema of `inferadb_flux`, and its private state.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use tf_provider::{Diagnostic, Model, Set, Timeouts, Value};

use super::defined::Defined;
use super::validators::{self, SecretValues};

/// A test compares the version with `versions.yaml`.
const MANIFESTS_URL: &str = "https://github.com/fluxcd/flux2/releases/download/v2.9.5/install.yaml";
const MANIFESTS_SHA256: &str = "cc3dcd743af16215838b6937e1fce83745bf24c0dcc6c59737c59df15429caaf";

/// Flux in a cluster, and the revision from which it syncs the cluster's folder in Git. An apply
/// ends when that revision is ready.
///
/// The resource installs Flux on the control-plane nodes, until your repository adopts the
/// installation. It needs no other provider, no Helm and no write access to Git. Destroying the
/// resource uninstalls nothing.
#[derive(Model, Clone, Debug, Default, PartialEq)]
pub(crate) struct FluxModel {
    /// `id` of the `inferadb_cluster`.
    #[attr(required, requires_replace, validate = crate::ids::check_member)]
    pub(super) cluster_id: Value<String>,
    /// URL of the Git repository, which starts with `https://` or `ssh://`. For a private
    /// repository, put Flux' credentials into the Secret `flux-system`.
    #[attr(required, validate = validators::git_url)]
    pub(super) url: Value<String>,
    /// Branch of the repository. The source `flux-system` follows it, so Kustomizations with that
    /// source deploy at the merge.
    #[attr(default = "main", validate = validators::branch)]
    pub(super) branch: Value<String>,
    /// The cluster's folder, from the root of the repository, such as `clusters/production`.
    #[attr(required, validate = validators::folder)]
    pub(super) path: Value<String>,
    /// Any directory in a clone of the repository, in which the plan looks up `revision`. Defaults
    /// to the directory of the root module.
    #[attr(optional)]
    pub(super) checkout: Value<String>,
    /// Whether the cluster's folder also deploys at the merge, instead of with an apply. The plan
    /// then needs no clone, and cannot refuse a commit that deletes data.
    #[attr(default = false)]
    pub(super) follow_branch: Value<bool>,
    /// Name of a GitRepository in `flux-system` to keep at `revision`, in a cluster whose Flux another
    /// tool manages. Let the root Kustomization read that source. The resource then installs nothing,
    /// and only records the revision while the cluster has no Flux.
    #[attr(optional, validate = validators::source_name)]
    pub(super) source_name: Value<String>,
    /// Keys of the ConfigMap `cluster-settings` in `flux-system`, for `postBuild.substituteFrom`.
    /// The folder can define further keys of that ConfigMap. If both have a key, the values must
    /// be equal.
    #[attr(optional, validate = validators::keys)]
    pub(super) values: Value<BTreeMap<String, Value<String>>>,
    /// Keys of `values` that must not change, each with the reason. A plan that changes one fails
    /// with that reason.
    #[attr(optional)]
    pub(super) fixed_values: Value<BTreeMap<String, Value<String>>>,
    /// Keys of the ConfigMap `cluster-state` in `flux-system`, such as the role of a region. An
    /// apply sets each key once, and never changes or restores it.
    #[attr(optional, validate = validators::keys)]
    pub(super) initial_values: Value<BTreeMap<String, Value<String>>>,
    /// Whether Flux replaces each `${KEY}` in the folder itself with its value from `values` or
    /// `cluster-state`. Write `$${KEY}` to leave a variable to a Kustomization in the folder.
    /// Defaults to `false`.
    #[attr(optional)]
    pub(super) substitute: Value<bool>,
    /// Secrets by `NAMESPACE/NAME`, or by their name in `flux-system`, each with its keys and values.
    /// They are in no state and no plan. Flux decrypts the folder with the Secret `sops-age`. Null
    /// keeps the Secrets that exist.
    #[attr(optional, sensitive, write_only, validate = validators::secrets)]
    pub(super) secrets_wo: Value<SecretValues>,
    /// Version of `secrets_wo`. Raise it to write changed Secrets, and to delete those that you
    /// have removed.
    #[attr(optional)]
    pub(super) secrets_wo_version: Value<i64>,
    /// Secrets that are generated once for the environment, named as in `secrets_wo`. Each key is
    /// `random` for 32 bytes in Base64, `ed25519` for a private key, or `ca_certificate` and
    /// `ca_key` for a CA. They are in no state and no plan, and are never replaced.
    #[attr(optional, validate = validators::generated)]
    pub(super) generated_secrets: Value<SecretValues>,
    /// Cloud and region that keep the originals of `generated_secrets`, such as `aws/us-east-1`. Use
    /// the same value for all clusters of the environment.
    #[attr(optional, validate = validators::secret_store)]
    pub(super) secret_store: Value<String>,
    /// Volume claims that the new revision may delete with their data, as `NAMESPACE/NAME`. An
    /// entry only counts in the apply that adds it.
    #[attr(optional)]
    pub(super) accept_data_loss: Value<Set<String>>,
    /// URL of `install.yaml` of a Flux release, or of a copy.
    #[attr(default = MANIFESTS_URL.to_owned(), validate = validators::download)]
    pub(super) manifests_url: Value<String>,
    /// SHA-256 of the file at `manifests_url`.
    #[attr(default = MANIFESTS_SHA256.to_owned(), validate = validators::sha256)]
    pub(super) manifests_sha256: Value<String>,

    /// The last commit that changed a file that the folder's kustomization includes, or any file of
    /// a folder without one. Null with `follow_branch`.
    #[attr(computed, stable)]
    pub(super) revision: Value<String>,
    /// Out-of-band changes and unfinished work, which the next apply repairs.
    #[attr(computed, stable)]
    pub(super) drift: Value<Vec<Value<String>>>,

    /// A Secret with an access key for a backup store. Only supported on DigitalOcean, whose pods
    /// cannot assume a role.
    #[block(validate = distinct_keys)]
    pub(super) bucket_key: Value<Vec<BucketKey>>,
    #[block]
    pub(super) timeouts: Value<Timeouts>,
}

/// A Secret with an access key for a backup store.
#[derive(Model, Clone, Debug, PartialEq)]
pub(crate) struct BucketKey {
    /// The Secret, named as in `secrets_wo`. It gets the keys `id` and `secret`, and `credentials`
    /// with FoundationDB's file of blob credentials.
    #[attr(required, validate = validators::secret_name)]
    pub(super) secret: Value<String>,
    /// `id` of the `inferadb_fdb_backup` that the key can write to. Give each to only one cluster.
    #[attr(required, validate = validators::store_with_keys)]
    pub(super) backup_id: Value<String>,
    /// IDs of further backup stores that the key can read, once they exist.
    #[attr(optional, validate = validators::stores_with_keys)]
    pub(super) readable_backup_ids: Value<Set<String>>,
}

/// Two blocks would take turns in writing a Secret, or in revoking a store's key.
fn distinct_keys(blocks: &[BucketKey]) -> Result<(), String> {
    let secrets = blocks.iter().filter_map(|block| block.secret.as_str());
    let stores = blocks.iter().filter_map(|block| block.backup_id.as_str());
    match validators::repeated(secrets.chain(stores)) {
        Some(name) => Err(format!("Two blocks have `{name}`. Remove one.")),
        None => Ok(()),
    }
}

impl FluxModel {
    /// Returns another name than the cluster has, because both can wait at the gate.
    pub(super) fn name_at_gate(&self) -> Result<String, Diagnostic> {
        Ok(format!("{} (Flux)", self.cluster_id.require("cluster_id")?))
    }
}

/// A commit, and what its folder has.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Revision {
    pub(super) commit: String,
    /// Identifies the folder's files. A shallow clone cannot tell which commit changed them last.
    pub(super) digest: String,
    pub(super) objects: BTreeSet<Defined>,
}

/// What the last successful apply has deployed.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Private {
    /// `None` while the cluster follows its branch.
    pub(super) revision: Option<Revision>,
    /// The Secrets of `secrets_wo`, as `NAMESPACE/NAME`.
    pub(super) secrets: BTreeSet<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The frozen states have this resource only since format 6.
    #[test]
    fn reads_the_private_state_of_format_4() {
        let stored = serde_json::json!({
            "revision": {"commit": "c", "digest": "d", "objects": [{
                "kind": "Kustomization", "namespace": "flux-system", "name": "shop",
                "spec": {"path": "apps/shop"}, "patches": "0011223344556677",
            }]},
            "secrets": ["shop/env"],
        });
        let private: Private = serde_json::from_value(stored.clone()).unwrap();
        assert_eq!(serde_json::to_value(private).unwrap(), stored);
    }

    #[test]
    fn installs_the_flux_of_versions_yaml() {
        let versions = include_str!("../../../../versions.yaml");
        let versions: serde_json::Value = serde_saphyr::from_str(versions).unwrap();
        let version = versions["flux"]["preferred"].as_str().unwrap();
        assert!(
            MANIFESTS_URL.contains(&format!("/{version}/")),
            "update the URL, and take the checksum from the release's `checksums.txt`"
        );
    }
}
