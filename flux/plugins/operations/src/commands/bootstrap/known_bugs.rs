//! Tries InferaDB's known bugs in a new production. That takes hundreds of writes, so a later
//! `bootstrap` only repeats it for another tag of the engine, or other `accepted_bugs`.

use inferadb_terminal::error::Result;
use inferadb_terminal::output::print_warning;
use serde_json::json;

use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::{Kubernetes, kinds};
use crate::deployment::Deployment;
use crate::health::smoke::{self, Outcome, Target};
use crate::output::progress::Step;
use crate::phases::flux::NAMESPACE;

const SETTINGS: &str = "cluster-settings";
const PASSED_WITH: &str = "inferadb.com/known-bugs-passed-with";

/// Returns `None` if the cluster has already passed.
pub(super) async fn try_once(
    deployment: &Deployment,
    cluster: &Cluster,
    target: &Target,
) -> Result<Option<Outcome>> {
    let settings = deployment.settings();
    let accepted = &settings.accepted_bugs;
    let names: Vec<String> = accepted.iter().map(ToString::to_string).collect();
    let engine = settings.image_tags.as_ref().map(|tags| &tags.engine);
    let inputs = json!({ "accepted_bugs": names, "engine": engine }).to_string();
    let stored = async {
        let api = Kubernetes::connect(cluster).await.ok()?;
        let object = api.get(kinds::CONFIG_MAP, Some(NAMESPACE), SETTINGS).await;
        Some((api, object.ok()??))
    };
    let stored = stored.await;
    if let Some((_, object)) = &stored
        && object.0["metadata"]["annotations"][PASSED_WITH] == inputs
    {
        return Ok(None);
    }
    let step = Step::start(format!("Trying the known bugs in {}", cluster.name));
    let outcome = smoke::run_with_known_bugs(target, &step, accepted).await?;
    if let Some((api, _)) = stored.filter(|_| outcome.failure().is_none()) {
        let patch = json!({ "metadata": { "annotations": { PASSED_WITH: inputs } } });
        let noted = api.patch(kinds::CONFIG_MAP, Some(NAMESPACE), SETTINGS, &patch);
        if let Err(error) = noted.await {
            let problem = error.problem();
            print_warning(&format!(
                "the next `bootstrap` tries the known bugs again: {problem}"
            ));
        }
    }
    Ok(Some(outcome))
}
