//! Takes the steps of an approved plan. Their order comes from the crate `environment`.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::time::SystemTime;

use inferadb_environment::cluster_file::ClusterFile;
use inferadb_environment::settings::Order;
use inferadb_environment::{Environment, Observed, SecretFiles, Stage, Step};
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::{print_note, print_warning};

use super::args::ApplyArgs;
use super::baseline::Baseline;
use super::health::{Health, PublicName};
use super::overlap;
use crate::clients::git::{Branch, Draft};
use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::Kubernetes;
use crate::deployment::preview::{self, Preview, RegionChanges, RootChanges, inputs_digest};
use crate::deployment::{Deployment, Planned, Plans, Purpose, RegionPlan, take_steps};
use crate::health::readiness::{self, Expected};
use crate::output::progress;
use crate::phases::{Checked, Run, delegation, flux, infrastructure};
use crate::procedures::check_role;
use crate::secrets::secret_store::GitStore;

pub(super) struct Progression<'a> {
    pub(super) args: &'a ApplyArgs,
    pub(super) health: &'a Health<'a>,
    pub(super) preview: &'a Preview,
    /// Each is taken out when its step comes.
    pub(super) plans: Plans<'a>,
    /// The phases that the steps share with `bootstrap`, and what their checks have found.
    pub(super) run: &'a Run<'a>,
    pub(super) checked: &'a Checked,
    /// The environment after the steps so far.
    pub(super) environment: Environment,
    /// The baselines that earlier runs have left, by cluster.
    pub(super) unfinished: BTreeMap<String, Baseline>,
    /// The clusters whose saved plans are stale, because this run has changed their revision or folder.
    pub(super) stale: BTreeSet<String>,
}

pub(super) enum Verdict<'a> {
    /// No cluster has changed.
    Unchanged,
    Passed(&'a Cluster),
    Stopped(&'a Cluster, Error),
}

impl<'a> Progression<'a> {
    pub(super) async fn take(&mut self, step: &Step) -> Result<Verdict<'a>> {
        let deployment = self.deployment();
        match step {
            Step::ChangeRecipients => Box::pin(self.change_recipients()).await?,
            Step::ApplyAccount => {
                let (account, home) = (self.plans.account.take(), self.plans.home.take());
                Box::pin(infrastructure::apply_account(deployment, account, home)).await?;
            }
            Step::StoreSecrets => Box::pin(self.checked.secrets.store()).await?,
            Step::Create(region) => {
                let cluster = deployment.cluster(region)?;
                Box::pin(self.create(step, cluster)).await?;
                return Ok(Verdict::Passed(cluster));
            }
            Step::Change(region, stage) => {
                return Box::pin(self.change(step, deployment.cluster(region)?, *stage)).await;
            }
            Step::Forget(region) => {
                let cluster = deployment.cluster(region)?;
                self.commit(step, cluster, format!("Remove {}", cluster.name))
                    .await?;
            }
        }
        Ok(Verdict::Unchanged)
    }

    fn deployment(&self) -> &'a Deployment {
        self.health.deployment
    }

    async fn change_recipients(&self) -> Result<()> {
        let deployment = self.deployment();
        let store = GitStore::new(&deployment.fleet.root, deployment.name());
        let in_store = store.change_of_recipients().await?;
        self.checked.secrets.change_recipients().await?;
        let mut keys = self.preview.keys();
        keys.extend(&in_store);
        if let Some(note) = preview::lost_access(deployment.name(), &keys) {
            let stored = store.list().await?;
            let mut keys: Vec<&str> = stored.iter().map(|it| it.key.as_str()).collect();
            // The age keys of the apps are new.
            keys.retain(|key| !key.starts_with(&SecretFiles::key_of("")));
            print_warning(&format!("{note} They are {}.", keys.join(", ")));
        }
        // Until a cluster has the new key, it keeps the secrets that it has. A new cluster gets the
        // key with Flux.
        let active = deployment.fleet.active(deployment.name())?;
        for cluster in deployment
            .clusters()?
            .into_iter()
            .filter(|it| active.knows(&it.name))
        {
            let deliver = async {
                flux::apply_store_key(deployment, &Kubernetes::connect(cluster).await?).await
            };
            match deliver.await {
                Err(error) if self.changes(cluster).is_some() => {
                    return Err(error.context(&cluster.name));
                }
                Err(error) => print_warning(&format!(
                    "{} gets the key for the secrets with its own apply: {}",
                    cluster.name,
                    error.problem()
                )),
                Ok(()) => {}
            }
        }
        Ok(())
    }

    async fn create(&mut self, step: &Step, cluster: &'a Cluster) -> Result<()> {
        self.check_unchanged(&self.deployment().fetch_branch().await?.files)
            .await?;
        let plan = Vec::from_iter(self.take_plan(cluster).map(|plan| (cluster, plan)));
        Box::pin(infrastructure::apply(self.run, plan)).await?;
        let message = format!("Apply the changes of {}", cluster.name);
        let branch = self.commit(step, cluster, message).await?;
        let api = self.install_flux(cluster, &branch).await?;
        let expected = Expected {
            commit: Some(&branch.commit),
            ..self.checked.expected(self.run)
        };
        Box::pin(readiness::wait(cluster, &api, &expected)).await?;
        if cluster.has_database() {
            let ClusterFile {
                name,
                environment,
                region,
                ..
            } = &cluster.file;
            print_note(&format!(
                "to start the replication to {name}, run `flux inferadb replicate {environment} \
                 {region}` after this apply."
            ));
        }
        Ok(())
    }

    async fn change(
        &mut self,
        step: &Step,
        cluster: &'a Cluster,
        stage: Stage,
    ) -> Result<Verdict<'a>> {
        let changes = self.changes(cluster);
        let limit = self
            .args
            .limit(changes.and_then(|it| it.terraform.as_ref()));
        let plan = (stage == Stage::Apply).then(|| self.take_plan(cluster));
        let mut planned = match plan.flatten() {
            Some(RegionPlan::Ready(planned)) => Some(*planned),
            _ => None,
        };
        let mut unfinished = self.unfinished.remove(&cluster.name);
        if unfinished.is_none() && !changes.is_some_and(RegionChanges::has_changes) {
            if let Some(planned) = planned {
                planned.apply(&cluster.name, limit).await?;
            }
            return Ok(Verdict::Unchanged);
        }
        self.check_unchanged(&self.deployment().fetch_branch().await?.files)
            .await?;
        check_role(cluster).await?;
        unfinished.take_if(|_| self.args.accept_problems);
        // Terraform and a new DNS record rely on the preparation, which an earlier run has not seen
        // succeed. A revert has neither, and must not wait for it.
        let runs_terraform = planned.as_ref().is_some_and(|it| !it.plan.is_empty());
        let mut keys = changes.iter().flat_map(|it| &it.keys);
        let needs_preparation = runs_terraform
            || keys.any(|it| it.has_order(Order::PublicName) || it.has_order(Order::Hosts));
        if let Some(baseline) = unfinished.take_if(|it| it.is_preparation && needs_preparation)
            && let stopped @ Verdict::Stopped(..) =
                Box::pin(self.resume(cluster, &baseline)).await?
        {
            return Ok(stopped);
        }
        if self.stale.contains(&cluster.name) && planned.take().is_some() {
            planned = Some(Box::pin(self.plan_again(cluster)).await?);
        }
        let baseline = match unfinished {
            Some(baseline) => baseline,
            None => match Box::pin(self.begin(cluster, stage)).await? {
                ControlFlow::Continue(baseline) => baseline,
                ControlFlow::Break(error) => return Ok(Verdict::Stopped(cluster, error)),
            },
        };
        if let Some(planned) = planned {
            planned.apply(&cluster.name, limit).await?;
        }
        let mut keys = changes.iter().flat_map(|it| &it.keys);
        if stage == Stage::Apply && keys.any(|it| it.has_order(Order::Zone)) {
            Box::pin(delegation::request(self.run)).await?;
        }
        let branch = Box::pin(self.deploy(step, cluster, stage)).await?;
        Ok(self.verify(cluster, &baseline, &branch).await)
    }

    /// Deploys and checks a preparation that an earlier run has committed.
    pub(super) async fn resume(
        &mut self,
        cluster: &'a Cluster,
        baseline: &Baseline,
    ) -> Result<Verdict<'a>> {
        let branch = self.deployment().fetch_branch().await?;
        self.move_revision(cluster).await?;
        Ok(self.verify(cluster, baseline, &branch).await)
    }

    async fn move_revision(&mut self, cluster: &Cluster) -> Result<()> {
        self.stale.insert(cluster.name.clone());
        Box::pin(self.deployment().move_revision(cluster)).await
    }

    /// Returns a new plan of a region, if it does no more than the approved one.
    async fn plan_again(&self, cluster: &Cluster) -> Result<Planned> {
        let deployment = self.deployment();
        let step = progress::Step::start(format!("Planning {}", cluster.name));
        let root = deployment.region_root(cluster)?;
        let planned = Planned::new(root, Purpose::Apply, deployment.adoption(), &step).await?;
        let approved = self.changes(cluster).and_then(|it| it.terraform.as_ref());
        match RootChanges::of(&planned.plan).beyond(approved) {
            Some(change) => {
                let problem = format!(
                    "the plan would now {} `{}` in another way",
                    change.action, change.address
                );
                Err(Error::new(problem).next("Run the command again to see the new plan."))
            }
            None => Ok(planned),
        }
    }

    async fn verify(
        &self,
        cluster: &'a Cluster,
        baseline: &Baseline,
        branch: &Branch,
    ) -> Verdict<'a> {
        let Err(error) = Box::pin(self.health.verify(cluster, baseline, branch)).await else {
            return Verdict::Passed(cluster);
        };
        let error = error.context(format!("after the change of {}", cluster.name));
        let next = "No later region was changed. To wait longer, run the command again. Otherwise, \
                    correct or revert the change first. If the problem has another cause, add `--accept-problems`.";
        Verdict::Stopped(cluster, error.next(next))
    }

    /// Stores a baseline, or returns why the stage must not begin.
    async fn begin(&self, cluster: &Cluster, stage: Stage) -> Result<ControlFlow<Error, Baseline>> {
        let (mut baseline, name) = self.health.observe().await?;
        if let PublicName::Fails(error) = name
            && !self.args.accept_problems
        {
            let overlap = self.environment.overlap(&cluster.region);
            if stage == Stage::CleanUp && !overlap.dns_record.is_empty() {
                let next = "The gateways still serve the old name. Run the command again once the new \
                            one works, or revert the change.";
                return Ok(ControlFlow::Break(error.next(next)));
            }
            // Nothing would notice if the change made an outage worse.
            if self.args.yes && !cluster.is_standby() {
                let next = format!(
                    "{} was not changed. If this change is the repair, run the command without \
                     `--yes`, or add `--accept-problems`.",
                    cluster.name
                );
                return Ok(ControlFlow::Break(error.next(next)));
            }
        }
        baseline.is_preparation = stage == Stage::Prepare;
        // With the release `local`, the merge has already made the layers wait for the first revision.
        let root = self.changes(cluster).and_then(|it| it.terraform.as_ref());
        let changes_release = self.environment.has_other_release(&cluster.region)
            || root.is_some_and(RootChanges::creates_revision);
        self.health
            .store(cluster, &mut baseline, changes_release)
            .await?;
        Ok(ControlFlow::Continue(baseline))
    }

    /// Gives Flux the result of a stage.
    async fn deploy(&mut self, step: &Step, cluster: &Cluster, stage: Stage) -> Result<Branch> {
        let deployment = self.deployment();
        let name = &cluster.name;
        let in_use = self.environment.overlap(&cluster.region);
        let message = match stage {
            Stage::Prepare => format!("Prepare the changes of {name}"),
            Stage::Apply => {
                if !in_use.dns_record.is_empty() {
                    overlap::create_record(deployment).await?;
                }
                let unused = deployment.unused_in_home(cluster).await?;
                unused.delete_records(deployment).await?;
                unused.delete_keys_and_buckets(deployment).await?;
                // Terraform can have created a bucket, also in an earlier run. An app can also have
                // left its earlier region.
                Box::pin(deployment.complete_regions()).await?;
                format!("Apply the changes of {name}")
            }
            Stage::CleanUp => {
                overlap::wait_for_images(deployment, cluster, &in_use, self.args.timeout).await?;
                overlap::delete_records(deployment, cluster, &in_use).await?;
                format!("Finish the changes of {name}")
            }
        };
        // Otherwise, the region's Terraform has already moved the revision.
        let has_commit = self.environment.is_pending(&cluster.region);
        let branch = self.commit(step, cluster, message).await?;
        // Flux still reads the old repository, which does not have the commit.
        if !self.environment.overlap(&cluster.region).git_url.is_empty() {
            self.install_flux(cluster, &branch).await?;
        }
        if has_commit {
            // Terraform reads the cluster's folder from the working tree.
            deployment.check_pushed(&branch.commit).await?;
            self.move_revision(cluster).await?;
        }
        Ok(branch)
    }

    async fn install_flux(&self, cluster: &Cluster, branch: &Branch) -> Result<Kubernetes> {
        // The phase reads the cluster's folder from the working tree.
        self.deployment().check_pushed(&branch.commit).await?;
        let api = Kubernetes::connect(cluster).await?;
        Box::pin(flux::install(self.run, cluster, &api, &self.checked.git)).await?;
        Ok(api)
    }

    /// Pushes the files of a step, unless the branch has them.
    async fn commit(&mut self, step: &Step, cluster: &Cluster, message: String) -> Result<Branch> {
        let deployment = self.deployment();
        let mut branch = deployment.fetch_branch().await?;
        let only = self.args.region.as_deref();
        let proposal = format!("apply/{}", cluster.name);
        let observed = Observed {
            now: SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default(),
        };
        let edit = async |files: &Draft| {
            self.check_unchanged(files).await?;
            let steps = std::slice::from_ref(step);
            let edit = take_steps(deployment.name(), steps, only, Some(observed.clone()));
            files.edit(edit).await
        };
        if branch.change(&message, Some(&proposal), edit).await? {
            progress::Step::done(&deployment.checkout().follow(&branch.commit, &message).await);
        }
        self.environment.take(step, only, Some(&observed));
        let before = self.environment.clone();
        self.environment = before.clone().followed();
        for other in deployment.clusters()? {
            if before.is_pending(&other.region) && !self.environment.is_pending(&other.region) {
                self.stale.insert(other.name.clone());
            }
        }
        Ok(branch)
    }

    /// Fails if the branch no longer has the approved files. A region can take hours, and a revert
    /// or a failover during that time ends the approval.
    async fn check_unchanged(&self, files: &Draft) -> Result<()> {
        let Preview {
            environment,
            inputs,
            base,
            ..
        } = self.preview;
        if inputs_digest(files, &self.environment).await? == *inputs {
            return Ok(());
        }
        Err(Error::new(format!(
            "{environment} has changed on {base} since the plan"
        ))
        .next("Run `git pull`, and then this command again."))
    }

    fn changes(&self, cluster: &Cluster) -> Option<&'a RegionChanges> {
        let mut regions = self.preview.regions.iter();
        regions.find(|region| region.cluster == cluster.name)
    }

    fn take_plan(&mut self, cluster: &Cluster) -> Option<RegionPlan> {
        let plans = &mut self.plans.regions;
        let index = plans.iter().position(|(it, _)| it.name == cluster.name)?;
        Some(plans.remove(index).1)
    }
}
