//! The refresh, which compares the objects that the resource owns with the state.

use provider_requests::ProblemKind;
use serde_json::Value as Json;
use tf_provider::{Diagnostic, Diagnostics, ReadContext};

use super::bucket_keys::Key;
use super::cluster::{Cluster, Patience};
use super::folder::SETTINGS;
use super::generated::Generated;
use super::initial_values::Missing;
use super::model::{FluxModel, Private};
use super::object::{DEPLOYMENT, FLUX_NAMESPACE, GIT_SOURCE, KUSTOMIZATION, ROOT};
use super::sync::{DECRYPTION_KEY, ROLLOUT, Target};
use super::{install, secrets};
use crate::provider_data::ProviderData;
use crate::values::list_value;

/// The entry of `drift` after an apply that has failed or was killed.
pub(super) const UNFINISHED: &str = "The last apply did not finish.";

/// Returns `None` if the cluster no longer exists.
pub(super) async fn read(
    cx: &ReadContext<ProviderData>,
    private: Option<&Private>,
    mut state: FluxModel,
) -> Result<Option<FluxModel>, Diagnostics> {
    let id = state.cluster_id.require("cluster_id")?;
    let drift = async {
        let cluster = Cluster::open(&cx.provider_data, id, Patience::Once).await?;
        Ok::<_, Diagnostics>(drift(&cx.provider_data, &cluster, private, &state).await?)
    };
    let errors = match drift.await {
        Ok(drift) => {
            state.drift = list_value(&drift);
            return Ok(Some(state));
        }
        Err(errors) => errors,
    };
    let missing = Some(ProblemKind::MissingCluster.code());
    if errors.iter().any(|error| error.code_text() == missing) {
        return Ok(None);
    }
    if cx.provider_data.safeguards.strict_refresh {
        return Err(errors);
    }
    // A plan must still work, because it may be the one that repairs the cluster.
    cx.label_warnings(id);
    let causes: Vec<String> = errors.iter().map(ToString::to_string).collect();
    cx.warn(
        Diagnostic::warning("Flux was not checked for drift").detail(format!(
            "The plan still shows each change of the configuration and of the folder.\n\n{}",
            causes.join("\n")
        )),
    );
    Ok(Some(state))
}

async fn drift(
    provider: &ProviderData,
    cluster: &Cluster,
    private: Option<&Private>,
    state: &FluxModel,
) -> Result<Vec<String>, Diagnostic> {
    let sync = Target::of(state)?;
    if install::is_awaited(cluster, &sync).await? {
        return Ok(Vec::new());
    }
    if cluster.config_map(ROLLOUT).await?.is_some() {
        return Ok(vec![UNFINISHED.to_owned()]);
    }
    let kinds = [DEPLOYMENT, GIT_SOURCE, KUSTOMIZATION];
    let live = cluster.list(&kinds, Some(FLUX_NAMESPACE)).await?;
    let mut drift = Vec::new();
    let sha256 = state.manifests_sha256.require("manifests_sha256")?;
    if sync.given_source.is_none() && install::is_needed(&live, sha256) {
        drift.push("A controller of Flux is missing or was replaced.".to_owned());
    }
    let has_credentials = secrets::exists(cluster, &secrets::id(ROOT)).await?;
    for (id, wanted) in sync.objects(&live, has_credentials) {
        match live.get(&id) {
            Some(object) if includes(&object.spec, &wanted["spec"]) => {}
            Some(_) => drift.push(format!("The {id} was changed.")),
            None => drift.push(format!("The {id} was deleted.")),
        }
    }
    let settings = cluster.config_map(SETTINGS).await?.unwrap_or_default();
    let changed =
        (sync.values.iter()).filter(|(key, value)| settings.data.get(*key) != Some(value));
    drift.extend(changed.map(|(key, _)| format!("The value `{key}` was changed.")));
    let written = private.into_iter().flat_map(|private| &private.secrets);
    for id in written
        .map(String::as_str)
        .chain([DECRYPTION_KEY])
        .map(secrets::id)
    {
        let message = format!("The {id} was deleted.");
        if !drift.contains(&message) && !secrets::exists(cluster, &id).await? {
            drift.push(message);
        }
    }
    drift.extend(Missing::observe(cluster, state).await?.drift());
    for secret in Generated::all(state) {
        if !secret.is_complete(cluster).await? {
            drift.push(format!("The {} lacks generated keys.", secret.id));
        }
    }
    let keys = Key::observe_all(provider, cluster, state).await?;
    drift.extend(keys.iter().filter_map(Key::drift));
    Ok(drift)
}

/// Returns whether `live` has all fields of `wanted`. The API server adds defaults.
fn includes(live: &Json, wanted: &Json) -> bool {
    match wanted {
        Json::Object(fields) => (fields.iter()).all(|(key, value)| includes(&live[key], value)),
        Json::Array(items) => (0..)
            .zip(items)
            .all(|(index, item): (usize, _)| includes(&live[index], item)),
        // Flux leaves out a field that is false.
        Json::Bool(false) => *live != true,
        _ => live == wanted,
    }
}
