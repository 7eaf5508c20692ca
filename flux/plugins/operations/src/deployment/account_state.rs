//! Lets the account's state outlive its region. Each bucket for states has a copy under the same
//! key, so the backend finds one wherever `lost_regions` makes it look.

use inferadb_environment::terraform::account_state_copies;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_warning;
use provider_requests::account::StoreObject;

use super::Deployment;
use crate::clients::provider::location;
use crate::clients::terraform::Terraform;
use crate::output::progress::Step;

/// The Terraform workspace for [`Deployment::account_without`].
const PREVIEW: &str = "preview";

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

    /// Returns the addresses in the account's state of the resources in `lost_regions`. Terraform
    /// can neither refresh nor delete them.
    pub(super) async fn lost_resources(&self, root: &Terraform) -> Result<Vec<String>> {
        let lost = &self.settings().lost_regions;
        if lost.is_empty() {
            return Ok(Vec::new());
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
        Ok(state.in_regions(lost))
    }

    /// Returns the account's root module with a local copy of its state, which lacks some
    /// resources. The real state keeps them until somebody has approved the plan.
    pub(super) async fn account_without(
        &self,
        root: Terraform,
        addresses: &[String],
        step: &Step,
    ) -> Result<Terraform> {
        let state = root.state_text().await?;
        self.workspace.copy_without_backends(root.folder()).await?;
        let folder = self.workspace.in_copy(root.folder());
        // The default workspace is for the state of a new account, which `apply` would upload.
        let workspace = folder.join("terraform.tfstate.d").join(PREVIEW);
        let file = workspace.join("terraform.tfstate");
        let failed = |error| Error::file("write", &file, error);
        tokio::fs::create_dir_all(&workspace)
            .await
            .map_err(failed)?;
        tokio::fs::write(&file, state.expose())
            .await
            .map_err(failed)?;
        let copy = root.in_copy(folder).with_variable("TF_WORKSPACE", PREVIEW);
        copy.init(true).await?;
        copy.forget(addresses, step).await?;
        Ok(copy)
    }
}
