//! Grants of a bucket to principals outside its project.

use clouds::Result;
use http::Method;
use serde_json::Value;

use super::bucket::StorageBucket;
use crate::rest::{items, text};

/// A new bucket grants access to the project's basic roles, and backup agents need a grant for
/// their service account.
fn is_of_project(member: &str, project: &str) -> bool {
    match member.split_once(':') {
        Some(("projectOwner" | "projectEditor" | "projectViewer", id)) => id == project,
        Some(("serviceAccount", email)) => {
            email.ends_with(&format!("@{project}.iam.gserviceaccount.com"))
        }
        _ => false,
    }
}

impl StorageBucket {
    /// Returns the policy without the foreign members, and those members.
    async fn split_policy(&self, project: &str) -> Result<(Value, Vec<String>)> {
        // An older version would drop conditions.
        let request = self
            .request("storage.buckets.getIamPolicy", Method::GET)
            .segment("iam")
            .query("optionsRequestedPolicyVersion", "3");
        let mut policy = request.send().await?;
        let mut foreign = Vec::new();
        let mut bindings = items(&policy["bindings"]).to_vec();
        bindings.retain_mut(|binding| {
            let (own, others): (Vec<_>, Vec<_>) = items(&binding["members"])
                .iter()
                .map(text)
                .partition(|member| is_of_project(member, project));
            foreign.extend(others);
            if own.is_empty() {
                return false;
            }
            binding["members"] = own.into();
            true
        });
        policy["bindings"] = bindings.into();
        Ok((policy, foreign))
    }

    pub(crate) async fn policy_drift(&self, project: &str) -> Result<Vec<String>> {
        let (_, foreign) = self.split_policy(project).await?;
        Ok(foreign
            .iter()
            .map(|member| format!("bucket `{}` gives `{member}` access", self.name))
            .collect())
    }

    pub(crate) async fn revoke_foreign_members(&self, project: &str) -> Result<()> {
        let (policy, foreign) = self.split_policy(project).await?;
        if !foreign.is_empty() {
            self.request("storage.buckets.setIamPolicy", Method::PUT)
                .segment("iam")
                .json(&policy)
                .send()
                .await?;
        }
        Ok(())
    }
}
