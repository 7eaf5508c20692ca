//! Creates and updates, which are the same: check, write what differs, and wait for Flux.

use std::collections::BTreeSet;

use serde_json::json;
use tf_provider::{ApplyContext, Diagnostic, Diagnostics, Resource, path};

use super::bucket_keys::Key;
use super::cluster::{Cluster, Patience};
use super::data_loss::{self, Change};
use super::generated::{self, Generated};
use super::initial_values::Missing;
use super::model::{FluxModel, Private, Revision};
use super::object::{
    CONFIG_MAP, DEPLOYMENT, FLUX_NAMESPACE, GIT_SOURCE, Id, Objects, ROOT, SECRET,
};
use super::read::UNFINISHED;
use super::sync::{self, DECRYPTION_KEY, ROLLOUT, Target};
use super::validators::SecretValues;
use super::{install, readiness, secrets, wait};
use crate::provider_data::ProviderData;
use crate::safeguards::Judge;
use crate::values::{list_value, string_set};

/// The key of the ConfigMap [`ROLLOUT`] with the objects that failed before the first attempt.
const FAILED_BEFORE: &str = "failed-before";

pub(super) struct Apply<'a, R: Resource> {
    pub(super) cx: &'a ApplyContext<R>,
    pub(super) prior: Option<&'a FluxModel>,
    pub(super) private: Private,
    pub(super) revision: Option<Revision>,
}

impl<R> Apply<'_, R>
where
    R: Resource<ProviderData = ProviderData, Model = FluxModel, Private = Private>,
{
    pub(super) async fn run(self, plan: &FluxModel) -> Result<Private, Diagnostics> {
        // Otherwise, the cluster would follow the branch.
        if plan.revision.is_unknown() {
            let error = Diagnostic::error("The folder is not in a pushed commit").at(path!("path"));
            let detail = "Nothing was changed. Run `terraform plan` for the cause.";
            return Err(error.detail(detail).into());
        }
        let id = plan.cluster_id.require("cluster_id")?;
        let cluster = Cluster::open(&self.cx.provider_data, id, Patience::Repeatedly).await?;
        let sync = Target::of(plan)?;
        let is_judge = self.cx.provider_data.safeguards.revisions == Judge::Provider;
        if install::is_awaited(&cluster, &sync).await? {
            if is_judge {
                self.cx.warn(without_flux(&cluster));
            }
            return Ok(Private {
                revision: self.revision,
                ..self.private
            });
        }
        let no_secrets = SecretValues::new();
        let given = plan.secrets_wo.known().unwrap_or(&no_secrets);
        let obsolete = self.obsolete_secrets(plan);

        let mut live = cluster.list(&data_loss::KINDS, None).await?;
        live.extend(cluster.list(&[DEPLOYMENT], Some(FLUX_NAMESPACE)).await?);
        sync.check_live(&cluster.name, &live)?;
        let accepted = |model: &FluxModel| string_set(&model.accept_data_loss).unwrap_or_default();
        let change = Change {
            sync: &sync,
            before: self.private.revision.as_ref(),
            after: self.revision.as_ref(),
            accepted: accepted(plan),
            accepted_before: self.prior.map_or_default(accepted),
        };
        if is_judge {
            change.check(&live)?;
        }
        self.check_secrets(&cluster, plan, &obsolete).await?;
        let initial_values = Missing::observe(&cluster, plan).await?;
        initial_values.check(&cluster.name, self.prior)?;
        let sha256 = plan.manifests_sha256.require("manifests_sha256")?;
        let installation = if sync.given_source.is_none() && install::is_needed(&live, sha256) {
            install::download(plan.manifests_url.require("manifests_url")?, sha256).await?
        } else {
            Vec::new()
        };

        // A plan that cannot read the cluster then resumes too, even if the change is reverted.
        if let Some(prior) = self.prior {
            let drift = list_value(&[UNFINISHED]);
            let unfinished = FluxModel {
                drift,
                ..prior.clone()
            };
            self.cx.checkpoint(&unfinished, &self.private);
        }
        for object in &installation {
            cluster.apply(object).await?;
        }
        let failed_before = begin_rollout(&cluster, &live).await?;
        self.write_secrets(&cluster, plan, given).await?;
        initial_values.write(&cluster).await?;
        cluster.apply(&sync.settings()).await?;
        let credentials = secrets::id(ROOT);
        let has_credentials = !obsolete.contains(&credentials.key())
            && secrets::exists(&cluster, &credentials).await?;
        for (_, object) in sync.objects(&live, has_credentials) {
            cluster.apply(&object).await?;
        }
        if is_judge {
            wait::until_ready(&cluster, &failed_before, self.cx.deadline_after_waits()).await?;
            self.warn_of_gaps(&cluster, &sync, &failed_before).await?;
        }

        // The old revision may have used them until now.
        remove_secrets(&cluster, plan, &obsolete).await?;
        for source in sync.obsolete_sources(&live) {
            cluster.delete(GIT_SOURCE, source).await?;
        }
        let rollout = Id::of_flux(CONFIG_MAP, ROLLOUT);
        cluster.delete(CONFIG_MAP, &rollout).await?;
        Ok(Private {
            secrets: &(&self.private.secrets - &obsolete) | &secrets::keys(given),
            revision: self.revision,
        })
    }

    async fn write_secrets(
        &self,
        cluster: &Cluster,
        plan: &FluxModel,
        given: &SecretValues,
    ) -> Result<(), Diagnostic> {
        let provider = &self.cx.provider_data;
        secrets::write(cluster, given).await?;
        for warning in generated::write(provider, cluster, plan).await? {
            self.cx.warn(warning);
        }
        for key in Key::observe_all(provider, cluster, plan).await? {
            key.write(cluster).await?;
        }
        Ok(())
    }

    /// Returns the Secrets to delete. Only a new version deletes any, so that an apply in which a
    /// variable was forgotten takes no key away.
    fn obsolete_secrets(&self, plan: &FluxModel) -> BTreeSet<String> {
        match plan.secrets_wo.known() {
            Some(given) if self.has_new_secrets(plan) => {
                &self.private.secrets - &secrets::keys(given)
            }
            _ => BTreeSet::new(),
        }
    }

    fn has_new_secrets(&self, plan: &FluxModel) -> bool {
        let prior = self.prior;
        prior.is_some_and(|prior| prior.secrets_wo_version != plan.secrets_wo_version)
    }

    /// Refuses an apply that has to write a Secret without having its values. It would otherwise
    /// report a rotation or a repair that has not happened.
    async fn check_secrets(
        &self,
        cluster: &Cluster,
        plan: &FluxModel,
        obsolete: &BTreeSet<String>,
    ) -> Result<(), Diagnostic> {
        let refusal = |problem: String| {
            Diagnostic::error("The apply lacks the values of Secrets")
                .at(path!("secrets_wo"))
                .detail(format!(
                    "{problem} Nothing was changed. Set the variables of `secrets_wo`, also when \
                     you apply a saved plan. To drop a Secret, raise `secrets_wo_version` and \
                     leave the Secret out of the map."
                ))
        };
        if plan.secrets_wo.is_null() && self.has_new_secrets(plan) {
            return Err(refusal(
                "`secrets_wo_version` has changed, and `secrets_wo` is null.".to_owned(),
            ));
        }
        let given = plan.secrets_wo.known().map_or_default(secrets::keys);
        for key in (&self.private.secrets - &given).difference(obsolete) {
            if !secrets::exists(cluster, &secrets::id(key)).await? {
                return Err(refusal(format!(
                    "The Secret `{key}` was deleted, and is not in `secrets_wo`."
                )));
            }
        }
        Ok(())
    }

    /// Names what the wait has not covered.
    async fn warn_of_gaps(
        &self,
        cluster: &Cluster,
        sync: &Target<'_>,
        failed_before: &BTreeSet<Id>,
    ) -> Result<(), Diagnostic> {
        if failed_before.is_empty() && sync.given_source.is_none() {
            return Ok(());
        }
        let live = cluster.list(&readiness::KINDS, None).await?;
        if let Some(source) = sync.given_source.filter(|_| !sync.is_read(&live)) {
            let summary = format!("Cluster `{}` does not read the revision", cluster.name);
            self.cx.warn(Diagnostic::warning(summary).detail(format!(
                "The {} has another source, so a change does not wait for an apply. Set its \
                 `sourceRef` to the GitRepository `{source}`.",
                sync::root_id()
            )));
        }
        let is_unready = |id: &&Id| live.get(id).is_some_and(|object| !object.is("Ready"));
        let lines = failed_before.iter().filter(is_unready);
        let lines: String = lines.map(|id| format!("- {id}\n")).collect();
        if !lines.is_empty() {
            let summary = format!("Not all objects are ready in `{}`", cluster.name);
            self.cx.warn(Diagnostic::warning(summary).detail(format!(
                "These failed before the apply, so it has not waited for them:\n\n{lines}\nRun \
                 `flux get all --all-namespaces` for their messages."
            )));
        }
        Ok(())
    }
}

fn without_flux(cluster: &Cluster) -> Diagnostic {
    let summary = format!("Cluster `{}` has no Flux yet", cluster.name);
    Diagnostic::warning(summary).at(path!("source_name")).detail(
        "Nothing of the folder was deployed. Install Flux, and apply again. In a generated root, \
         `flux inferadb bootstrap` does both.",
    )
}

/// Deletes Secrets of `secrets_wo`. Those that must exist, or that have generated keys too, only
/// lose the given values.
async fn remove_secrets(
    cluster: &Cluster,
    plan: &FluxModel,
    obsolete: &BTreeSet<String>,
) -> Result<(), Diagnostic> {
    let generated = Generated::all(plan).into_iter().map(|secret| secret.id);
    let kept: BTreeSet<Id> = generated.chain([secrets::id(DECRYPTION_KEY)]).collect();
    for id in obsolete.iter().map(|key| secrets::id(key)) {
        if kept.contains(&id) {
            secrets::empty(cluster, &id).await?;
        } else {
            cluster.delete(SECRET, &id).await?;
        }
    }
    Ok(())
}

/// Marks the cluster as unfinished, and returns the objects that failed before. After a failed
/// apply, that is still the list of the first attempt. Otherwise, applying a broken revision twice
/// would succeed, and let the next region follow.
async fn begin_rollout(cluster: &Cluster, live: &Objects) -> Result<BTreeSet<Id>, Diagnostic> {
    if let Some(rollout) = cluster.config_map(ROLLOUT).await? {
        let stored = rollout.data.get(FAILED_BEFORE);
        let stored = stored.and_then(|text| serde_json::from_str(text).ok());
        return Ok(stored.unwrap_or_default());
    }
    let failing = readiness::failing(live);
    let data = json!({FAILED_BEFORE: json!(failing).to_string()});
    let rollout = sync::manifest(CONFIG_MAP, ROLLOUT, "data", &data);
    cluster.apply(&rollout).await?;
    Ok(failing)
}
