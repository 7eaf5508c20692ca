//! The Terraform root modules of an environment.

use inferadb_environment::Release;
use inferadb_environment::terraform::{BACKEND_OVERRIDE, FLUX_FILE, FLUX_HEADER, region_backend};
use inferadb_terminal::error::{Error, Result};

use super::{Deployment, homes};
use crate::clients::inventory::Cluster;
use crate::clients::releases;
use crate::clients::terraform::{Adoption, Terraform};
use crate::output::progress::Step;

impl Deployment {
    /// Returns the root module for what the regions share, if the home has one.
    pub(crate) fn account_root(&self) -> Result<Option<Terraform>> {
        let folder = self.environment.account_folder();
        folder
            .map(|folder| self.root(&folder, &self.settings().release, "account"))
            .transpose()
    }

    pub(crate) fn region_root(&self, cluster: &Cluster) -> Result<Terraform> {
        let region = self.region(cluster)?;
        let folder = self.environment.region_folder(region);
        let root = self.root(&folder, self.environment.release(region), &cluster.name)?;
        // The options and the credentials of the generated backend would break another one.
        let has_own_backend = root.folder().join(BACKEND_OVERRIDE).exists();
        Ok(match region_backend(&self.environment, region) {
            Some(backend) if !has_own_backend => homes::with_backend(root, backend, self),
            _ => root,
        })
    }

    /// Returns the initialized root module of a region, if the account has the bucket of its state.
    /// Terraform would also use a bucket of that name in a stranger's account.
    pub(crate) async fn initialized_root(&self, cluster: &Cluster) -> Result<Terraform> {
        if let Some(backend) = region_backend(&self.environment, self.region(cluster)?)
            && !self.has_backend(cluster).await?
        {
            let problem = format!(
                "your account has no bucket `{}` for the state of {}",
                backend.bucket, cluster.name
            );
            return Err(Error::new(problem).next(format!(
                "Terraform was not started, because the name may belong to another account. Run \
                 `flux inferadb bootstrap {}`, which creates the bucket.",
                self.name()
            )));
        }
        let terraform = self.region_root(cluster)?;
        terraform.init(true).await?;
        Ok(terraform)
    }

    /// Lets a cluster sync its folder as the working tree has it, and changes no other resource.
    /// Terraform does that, so that its state always says what Flux runs.
    pub(crate) async fn move_revision(&self, cluster: &Cluster) -> Result<()> {
        let root = self.region_root(cluster)?;
        let file = tokio::fs::read_to_string(root.folder().join(FLUX_FILE)).await;
        // The cluster of an earlier release follows the branch.
        if !file.is_ok_and(|text| text.contains(FLUX_HEADER)) {
            return Ok(());
        }
        let step = Step::start(format!("Moving the revision of {}", cluster.name));
        let terraform = self.initialized_root(cluster).await?;
        let plan = terraform.plan_revision(&cluster.id(), &step).await?;
        if !plan.changes.is_empty() {
            terraform.apply(&plan, &step).await?;
        }
        Ok(())
    }

    fn root(&self, folder: &str, release: &Release, name: &str) -> Result<Terraform> {
        let provider = releases::provider_of(release, &self.provider)?;
        let folder = self.fleet.root.join(folder);
        Ok(Terraform::new(
            &self.tool,
            provider,
            folder,
            self.workspace.path(),
            name,
        ))
    }

    /// Returns what the root module of a region needs to import resources.
    pub(crate) fn adoption(&self) -> Adoption<'_> {
        Adoption {
            provider: &self.provider,
            account: self.account_id().unwrap_or_default(),
            zone: None,
            is_half_created: false,
        }
    }

    /// Returns whether `apply` has yet to finish creating a region whose network exists. Its state
    /// has one place for each account, environment and name, so no other state manages that.
    pub(super) async fn is_half_created(&self, cluster: &Cluster) -> Result<bool> {
        let creation = inferadb_environment::Step::Create(cluster.region.clone());
        if !self.environment.steps(None).contains(&creation) {
            return Ok(false);
        }
        let mut resources = self.account(cluster).await?.resources.into_iter();
        Ok(resources.any(|it| it.region == cluster.region && !it.is_kept))
    }

    /// Writes the lock files that are missing or out of date, and returns their paths.
    pub(crate) async fn lock_providers(&self) -> Result<Vec<String>> {
        let mut roots = Vec::from_iter(self.account_root()?);
        for cluster in self.fleet.environment(self.name())? {
            roots.push(self.region_root(cluster)?);
        }
        let mut written = Vec::new();
        for terraform in roots {
            if !terraform.is_locked().await? {
                let folder = terraform.folder();
                let folder = folder.trim_prefix(&self.fleet.root).display();
                let _step = Step::start(format!("Locking the providers of {folder}"));
                terraform.init(false).await?;
                // Providers that a developer overrides are not locked.
                if terraform.is_locked().await? {
                    written.push(format!("{folder}/.terraform.lock.hcl"));
                }
            }
        }
        Ok(written)
    }
}
