//! The phase `secrets`. Values are collected before the question, and only stored for keys that do
//! not exist.

use inferadb_environment::settings::Alerts;
use inferadb_environment::{Component, Profile};
use inferadb_terminal::PAGES;
use inferadb_terminal::error::{Error, Result};
use serde_json::json;

use super::app_secrets::{AppSecrets, value_of, variable_for};
use super::run::{Phase, Run};
use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::{Kubernetes, Object, kinds};
use crate::deployment::kept_backups;
use crate::output::progress::Step;
use crate::output::prompt;
use crate::secrets::secret_store::catalog::{self, Entry, SECRETS};
use crate::secrets::secret_store::{GitStore, Properties, SecretStore, manifest};

/// The namespace that is the store on Docker.
const STORE_NAMESPACE: &str = "secret-store";

/// The secrets of an environment.
#[derive(Default)]
pub(crate) struct Secrets {
    store: Option<SecretStore>,
    /// Whether the run includes the phase that writes to the store.
    is_written: bool,
    existing: Vec<&'static str>,
    new: Vec<(&'static str, Properties)>,
    of_apps: AppSecrets,
}

#[derive(Clone, Copy, PartialEq)]
enum Need {
    Required,
    Optional,
    Unused,
}

/// What the user has given for a new key.
enum Collected {
    Value(Properties),
    LeftOut,
    /// The variables that have no value.
    Unset(Vec<String>),
}

/// Finds the missing keys, and gets their values.
pub(crate) async fn prepare(run: &Run<'_>) -> Result<Secrets> {
    let deployment = run.deployment;
    let checks_images = run.includes(Phase::Ready) && deployment.settings().private_registry;
    if deployment.is_on_docker() {
        return Box::pin(prepare_on_docker(run)).await;
    }
    if !(run.includes(Phase::Secrets) || checks_images) {
        return Ok(Secrets::default());
    }
    let store = deployment.secret_store()?;
    if matches!(store, SecretStore::Git(_)) {
        GitStore::check_access(&deployment.settings().secret_recipients).await?;
    }
    let mut secrets = Secrets::default();
    let mut unset = Vec::new();
    for entry in SECRETS {
        let need = need(run, entry.key)?;
        if need == Need::Unused {
            continue;
        }
        let asked = asked(run, entry);
        if let Some(stored) = store.get(entry.key).await? {
            if let Some(missing) = entry
                .generated
                .iter()
                .chain(asked)
                .find(|property| !stored.contains_key(**property))
            {
                return Err(Error::new(format!(
                    "the secret `{}` has no `{missing}`",
                    store.name(entry.key)
                ))
                .next(
                    "Add the property to the store. This command never changes an existing \
                     secret.",
                ));
            }
            secrets.existing.push(entry.key);
        } else if run.includes(Phase::Secrets) {
            match collect(run, entry, asked, need).await? {
                Collected::Value(properties) => {
                    if entry.key == "control" {
                        check_no_master_key(run, &store).await?;
                    }
                    secrets.new.push((entry.key, properties));
                }
                Collected::LeftOut => {}
                Collected::Unset(variables) => unset.push((store.name(entry.key), variables)),
            }
        }
    }
    if run.includes(Phase::Secrets) {
        secrets.of_apps = Box::pin(AppSecrets::collect(run, Some(&store))).await?;
    }
    unset.append(&mut secrets.of_apps.unset);
    check_all_are_set(&unset)?;
    Ok(Secrets {
        store: Some(store),
        is_written: run.includes(Phase::Secrets),
        ..secrets
    })
}

/// Gets the secrets of the receivers and the apps. On Docker, the cluster is the store, and generates all others.
async fn prepare_on_docker(run: &Run<'_>) -> Result<Secrets> {
    let alerts = run.deployment.settings().alerts.iter();
    let receivers: Vec<&str> = alerts.flat_map(Alerts::receivers).collect();
    let mut secrets = Secrets::default();
    // That phase stores them, because the cluster does not exist earlier.
    if !run.includes(Phase::Flux) {
        return Ok(secrets);
    }
    let mut unset = Vec::new();
    for entry in SECRETS.iter().filter(|it| receivers.contains(&it.key)) {
        // A cluster that does not answer may not exist yet.
        if let Some(cluster) = run.clusters.first()
            && let Ok(kubernetes) = Kubernetes::connect(cluster).await
            && is_in_cluster(&kubernetes, entry.key).await == Ok(true)
        {
            continue;
        }
        match collect(run, entry, entry.asked, Need::Required).await? {
            Collected::Value(properties) => secrets.new.push((entry.key, properties)),
            Collected::LeftOut => {}
            Collected::Unset(variables) => unset.push((entry.key.to_owned(), variables)),
        }
    }
    secrets.of_apps = Box::pin(AppSecrets::collect(run, None)).await?;
    unset.append(&mut secrets.of_apps.unset);
    check_all_are_set(&unset)?;
    Ok(secrets)
}

async fn is_in_cluster(kubernetes: &Kubernetes, key: &str) -> Result<bool> {
    let secret = kubernetes.get(kinds::SECRET, Some(STORE_NAMESPACE), key);
    Ok(secret.await?.is_some())
}

/// Fails with the variables that each key lacks.
fn check_all_are_set(unset: &[(String, Vec<String>)]) -> Result<()> {
    if unset.is_empty() {
        return Ok(());
    }
    let keys: Vec<String> = unset.iter().map(|(key, _)| format!("`{key}`")).collect();
    let variables: Vec<&str> = unset
        .iter()
        .flat_map(|(_, it)| it)
        .map(String::as_str)
        .collect();
    Err(
        Error::new(format!("the new secrets need values: {}", keys.join(", "))).next(format!(
            "Set `{}`, or run the command in a terminal.",
            variables.join("`, `")
        )),
    )
}

/// Returns the variables without a value that an empty store would need.
pub(super) fn unset_variables(run: &Run<'_>) -> Vec<String> {
    let is_required = |entry: &&Entry| {
        run.includes(Phase::Secrets) && need(run, entry.key).ok() == Some(Need::Required)
    };
    let variables = SECRETS.iter().filter(is_required).flat_map(|entry| {
        let properties = asked(run, entry).iter();
        properties.map(|property| variable_for(entry.key, property))
    });
    variables.filter(|it| value_of(it).is_none()).collect()
}

/// Returns the properties that come from the user. Only staging and production send emails.
fn asked(run: &Run<'_>, entry: &Entry) -> &'static [&'static str] {
    if entry.key == "control" && !run.deployment.environment.profile().is_full() {
        &[]
    } else {
        entry.asked
    }
}

/// Fails if a cluster has a master key that the store has lost, because external-secrets would
/// overwrite that last copy with a new key. Also fails if kept backups need the lost key.
async fn check_no_master_key(run: &Run<'_>, store: &SecretStore) -> Result<()> {
    const SECRET: &str = "control-master-key";
    let deployment = run.deployment;
    let name = store.name("control");
    let clusters = deployment.clusters()?;
    let buckets = kept_backups::list(deployment, None).await?;
    if let Some(bucket) = buckets
        .keys()
        .find(|it| kept_backups::is_of_foundationdb(it))
    {
        return Err(Error::new(format!(
            "`{name}` does not exist, but the backups in `{bucket}` need the secret's master key"
        ))
        .next(format!(
            "Nothing was changed. Restore the secret with `flux inferadb secrets import`. If the \
             secret is lost, create `control` as {PAGES}/flux/inferadb/README.md describes."
        )));
    }
    for cluster in clusters {
        if !deployment
            .account(cluster)
            .await?
            .has_cluster(&cluster.name)
        {
            continue;
        }
        let read = async {
            Kubernetes::connect(cluster)
                .await?
                .get(kinds::SECRET, Some("inferadb"), SECRET)
                .await
        };
        let unknown = |error: Error| {
            error.context(format!(
                "`{name}` does not exist, and {} may have its master key",
                cluster.name
            ))
        };
        if read.await.map_err(unknown)?.is_some() {
            return Err(Error::new(format!(
                "`{name}` does not exist in {}, but {} uses its master key",
                store.place(),
                cluster.name
            ))
            .next(format!(
                "Nothing was changed. Restore the secret as \
                 {PAGES}/docs/operate/troubleshooting.md describes: the database needs that key."
            )));
        }
    }
    Ok(())
}

fn need(run: &Run<'_>, key: &str) -> Result<Need> {
    let settings = run.deployment.settings();
    let environment = &run.deployment.environment;
    let has_routers = |region| settings.routed_network(region).is_some();
    let has_tailscale = settings.has(Component::Tailscale);
    let (need, is_used) = match key {
        "engine" | "control" if !settings.has_inferadb() || settings.has_inferadb_in_vault() => {
            return Ok(Need::Unused);
        }
        "foundationdb-ca" | "fdb-dr" if !settings.has_database() => return Ok(Need::Unused),
        "dns" => (
            Need::Required,
            settings.domain.is_some()
                && settings.home().is_some_and(|it| it.facts().has_static_keys),
        ),
        "tailscale-router" if environment.permanent_regions().any(has_routers) => {
            (Need::Required, true)
        }
        // For the region of a drill.
        "tailscale-router" => (Need::Optional, settings.regions.iter().any(has_routers)),
        "fdb-dr"
            if run
                .deployment
                .clusters()?
                .into_iter()
                .any(Cluster::is_standby) =>
        {
            (Need::Required, true)
        }
        // For the region of a drill.
        "fdb-dr" => (Need::Optional, has_tailscale),
        "registry" => (Need::Required, settings.private_registry),
        "tailscale" => (Need::Required, has_tailscale),
        "tailnet" => (
            Need::Required,
            has_tailscale
                && settings.profile == Profile::Production
                && settings.has(Component::Dashboards),
        ),
        "email" | "heartbeat" | "pagerduty" | "slack" | "webhook" => {
            let mut receivers = settings.alerts.iter().flat_map(Alerts::receivers);
            (Need::Required, receivers.any(|receiver| receiver == key))
        }
        _ => (Need::Required, true),
    };
    Ok(if is_used { need } else { Need::Unused })
}

async fn collect(run: &Run<'_>, entry: &Entry, asked: &[&str], need: Need) -> Result<Collected> {
    let mut properties = catalog::generate(entry.key)?;
    let mut unset = Vec::new();
    for (index, property) in asked.iter().enumerate() {
        let variable = variable_for(entry.key, property);
        let can_skip = need == Need::Optional && index == 0;
        let value = match value_of(&variable) {
            Some(value) => Some(value),
            None if can_skip && run.options.yes => None,
            None => {
                let hint = if can_skip { " (optional)" } else { "" };
                prompt::ask_secret(&format!("`{property}` for the {}{hint}", entry.description))
                    .await?
            }
        };
        match value {
            Some(value) => drop(properties.insert((*property).to_owned(), value)),
            None if can_skip => return Ok(Collected::LeftOut),
            None => unset.push(variable),
        }
    }
    Ok(if unset.is_empty() {
        Collected::Value(properties)
    } else {
        Collected::Unset(unset)
    })
}

impl Secrets {
    /// Returns the value that a key has, or will get.
    pub(crate) async fn get(&self, key: &str) -> Result<Option<Properties>> {
        match (self.new.iter().find(|(new, _)| *new == key), &self.store) {
            (Some((_, properties)), _) => Ok(Some(properties.clone())),
            (None, Some(store)) => store.get(key).await,
            (None, None) => Ok(None),
        }
    }

    pub(crate) fn new_keys(&self) -> Vec<String> {
        let keys = self.new.iter().map(|(key, _)| (*key).to_owned());
        keys.chain(self.of_apps.new_keys()).collect()
    }

    /// Encrypts the secrets in Git for the people in the file. It comes before any other write to
    /// the store.
    pub(crate) async fn change_recipients(&self) -> Result<()> {
        let Some(SecretStore::Git(store)) = self.store.as_ref().filter(|_| self.is_written) else {
            return Ok(());
        };
        store.update_recipients().await
    }

    /// Stores the new secrets of a cluster on Docker.
    pub(crate) async fn store_in(&self, kubernetes: &Kubernetes) -> Result<()> {
        for (key, properties) in &self.new {
            if is_in_cluster(kubernetes, key).await? {
                continue;
            }
            // Flux creates it too, but only after the controllers.
            kubernetes.create_namespace(STORE_NAMESPACE).await?;
            let metadata = json!({ "name": key, "namespace": STORE_NAMESPACE });
            let secret = Object(manifest(&metadata, properties));
            kubernetes.apply(kinds::SECRET, &secret).await?;
        }
        self.of_apps.store_in(kubernetes).await
    }

    pub(crate) async fn store(&self) -> Result<()> {
        let Some(store) = &self.store else {
            return Ok(());
        };
        let step = Step::start("Storing the secrets");
        // If another run was faster, its value stays.
        let created = store.create(&self.new).await?;
        let mut created: Vec<String> = created.into_iter().map(str::to_owned).collect();
        // Existing keys are distributed too. An earlier run may have stopped here, or the
        // environment may have a new region.
        let mut keys = self.existing.clone();
        keys.extend(self.new.iter().map(|(key, _)| *key));
        keys.extend(self.of_apps.existing.iter().map(String::as_str));
        store.distribute(&keys).await?;
        Box::pin(self.of_apps.store(store)).await?;
        created.extend(self.of_apps.new_keys());
        step.finish(if created.is_empty() {
            "All secrets exist".to_owned()
        } else {
            format!("Stored the secrets {}", created.join(", "))
        });
        Ok(())
    }
}
