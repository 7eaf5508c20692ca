//! The role of a running cluster.
//!
//! It is in the ConfigMap `cluster-state`, which follows Git unless the module `platform` made it. A
//! failover must not wait for a review, for the Git server or for Flux' other layers, and a drill
//! must not push. So they *pin* the role: they change the objects that depend on it, and tell
//! Flux to leave those alone until its source agrees. Each pin leaves the stamp of the active data,
//! so that a command that has paused cannot undo the roles of a later one.

use inferadb_environment::{ABSENT_IN, CLUSTER_STATE, DATABASE_CLIENT_LABEL};
use inferadb_terminal::error::{Error, ErrorKind, Result};
use serde_json::{Value as Json, json};

use super::region::Region;
use crate::clients::inventory::{Cluster, PINNED_FOR, Role, SETTINGS};
use crate::clients::kubernetes::{Kind, Kubernetes, Object, kinds};

const FLUX: &str = "flux-system";
const RECONCILE: &str = "kustomize.toolkit.fluxcd.io/reconcile";
/// Flux updates the status of a Kustomization several times in each run.
const MAX_CONFLICTS: u32 = 10;

/// A role that a command sets.
pub(super) struct Pin<'a> {
    pub(super) role: Role,
    /// The address of the active region's DNS Service.
    pub(super) active_dns: &'a str,
    /// The stamp of the active region's data.
    pub(super) stamp: String,
}

/// The settings in the cluster.
pub(crate) struct Assignment {
    pub(crate) role: Role,
    /// The address of the active region's DNS Service.
    pub(crate) active_dns: String,
    pub(crate) is_pinned: bool,
}

/// What precedes the role in the `components` of the release's Kustomizations, and in the `patches`
/// of an app's.
const ROLE_PREFIXES: [&str; 2] = ["../roles/", ABSENT_IN];

/// Returns the fields of a Kustomization's `spec` that have the role, as they are with `role`.
fn fields_with(kustomization: &Object, role: Role) -> Result<serde_json::Map<String, Json>> {
    let mut fields = serde_json::Map::new();
    for (field, pointer) in [
        ("components", ""),
        ("patches", "/target/annotationSelector"),
    ] {
        let mut items = kustomization.items(&format!("/spec/{field}")).to_vec();
        let mut has_role = false;
        for value in items.iter_mut().filter_map(|it| it.pointer_mut(pointer)) {
            let text = value.as_str().unwrap_or_default();
            if let Some(prefix) = ROLE_PREFIXES.iter().find(|it| text.starts_with(*it)) {
                *value = json!(format!("{prefix}{role}"));
                has_role = true;
            }
        }
        fields.extend(has_role.then(|| (field.to_owned(), items.into())));
    }
    if fields.is_empty() {
        let name = kustomization.name();
        return Err(Error::new(format!(
            "the Kustomization `{name}` has no role"
        )));
    }
    Ok(fields)
}

pub(crate) fn is_pinned(settings: &Object) -> bool {
    settings.0["metadata"]["annotations"][RECONCILE] == "disabled"
}

/// Returns the stamp of the last pin, or an empty string.
fn pinned_for(settings: &Object) -> &str {
    let stamp = &settings.0["metadata"]["annotations"][PINNED_FOR];
    stamp.as_str().unwrap_or_default()
}

/// Returns the ConfigMap with a cluster's role. Up to format 4, that is `cluster-settings`. The
/// cluster decides, because the checkout can be ahead of it. A pin from before the upgrade must still
/// end, or Flux would never update `cluster-settings` again.
pub(crate) async fn role_settings(api: &Kubernetes) -> Result<Option<Object>> {
    let get = |name| api.get(kinds::CONFIG_MAP, Some(FLUX), name);
    Ok(match tokio::try_join!(get(CLUSTER_STATE), get(SETTINGS))? {
        (Some(state), settings) if !settings.as_ref().is_some_and(is_pinned) => Some(state),
        (_, settings) => settings,
    })
}

/// Fails while the roles in a cluster and in Git differ. A cluster that does not answer passes,
/// because the check would otherwise block its repair.
pub(crate) async fn check_role(cluster: &Cluster) -> Result<()> {
    let settings = async { role_settings(&Kubernetes::connect(cluster).await?).await };
    let Ok(Some(settings)) = settings.await else {
        return Ok(());
    };
    if !is_pinned(&settings)
        && settings.required("/data/DATABASE_ROLE")?.parse() == Ok(cluster.role)
    {
        return Ok(());
    }
    Err(Error::new(format!("{} does not have its role from Git", cluster.name))
        .next("Finish the failover or the drill first. To repair nodes meanwhile, use `apply --repair`."))
}

impl Region {
    pub(crate) async fn assignment(&self) -> Result<Assignment> {
        let settings = self.role_settings().await?;
        self.known_pin
            .borrow_mut()
            .get_or_insert_with(|| pinned_for(&settings).to_owned());
        let role = settings
            .required("/data/DATABASE_ROLE")
            .and_then(str::parse);
        Ok(Assignment {
            role: role.map_err(|error| error.context(self.name()))?,
            active_dns: settings.required("/data/ACTIVE_REGION_DNS")?.to_owned(),
            is_pinned: is_pinned(&settings),
        })
    }

    async fn role_settings(&self) -> Result<Object> {
        let settings = role_settings(&self.api).await?;
        settings.ok_or_else(|| self.lacks(kinds::CONFIG_MAP, CLUSTER_STATE))
    }

    /// Whether all Kustomizations have this role. A killed command can have changed only the
    /// settings, and a run of Flux that had already begun can have overwritten a pin.
    pub(super) async fn is_applied(&self, role: Role) -> Result<bool> {
        for layer in self.layers().await? {
            let fields = fields_with(&layer, role).map_err(|error| error.context(self.name()))?;
            let spec = &layer.0["spec"];
            if fields.iter().any(|(key, value)| spec[key] != *value)
                || (is_pinned(&layer) && !spec["dependsOn"].is_null())
            {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Returns the Kustomizations that depend on the role. An app that Flux has not connected to the
    /// database yet must not stop a failover.
    async fn layers(&self) -> Result<Vec<Object>> {
        let mut layers = Vec::new();
        for name in self.cluster.layers_with_role() {
            layers.push(self.flux_object(kinds::KUSTOMIZATION, name).await?);
        }
        for app in self.cluster.database_apps() {
            let name = format!("app-{app}");
            let layer = self
                .api
                .get(kinds::KUSTOMIZATION, Some(FLUX), &name)
                .await?;
            layers.extend(layer.filter(|it| it.label(DATABASE_CLIENT_LABEL).is_some()));
        }
        Ok(layers)
    }

    pub(super) async fn pin(&self, pin: &Pin<'_>) -> Result<()> {
        // The settings come first, or new DR agents would start with the old active region's
        // address.
        let settings = |current: &Object| {
            let mut data =
                json!({ "DATABASE_ROLE": pin.role, "ACTIVE_REGION_DNS": pin.active_dns });
            // A standby has verified its images. In Git, the commit of the roles keeps that list.
            if !self.cluster.is_in_git() && current.text("/data/DATABASE_ROLE") == Some("standby") {
                data["HELD_IMAGES"] = json!(self.cluster.verified_images().join(","));
            }
            Ok(json!({ "data": data }))
        };
        let current = self.role_settings().await?;
        self.set_pin(kinds::CONFIG_MAP, current.name(), Some(pin), settings)
            .await?;
        self.known_pin.replace(Some(pin.stamp.clone()));
        let spec = |layer: &Object| {
            let mut spec = fields_with(layer, pin.role).map_err(|it| it.context(self.name()))?;
            // An unready chart or source must not keep the services from starting. Flux restores
            // the dependencies later.
            spec.insert("dependsOn".to_owned(), Json::Null);
            Ok(json!({ "spec": spec }))
        };
        for layer in self.layers().await? {
            self.set_pin(kinds::KUSTOMIZATION, layer.name(), Some(pin), spec)
                .await?;
        }
        Ok(())
    }

    /// Pins an object, or unpins it without a `pin`. Fails if another command has pinned a role
    /// since this one first looked. Such a command changes the settings first, and then this
    /// object's `resourceVersion`.
    async fn set_pin(
        &self,
        kind: Kind,
        name: &str,
        pin: Option<&Pin<'_>>,
        fields: impl Fn(&Object) -> Result<Json>,
    ) -> Result<()> {
        let annotations = match pin {
            Some(pin) => json!({ RECONCILE: "disabled", PINNED_FOR: pin.stamp }),
            None => json!({ RECONCILE: null }),
        };
        let mut conflicts = 0;
        loop {
            let object = self.flux_object(kind, name).await?;
            if kind == kinds::CONFIG_MAP {
                self.check_pin(&object, pin)?;
            } else {
                self.check_pin(&self.role_settings().await?, pin)?;
            }
            let mut patch = fields(&object)?;
            patch["metadata"] = json!({
                "annotations": annotations,
                "resourceVersion": object.0["metadata"]["resourceVersion"],
            });
            match self.api.patch(kind, Some(FLUX), name, &patch).await {
                Err(error) if error.kind() == ErrorKind::Conflict && conflicts < MAX_CONFLICTS => {
                    conflicts += 1;
                }
                result => return result.map(drop),
            }
        }
    }

    fn check_pin(&self, settings: &Object, pin: Option<&Pin<'_>>) -> Result<()> {
        let current = pinned_for(settings);
        let is_same = pin.is_some_and(|pin| pin.stamp == current);
        if is_same || self.known_pin.borrow().as_deref() == Some(current) {
            Ok(())
        } else {
            Err(self.role_has_changed())
        }
    }

    /// Fails if a later command has taken the role `active` from this region.
    pub(crate) async fn check_is_active(&self) -> Result<()> {
        match self.assignment().await?.role {
            Role::Active => Ok(()),
            Role::Standby => Err(self.role_has_changed()),
        }
    }

    fn role_has_changed(&self) -> Error {
        Error::new(format!(
            "another command has changed the role of {} meanwhile",
            self.name()
        ))
        .next(format!(
            "Run `flux inferadb status {}`, and check which region should be active.",
            self.cluster.environment
        ))
    }

    /// Lets Flux apply them again. The settings come last, because they say whether the role is pinned.
    /// Otherwise, a kill in between would leave pinned Kustomizations that no later run notices.
    pub(crate) async fn unpin(&self) -> Result<()> {
        let nothing = |_: &Object| Ok(json!({}));
        for layer in self.layers().await? {
            self.set_pin(kinds::KUSTOMIZATION, layer.name(), None, nothing)
                .await?;
        }
        let current = self.role_settings().await?;
        self.set_pin(kinds::CONFIG_MAP, current.name(), None, nothing)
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

    /// Returns the commit from which Flux has applied the role.
    pub(super) async fn applied_commit(&self) -> Result<String> {
        let applier = match self
            .api
            .get(kinds::KUSTOMIZATION, Some(FLUX), CLUSTER_STATE)
            .await?
        {
            Some(applier) => applier,
            None => self.flux_object(kinds::KUSTOMIZATION, FLUX).await?,
        };
        Ok(applier
            .text("/status/lastAppliedRevision")
            .and_then(|revision| revision.rsplit(':').next())
            .unwrap_or_default()
            .to_owned())
    }

    async fn flux_object(&self, kind: Kind, name: &str) -> Result<Object> {
        let object = self.api.get(kind, Some(FLUX), name).await?;
        object.ok_or_else(|| self.lacks(kind, name))
    }

    fn lacks(&self, kind: Kind, name: &str) -> Error {
        let error = Error::new(format!("{} has no {} `{name}`", self.name(), kind.name));
        if !self.cluster.is_in_git() {
            return error.next("Run `terraform apply` for that region.");
        }
        error.next(format!(
            "Run `flux inferadb bootstrap {} {}`.",
            self.cluster.environment, self.cluster.region
        ))
    }
}
