//! What the plugin does for a home besides running Terraform
//! (docs/architecture-decisions/environments.md). Each function here decides for every home, and
//! the other files have one each.

mod aws;
mod digitalocean;
mod gcp;
mod key_issuer;
mod remainder;

use std::collections::BTreeSet;

use inferadb_environment::{Backend, Home};
use inferadb_terminal::error::Result;

use super::Deployment;
use crate::clients::inventory::Cluster;
use crate::clients::terraform::Terraform;
pub(crate) use digitalocean::{HomePlan, Leftovers};
pub(crate) use key_issuer::KeyIssuer;
pub(crate) use remainder::Remainder;

/// Gives a root module what its backend needs.
pub(super) fn with_backend(
    root: Terraform,
    backend: Backend,
    deployment: &Deployment,
) -> Terraform {
    match backend.home {
        Home::Aws | Home::Gcp => root,
        Home::DigitalOcean => {
            let team = deployment.account_id().unwrap_or_default();
            let stored = deployment.spaces_key.as_ref().map(|key| (team, key));
            root.with_spaces_backend(backend, &deployment.provider, stored)
        }
    }
}

impl Deployment {
    /// Plans what the regions share, if no root module has that.
    pub(super) async fn plan_home(&self) -> Result<Option<HomePlan>> {
        match self.environment.home() {
            None | Some(Home::Aws | Home::Gcp) => Ok(None),
            Some(Home::DigitalOcean) => HomePlan::new(self).await.map(Some),
        }
    }

    /// Creates what no state may have, once the account's root module is applied.
    pub(crate) async fn complete_account(&self) -> Result<()> {
        match self.environment.home() {
            None | Some(Home::Aws | Home::DigitalOcean) => Ok(()),
            Some(Home::Gcp) => gcp::apply_backup_keys(self).await,
        }
    }

    /// Creates what no state may have, once new regions exist.
    pub(crate) async fn complete_regions(&self) -> Result<()> {
        match self.environment.home() {
            None | Some(Home::Aws | Home::Gcp) => Ok(()),
            Some(Home::DigitalOcean) => digitalocean::complete_regions(self).await,
        }
    }

    /// Finds what the plugin has created for these regions, and must delete with them.
    pub(crate) async fn leftovers<'a>(&'a self, clusters: &[&'a Cluster]) -> Result<Leftovers<'a>> {
        match self.environment.home() {
            None | Some(Home::Aws | Home::Gcp) => Ok(Leftovers::default()),
            Some(Home::DigitalOcean) => Leftovers::find(self, clusters).await,
        }
    }

    /// Finds what the plugin has created for a region, and the file no longer asks for.
    pub(crate) async fn unused_in_home<'a>(&self, cluster: &'a Cluster) -> Result<Leftovers<'a>> {
        match self.environment.home() {
            None | Some(Home::Aws | Home::Gcp) => Ok(Leftovers::default()),
            Some(Home::DigitalOcean) => Leftovers::unused(self, cluster).await,
        }
    }

    /// Returns the home's regions in which the environment can have buckets, including those of
    /// regions that have left its file.
    pub(super) fn places(&self) -> BTreeSet<&str> {
        match self.environment.home() {
            None => BTreeSet::new(),
            // No region ever leaves `state_regions`.
            Some(Home::Aws | Home::Gcp) => self.settings().regions_with_states(),
            Some(Home::DigitalOcean) => digitalocean::places(),
        }
    }

    /// Lists what belongs to no region, and therefore outlives `destroy`. `kept` has the
    /// buckets of the backup stores that remain.
    pub(crate) async fn shared_remainders(&self, kept: &[String]) -> Result<Vec<Remainder>> {
        match self.environment.home() {
            None => Ok(Vec::new()),
            Some(Home::Aws) => aws::remainders(self, kept).await,
            Some(Home::DigitalOcean) => digitalocean::remainders(self).await,
            Some(Home::Gcp) => gcp::remainders(self).await,
        }
    }
}
