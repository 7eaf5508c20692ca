//! Builds a report from Terraform's plans, and from the repository before and after the change.

use std::collections::BTreeSet;

use inferadb_environment::Environment;
use inferadb_terminal::error::Result;
use sha2::{Digest as _, Sha256};

use super::objects;
use super::report::{Cost, Format, Preview, RegionChanges, ReleaseChange};
use super::resources::RootChanges;
use super::text::budget_warning;
use crate::deployment::{Deployment, Plans, advance_release};
use crate::git::Draft;
use crate::inventory::Fleet;

/// Reports the plans. With a `base`, it also compares Flux' objects and the cost with that
/// revision.
pub(crate) async fn gather(
    deployment: &Deployment,
    plans: &Plans<'_>,
    base: Option<&str>,
    format: Format,
) -> Result<Preview> {
    let root = &deployment.fleet.root;
    let after = Draft::of_working_tree(root).await?;
    let mut preview = Preview {
        environment: deployment.name().to_owned(),
        base: base.unwrap_or_default().to_owned(),
        inputs: inputs_digest(&after, deployment.name()).await?,
        account: RootChanges::of_account(plans),
        regions: Vec::new(),
        flux: None,
        monthly_cost: None,
        notes: Vec::new(),
    };
    for (cluster, plan) in &plans.regions {
        let release = deployment
            .pending_release(cluster)?
            .filter(|_| base.is_some());
        if release.is_some() {
            after.edit(advance_release(cluster)).await?;
        }
        preview.regions.push(RegionChanges {
            cluster: cluster.name.clone(),
            is_standby: cluster.is_standby(),
            terraform: plan.plan().map(RootChanges::of),
            release: release.map(|(from, to)| ReleaseChange {
                from: from.to_string(),
                to: to.to_string(),
            }),
        });
    }
    let Some(base) = base else {
        return Ok(preview);
    };

    let before = Draft::of_commit(root, base).await?;
    let mut clusters = removed_clusters(deployment, &before).await?;
    preview.notes.extend(clusters.iter().map(|cluster| {
        format!(
            "{cluster} leaves the repository, which deletes none of its resources. First run \
             `flux inferadb destroy` with its region, on {base}."
        )
    }));
    if before.list(&[]).await? != after.list(&[]).await? {
        clusters.extend(preview.regions.iter().map(|region| region.cluster.clone()));
        let commit = after.commit("Plan", &[]).await?;
        preview.flux = Some(objects::compare(root, [base, &commit], &clusters, format).await?);
    }
    if !deployment.is_on_docker() {
        add_cost(deployment, &before, &mut preview).await?;
    }
    Ok(preview)
}

/// Identifies the files from which a plan follows. It leaves out what `apply` itself commits.
pub(crate) async fn inputs_digest(files: &Draft, environment: &str) -> Result<String> {
    let paths = [
        format!("environments/{environment}.yaml"),
        format!("environments/{environment}.roles.yaml"),
        format!("patches/{environment}"),
        format!("terraform/accounts/{environment}"),
        format!("terraform/environments/{environment}"),
        "terraform/modules".to_owned(),
        "terraform/talos".to_owned(),
        ":!*.lock.hcl".to_owned(),
        ":!*.md".to_owned(),
    ];
    Ok(hex::encode(Sha256::digest(files.list(&paths).await?)))
}

async fn removed_clusters(deployment: &Deployment, before: &Draft) -> Result<BTreeSet<String>> {
    if before.list(&["flux/clusters".to_owned()]).await?.is_empty() {
        return Ok(BTreeSet::new());
    }
    let fleet = before.read(|tree| Fleet::read(tree.to_owned())).await?;
    let removed = fleet.clusters.into_iter().filter(|cluster| {
        cluster.environment == deployment.name() && deployment.cluster(&cluster.region).is_err()
    });
    Ok(removed.map(|cluster| cluster.name).collect())
}

async fn add_cost(deployment: &Deployment, before: &Draft, preview: &mut Preview) -> Result<()> {
    let name = deployment.name().to_owned();
    let earlier = before
        .read(move |tree| Ok(Environment::open(tree, &name)?.estimate()?.total()))
        .await;
    if let Err(error) = &earlier {
        preview.notes.push(format!(
            "The cost on {} is not known: {error}",
            preview.base
        ));
    }
    let estimate = deployment.read(Environment::estimate).await?;
    let after = estimate.total();
    let limit = deployment.monthly_limit();
    preview
        .notes
        .extend(limit.and_then(|limit| budget_warning(deployment.name(), after, limit)));
    for name in &estimate.unpriced {
        preview.notes.push(format!(
            "The cost excludes the nodes of type {name}, which has no known price."
        ));
    }
    preview.monthly_cost = Some(Cost {
        before: earlier.ok(),
        after,
    });
    Ok(())
}
