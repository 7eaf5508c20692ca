//! The Secrets of `generated_secrets`.
//!
//! A key that encrypts data must be the same in each region, and must outlive all clusters. So the
//! environment's secret store has the original, and each cluster a copy. Neither is ever replaced.
//! If one of the two is lost, the next apply restores it from the other.

use std::collections::BTreeMap;

use clouds::{Cloud, CloudRegion, ProviderType};
use generated_keys::{Kind, Values};
use tf_provider::{Diagnostic, Diagnostics, path};
use zeroize::Zeroizing;

use super::cluster::Cluster;
use super::model::FluxModel;
use super::object::Id;
use super::secrets;
use crate::diagnostics::apply_error;
use crate::ids::{self, MemberId};
use crate::provider_data::ProviderData;
use crate::values::string_map;

/// An entry of `generated_secrets`.
pub(super) struct Generated {
    pub(super) id: Id,
    properties: BTreeMap<String, Kind>,
}

impl Generated {
    /// Returns the entries that are known and valid.
    pub(super) fn all(model: &FluxModel) -> Vec<Self> {
        let entry = |(key, kinds): (&String, _)| {
            let kinds = string_map(kinds)?.into_iter();
            let kinds = kinds.map(|(property, kind)| Some((property, kind.parse().ok()?)));
            Some(Self {
                id: secrets::id(key),
                properties: kinds.collect::<Option<_>>()?,
            })
        };
        let entries = model.generated_secrets.known().into_iter().flatten();
        let all = entries.filter_map(entry);
        all.filter(|secret| !secret.properties.is_empty()).collect()
    }

    /// Returns those of its properties that the cluster has.
    async fn live(&self, cluster: &Cluster) -> Result<Values, Diagnostic> {
        let mut values = secrets::read(cluster, &self.id).await?.values();
        values.retain(|property, _| self.properties.contains_key(property));
        Ok(values)
    }

    pub(super) async fn is_complete(&self, cluster: &Cluster) -> Result<bool, Diagnostic> {
        Ok(self.live(cluster).await?.len() == self.properties.len())
    }

    /// Returns what the store gets if it has nothing yet.
    fn proposal(&self, live: &Values) -> Result<Zeroizing<String>, Diagnostic> {
        let kinds = (self.properties.iter()).map(|(property, kind)| (property.as_str(), *kind));
        let mut values = generated_keys::generate(&self.id.name, kinds)
            .map_err(|error| Diagnostic::error(error.to_string()).bug())?;
        values.extend(live.clone());
        let exposed = (values.iter()).map(|(property, value)| (property, value.as_str()));
        let text = serde_json::to_string(&exposed.collect::<BTreeMap<_, _>>());
        Ok(Zeroizing::new(text.unwrap_or_default()))
    }

    /// Returns the stored values, unless they contradict the configuration or the cluster.
    fn agreed(&self, stored: &str, live: &Values) -> Result<Values, String> {
        let stored = serde_json::from_str::<BTreeMap<String, String>>(stored);
        let stored = stored.map_err(|_| "is not a JSON object of strings. Restore it.")?;
        let mut values: Values = (stored.into_iter())
            .map(|(property, value)| (property, Zeroizing::new(value)))
            .collect();
        values.retain(|property, _| self.properties.contains_key(property));
        let mut wanted = self.properties.keys();
        if let Some(property) = wanted.find(|property| !values.contains_key(*property)) {
            return Err(format!(
                "has no `{property}`, and is never changed. Generate that key in another Secret."
            ));
        }
        let mut live = live.iter();
        match live.find(|(property, value)| values.get(*property) != Some(value)) {
            Some((property, _)) => Err(format!(
                "has another `{property}` than the cluster. Neither was changed. Find out which \
                 one your data needs, and save both. Then delete the other one, and apply again."
            )),
            None => Ok(values),
        }
    }
}

pub(super) fn validate(config: &FluxModel, diagnostics: &mut Diagnostics) {
    let all = Generated::all(config);
    if !all.is_empty() && config.secret_store.is_null() {
        let error = Diagnostic::error("`generated_secrets` needs `secret_store`");
        diagnostics.push(error.at(path!("secret_store")).detail(
            "Set it to a cloud and its region, such as `aws/us-east-1`. Use the same value for \
             all clusters of the environment.",
        ));
    }
    let given = config.secrets_wo.known().into_iter().flatten();
    for (key, values) in given {
        let id = secrets::id(key);
        let generated = all.iter().filter(|secret| secret.id == id);
        let properties = generated.flat_map(|secret| secret.properties.keys());
        let is_given = |property: &&String| {
            values
                .known()
                .is_some_and(|values| values.contains_key(*property))
        };
        diagnostics.extend(properties.filter(is_given).map(|property| {
            Diagnostic::error(format!("`{property}` of the {id} is generated"))
                .at(path!("secrets_wo"))
                .detail("A generated key is never replaced. Remove it from `secrets_wo`.")
        }));
    }
}

/// Copies each Secret into the cluster, and returns warnings.
pub(super) async fn write(
    provider: &ProviderData,
    cluster: &Cluster,
    plan: &FluxModel,
) -> Result<Vec<Diagnostic>, Diagnostic> {
    let mut warnings = Vec::new();
    for secret in Generated::all(plan) {
        let store = Store::of(plan)?;
        let live = secret.live(cluster).await?;
        let is_complete = live.len() == secret.properties.len();
        let proposal = secret.proposal(&live)?;
        let stored = match store.keep(provider, &secret.id.name, &proposal).await {
            Ok(stored) => stored,
            // An outage of the store's region must not stop the changes to another region.
            Err(error) if is_complete => {
                let summary = format!("The {} was not compared with its original", secret.id);
                warnings.push(Diagnostic::warning(summary).detail(error.to_string()));
                continue;
            }
            Err(error) => return Err(error),
        };
        let values = secret.agreed(&stored, &live).map_err(|problem| {
            Diagnostic::error(format!(
                "Cannot write the {} in `{}`",
                secret.id, cluster.name
            ))
            .at(path!("generated_secrets"))
            .detail(format!("{} {problem}", store.describe(&secret.id.name)))
        })?;
        if !is_complete {
            secrets::write_keys(cluster, &secret.id, &values, None).await?;
        }
    }
    Ok(warnings)
}

/// Returns the warning of a destroy, which leaves the originals.
pub(super) fn remainder(prior: &FluxModel) -> Option<Diagnostic> {
    let store = Store::of(prior).ok()?;
    let line = |secret: &Generated| format!("- {}\n", store.describe(&secret.id.name));
    let lines: String = Generated::all(prior).iter().map(line).collect();
    (!lines.is_empty()).then(|| {
        Diagnostic::warning("The generated keys stay").detail(format!(
            "Other regions, volumes and backups may need them, and the next cluster of this \
             environment gets them:\n\n{lines}\nDelete them by hand once you have deleted all data."
        ))
    })
}

/// Where an environment keeps the originals.
struct Store {
    place: CloudRegion,
    environment: String,
}

impl Store {
    fn of(model: &FluxModel) -> Result<Self, Diagnostic> {
        let place = ids::cloud_region(model.secret_store.require("secret_store")?);
        let cluster = MemberId::parse(model.cluster_id.require("cluster_id")?);
        let cluster = cluster.map_err(|error| Diagnostic::error(error.to_string()))?;
        Ok(Self {
            place: place.map_err(Diagnostic::error)?,
            environment: cluster.region.environment,
        })
    }

    fn name(&self, secret: &str) -> String {
        let environment = &self.environment;
        match self.place.provider_type {
            // Secret Manager allows no slashes or dots. No pod can read a name with this start.
            ProviderType::Gcp => format!("inferadb-keys_{environment}_{secret}").replace('.', "_"),
            _ => format!("inferadb/{environment}/{secret}"),
        }
    }

    fn describe(&self, secret: &str) -> String {
        let (place, name) = (&self.place, self.name(secret));
        match place.provider_type {
            ProviderType::DigitalOcean => {
                let environment = &self.environment;
                format!("`{name}` in the bucket `inferadb-keys-{environment}-…` of `{place}`")
            }
            _ => format!("`{name}` in the secret store of `{place}`"),
        }
    }

    /// Stores a secret unless it exists, and returns the stored value.
    async fn keep(
        &self,
        provider: &ProviderData,
        secret: &str,
        proposal: &str,
    ) -> Result<Zeroizing<String>, Diagnostic> {
        let cloud = provider.connection(&self.place).await?.cloud;
        let summary = format!("Cannot store {}", self.describe(secret));
        let stored = self.keep_in(&*cloud, &self.name(secret), proposal).await;
        let stored = stored.map_err(|error| apply_error(&summary, &error))?;
        stored.ok_or_else(|| {
            Diagnostic::error(summary).detail("It exists, but has no valid value. If another apply is running, apply again. Otherwise, restore or delete it.")
        })
    }

    async fn keep_in(
        &self,
        cloud: &dyn Cloud,
        name: &str,
        proposal: &str,
    ) -> clouds::Result<Option<Zeroizing<String>>> {
        if let Some(home) = cloud.home() {
            return home.keep_secret(&self.environment, name, proposal).await;
        }
        let Some(store) = cloud.secrets() else {
            return Ok(None);
        };
        if let Some(stored) = store.read_secret(name).await? {
            return Ok(Some(stored));
        }
        let regions = std::slice::from_ref(&self.place.provider_region);
        if store.create_secret(name, proposal, regions).await? {
            return Ok(Some(Zeroizing::new(proposal.to_owned())));
        }
        // Another region was faster.
        store.read_secret(name).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn control() -> Generated {
        Generated {
            id: secrets::id("secret-store/control"),
            properties: [("master", Kind::Random), ("signing", Kind::Ed25519)]
                .map(|(property, kind)| (property.to_owned(), kind))
                .into(),
        }
    }

    fn live(master: &str) -> Values {
        [("master".to_owned(), Zeroizing::new(master.to_owned()))].into()
    }

    #[test]
    fn an_empty_store_gets_the_values_of_the_cluster() {
        let proposal = control().proposal(&live("old")).unwrap();
        let values = control().agreed(&proposal, &live("old")).unwrap();
        assert_eq!(*values["master"], "old");
        assert!(values["signing"].contains("PRIVATE KEY"));
    }

    #[test]
    fn a_contradiction_is_refused_without_a_value() {
        for (stored, problem) in [
            (
                r#"{"master": "hunter2", "signing": "a"}"#,
                "another `master`",
            ),
            (r#"{"master": "old"}"#, "no `signing`"),
            (r#""hunter2""#, "not a JSON object"),
        ] {
            let error = control().agreed(stored, &live("old")).err().unwrap();
            assert!(
                error.contains(problem) && !error.contains("hunter2"),
                "{error}"
            );
        }
    }
}
