//! The DNS records of a region in the DNS service of another cloud.
//!
//! A tag of the region's anchor resource names a zone before the region has a record in it, and
//! until it has none. So a later run finds all records after an interruption, whatever the
//! configuration says by then.

use std::collections::BTreeSet;
use std::sync::Arc;

use clouds::{
    AnchorResource, AnchorTag, Cloud, ExternalDnsApi, ExternalRecords, RegionSpec, RegionState,
};
use tf_provider::{Diagnostic, Value, path};

use super::dns_blocks;
use super::model::RegionModel;
use super::state::refreshed;
use crate::capabilities::require;
use crate::ids::RegionId;
use crate::provider_data::ProviderData;
use crate::{diagnostics, ownership};

/// Has the value `CLOUD:ACCOUNT:ZONE,ZONE`.
const TAG: &str = "inferadb.com/dns";

/// The external records of an existing region, which need not have any.
pub(super) struct ExternalDns<'a> {
    pub(super) provider: &'a ProviderData,
    pub(super) id: &'a RegionId,
    pub(super) anchor: &'a AnchorResource,
}

impl ExternalDns<'_> {
    /// Writes the planned records, and then deletes the other ones.
    pub(super) async fn apply(
        &self,
        plan: &RegionModel,
        spec: &RegionSpec,
        region: &RegionState,
    ) -> Result<(), Diagnostic> {
        let blocks = dns_blocks::external(plan);
        let before = self.anchor.tags.get(TAG);
        // Only one cloud serves others, so all blocks name the same one.
        let Some(location) = blocks.first().and_then(|it| dns_blocks::location(plan, it)) else {
            self.delete().await?;
            return self.change_tag(before, None).await;
        };
        let specs = dns_blocks::specs(&blocks)?;
        let summary = format!("Cannot write the DNS records of region `{}`", self.id);
        let ingress = region.ingress.as_ref();
        let ingress = ingress.ok_or_else(|| {
            Diagnostic::error(&summary).detail("The ingress load balancer is missing. Apply again.")
        })?;
        let connection = self.provider.connection(&location).await?;
        let tag = |zones: &BTreeSet<String>| {
            let zones: Vec<&str> = zones.iter().map(String::as_str).collect();
            let cloud = location.provider_type;
            format!("{cloud}:{}:{}", connection.account_id, zones.join(","))
        };
        let planned: BTreeSet<String> = specs.iter().map(|dns| dns.zone.clone()).collect();
        let mut records = self.records(planned.clone());
        if let Some((_, tagged)) = self.tagged().await? {
            records.zones.extend(tagged.zones);
        }
        let during = tag(&records.zones);
        self.change_tag(before, Some(&during)).await?;
        api(&*connection.cloud)?
            .apply_external_records(&records, &specs, &ingress.address, &spec.tags)
            .await
            .map_err(|error| diagnostics::apply_error(&summary, &error).at(path!("dns")))?;
        self.change_tag(Some(&during), Some(&tag(&planned))).await
    }

    /// Deletes the records. Do that before deleting the load balancer, whose address may go to
    /// another customer of the cloud.
    pub(super) async fn delete(&self) -> Result<(), Diagnostic> {
        let Some((cloud, records)) = self.tagged().await? else {
            return Ok(());
        };
        let summary = format!("Cannot delete the DNS records of region `{}`", self.id);
        api(&*cloud)?
            .delete_external_records(&records)
            .await
            .map_err(|error| diagnostics::delete_error(&summary, &error))
    }

    /// Returns the state after a refresh, from what the region's cloud has returned and from the
    /// records.
    pub(super) async fn refresh(
        &self,
        state: &RegionModel,
        mut region: RegionState,
    ) -> Result<RegionModel, Diagnostic> {
        let mut external = Vec::new();
        if let Some((cloud, records)) = self.tagged().await? {
            let summary = format!("Cannot read the DNS records of region `{}`", self.id);
            let address = region.ingress.as_ref().map(|it| it.address.as_str());
            let (records, drift) = api(&*cloud)?
                .read_external_records(&records, address)
                .await
                .map_err(|error| diagnostics::read_error(&summary, &error))?;
            region.drift.extend(drift);
            let cloud = cloud.cloud_region().provider_type;
            external.extend(records.into_iter().map(|record| (cloud, record)));
        }
        let own_cloud = self.id.cloud_region.provider_type;
        let existing = region.dns.iter().map(|record| (own_cloud, record));
        let existing = existing.chain(external.iter().map(|(cloud, record)| (*cloud, record)));
        let dns = dns_blocks::refreshed(dns_blocks::all(state), &existing.collect::<Vec<_>>());
        let dns = Value::Known(dns);
        Ok(RegionModel {
            fqdn: dns_blocks::fqdn(&dns),
            dns,
            ..refreshed(state, &region, ownership::status(self.anchor))
        })
    }

    async fn change_tag(
        &self,
        old: Option<&String>,
        new: Option<&String>,
    ) -> Result<(), Diagnostic> {
        if old == new {
            return Ok(());
        }
        let value = new.cloned();
        let cloud = self.provider.connection(&self.id.cloud_region).await?.cloud;
        let tagged = cloud
            .tag_anchor(self.anchor, &AnchorTag::Note { key: TAG, value })
            .await;
        tagged.map_err(|error| {
            diagnostics::apply_error(&format!("Cannot tag region `{}`", self.id), &error)
        })
    }

    /// Returns the records that the tag names. Fails for credentials of another account, in which
    /// they would look deleted.
    async fn tagged(&self) -> Result<Option<(Arc<dyn Cloud>, ExternalRecords)>, Diagnostic> {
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
        let [cloud, account, zones] = tag.split(':').collect::<Vec<_>>()[..] else {
            return Err(invalid());
        };
        let connection = self
            .provider
            .connection(&dns_blocks::service(cloud).ok_or_else(invalid)?)
            .await?;
        if connection.account_id != account {
            return Err(Diagnostic::error(format!(
                "The DNS records of region `{}` belong to another account",
                self.id
            ))
            .detail(format!(
                "Use credentials of account `{account}` for `{cloud}`, not of `{}`.",
                connection.account_id
            )));
        }
        let zones = zones.split(',').map(str::to_owned).collect();
        Ok(Some((connection.cloud, self.records(zones))))
    }

    fn records(&self, zones: BTreeSet<String>) -> ExternalRecords {
        ExternalRecords {
            owner: self.id.to_string(),
            scope: self.id.scope(),
            zones,
        }
    }
}

fn api(cloud: &dyn Cloud) -> Result<&dyn ExternalDnsApi, Diagnostic> {
    require(cloud.external_dns(), "DNS records for other clouds")
}
