//! The service account of the control plane, with a custom role. Workers have no account, so their
//! pods cannot get a token.
//!
//! The names are random, because Google blocks the ID of a deleted role for weeks.

use std::time::Duration;

use bytes::Bytes;
use clouds::gcp::naming;
use clouds::poll::Poll;
use clouds::{Error, IntegrationSpec, IntegrationState, NodeIdentity, Result};
use http::Method;
use serde_json::{Value, json};

use super::federation;
use crate::anchors::{Accounts, Anchor};
use crate::client::Gcp;
use crate::compute::{self, CACHED};
use crate::failure::{EXISTS, if_exists, unless, while_stale};
use crate::rest::{Request, items, text};

/// For the node controllers of the cloud controller manager, the controller of the CSI driver, and
/// the cluster autoscaler. Sorted. docs/deploy/cluster-on-gcp.md has a link to this list.
const PERMISSIONS: &[&str] = &[
    "compute.disks.create",
    "compute.disks.delete",
    "compute.disks.get",
    "compute.disks.list",
    "compute.disks.resize",
    "compute.disks.setLabels",
    "compute.disks.update",
    "compute.disks.use",
    "compute.instanceGroupManagers.get",
    "compute.instanceGroupManagers.list",
    "compute.instanceGroupManagers.update",
    "compute.instanceGroups.list",
    "compute.instanceTemplates.get",
    "compute.instances.attachDisk",
    "compute.instances.detachDisk",
    "compute.instances.get",
    "compute.instances.list",
    "compute.machineTypes.get",
    "compute.machineTypes.list",
    "compute.networks.get",
    "compute.projects.get",
    "compute.regions.get",
    "compute.zoneOperations.get",
    "compute.zones.get",
    "compute.zones.list",
];

fn has_permissions(role: &Value) -> bool {
    let mut permissions: Vec<String> = items(&role["includedPermissions"])
        .iter()
        .map(text)
        .collect();
    permissions.sort();
    permissions == PERMISSIONS && role["stage"] == "GA"
}

struct Account<'a> {
    cloud: &'a Gcp,
    cluster: &'a Anchor,
    id: String,
    email: String,
    role_id: String,
    project: String,
}

impl<'a> Account<'a> {
    /// Returns `None` unless the provider manages the account.
    fn of(cloud: &'a Gcp, cluster: &'a Anchor) -> Option<Self> {
        cluster
            .data
            .accounts
            .as_ref()
            .filter(|accounts| accounts.control_plane.is_none())?;
        let id = format!("inferadb-{}", cluster.data.nonce);
        let email = format!("{id}@{}.iam.gserviceaccount.com", cloud.project());
        Some(Self {
            cloud,
            cluster,
            email,
            role_id: id.replace('-', "_"),
            id,
            project: format!("projects/{}", cloud.project()),
        })
    }

    fn role(&self) -> String {
        format!("{}/roles/{}", self.project, self.role_id)
    }

    async fn read_role(&self) -> Result<Option<Value>> {
        if_exists(
            self.cloud
                .iam
                .request("iam.roles.get", Method::GET, &self.role())
                .send()
                .await,
        )
    }

    /// Finds the account in the list, because IAM can deny the read of an account that does not
    /// exist.
    async fn find(&self) -> Result<Option<Value>> {
        let accounts = self.list().pages("accounts").await?;
        Ok(accounts
            .into_iter()
            .find(|account| account["email"] == self.email))
    }

    fn list(&self) -> Request<'a> {
        let request =
            self.cloud
                .iam
                .request("iam.serviceAccounts.list", Method::GET, &self.project);
        request.segment("serviceAccounts").query("pageSize", "100")
    }

    fn call(&self, operation: &'static str, verb: &str) -> Request<'a> {
        let path = format!("{}/serviceAccounts/{}:{verb}", self.project, self.email);
        self.cloud.iam.request(operation, Method::POST, &path)
    }

    /// Returns the account's own policy if it has bindings. They let others act as the control
    /// plane.
    async fn foreign_policy(&self) -> Result<Option<Value>> {
        let request = self.call("iam.serviceAccounts.getIamPolicy", "getIamPolicy");
        let policy = request
            .query("options.requestedPolicyVersion", "3")
            .body(Bytes::new())
            .send()
            .await?;
        Ok((!items(&policy["bindings"]).is_empty()).then_some(policy))
    }

    async fn repair(&self, account: &Value) -> Result<()> {
        if account["disabled"] == true {
            self.call("iam.serviceAccounts.enable", "enable")
                .json(&json!({}))
                .send()
                .await?;
        }
        if let Some(policy) = self.foreign_policy().await? {
            let empty = json!({ "policy": { "version": 3, "etag": policy["etag"] } });
            self.call("iam.serviceAccounts.setIamPolicy", "setIamPolicy")
                .json(&empty)
                .send()
                .await?;
        }
        Ok(())
    }

    fn binding(&self) -> Value {
        json!({ "role": self.role(), "members": [format!("serviceAccount:{}", self.email)] })
    }

    async fn drift(&self) -> Result<Vec<String>> {
        let roles = self
            .cloud
            .iam
            .request("iam.roles.list", Method::GET, &self.project)
            .segment("roles")
            .query("view", "FULL");
        let (accounts, roles, bindings) = tokio::try_join!(
            self.list().shared_pages("accounts", CACHED),
            roles.shared_pages("roles", CACHED),
            self.project_policy().shared_pages("bindings", CACHED)
        )?;
        let is_intact = match accounts
            .iter()
            .find(|account| account["email"] == self.email)
        {
            Some(account) => {
                Some(account["disabled"] != true && self.foreign_policy().await?.is_none())
            }
            None => None,
        };
        let role = roles.iter().find(|role| role["name"] == self.role());
        let is_bound = bindings
            .iter()
            .filter(|binding| binding["role"] == self.role())
            .eq([&self.binding()]);
        let changes = [
            compute::drift("service account", &self.email, is_intact),
            compute::drift("role", &self.role_id, role.map(has_permissions)),
            compute::drift("the project's binding of", &self.role_id, Some(is_bound)),
        ];
        Ok(changes.into_iter().flatten().collect())
    }

    async fn apply_role(&self, title: &str) -> Result<()> {
        let iam = &self.cloud.iam;
        let role = json!({ "title": title, "description": self.cluster.owner(), "stage": "GA", "includedPermissions": PERMISSIONS });
        let Some(current) = self.read_role().await? else {
            let request = iam
                .request("iam.roles.create", Method::POST, &self.project)
                .segment("roles");
            return unless(
                EXISTS,
                request
                    .json(&json!({ "roleId": self.role_id, "role": role }))
                    .send()
                    .await,
            )
            .map(drop);
        };
        if current["deleted"] == true {
            let request = iam.request(
                "iam.roles.undelete",
                Method::POST,
                &format!("{}:undelete", self.role()),
            );
            request
                .json(&json!({ "etag": current["etag"] }))
                .send()
                .await?;
        }
        if !has_permissions(&current) {
            let request = iam.request("iam.roles.update", Method::PATCH, &self.role());
            request
                .query("updateMask", "includedPermissions,stage")
                .json(&role)
                .send()
                .await?;
        }
        Ok(())
    }

    async fn apply(&self) -> Result<()> {
        let title = format!("Control plane of {}", self.cluster.data.id);
        if let Some(account) = self.find().await? {
            self.repair(&account).await?;
        } else {
            let body = json!({ "accountId": self.id, "serviceAccount": { "displayName": title, "description": self.cluster.owner() } });
            let request =
                self.cloud
                    .iam
                    .request("iam.serviceAccounts.create", Method::POST, &self.project);
            unless(
                EXISTS,
                request.segment("serviceAccounts").json(&body).send().await,
            )?;
        }
        self.apply_role(&title).await?;
        // For a while, IAM refuses a policy that names a new account or role.
        let mut poll = Poll::new(Duration::from_mins(5), Duration::from_secs(5));
        loop {
            let bound = while_stale(|| self.bind(true)).await;
            let is_early = matches!(&bound, Err(Error::Api { message, .. }) if message.contains(&self.cluster.data.nonce));
            if !is_early || !poll.pause().await {
                return bound;
            }
        }
    }

    fn project_policy(&self) -> Request<'a> {
        let path = format!("{}:getIamPolicy", self.project);
        let request = self.cloud.resource_manager.request(
            "resourcemanager.projects.getIamPolicy",
            Method::POST,
            &path,
        );
        // An older version of the policy format would drop the conditions of other bindings.
        request.json(&json!({ "options": { "requestedPolicyVersion": 3 } }))
    }

    /// Makes the account the only member of its role in the project's policy, or removes the role
    /// from it.
    async fn bind(&self, is_bound: bool) -> Result<()> {
        let policy = self.project_policy().send().await?;
        let (own, mut bindings): (Vec<_>, Vec<_>) = items(&policy["bindings"])
            .iter()
            .cloned()
            .partition(|it| it["role"] == self.role());
        let desired = is_bound.then(|| self.binding());
        if own == desired.as_slice() {
            return Ok(());
        }
        // Without an etag, the write would replace whatever the policy has.
        let operation = "resourcemanager.projects.setIamPolicy";
        if text(&policy["etag"]).is_empty() {
            return Err(Error::Failed {
                operation,
                object: self.project.clone(),
                message: "its policy has no etag. Apply again".to_owned(),
            });
        }
        bindings.extend(desired);
        let body = json!({ "policy": { "version": 3, "etag": policy["etag"], "bindings": bindings }, "updateMask": "bindings,etag" });
        let path = format!("{}:setIamPolicy", self.project);
        self.cloud
            .resource_manager
            .request(operation, Method::POST, &path)
            .json(&body)
            .send()
            .await
            .map(drop)
    }

    async fn delete(&self) -> Result<()> {
        let iam = &self.cloud.iam;
        while_stale(|| self.bind(false)).await?;
        // Try each deletion first, and check only if it fails. A list can lack a new account, so
        // checking first could skip it. And a deletion fails if it is repeated.
        let deleted = if_exists(
            iam.request("iam.roles.delete", Method::DELETE, &self.role())
                .send()
                .await,
        );
        if deleted.is_err()
            && self
                .read_role()
                .await?
                .is_some_and(|role| role["deleted"] != true)
        {
            return deleted.map(drop);
        }
        let request = iam
            .request("iam.serviceAccounts.delete", Method::DELETE, &self.project)
            .segment("serviceAccounts");
        let deleted = if_exists(request.segment(&self.email).send().await);
        if deleted.is_err() && self.find().await?.is_some() {
            deleted.map(drop)
        } else {
            Ok(())
        }
    }
}

pub(crate) async fn apply(
    cloud: &Gcp,
    cluster: &Anchor,
    spec: Option<&IntegrationSpec>,
    has_nodes: bool,
) -> Result<()> {
    let desired = spec.map(|spec| Accounts {
        control_plane: spec.control_plane_identity.clone(),
        worker: spec.worker_identity.clone(),
    });
    if desired != cluster.data.accounts {
        if has_nodes && desired.is_some() {
            return Err(Error::Unsupported {
                feature: "changing the service accounts of existing nodes".to_owned(),
                message:
                    "Google would have to stop them. Restore `cloud_integration` and the block \
                     `gcp`, or destroy the cluster"
                        .to_owned(),
            });
        }
        delete(cloud, cluster).await?;
        federation::delete(cloud, cluster).await?;
        let mut planned = cluster.clone();
        planned.data.accounts.clone_from(&desired);
        // Check the permissions for these reads now. Once the anchor has the account, the cluster
        // could not be deleted without them.
        if let Some(account) = Account::of(cloud, &planned) {
            tokio::try_join!(
                account.find(),
                account.read_role(),
                account.project_policy().send()
            )?;
        }
    }
    // First, so that a deletion finds what an interrupted apply has created.
    let cluster = cluster
        .update(cloud, &|anchor| anchor.data.accounts.clone_from(&desired))
        .await?;
    let Some(account) = Account::of(cloud, &cluster) else {
        return Ok(());
    };
    account.apply().await
}

pub(crate) fn recorded(cloud: &Gcp, cluster: &Anchor) -> Option<IntegrationState> {
    let accounts = cluster.data.accounts.clone()?;
    let identity = |own: Option<String>, managed: Option<String>| NodeIdentity {
        is_managed: own.is_none(),
        name: own.or(managed).unwrap_or_default(),
    };
    Some(IntegrationState {
        cluster_id: cluster.data.id.clone(),
        cluster_tag: naming::CLUSTER_LABEL.to_owned(),
        control_plane_identity: identity(
            accounts.control_plane,
            Account::of(cloud, cluster).map(|account| account.email),
        ),
        worker_identity: identity(accounts.worker, None),
        previous_issuer: None,
    })
}

pub(crate) async fn delete(cloud: &Gcp, cluster: &Anchor) -> Result<()> {
    let Some(account) = Account::of(cloud, cluster) else {
        return Ok(());
    };
    account.delete().await
}

/// Returns the out-of-band changes that [`apply`] reverts.
pub(crate) async fn drift(cloud: &Gcp, cluster: &Anchor) -> Result<Vec<String>> {
    let Some(account) = Account::of(cloud, cluster) else {
        return Ok(Vec::new());
    };
    account.drift().await
}
