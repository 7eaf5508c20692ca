//! Grants of a bucket to principals outside its project, and to its viewers and editors.

use clouds::Result;
use http::Method;
use serde_json::Value;

use super::bucket::StorageBucket;
use crate::failure::while_stale;
use crate::rest::{items, text};

/// Returns whether a member of a bucket's policy may stay.
///
/// Backup agents need a grant for their service account, or for their pods in a workload identity
/// pool. A new bucket also grants access to the project's basic roles. Only owners keep that grant:
/// they can give themselves any role, and without it they could not even read the policy.
fn is_of_project(member: &str, project: &str, number: &str) -> bool {
    match member.split_once(':') {
        Some(("projectOwner", id)) => id == project,
        Some(("serviceAccount", email)) => {
            email.ends_with(&format!("@{project}.iam.gserviceaccount.com"))
        }
        Some(("principal" | "principalSet", path)) => path.starts_with(&format!(
            "//iam.googleapis.com/projects/{number}/locations/global/workloadIdentityPools/"
        )),
        _ => false,
    }
}

impl StorageBucket {
    /// Returns the policy without the foreign members, and those members.
    async fn split_policy(&self, project: &str, number: &str) -> Result<(Value, Vec<String>)> {
        // An older version of the policy format would drop conditions.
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
                .partition(|member| is_of_project(member, project, number));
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

    pub(crate) async fn policy_drift(&self, project: &str, number: &str) -> Result<Vec<String>> {
        let (_, foreign) = self.split_policy(project, number).await?;
        Ok(foreign
            .iter()
            .map(|member| format!("bucket `{}` gives `{member}` access", self.name))
            .collect())
    }

    /// Removes the foreign members from the policy. If a write is repeated after a lost response,
    /// its etag is stale, and the policy is read again.
    pub(crate) async fn revoke_foreign_members(&self, project: &str, number: &str) -> Result<()> {
        while_stale(|| self.revoke_once(project, number)).await
    }

    async fn revoke_once(&self, project: &str, number: &str) -> Result<()> {
        let (policy, foreign) = self.split_policy(project, number).await?;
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_pods_of_the_project_keep_their_grants() {
        for (kind, pods) in [
            ("principal", "subject/system:serviceaccount:db:backup"),
            ("principalSet", "*"),
        ] {
            for (number, stays) in [("12", true), ("123", false)] {
                let pool = format!("projects/{number}/locations/global/workloadIdentityPools/a");
                let member = format!("{kind}://iam.googleapis.com/{pool}/{pods}");
                assert_eq!(is_of_project(&member, "demo", "12"), stays, "{member}");
            }
        }
        assert!(!is_of_project(
            "principalSet://goog/public:all",
            "demo",
            "12"
        ));
    }
}
