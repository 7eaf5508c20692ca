//! Lists all quotas that are too low at once, because each increase can take days.

use std::collections::BTreeSet;

use clouds::{ProviderType, QuotaTotals};
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_note;
use provider_requests::account::Account;

use crate::clients::inventory::Cluster;

/// What the new clusters need together.
#[derive(Default)]
pub(super) struct Needs {
    totals: QuotaTotals,
    missing_types: Vec<(ProviderType, String)>,
}

impl Needs {
    pub(super) fn add(&mut self, cluster: &Cluster, account: &Account) {
        let region = cluster.location();
        for quota in &account.quotas {
            self.totals.add(&region, quota.clone());
        }
        for cause in &account.unchecked_quotas {
            print_note(&format!("{region}: cannot check the {cause}"));
        }
        for name in &account.missing_machine_types {
            let line = format!("{region}: the account has no machine type `{name}`");
            self.missing_types.push((cluster.provider_type, line));
        }
    }

    pub(super) fn check(self) -> Result<()> {
        let quotas = self
            .totals
            .shortfalls()
            .map(|(cloud, region, quota)| match region {
                Some(region) => (cloud, format!("{cloud}/{region}: {quota}")),
                None => (cloud, format!("{cloud}: {quota}")),
            });
        let (clouds, lines): (BTreeSet<_>, Vec<_>) = quotas.chain(self.missing_types).unzip();
        if lines.is_empty() {
            return Ok(());
        }
        let mut steps = vec!["Change the nodes in the environment's file".to_owned()];
        steps.extend(
            clouds
                .into_iter()
                .filter_map(page)
                .map(|page| format!("request more at {page}")),
        );
        Err(Error::new(format!(
            "the account's limits are too low:\n- {}",
            lines.join("\n- ")
        ))
        .next(steps.join(" or ")))
    }
}

fn page(cloud: ProviderType) -> Option<&'static str> {
    match cloud {
        ProviderType::Aws => Some("https://console.aws.amazon.com/servicequotas"),
        ProviderType::DigitalOcean => Some("https://cloud.digitalocean.com/limits"),
        ProviderType::Gcp => Some("https://console.cloud.google.com/iam-admin/quotas"),
        ProviderType::Docker | ProviderType::Metal => None,
    }
}
