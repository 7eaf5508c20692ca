//! Plans: the revision, and all refusals that need no change in the cluster.

use tf_provider::{Diagnostic, Diagnostics, PlanContext, Value, path};

use super::cluster::{Cluster, Patience};
use super::data_loss::{self, Change};
use super::defined::normal;
use super::folder::{Folder, SETTINGS};
use super::model::{FluxModel, Private, Revision};
use super::read::UNFINISHED;
use super::sync::Target;
use super::{generated, git};
use crate::provider_data::ProviderData;
use crate::safeguards::Judge;
use crate::values::{string_set, strings};

pub(super) fn validate(config: &FluxModel, diagnostics: &mut Diagnostics) {
    generated::validate(config, diagnostics);
    let (Some(fixed), false) = (config.fixed_values.known(), config.values.is_unknown()) else {
        return;
    };
    let has = |key: &String| (config.values.known()).is_some_and(|values| values.contains_key(key));
    diagnostics.extend(fixed.keys().filter(|key| !has(key)).map(|key| {
        Diagnostic::error(format!("`values` has no key `{key}`"))
            .detail("`fixed_values` would protect nothing. Correct the key, or remove it.")
            .at(path!("fixed_values"))
    }));
}

pub(super) async fn create(
    cx: &PlanContext<ProviderData>,
    plan: &mut FluxModel,
) -> Result<Option<Revision>, Diagnostics> {
    plan.drift = Value::Known(Vec::new());
    plan_revision(cx, None, plan).await
}

pub(super) async fn update(
    cx: &PlanContext<ProviderData>,
    private: Option<&Private>,
    prior: &FluxModel,
    plan: &mut FluxModel,
) -> Result<Option<Revision>, Diagnostics> {
    // A new cluster has neither the old values nor the old data, and gets a plan of its own.
    if cx.is_destroy_command() || plan.cluster_id != prior.cluster_id {
        return Ok(None);
    }
    cx.label_warnings(prior.cluster_id.require("cluster_id")?);
    if strings(&prior.drift).is_some_and(|drift| drift == [UNFINISHED]) {
        cx.provider_data.gate.resumes(&prior.name_at_gate()?);
    }
    check_fixed_values(prior, plan)?;
    plan.drift = Value::Known(Vec::new());
    let before = private.and_then(|private| private.revision.as_ref());
    // The commits of another repository or branch say nothing about this one.
    let has_same_source = plan.url == prior.url && plan.branch == prior.branch;
    let after = plan_revision(cx, before.filter(|_| has_same_source), plan).await?;
    let only_adds = has_same_source
        && match (before, &after) {
            (Some(before), Some(after)) => before.objects.is_subset(&after.objects),
            _ => plan.path == prior.path && after.is_none(),
        };
    if cx.is_config_known && !only_adds && is_judge(cx) {
        let sync = Target::of(plan)?;
        let change = Change {
            sync: &sync,
            before,
            after: after.as_ref(),
            accepted: string_set(&plan.accept_data_loss).unwrap_or_default(),
            accepted_before: string_set(&prior.accept_data_loss).unwrap_or_default(),
        };
        check_data_loss(cx, plan, &change).await?;
    }
    Ok(after)
}

fn is_judge(cx: &PlanContext<ProviderData>) -> bool {
    cx.provider_data.safeguards.revisions == Judge::Provider
}

/// Refuses a change of a value that was fixed, also in the plan that releases it.
fn check_fixed_values(prior: &FluxModel, plan: &FluxModel) -> Result<(), Diagnostics> {
    if plan.values.is_unknown() {
        return Ok(());
    }
    let mut fixed = prior.fixed_values.known().cloned().unwrap_or_default();
    fixed.extend(plan.fixed_values.known().cloned().unwrap_or_default());
    let errors = fixed.iter().filter_map(|(key, reason)| {
        let before = prior.values.known()?.get(key)?.as_str()?;
        let after = plan.values.known().and_then(|values| values.get(key));
        if after.is_some_and(|after| after.is_unknown() || after.as_str() == Some(before)) {
            return None;
        }
        let reason = reason.as_str()?;
        let error = Diagnostic::error(format!("`{key}` cannot change")).at(path!("values"));
        Some(error.detail(format!("{reason}\n\nSet it back to `{before}`.")))
    });
    errors.collect::<Diagnostics>().into_result()
}

/// Sets `revision`. If that stays unknown, Terraform plans again during the apply.
async fn plan_revision(
    cx: &PlanContext<ProviderData>,
    deployed: Option<&Revision>,
    plan: &mut FluxModel,
) -> Result<Option<Revision>, Diagnostics> {
    if plan.follow_branch.known() == Some(&true) {
        plan.revision = Value::Null;
        return Ok(None);
    }
    let is_known =
        plan.follow_branch.is_known() && plan.url.is_known() && !plan.checkout.is_unknown();
    let (Some(branch), Some(path), true) = (plan.branch.as_str(), plan.path.as_str(), is_known)
    else {
        plan.revision = Value::unknown();
        return Ok(None);
    };
    let directory = plan.checkout.as_str().unwrap_or(".").to_owned();
    let (name, path, deployed) = (branch.to_owned(), normal(path), deployed.cloned());
    let find = move || git::find(&directory, &name, &path, deployed.as_ref());
    let found = tokio::task::spawn_blocking(find).await;
    let found = match found.map_err(|error| Diagnostic::error(error.to_string()).bug())? {
        // The plugin also plans a working tree, which it pushes later or not at all.
        Err(_) if !is_judge(cx) => {
            plan.revision = Value::unknown();
            return Ok(None);
        }
        found => found?,
    };
    check_folder(&found.folder, plan)?;
    check_variables(&found.revision, plan)?;
    if found.awaits_merge && is_judge(cx) {
        cx.warn(Diagnostic::warning("The revision is not merged yet").detail(format!(
            "Flux only accepts commits of `{branch}`. Merge {} before you apply. After a squash \
             or a rebase, plan again.",
            found.revision.commit
        )));
    }
    plan.revision = found.revision.commit.as_str().into();
    Ok(Some(found.revision))
}

/// Refuses a folder that would take turns with Terraform in setting a field.
fn check_folder(folder: &Folder, plan: &FluxModel) -> Result<(), Diagnostics> {
    if let Some(file) = &folder.sync_file
        && plan.source_name.is_null()
    {
        let error =
            Diagnostic::error("The folder sets its own revision").at(path!("follow_branch"));
        return Err(error
            .detail(format!(
                "`{file}` tells Flux to follow a branch. Set `follow_branch = true` or `source_name`. Only if no \
                 cluster syncs the folder yet, you can remove that file instead."
            ))
            .into());
    }
    let values = plan.values.known().into_iter().flatten();
    let errors = values.filter_map(|(key, value)| {
        let (ours, theirs) = (value.as_str()?, folder.settings.get(key)?);
        (ours != theirs).then(|| {
            Diagnostic::error(format!("The folder disagrees about `{key}`"))
                .at(path!("values"))
                .detail(format!(
                    "The folder's ConfigMap `{SETTINGS}` has `{theirs}`, and Terraform has \
                     `{ours}`. Correct one of them, or use a folder that was written for \
                     `{ours}`."
                ))
        })
    });
    errors.collect::<Diagnostics>().into_result()
}

/// Refuses a variable with which a new value, and not a revision, would make Flux delete objects.
fn check_variables(revision: &Revision, plan: &FluxModel) -> Result<(), Diagnostic> {
    let mut objects = revision.objects.iter();
    let Some(object) = objects.find(|object| object.has_variable_identity()) else {
        return Ok(());
    };
    if plan.substitute.known() != Some(&true) {
        return Ok(());
    }
    let summary = format!(
        "A variable decides what the {} `{}` is",
        object.kind, object.name
    );
    Err(Diagnostic::error(summary).at(path!("substitute")).detail(
        "Its name, namespace, path or source has a variable. With another value, Flux would delete \
         the object and its data, and no plan could tell. Write the value into the folder.",
    ))
}

/// The apply repeats this check, so a plan without the cluster's secrets only has to say so.
async fn check_data_loss(
    cx: &PlanContext<ProviderData>,
    plan: &FluxModel,
    change: &Change<'_>,
) -> Result<(), Diagnostics> {
    let id = plan.cluster_id.require("cluster_id")?;
    let live = match Cluster::open(&cx.provider_data, id, Patience::Once).await {
        Ok(cluster) => cluster.list(&data_loss::KINDS, None).await.ok(),
        Err(_) => None,
    };
    let Some(live) = live else {
        cx.warn(Diagnostic::warning("The revision may delete data").detail(
            "The folder loses objects, and this plan cannot read the cluster. The apply refuses \
             to delete a volume claim that `accept_data_loss` does not name.",
        ));
        return Ok(());
    };
    let claims = change.check(&live)?;
    if !claims.is_empty() {
        cx.warn(
            Diagnostic::warning("The revision deletes data").detail(format!(
                "Flux will delete the volume claims `{}`, as `accept_data_loss` allows.",
                claims.join("`, `")
            )),
        );
    }
    Ok(())
}
