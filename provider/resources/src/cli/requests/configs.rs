//! Plans new resources without a cloud, so that a pull request's check needs no credentials.

use std::sync::Arc;

use provider_requests::general::{CheckConfigs, Refusal};
use tf_provider::{Diagnostic, Diagnostics, Severity, Value};

use super::invalid;
use crate::backup::BackupResource;
use crate::cloud_settings::{CloudSettings, Connectors};
use crate::cluster::ClusterResource;
use crate::provider_data::ProviderData;
use crate::region::RegionResource;

/// Returns the errors of all resources. With unknown settings, no check connects to anything.
pub(super) async fn check(
    connectors: Connectors,
    request: &CheckConfigs,
) -> Result<Vec<Refusal>, Diagnostics> {
    let provider = Arc::new(ProviderData::new(
        request.environment.as_str().into(),
        Value::Null,
        Value::Null,
        Value::unknown(),
        CloudSettings::unknown(connectors),
    ));
    let resources = [
        tf_provider::resource(RegionResource),
        tf_provider::resource(ClusterResource),
        tf_provider::resource(BackupResource),
    ];
    let mut refusals = Vec::new();
    for (index, config) in request.resources.iter().enumerate() {
        let resource = resources.iter().find(|it| it.name() == config.kind);
        let resource =
            resource.ok_or_else(|| invalid(format!("There is no resource `{}`.", config.kind)))?;
        let (provider, values) = (Arc::clone(&provider), config.values.clone());
        let found = tf_provider::dry_run(&**resource, provider, values, &config.unknown).await;
        let refusal = |error: &Diagnostic| Refusal {
            resource: index,
            attribute: error.path().to_string(),
            summary: error.summary().to_owned(),
            detail: error.detail_text().to_owned(),
        };
        let errors = found.iter().filter(|it| it.severity() == Severity::Error);
        refusals.extend(errors.map(refusal));
    }
    Ok(refusals)
}
