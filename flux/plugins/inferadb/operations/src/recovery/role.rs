//! The role of a running cluster.
//!
//! Git decides it. But a failover must not wait for a review or for the Git server, and a drill
//! must not push. So they *pin* the role: they change the three objects that depend on it, and tell
//! Flux to leave those alone until Git agrees.

use inferadb_terminal::error::{Error, Result};
use serde_json::json;

use super::region::Region;
use crate::kubernetes::{Kind, Object, kinds};

const FLUX: &str = "flux-system";
const SETTINGS: &str = "cluster-settings";
const KUSTOMIZATIONS: [&str; 2] = ["database", "apps"];
const RECONCILE: &str = "kustomize.toolkit.fluxcd.io/reconcile";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    Active,
    Standby,
}

/// The settings in the cluster.
pub(crate) struct Assignment {
    pub(crate) role: Role,
    /// The address of the active region's DNS Service.
    pub(crate) active_dns: String,
    pub(crate) is_pinned: bool,
}

pub(crate) fn is_pinned(settings: &Object) -> bool {
    settings.0["metadata"]["annotations"][RECONCILE] == "disabled"
}

impl Region {
    pub(crate) async fn assignment(&self) -> Result<Assignment> {
        let settings = self.flux_object(kinds::CONFIG_MAP, SETTINGS).await?;
        Ok(Assignment {
            role: if settings.text("/data/DATABASE_ROLE") == Some("standby") {
                Role::Standby
            } else {
                Role::Active
            },
            active_dns: settings
                .text("/data/ACTIVE_REGION_DNS")
                .unwrap_or_default()
                .to_owned(),
            is_pinned: is_pinned(&settings),
        })
    }

    pub(crate) async fn pin(&self, role: Role, active_dns: &str) -> Result<()> {
        let role = if role == Role::Active {
            "active"
        } else {
            "standby"
        };
        let metadata = json!({ "annotations": { RECONCILE: "disabled" } });
        // First, or new DR agents would start with the old address.
        let settings = json!({ "metadata": metadata, "data": { "DATABASE_ROLE": role, "ACTIVE_REGION_DNS": active_dns } });
        self.api
            .patch(kinds::CONFIG_MAP, Some(FLUX), SETTINGS, &settings)
            .await?;
        for name in KUSTOMIZATIONS {
            let kustomization = self.flux_object(kinds::KUSTOMIZATION, name).await?;
            let paths = kustomization
                .items("/spec/components")
                .iter()
                .filter_map(|path| path.as_str());
            let components: Vec<String> = paths
                .map(|path| {
                    if path.starts_with("../roles/") {
                        format!("../roles/{role}")
                    } else {
                        path.to_owned()
                    }
                })
                .collect();
            // An unready chart or source must not keep the services from starting. Flux restores
            // the dependencies later.
            let patch = json!({ "metadata": metadata, "spec": { "components": components, "dependsOn": null } });
            self.api
                .patch(kinds::KUSTOMIZATION, Some(FLUX), name, &patch)
                .await?;
        }
        Ok(())
    }

    /// Lets Git decide again. The settings come last, because they say whether the role is pinned.
    pub(crate) async fn unpin(&self) -> Result<()> {
        let patch = json!({ "metadata": { "annotations": { RECONCILE: null } } });
        for name in KUSTOMIZATIONS {
            self.api
                .patch(kinds::KUSTOMIZATION, Some(FLUX), name, &patch)
                .await?;
        }
        self.api
            .patch(kinds::CONFIG_MAP, Some(FLUX), SETTINGS, &patch)
            .await?;
        self.reconcile(kinds::KUSTOMIZATION).await
    }

    /// Asks Flux to fetch the repository, or to apply the cluster's folder.
    pub(super) async fn reconcile(&self, kind: Kind) -> Result<()> {
        self.api.reconcile(kind, FLUX, FLUX).await.map(drop)
    }

    /// Returns the branch that the cluster syncs.
    pub(super) async fn synced_branch(&self) -> Result<String> {
        let source = self.flux_object(kinds::GIT_REPOSITORY, FLUX).await?;
        let branch = source
            .text("/spec/ref/name")
            .and_then(|name| name.strip_prefix("refs/heads/"));
        branch
            .map(str::to_owned)
            .ok_or_else(|| Error::new(format!("{} syncs no branch", self.name())))
    }

    /// Returns the commit that Flux has applied.
    pub(super) async fn applied_commit(&self) -> Result<String> {
        let root = self.flux_object(kinds::KUSTOMIZATION, FLUX).await?;
        Ok(root
            .text("/status/lastAppliedRevision")
            .and_then(|revision| revision.rsplit(':').next())
            .unwrap_or_default()
            .to_owned())
    }

    /// Fails if Flux would not apply a new role.
    pub(super) async fn check_flux(&self) -> Result<()> {
        for name in KUSTOMIZATIONS {
            if self
                .flux_object(kinds::KUSTOMIZATION, name)
                .await?
                .is("/spec/suspend")
            {
                return Err(Error::new(format!(
                    "the Kustomization `{name}` of {} is suspended",
                    self.name()
                ))
                .next(format!(
                    "Run `flux resume kustomization {name}` in that cluster."
                )));
            }
        }
        Ok(())
    }

    async fn flux_object(&self, kind: Kind, name: &str) -> Result<Object> {
        self.api.get(kind, Some(FLUX), name).await?.ok_or_else(|| {
            Error::new(format!("{} has no {} `{name}`", self.name(), kind.name)).next(format!(
                "Run `flux inferadb bootstrap {} {}`.",
                self.cluster.environment, self.cluster.region
            ))
        })
    }
}
