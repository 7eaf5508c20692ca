//! Builds a report from Terraform's plans, and from the repository before and after the change.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use inferadb_environment::terraform::{FLUX_FILE, source_folders};
use inferadb_environment::{Environment, EnvironmentError, Region, Release, Running, Step};
use inferadb_fleet::repository::tree::Tree;
use inferadb_terminal::error::Result;
use sha2::{Digest as _, Sha256};

use super::report::{Cost, NodeChange, Preview, RegionChanges};
use super::request::Request;
use super::resources::RootChanges;
use super::text::budget_warning;
use super::{notes, objects};
use crate::clients::git::{BRANCH, Checkout, Draft};
use crate::clients::process::blocking;
use crate::clients::terraform::Plan;

/// The folders from which an environment and its cost follow.
const SETTINGS: [&str; 4] = ["environments", "flux", "patches", "terraform"];

pub(crate) async fn gather(request: &Request<'_>) -> Result<Preview> {
    let &Request {
        root, environment, ..
    } = request;
    let name = environment.name();
    let inputs = Draft::list_working_tree(root, &input_paths(root, environment).await?).await?;
    let mut regions: Vec<&Region> = environment.permanent_regions().collect();
    regions.retain(|region| request.region.is_none_or(|only| only == region.name));
    regions.sort_by_key(|region| (region.name == environment.active_region(), &region.name));
    let mut preview = Preview {
        environment: name.to_owned(),
        base: request.base.unwrap_or_default().to_owned(),
        is_offline: request.plans.is_none(),
        at_merge: Vec::new(),
        outdated: Vec::new(),
        is_forced: false,
        inputs: hex::encode(Sha256::digest(inputs)),
        account: request.plans.and_then(RootChanges::of_account),
        regions: regions.iter().map(|it| changes_of(request, it)).collect(),
        flux: None,
        monthly_cost: None,
        notes: Vec::new(),
    };
    let Some(base) = request.base else {
        return Ok(preview);
    };

    let checkout = Checkout {
        root,
        branch: BRANCH,
    };
    checkout.download_files(base).await?;
    let (before, rewinds) = deployed(request, base, &regions).await?;
    let (desired, own) = (
        environment.clone(),
        Vec::from_iter(regions.iter().copied().cloned()),
    );
    let is_local = |region: &&Region| environment.release(region).pinned().is_none();
    let has_local_database = environment.settings().has_database() && regions.iter().any(is_local);
    // The objects of a removed region go with its cluster, not through Flux.
    let mut steps = environment.steps(request.region);
    steps.retain(|step| !matches!(step, Step::Forget(_)));
    let only = request.region.map(str::to_owned);
    let (base_tree, before) = (before.clone(), before.with_edits(&rewinds));
    let (before, keys, at_merge, outdated, edits) = blocking(move || {
        let outdated = Vec::from_iter(desired.outdated_at_merge(&base_tree)?);
        let at_merge = desired.changes_at_merge(&base_tree)?;
        let mut keys = Vec::new();
        for region in &own {
            keys.push((
                desired.changes_since(&before, region)?,
                desired.refusal_since(&before, region)?,
            ));
        }
        before.check_reads().map_err(EnvironmentError::from)?;
        if has_local_database {
            let after = desired.release_tree(&Release::Local)?;
            super::database_upgrade::check_local(&before, &after)?;
        }
        let edits = desired.edits_of(&steps, only.as_deref())?;
        Ok((before, keys, at_merge, outdated, edits))
    })
    .await?;
    (preview.at_merge, preview.outdated) = (at_merge, outdated);
    let mut forced = Vec::new();
    for ((region, changes), (keys, refusal)) in regions.iter().zip(&mut preview.regions).zip(keys) {
        changes.keys = keys;
        forced.extend(refusal.map(|refusal| {
            format!(
                "{refusal} Go on only if {} never got the earlier value, or a guide says so.",
                region.name
            )
        }));
    }
    preview.is_forced = !forced.is_empty();
    preview.notes = [notes::of(environment, &preview), forced].concat();
    if !edits.is_empty() || !rewinds.is_empty() || !checkout.has_files_of(base).await? {
        let clusters: BTreeSet<_> = preview.regions.iter().map(|it| &it.cluster).collect();
        preview.flux = Some(objects::compare(request, base, [&rewinds, &edits], &clusters).await?);
    }
    if environment.profile().is_on_cloud() {
        add_sizes(environment, &regions, before, &mut preview).await?;
    }
    Ok(preview)
}

/// Returns the files of `base`, and the edits that take them back to what the regions run. Only
/// Terraform's state knows that.
async fn deployed(
    request: &Request<'_>,
    base: &str,
    regions: &[&Region],
) -> Result<(Tree, BTreeMap<String, Option<String>>)> {
    let checkout = Checkout {
        root: request.root,
        branch: BRANCH,
    };
    let mut running: Vec<(Region, Running)> = Vec::new();
    for &region in regions {
        if let Some(current) = running_in(request, region) {
            checkout.download(&current.revision).await?;
            checkout.download_files(&current.revision).await?;
            running.push((region.clone(), current.clone()));
        }
    }
    let (root, base) = (request.root.to_owned(), base.to_owned());
    let environment = request.environment.clone();
    blocking(move || {
        let tree =
            Tree::from_parts_of_commit(&root, &base, &SETTINGS).map_err(EnvironmentError::from)?;
        let mut edits = BTreeMap::new();
        for (region, current) in &running {
            edits.extend(environment.rewind((&root, &tree), region, current)?);
        }
        Ok((tree, edits))
    })
    .await
}

fn plan_of<'a>(request: &Request<'a>, region: &Region) -> Option<&'a Plan> {
    let mut plans = request.plans?.regions.iter();
    let (_, plan) = plans.find(|(cluster, _)| cluster.region == region.name)?;
    plan.plan()
}

fn running_in<'a>(request: &Request<'a>, region: &Region) -> Option<&'a Running> {
    plan_of(request, region)?.running.as_ref()
}

fn changes_of(request: &Request<'_>, region: &Region) -> RegionChanges {
    let environment = request.environment;
    let reaches_flux = request.base.is_some();
    RegionChanges {
        cluster: environment.cluster_name(region),
        is_standby: region.name != environment.active_region(),
        terraform: plan_of(request, region).map(RootChanges::of),
        keys: environment.changes(&region.name),
        has_commit: reaches_flux && environment.is_pending(&region.name),
        nodes: None,
    }
}

/// Identifies the files from which a plan follows.
pub(crate) async fn inputs_digest(files: &Draft, environment: &Environment) -> Result<String> {
    let inputs = files
        .list(&input_paths(&files.root, environment).await?)
        .await?;
    Ok(hex::encode(Sha256::digest(inputs)))
}

/// Leaves out what `apply` itself commits, which includes the deletion of a removed region's root.
async fn input_paths(root: &Path, environment: &Environment) -> Result<Vec<String>> {
    let name = environment.name();
    let (root, own) = (root.to_owned(), environment.clone());
    let mut paths = blocking(move || Ok(Vec::from_iter(source_folders(&own, &root)))).await?;
    paths.extend([
        environment.file(),
        format!("environments/{name}.roles.yaml"),
        format!("patches/{name}"),
        "terraform/modules".to_owned(),
        "terraform/talos".to_owned(),
        format!(":(exclude,glob)terraform/environments/{name}/*/{FLUX_FILE}"),
        ":!*.lock.hcl".to_owned(),
        ":!*.md".to_owned(),
    ]);
    Ok(paths)
}

/// Adds the nodes and the cost, compared with what is deployed.
async fn add_sizes(
    environment: &Environment,
    regions: &[&Region],
    before: Tree,
    preview: &mut Preview,
) -> Result<()> {
    let name = environment.name().to_owned();
    let is_new = !before.has_file(&environment.file());
    let deployed = blocking(move || {
        let deployed = Environment::deployed_in(&before, &name)?;
        Ok((deployed.estimate()?, deployed.regions().to_vec()))
    });
    let (cost, deployed) = match deployed.await {
        Ok((estimate, regions)) => {
            if estimate.total().is_none() {
                let note = format!("The deployed cost is not known: {}.", estimate.gap());
                preview.notes.push(note);
            }
            (estimate.total(), Some(regions))
        }
        Err(_) if is_new => (None, Some(Vec::new())),
        Err(error) => {
            let note = format!("The deployed nodes and their cost are not known: {error}");
            preview.notes.push(note);
            (None, None)
        }
    };
    if let Some(deployed) = deployed {
        for (region, changes) in regions.iter().zip(&mut preview.regions) {
            let old = deployed.iter().find(|old| old.name == region.name);
            let (before, after) = (old.map_or([0, 0], nodes_of), nodes_of(region));
            changes.nodes = (before != after).then_some(NodeChange { before, after });
        }
    }
    let desired = environment.clone();
    let estimate = blocking(move || Ok(desired.estimate()?)).await?;
    let Some(after) = estimate.total() else {
        let note = format!("The cost is not known: {}.", estimate.gap());
        preview.notes.push(note);
        return Ok(());
    };
    let costs = environment.settings().costs.as_ref();
    let warning =
        costs.and_then(|it| budget_warning(environment.name(), after, it.monthly_limit.into()));
    preview.notes.extend(warning);
    preview.monthly_cost = Some(Cost {
        before: cost,
        after,
    });
    Ok(())
}

fn nodes_of(region: &Region) -> [u64; 2] {
    let mut nodes = [u64::from(region.control_plane.count); 2];
    for pool in region.worker_pools.values() {
        let fixed = [pool.count.unwrap_or_default(); 2];
        let [min, max] = pool
            .autoscaling
            .as_ref()
            .map_or(fixed, |it| [it.min, it.max]);
        nodes = [nodes[0] + u64::from(min), nodes[1] + u64::from(max)];
    }
    nodes
}
