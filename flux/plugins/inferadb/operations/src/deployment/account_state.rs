//! Lets the account's state outlive its region. Each bucket for states has a copy under the same
//! key, so the backend finds one wherever `lost_regions` makes it look.

use inferadb_environment::terraform::account_state_copies;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_warning;
use provider_requests::account::StoreObject;

use super::Deployment;
use crate::progress::Step;
use crate::provider::location;
use crate::terraform::Terraform;

impl Deployment {
    /// Only warns of a failure, because a region that is down must not stop a change of the others.
    pub(crate) async fn copy_account_state(&self) -> Result<()> {
        let copies = account_state_copies(&self.environment);
        let Some(root) = self.account_root()?.filter(|_| !copies.is_empty()) else {
            return Ok(());
        };
        let state = root.state_text().await?;
        for copy in copies {
            let request = StoreObject {
                bucket: copy.bucket,
                key: copy.key,
                text: state.expose().to_owned(),
            };
            let target = location(copy.home.cloud(), &copy.region);
            if let Err(error) = self.provider.ask(target, request).await {
                print_warning(&format!(
                    "{} has no current copy of the account's state: {}. Run the command again as \
                     an administrator.",
                    copy.region,
                    error.problem().trim_end_matches('.')
                ));
            }
        }
        Ok(())
    }

    /// Removes the resources in `lost_regions` from the account's state. Terraform could neither
    /// refresh nor delete them.
    pub(super) async fn forget_lost_resources(
        &self,
        root: &Terraform,
        may_change_state: bool,
        step: &Step,
    ) -> Result<()> {
        let lost = &self.settings().lost_regions;
        if lost.is_empty() {
            return Ok(());
        }
        root.init(true).await?;
        let state = root.state().await?;
        if state.is_empty() {
            return Err(
                Error::new("no region that is left has a copy of the account's state").next(
                    "Nothing was changed. Import the account's resources with Terraform, or \
                     create another environment and restore a backup there.",
                ),
            );
        }
        let addresses = state.in_regions(lost);
        if addresses.is_empty() {
            return Ok(());
        }
        if !may_change_state {
            let name = self.name();
            return Err(
                Error::new("the account's state still has resources in `lost_regions`").next(
                    format!(
                        "Review the change with `flux inferadb plan {name} --offline`, merge it, \
                         and run `flux inferadb apply {name}`."
                    ),
                ),
            );
        }
        root.forget(&addresses, step).await
    }
}
