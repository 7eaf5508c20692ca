//! The phase `secrets`. Values are collected before the question, and only stored for keys that do
//! not exist.

use inferadb_environment::Profile;
use inferadb_terminal::error::{Error, Result};

use super::run::{Phase, Run};
use crate::deployment::kept_backups;
use crate::inventory::Cluster;
use crate::kubernetes::{Kubernetes, kinds};
use crate::progress::Step;
use crate::prompt;
use crate::secret_store::catalog::{self, Entry, SECRETS};
use crate::secret_store::{GitStore, Properties, SecretStore};

/// The secrets of an environment.
#[derive(Default)]
pub(crate) struct Secrets {
    store: Option<SecretStore>,
    /// Whether the run includes the phase that writes to the store.
    is_written: bool,
    existing: Vec<&'static str>,
    new: Vec<(&'static str, Properties)>,
    /// Optional keys without a value. The Kustomization `operations` is not ready without them.
    pub(crate) left_out: Vec<&'static str>,
}

#[derive(Clone, Copy, PartialEq)]
enum Need {
    Required,
    Optional,
    Unused,
}

/// Finds the missing keys, and gets their values.
pub(crate) async fn prepare(run: &Run<'_>) -> Result<Secrets> {
    let deployment = run.deployment;
    // To wait for a new cluster, a run must know which optional secrets it lacks.
    let awaits_cluster = run.includes(Phase::Ready) && !run.clusters.is_empty();
    let checks_images = run.includes(Phase::Ready) && deployment.settings().private_registry;
    if deployment.is_on_docker()
        || !(run.includes(Phase::Secrets) || awaits_cluster || checks_images)
    {
        return Ok(Secrets::default());
    }
    let store = deployment.secret_store()?;
    if matches!(store, SecretStore::Git(_)) {
        GitStore::check_access(&deployment.settings().secret_recipients).await?;
    }
    let mut secrets = Secrets::default();
    for entry in SECRETS {
        let need = need(run, entry.key)?;
        if need == Need::Unused {
            continue;
        }
        let asked = if entry.key == "control" && deployment.domain().is_none() {
            &[]
        } else {
            entry.asked
        };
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
                .next("Add it to the store. This command never changes an existing secret."));
            }
            secrets.existing.push(entry.key);
        } else if run.includes(Phase::Secrets)
            && let Some(properties) = collect(run, &store, entry, asked, need).await?
        {
            if entry.key == "control" {
                check_no_master_key(run, &store).await?;
            }
            secrets.new.push((entry.key, properties));
        } else if need == Need::Optional && !["fdb-dr", "tailscale-router"].contains(&entry.key) {
            secrets.left_out.push(entry.key);
        }
    }
    Ok(Secrets {
        store: Some(store),
        is_written: run.includes(Phase::Secrets),
        ..secrets
    })
}

/// Fails if a cluster has a master key that the store has lost, because external-secrets would
/// overwrite that last copy with a new key. Also fails if kept backups need the lost key.
async fn check_no_master_key(run: &Run<'_>, store: &SecretStore) -> Result<()> {
    const SECRET: &str = "control-master-key";
    let deployment = run.deployment;
    let name = store.name("control");
    let clusters = deployment.clusters()?;
    if let Some(bucket) = kept_backups::list(deployment, None).await?.keys().next() {
        return Err(Error::new(format!(
            "`{name}` does not exist, but the backups in `{bucket}` need its master key"
        ))
        .next(
            "Nothing was changed. Bring it back with `flux inferadb secrets import`. If it is \
             lost, create `control` as flux/apps/README.md describes.",
        ));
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
            .next(
                "Nothing was changed. Restore the secret as docs/operate/troubleshooting.md \
                 describes: the database needs that key.",
            ));
        }
    }
    Ok(())
}

fn need(run: &Run<'_>, key: &str) -> Result<Need> {
    let settings = run.deployment.settings();
    let environment = &run.deployment.environment;
    let has_routers = |region| settings.routed_network(region).is_some();
    let (need, is_used) = match key {
        "engine" | "control" | "fdb-dr" if !settings.inferadb => return Ok(Need::Unused),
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
        "fdb-dr" => (Need::Optional, settings.has_tailscale()),
        "registry" => (Need::Required, settings.private_registry),
        "tailscale" => (Need::Optional, settings.profile.is_full()),
        "slack" | "pagerduty" | "heartbeat" | "tailnet" => {
            (Need::Optional, settings.profile == Profile::Production)
        }
        _ => (Need::Required, true),
    };
    Ok(if is_used { need } else { Need::Unused })
}

/// Returns the value of a new key, or `None` if the user leaves out an optional one.
async fn collect(
    run: &Run<'_>,
    store: &SecretStore,
    entry: &Entry,
    asked: &[&str],
    need: Need,
) -> Result<Option<Properties>> {
    let settings = run.deployment.settings();
    let is_wanted = need == Need::Required
        || !(run.options.yes || (entry.key == "tailscale" && !settings.has_tailscale()));
    let mut properties = catalog::generate(entry.key)?;
    for (index, property) in asked.iter().enumerate() {
        let variable = format!("INFERADB_SECRET_{}_{property}", entry.key)
            .replace('-', "_")
            .to_uppercase();
        let can_skip = need == Need::Optional && index == 0;
        let value = match std::env::var(&variable)
            .ok()
            .filter(|value| !value.is_empty())
        {
            Some(value) => Some(value.into()),
            None if can_skip && !is_wanted => None,
            None => {
                let hint = if can_skip { " (optional)" } else { "" };
                prompt::ask_secret(&format!("`{property}` for the {}{hint}", entry.description))
                    .await?
            }
        };
        match value {
            Some(value) => properties.insert((*property).to_owned(), value),
            None if can_skip => return Ok(None),
            None => {
                return Err(Error::new(format!(
                    "the new secret `{}` needs `{property}`",
                    store.name(entry.key)
                ))
                .next(format!("Set `{variable}`.")));
            }
        };
    }
    Ok(Some(properties))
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

    pub(crate) fn new_keys(&self) -> Vec<&'static str> {
        self.new.iter().map(|(key, _)| *key).collect()
    }

    /// Encrypts the secrets in Git for the people in the file. It comes before any other write to
    /// the store.
    pub(crate) async fn change_recipients(&self) -> Result<()> {
        let Some(SecretStore::Git(store)) = self.store.as_ref().filter(|_| self.is_written) else {
            return Ok(());
        };
        store.update_recipients().await
    }

    pub(crate) async fn store(&self) -> Result<()> {
        let Some(store) = &self.store else {
            return Ok(());
        };
        let step = Step::start("Storing the secrets");
        // If another run was faster, its value stays.
        let created = store.create(&self.new).await?;
        // Existing keys are distributed too. An earlier run may have stopped here, or the
        // environment may have a new region.
        store
            .distribute(&[self.existing.clone(), self.new_keys()].concat())
            .await?;
        step.finish(if created.is_empty() {
            "All secrets exist".to_owned()
        } else {
            format!("Stored the secrets {}", created.join(", "))
        });
        Ok(())
    }
}
