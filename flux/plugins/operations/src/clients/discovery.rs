//! Finds the clusters of an environment: in the checkout, or else by asking one of them.
//!
//! A cluster of the module `platform` describes itself and its peers, so one that answers is
//! enough. Its description can lack a new region, like an old checkout. The rules of recovery
//! allow for that.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use inferadb_environment::DATABASE_CLIENT_LABEL;
use inferadb_environment::cluster_file::{App, ClusterFile};
use inferadb_environment::description::{self, Description, Folder};
use inferadb_recovery::Stamp;
use inferadb_terminal::error::{Error, Result};
use tokio::time::{Instant, timeout_at};

use super::inventory::{
    AccessArgs, Cluster, Fleet, KubeconfigContext, PINNED_FOR, RepositoryArgs, Role, SETTINGS,
    Source,
};
use super::kubernetes::{Kubernetes, Object, kinds};

const FLUX: Option<&str> = Some("flux-system");
const TIMEOUT: Duration = Duration::from_secs(30);
/// How long the other clusters get after the first answer. One of them can be lost, and waiting for
/// it would prolong the outage.
const GRACE_PERIOD: Duration = Duration::from_secs(3);

/// What one cluster has said.
struct Answer {
    description: Description,
    clusters: Vec<ClusterFile>,
    /// Its ConfigMap with the role.
    state: Option<Object>,
}

/// Returns a fleet that has the environment. Without a name, that is any environment of the
/// checkout, or else that of the current context.
pub(crate) async fn fleet(
    repository: &RepositoryArgs,
    access: &AccessArgs,
    environment: Option<&str>,
) -> Result<Fleet> {
    let root = repository.root()?;
    let in_checkout = Fleet::read(root.clone()).and_then(|fleet| {
        fleet.select(environment)?;
        Ok(fleet)
    });
    let not_in_checkout = match in_checkout {
        Ok(fleet) => return fleet.with_access(access),
        Err(error) => error,
    };
    let contexts = access.candidates(environment)?;
    let (answers, failures) = ask_all(&contexts, environment).await;
    if answers.is_empty() {
        return Err(without_answer(not_in_checkout, &failures));
    }
    Fleet::of(root, combine(&answers)?).with_access(access)
}

async fn ask_all(
    contexts: &[KubeconfigContext],
    environment: Option<&str>,
) -> (Vec<Answer>, Vec<Error>) {
    let mut deadline = Instant::now() + TIMEOUT;
    let mut pending: FuturesUnordered<_> = (contexts.iter())
        .map(async |context| (context, Box::pin(ask(context)).await))
        .collect();
    let (mut answers, mut failures) = (Vec::new(), Vec::new());
    while let Ok(Some((context, answer))) = timeout_at(deadline, pending.next()).await {
        match answer {
            Ok(Some(answer))
                if environment.is_none_or(|name| name == answer.description.environment) =>
            {
                deadline = deadline.min(Instant::now() + GRACE_PERIOD);
                answers.push(answer);
            }
            Ok(_) => {}
            Err(error) => failures.push(error.context(format!("the context `{}`", context.name))),
        }
    }
    if !pending.is_empty() {
        let problem = "a context of the kubeconfig does not answer in time";
        failures.push(Error::unreachable(problem));
    }
    (answers, failures)
}

/// Returns `None` for a cluster that does not describe itself.
async fn ask(context: &KubeconfigContext) -> Result<Option<Answer>> {
    let api = Kubernetes::from_context(context).await?;
    let Some(settings) = api.get(kinds::CONFIG_MAP, FLUX, SETTINGS).await? else {
        return Ok(None);
    };
    let Some(text) = settings.0["data"][description::KEY].as_str() else {
        return Ok(None);
    };
    let description = Description::parse(text)?;
    let (state, layers) = tokio::try_join!(
        api.get(kinds::CONFIG_MAP, FLUX, inferadb_environment::CLUSTER_STATE),
        api.list(kinds::KUSTOMIZATION, FLUX)
    )?;
    let folder = Folder {
        settings: settings.0["data"].clone(),
        apps: apps(&layers),
    };
    Ok(Some(Answer {
        clusters: description.clusters(&folder)?,
        description,
        state,
    }))
}

/// Reads the apps from the platform's Kustomizations. An app's own routes could claim any host.
fn apps(layers: &[Object]) -> BTreeMap<String, App> {
    let app = |layer: &Object| {
        let name = layer.name().strip_prefix("app-")?;
        let values = |key: &str| -> Vec<&str> {
            let of_app = (layers.iter())
                .map(|it| &it.0["spec"]["postBuild"]["substitute"])
                .filter(|values| values["APP"] == name);
            of_app.filter_map(|values| values[key].as_str()).collect()
        };
        let names = values("DNS_NAMES").into_iter();
        let hosts = names
            .flat_map(serde_json::from_str::<Vec<String>>)
            .flatten();
        let app = App {
            hosts: hosts.collect(),
            database: layer.label(DATABASE_CLIENT_LABEL).is_some(),
            health: values("APP_HEALTH").pop().map(str::to_owned),
            backup_bucket: None,
            volume_bucket: None,
        };
        Some((name.to_owned(), app))
    };
    layers.iter().filter_map(app).collect()
}

/// Returns each cluster that any answer names, as it describes itself if it has answered.
fn combine(answers: &[Answer]) -> Result<Vec<Cluster>> {
    let mut files: BTreeMap<&str, &ClusterFile> = BTreeMap::new();
    for answer in answers {
        let Description {
            environment,
            region,
            account,
            ..
        } = &answer.description;
        let is_foreign = |other: &Answer| {
            other.description.environment == *environment && other.description.account != *account
        };
        if answers.iter().any(is_foreign) {
            let problem = format!("the kubeconfig has clusters of {environment} in two accounts");
            return Err(Error::new(problem).next("Pass `--kubeconfig` with the contexts of one."));
        }
        for file in &answer.clusters {
            if file.region == *region || !files.contains_key(file.name.as_str()) {
                files.insert(&file.name, file);
            }
        }
    }
    let cluster = |file: &ClusterFile| {
        let is_active = active_dns(answers, &file.environment)
            .is_some_and(|address| address == file.dns_address.to_string());
        Cluster {
            file: file.clone(),
            source: Source::Description,
            role: if is_active {
                Role::Active
            } else {
                Role::Standby
            },
            kubeconfig: None,
        }
    };
    Ok(files.into_values().map(cluster).collect())
}

/// Returns the address of the active region's DNS Service, according to the latest failover. A
/// region that was down during that failover, or was created again since, still has an earlier role.
fn active_dns<'a>(answers: &'a [Answer], environment: &str) -> Option<&'a str> {
    let members = answers
        .iter()
        .filter(|it| it.description.environment == environment);
    let epoch = |state: &&Object| {
        let stamp = state.0["metadata"]["annotations"][PINNED_FOR].as_str()?;
        Some(stamp.parse::<Stamp>().ok()?.epoch)
    };
    let latest = members.filter_map(|it| it.state.as_ref()).max_by_key(epoch);
    latest?.text("/data/ACTIVE_REGION_DNS")
}

fn without_answer(not_in_checkout: Error, failures: &[Error]) -> Error {
    let advice = "For a cluster of the module `platform`, first run `flux inferadb kubeconfig \
                  CLUSTER_ID` for a region that runs.";
    let Some(first) = failures.first() else {
        let next = not_in_checkout.next_step().unwrap_or_default();
        let next = format!("{next} {advice}").trim_start().to_owned();
        return not_in_checkout.next(next);
    };
    let causes: String = (failures.iter().chain([&not_in_checkout]))
        .map(|error| format!("\n  - {}", error.problem()))
        .collect();
    let problem = format!("neither a cluster nor a checkout describes the environment:{causes}");
    Error::new(problem).next(advice).with_kind(first.kind())
}
