//! The secrets of a cluster in Secret Manager, and who can see the join tokens in user data.

use std::collections::BTreeSet;

use clouds::ResourceKind::Cluster;
use clouds::tags::Tags;
use clouds::{AnchorResource, ClusterSecretsApi, Result};
use clouds_macros::async_trait;
use http::Method;
use serde_json::{Value, json};
use zeroize::Zeroizing;

use crate::anchors;
use crate::client::Gcp;
use crate::rest::{items, text};

/// Predefined roles that change nothing, but have `compute.instances.list`.
const VIEWING_ROLES: [&str; 5] = [
    "roles/compute.networkViewer",
    "roles/compute.viewer",
    "roles/iam.securityReviewer",
    "roles/reader",
    "roles/viewer",
];

pub(super) fn secret_id(cluster_id: &str) -> String {
    format!("inferadb-keys-{cluster_id}")
}

fn viewers(policy: &Value) -> Vec<String> {
    let members: BTreeSet<String> = items(&policy["bindings"])
        .iter()
        .filter(|binding| VIEWING_ROLES.iter().any(|role| binding["role"] == *role))
        .flat_map(|binding| items(&binding["members"]))
        .map(text)
        .filter(|member| !member.starts_with("deleted:"))
        .collect();
    members.into_iter().collect()
}

#[async_trait]
impl ClusterSecretsApi for Gcp {
    async fn read_cluster_secrets(
        &self,
        cluster: &AnchorResource,
    ) -> Result<Option<Zeroizing<Vec<u8>>>> {
        self.secrets.value(&secret_id(&cluster.id)).await
    }

    async fn write_cluster_secrets(&self, cluster: &AnchorResource, file: &str) -> Result<()> {
        let id = &secret_id(&cluster.id);
        let labels = anchors::require(self, Cluster, &cluster.id).await?.labels;
        self.secrets.create(id, &labels, &Tags::new()).await?;
        self.secrets.set_value(id, file.as_bytes()).await
    }

    async fn delete_cluster_secrets(&self, cluster: &AnchorResource) -> Result<()> {
        self.secrets.delete(&secret_id(&cluster.id)).await
    }

    async fn viewers_of_user_data(&self) -> Result<Option<Vec<String>>> {
        let request = self.resource_manager.request(
            "resourcemanager.projects.getIamPolicy",
            Method::POST,
            &format!("projects/{}:getIamPolicy", self.project()),
        );
        let options = json!({ "options": { "requestedPolicyVersion": 3 } });
        Ok(Some(viewers(&request.json(&options).send().await?)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_each_viewer_once() {
        let policy = json!({ "bindings": [
            { "role": "roles/owner", "members": ["user:admin@example.com"] },
            { "role": "roles/viewer", "members": ["user:b@example.com", "deleted:user:c"] },
            { "role": "roles/compute.viewer", "members": ["user:b@example.com", "group:a"] },
        ] });
        assert_eq!(viewers(&policy), ["group:a", "user:b@example.com"]);
    }
}
