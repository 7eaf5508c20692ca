//! What all resources share during a Terraform run: the provider's configuration, connections to
//! clouds, and planned resources.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use clouds::shared_read::SharedReads;
use clouds::{Cloud, CloudRegion, RegionState, TargetHealth};
use tf_provider::{Diagnostic, Value, path};
use tokio::sync::OnceCell;

use crate::cloud_settings::CloudSettings;
use crate::destructive_plans::Destructions;
use crate::diagnostics;
use crate::gate::Gate;
use crate::planned_resources::PlannedResources;
use crate::safeguards::Safeguards;
use crate::tags::Tags;

/// The public Image Factory of Sidero Labs.
const IMAGE_FACTORY: &str = "factory.talos.dev";

/// The data that the provider passes to its resources.
pub(crate) struct ProviderData {
    environment: Value<String>,
    allowed_account_ids: Value<Vec<Value<String>>>,
    default_tags: Value<Tags>,
    image_factory: Value<String>,
    settings: CloudSettings,
    connections: Mutex<BTreeMap<CloudRegion, Arc<OnceCell<Connection>>>>,
    /// What this run plans.
    pub(crate) planned: PlannedResources,
    pub(crate) destructions: Destructions,
    pub(crate) safeguards: Safeguards,
    pub(crate) gate: Gate,
    /// What the clusters of a region share in a refresh, by the ID of its anchor.
    pub(crate) regions: SharedReads<Option<RefreshedRegion>>,
}

/// A region as the refresh of a cluster needs it.
#[derive(Clone)]
pub(crate) struct RefreshedRegion {
    pub(crate) state: RegionState,
    pub(crate) ingress_targets: BTreeMap<String, TargetHealth>,
}

/// A connection to a cloud region with an allowed account.
#[derive(Clone)]
pub(crate) struct Connection {
    /// The client.
    pub(crate) cloud: Arc<dyn Cloud>,
    /// The account of the credentials.
    pub(crate) account_id: String,
}

impl ProviderData {
    /// Creates the data from the provider configuration. Values can be unknown in a plan.
    pub(crate) fn new(
        environment: Value<String>,
        allowed_account_ids: Value<Vec<Value<String>>>,
        default_tags: Value<Tags>,
        image_factory: Value<String>,
        settings: CloudSettings,
    ) -> Self {
        Self {
            environment,
            allowed_account_ids,
            default_tags,
            image_factory,
            settings,
            connections: Mutex::default(),
            planned: PlannedResources::default(),
            destructions: Destructions::default(),
            safeguards: Safeguards::default(),
            gate: Gate::default(),
            regions: SharedReads::default(),
        }
    }

    /// Returns the provider's `environment`.
    pub(crate) fn environment(&self) -> &Value<String> {
        &self.environment
    }

    /// Returns the host of the Image Factory, which builds installers of Talos.
    pub(crate) fn image_factory(&self) -> &str {
        self.image_factory.as_str().unwrap_or(IMAGE_FACTORY)
    }

    /// Returns the host of the Image Factory, or `None` while it is unknown.
    pub(crate) fn image_factory_if_known(&self) -> Option<&str> {
        (!self.image_factory.is_unknown()).then(|| self.image_factory())
    }

    /// Merges a resource's tags into the provider's `default_tags`.
    pub(crate) fn tags_all(&self, tags: &Value<Tags>) -> Value<Tags> {
        if self.default_tags.is_unknown() || tags.is_unknown() {
            return Value::unknown();
        }
        let mut all = self.default_tags.known().cloned().unwrap_or_default();
        all.extend(tags.known().cloned().unwrap_or_default());
        // An unknown value can become null, and then the tag does not exist.
        if all.values().any(Value::is_unknown) {
            return Value::unknown();
        }
        all.retain(|_, value| !value.is_null());
        Value::Known(all)
    }

    /// Removes the provider's `default_tags` from the tags of an imported resource.
    pub(crate) fn without_default_tags(&self, all: &BTreeMap<String, String>) -> Value<Tags> {
        let defaults = self.default_tags.known().cloned().unwrap_or_default();
        let own: Tags = all
            .iter()
            .filter(|(key, value)| {
                defaults.get(*key).and_then(Value::as_str) != Some(value.as_str())
            })
            .map(|(key, value)| (key.clone(), Value::from(value.as_str())))
            .collect();
        if own.is_empty() {
            Value::Null
        } else {
            Value::Known(own)
        }
    }

    /// Returns the connection to a cloud region. The first call connects.
    pub(crate) async fn connection(
        &self,
        cloud_region: &CloudRegion,
    ) -> Result<Connection, Diagnostic> {
        if !self.settings.are_known(cloud_region.provider_type) {
            return Err(Diagnostic::error(format!(
                "The settings for `{}` are not known yet",
                cloud_region.provider_type
            ))
            .detail(format!(
                "The provider configuration depends on a resource that does not exist yet, \
                 but the provider must connect to `{cloud_region}` now. Create that resource \
                 first with `terraform apply -target=ADDRESS`."
            )));
        }
        let cell = Arc::clone(
            self.connections
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
                .entry(cloud_region.clone())
                .or_default(),
        );
        cell.get_or_try_init(|| self.connect(cloud_region))
            .await
            .cloned()
    }

    /// Returns the connection for the checks of a plan, or `None` if the cloud's settings are still
    /// unknown. The checks then run at apply.
    pub(crate) async fn connection_if_known(
        &self,
        cloud_region: &CloudRegion,
    ) -> Result<Option<Connection>, Diagnostic> {
        if self.settings.are_known(cloud_region.provider_type) {
            self.connection(cloud_region).await.map(Some)
        } else {
            Ok(None)
        }
    }

    async fn connect(&self, cloud_region: &CloudRegion) -> Result<Connection, Diagnostic> {
        let summary = format!("Cannot connect to `{cloud_region}`");
        let cloud = self.settings.connect(cloud_region, &summary).await?;
        let account_id = cloud
            .account()
            .await
            .map_err(|error| diagnostics::read_error(&summary, &error))?;
        self.check_allowed(&account_id)?;
        Ok(Connection { cloud, account_id })
    }

    fn check_allowed(&self, account_id: &str) -> Result<(), Diagnostic> {
        let Some(allowed) = self.allowed_account_ids.known() else {
            return Ok(());
        };
        // An unknown ID can be the one of this account.
        if allowed
            .iter()
            .any(|id| id.is_unknown() || id.as_str() == Some(account_id))
        {
            return Ok(());
        }
        let allowed: Vec<String> = allowed
            .iter()
            .filter_map(Value::as_str)
            .map(|id| format!("`{id}`"))
            .collect();
        Err(Diagnostic::error(format!("Account `{account_id}` is not allowed")).detail(format!(
            "The credentials belong to account `{account_id}`, but `allowed_account_ids` in the \
             provider configuration contains only {}. Nothing was changed. Use credentials of an \
             allowed account, or add this account.",
            allowed.join(", "),
        )))
    }

    /// Returns the connection for a resource in the state or in an applied plan. Checks its
    /// environment and account.
    pub(crate) async fn connection_for(
        &self,
        id: &str,
        cloud_region: &CloudRegion,
        environment: &Value<String>,
        account_id: &Value<String>,
    ) -> Result<Connection, Diagnostic> {
        self.check_state_environment(id, environment)?;
        let connection = self.connection(cloud_region).await?;
        match account_id.as_str() {
            Some(existing) if existing != connection.account_id => Err(Diagnostic::error(format!(
                "`{id}` belongs to another account"
            ))
            .detail(format!(
                "It was created in account `{existing}`, but the credentials belong to account \
                 `{}`. Nothing was changed. Use credentials of account `{existing}`. To prevent \
                 this, set `allowed_account_ids = [\"{existing}\"]` in the provider \
                 configuration.",
                connection.account_id,
            ))
            .at(path!("account_id"))),
            _ => Ok(connection),
        }
    }

    /// Checks that a resource in the state belongs to the provider's environment.
    pub(crate) fn check_state_environment(
        &self,
        id: &str,
        environment: &Value<String>,
    ) -> Result<(), Diagnostic> {
        match (environment.as_str(), self.environment.as_str()) {
            (Some(existing), Some(own)) if existing != own => Err(Diagnostic::error(format!(
                "`{id}` belongs to another environment"
            ))
            .detail(format!(
                "It was created in environment `{existing}`, but the provider has \
                 `environment = \"{own}\"`. Nothing was changed. Set the provider's \
                 `environment` to `{existing}`, or use a provider alias for `{existing}`.",
            ))
            .at(path!("environment"))),
            _ => Ok(()),
        }
    }

    /// Checks that a resource to create or import belongs to the provider's environment. `source`
    /// is where `environment` comes from, such as `` `region_id` ``.
    pub(crate) fn check_environment(
        &self,
        id: &str,
        environment: &str,
        source: &str,
    ) -> Result<(), Diagnostic> {
        match self.environment.as_str() {
            Some(own) if own != environment => Err(Diagnostic::error(format!(
                "`{id}` belongs to another environment"
            ))
            .detail(format!(
                "{source} refers to environment `{environment}`, but the provider has \
                 `environment = \"{own}\"`. Nothing was changed. Use a provider alias for \
                 `{environment}`, or use an ID in environment `{own}`."
            ))),
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tags(entries: &[(&str, &str)]) -> Tags {
        entries
            .iter()
            .map(|(key, value)| ((*key).to_owned(), Value::from(*value)))
            .collect()
    }

    fn provider_data(allowed_account_ids: Value<Vec<Value<String>>>) -> ProviderData {
        ProviderData::new(
            "production".into(),
            allowed_account_ids,
            tags(&[("team", "platform"), ("cost", "7")]).into(),
            Value::Null,
            CloudSettings::default(),
        )
    }

    #[test]
    fn a_resources_tags_override_the_default_tags() {
        let all = provider_data(Value::Null).tags_all(&Value::Known(tags(&[("team", "data")])));
        assert_eq!(all, Value::Known(tags(&[("cost", "7"), ("team", "data")])));
        assert!(
            provider_data(Value::Null)
                .tags_all(&Value::unknown())
                .is_unknown()
        );
        let partly_unknown = Value::Known([("release".to_owned(), Value::unknown())].into());
        assert!(
            provider_data(Value::Null)
                .tags_all(&partly_unknown)
                .is_unknown()
        );
    }

    #[test]
    fn imports_omit_the_default_tags() {
        let existing = [("team", "data"), ("cost", "7")]
            .map(|(key, value)| (key.to_owned(), value.to_owned()))
            .into();
        assert_eq!(
            provider_data(Value::Null).without_default_tags(&existing),
            Value::Known(tags(&[("team", "data")]))
        );
    }

    #[test]
    fn refuses_accounts_that_are_not_allowed() {
        let allowed = Value::Known(vec![
            Value::from("111111111111"),
            Value::from("222222222222"),
        ]);
        assert_eq!(
            provider_data(allowed.clone()).check_allowed("222222222222"),
            Ok(())
        );
        insta::assert_snapshot!(provider_data(allowed).check_allowed("333333333333").unwrap_err(), @"Account `333333333333` is not allowed: The credentials belong to account `333333333333`, but `allowed_account_ids` in the provider configuration contains only `111111111111`, `222222222222`. Nothing was changed. Use credentials of an allowed account, or add this account.");
        let unknown = Value::Known(vec![Value::unknown()]);
        assert_eq!(provider_data(unknown).check_allowed("333333333333"), Ok(()));
    }

    #[test]
    fn refuses_to_create_in_another_environment() {
        let provider = provider_data(Value::Null);
        assert_eq!(
            provider.check_environment("production/nyc1/b", "production", "`region_id`"),
            Ok(())
        );
        insta::assert_snapshot!(provider.check_environment("u/sfo1/b", "u", "`region_id`").unwrap_err(), @r#"`u/sfo1/b` belongs to another environment: `region_id` refers to environment `u`, but the provider has `environment = "production"`. Nothing was changed. Use a provider alias for `u`, or use an ID in environment `production`."#);
    }

    #[test]
    fn refuses_to_change_another_environment() {
        let provider = provider_data(Value::Null);
        let check = |environment: &str| {
            provider.check_state_environment("staging/nyc1/blue", &environment.into())
        };
        assert_eq!(check("production"), Ok(()));
        insta::assert_snapshot!(check("staging").unwrap_err(), @r#"environment: `staging/nyc1/blue` belongs to another environment: It was created in environment `staging`, but the provider has `environment = "production"`. Nothing was changed. Set the provider's `environment` to `staging`, or use a provider alias for `staging`."#);
    }
}
