//! The variables that the key `secrets` of an app lists. Without them, a wait for the app would never
//! end.

use inferadb_environment::APP_SECRET;
use inferadb_terminal::error::Result;

use super::run::Run;
use crate::clients::kubernetes::{Kubernetes, kinds};
use crate::output::prompt;
use crate::output::secret::Secret;
use crate::secrets::rotation::app_secret;
use crate::secrets::secret_store::{Properties, SecretStore, key_of_app};

/// The values that the apps lack, by app.
#[derive(Default)]
pub(super) struct AppSecrets {
    new: Vec<(String, Properties)>,
    /// The keys that the store already has.
    pub(super) existing: Vec<String>,
    /// Each key whose values are not complete, with the variables that the user must set.
    pub(super) unset: Vec<(String, Vec<String>)>,
}

impl AppSecrets {
    /// Gets the missing values from variables or from the user. Without a store, the cluster on Docker
    /// has the existing ones.
    pub(super) async fn collect(run: &Run<'_>, store: Option<&SecretStore>) -> Result<Self> {
        let mut secrets = Self::default();
        for (app, entry) in &run.deployment.settings().apps {
            let key = key_of_app(app);
            let stored = match store {
                Some(store) => store.get(&key).await?,
                None if entry.secrets.is_empty() => None,
                None => in_cluster(run, app).await,
            };
            secrets
                .existing
                .extend(stored.is_some().then(|| key.clone()));
            let (mut values, mut unset) = (Properties::new(), Vec::new());
            let is_missing =
                |name: &&String| stored.as_ref().is_none_or(|it| !it.contains_key(*name));
            for name in entry.secrets.iter().filter(is_missing) {
                let variable = variable_for(app, name);
                let value = match value_of(&variable) {
                    Some(value) => Some(value),
                    None => prompt::ask_secret(&format!("`{name}` of the app {app}")).await?,
                };
                match value {
                    Some(value) => drop(values.insert(name.clone(), value)),
                    None => unset.push(variable),
                }
            }
            secrets
                .unset
                .extend((!unset.is_empty()).then_some((key, unset)));
            secrets
                .new
                .extend((!values.is_empty()).then(|| (app.clone(), values)));
        }
        Ok(secrets)
    }

    pub(super) fn new_keys(&self) -> impl Iterator<Item = String> {
        self.new.iter().map(|(app, _)| key_of_app(app))
    }

    pub(super) async fn store(&self, store: &SecretStore) -> Result<()> {
        for (app, values) in &self.new {
            store
                .edit(&key_of_app(app), |stored| add_missing(stored, values))
                .await?;
        }
        Ok(())
    }

    pub(super) async fn store_in(&self, kubernetes: &Kubernetes) -> Result<()> {
        for (app, values) in &self.new {
            app_secret::edit(kubernetes, app, |stored| add_missing(stored, values)).await?;
        }
        Ok(())
    }
}

/// If another run was faster, its value stays.
fn add_missing(stored: &mut Properties, values: &Properties) {
    for (name, value) in values {
        stored.entry(name.clone()).or_insert_with(|| value.clone());
    }
}

/// A cluster that does not answer may not exist yet.
async fn in_cluster(run: &Run<'_>, app: &str) -> Option<Properties> {
    let kubernetes = Kubernetes::connect(run.clusters.first()?).await.ok()?;
    let secret = kubernetes.get(kinds::SECRET, Some(app), APP_SECRET).await;
    Some(app_secret::values_of(&secret.ok()??))
}

/// Returns the variable that replaces the question for a property of a key, or for an app's variable.
pub(super) fn variable_for(key: &str, property: &str) -> String {
    let name = format!("INFERADB_SECRET_{key}_{property}");
    name.replace('-', "_").to_uppercase()
}

pub(super) fn value_of(variable: &str) -> Option<Secret> {
    // A variable cannot have a NUL byte, which is the only error.
    let value = Secret::from_input(&std::env::var(variable).ok()?);
    value.ok().flatten()
}
