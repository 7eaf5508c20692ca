//! The DNS record of a region in the DNS service of another cloud.
//!
//! A tag of the region's anchor resource names the record before it is created, and until it is
//! deleted. So a later run finds it after an interruption, whatever the configuration says by then.

use std::sync::Arc;

use clouds::{
    AnchorResource, AnchorTag, Cloud, CloudRegion, ExternalDnsApi, ExternalRecord, ProviderType,
    RegionSpec, RegionState,
};
use tf_provider::{Diagnostic, path};

use super::model::RegionModel;
use super::state::refreshed;
use crate::capabilities::require;
use crate::ids::RegionId;
use crate::provider_data::ProviderData;
use crate::{diagnostics, ownership};

/// Has the value `CLOUD:ACCOUNT:RECORD:ZONE`.
const TAG: &str = "inferadb.com/dns";

/// Returns where the DNS service is called, if `dns.provider_type` names another cloud than that of
/// the region.
pub(super) fn location(model: &RegionModel) -> Option<CloudRegion> {
    service(
        model
            .dns
            .known()
            .filter(|dns| dns.provider_type != model.provider_type)?
            .provider_type
            .as_str()?,
    )
}

fn service(cloud: &str) -> Option<CloudRegion> {
    let provider_type: ProviderType = cloud.parse().ok()?;
    Some(CloudRegion {
        provider_type,
        provider_region: provider_type.descriptor().dns_region?.to_owned(),
    })
}

/// Returns what the region's own cloud creates.
pub(super) fn own_part(plan: &RegionModel, spec: &RegionSpec) -> RegionSpec {
    RegionSpec {
        dns: spec.dns.clone().filter(|_| location(plan).is_none()),
        ..spec.clone()
    }
}

/// The external record of an existing region, which need not have one.
pub(super) struct ExternalDns<'a> {
    pub(super) provider: &'a ProviderData,
    pub(super) id: &'a RegionId,
    pub(super) anchor: &'a AnchorResource,
}

impl ExternalDns<'_> {
    /// Writes the planned record, and deletes a previous one with another name.
    pub(super) async fn apply(
        &self,
        plan: &RegionModel,
        spec: &RegionSpec,
        region: &RegionState,
    ) -> Result<(), Diagnostic> {
        let (Some(location), Some(dns)) = (location(plan), &spec.dns) else {
            return self.replace_tag(None).await;
        };
        let summary = format!("Cannot write the DNS record of region `{}`", self.id);
        let ingress = region.ingress.as_ref();
        let ingress = ingress.ok_or_else(|| {
            Diagnostic::error(&summary).detail("The ingress load balancer is missing. Apply again.")
        })?;
        let connection = self.provider.connection(&location).await?;
        self.replace_tag(Some(
            [
                location.provider_type.as_str(),
                &connection.account_id,
                &dns.record,
                &dns.zone,
            ]
            .join(":"),
        ))
        .await?;
        let record = self.record(&dns.record, &dns.zone);
        let applied = api(&*connection.cloud)?
            .apply_external_record(&record, dns, &ingress.address, &spec.tags)
            .await;
        applied.map_err(|error| diagnostics::apply_error(&summary, &error).at(path!("dns")))
    }

    /// Deletes the record. Do that before deleting the load balancer, whose address may go to
    /// another customer of the cloud.
    pub(super) async fn delete(&self) -> Result<(), Diagnostic> {
        let Some((cloud, record)) = self.tagged().await? else {
            return Ok(());
        };
        let summary = format!("Cannot delete the DNS record of region `{}`", self.id);
        api(&*cloud)?
            .delete_external_record(&record)
            .await
            .map_err(|error| diagnostics::delete_error(&summary, &error))
    }

    /// Returns the state after a refresh, from what the region's cloud has returned and from the
    /// record.
    pub(super) async fn refresh(
        &self,
        state: &RegionModel,
        mut region: RegionState,
    ) -> Result<RegionModel, Diagnostic> {
        let mut dns_cloud = self.id.cloud_region.provider_type;
        if let Some((cloud, record)) = self.tagged().await? {
            let summary = format!("Cannot read the DNS record of region `{}`", self.id);
            match api(&*cloud)?
                .read_external_record(&record)
                .await
                .map_err(|error| diagnostics::read_error(&summary, &error))?
            {
                None => region.drift.push("the DNS record is missing".to_owned()),
                Some((dns, address)) => {
                    if region
                        .ingress
                        .as_ref()
                        .is_some_and(|ingress| ingress.address != address)
                    {
                        region
                            .drift
                            .push(format!("the DNS record points to `{address}`"));
                    }
                    if region.dns.replace(dns).is_some() {
                        region
                            .drift
                            .push("the region has DNS records on two clouds".to_owned());
                    }
                    dns_cloud = cloud.cloud_region().provider_type;
                }
            }
        }
        let mut state = refreshed(state, &region, ownership::status(self.anchor));
        if let Some(dns) = state.dns.known_mut() {
            dns.provider_type = dns_cloud.as_str().into();
        }
        Ok(state)
    }

    async fn replace_tag(&self, value: Option<String>) -> Result<(), Diagnostic> {
        if self.anchor.tags.get(TAG) == value.as_ref() {
            return Ok(());
        }
        self.delete().await?;
        let cloud = self.provider.connection(&self.id.cloud_region).await?.cloud;
        let tagged = cloud
            .tag_anchor(self.anchor, &AnchorTag::Note { key: TAG, value })
            .await;
        tagged.map_err(|error| {
            diagnostics::apply_error(&format!("Cannot tag region `{}`", self.id), &error)
        })
    }

    /// Returns the record that the tag names. Fails for credentials of another account, in which
    /// the record would look deleted.
    async fn tagged(&self) -> Result<Option<(Arc<dyn Cloud>, ExternalRecord)>, Diagnostic> {
        let Some(tag) = self.anchor.tags.get(TAG) else {
            return Ok(None);
        };
        let invalid = || {
            Diagnostic::error(format!(
                "The tag `{TAG}` of `{}` is invalid",
                self.anchor.id
            ))
            .detail("Remove it, and apply again.")
        };
        let [cloud, account, name, zone] = tag.split(':').collect::<Vec<_>>()[..] else {
            return Err(invalid());
        };
        let connection = self
            .provider
            .connection(&service(cloud).ok_or_else(invalid)?)
            .await?;
        if connection.account_id != account {
            return Err(Diagnostic::error(format!(
                "The DNS record of region `{}` belongs to another account",
                self.id
            ))
            .detail(format!(
                "Use credentials of account `{account}` for `{cloud}`, not of `{}`.",
                connection.account_id
            )));
        }
        Ok(Some((connection.cloud, self.record(name, zone))))
    }

    fn record(&self, name: &str, zone: &str) -> ExternalRecord {
        ExternalRecord {
            owner: self.id.to_string(),
            scope: self.id.scope(),
            zone: zone.to_owned(),
            name: name.to_owned(),
        }
    }
}

fn api(cloud: &dyn Cloud) -> Result<&dyn ExternalDnsApi, Diagnostic> {
    require(cloud.external_dns(), "DNS records for other clouds")
}
