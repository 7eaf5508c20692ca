//! `flux inferadb destroy`.

use std::fmt::Write as _;

use clap::Args;
use inferadb_terminal::Status;
use inferadb_terminal::error::{Error, Result};
use inferadb_terminal::output::print_message;
use serde::Serialize;
use serde_json::{Value as Json, json};

use crate::deployment::{Account, Deployment, dev_registry, kept_backups};
use crate::fleet::RepositoryArgs;
use crate::output::{OutputArgs, Report, Table, count};
use crate::progress::Step;
use crate::prompt;
use crate::secret_store::SecretStore;
use crate::terraform::{Adoption, Terraform};

/// Delete the clusters of an environment, keep its backups, and list what remains.
///
/// Shows what it deletes, and asks you to type the environment's name. Volumes, logs and metrics
/// are deleted too. The backups, the secrets with their master key, the state bucket and the DNS
/// zone remain, and `bootstrap` uses them again. If the command is interrupted, run it again.
///
/// Exit codes: 0 for success, 1 if something remains that should be deleted, 2 if the command
/// fails or is cancelled, 3 if it cannot reach a server.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # Delete the trial
  flux inferadb destroy trial

  # The same without a question
  flux inferadb destroy trial --confirm trial --output json")]
pub struct DestroyArgs {
    /// Environment to delete, such as `trial`
    #[arg(value_name = "ENVIRONMENT")]
    environment: String,
    /// The environment's name again, instead of typing it
    #[arg(long, value_name = "ENVIRONMENT")]
    confirm: Option<String>,
    /// Also delete the backups, and their replicas in the same account
    #[arg(long)]
    delete_backups: bool,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    repository: RepositoryArgs,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Outcome {
    environment: String,
    /// The number of Terraform resources.
    deleted: usize,
    remaining: Vec<Remainder>,
    /// The names of the buckets.
    kept_backups: Vec<String>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Remainder {
    kind: String,
    name: String,
    /// US dollars a month. `None` for what should have been deleted, whose size is not known.
    monthly_cost: Option<f64>,
}

pub(crate) async fn run(args: &DestroyArgs) -> Result<Status> {
    let deployment = Deployment::open(args.repository.root()?, &args.environment).await?;
    let name = deployment.name();
    let clusters = deployment.clusters()?;
    let first = clusters
        .first()
        .ok_or_else(|| Error::new(format!("{name} has no regions")))?;
    let step = Step::start(format!("Planning the deletion of {name}"));
    deployment.check_credentials(first).await?;
    let account = deployment.account(first).await?;
    let terraform = deployment.infrastructure();
    let mut resources = Vec::new();
    if account.has_bucket || deployment.is_on_docker() {
        terraform.init(true).await?;
        terraform
            .recover(
                Adoption {
                    zone: None,
                    ..account.adoption()
                },
                &step,
            )
            .await?;
        let plan = match terraform.plan(&["-destroy".to_owned()]).await {
            Err(_) if terraform.is_protected().await == Ok(true) => {
                return Err(protected(&deployment));
            }
            plan => plan?,
        };
        resources.extend(
            plan.changes
                .iter()
                .map(|change| (change.address.clone(), change.kind.clone())),
        );
    }
    drop(step);

    if !resources.is_empty()
        || (deployment.is_on_docker() && dev_registry::has_leftovers(&deployment).await?)
    {
        let names: Vec<&str> = clusters
            .iter()
            .map(|cluster| cluster.name.as_str())
            .collect();
        let place = deployment.place(&clusters);
        print_message(&format!(
            "This deletes {} {place}: {}, with the database and its volumes.{}",
            names.join(" and "),
            count(resources.len(), "resource"),
            describe_backups(&deployment, args)
        ));
        confirm(name, args.confirm.as_deref()).await?;
        let step = Step::start(format!("Deleting {name}"));
        if deployment.is_on_docker() {
            dev_registry::delete(&deployment).await?;
        }
        let options = allow_deleting_data(&deployment, &terraform, &resources, &step).await?;
        let plan = terraform
            .plan(&[options, vec!["-destroy".to_owned()]].concat())
            .await?;
        if !args.delete_backups {
            kept_backups::check_plan(&plan, name)?;
        }
        terraform.apply(&plan, &step).await?;
        if deployment.is_on_docker() {
            dev_registry::delete_leftovers(&deployment).await?;
        }
        step.finish(format!("Deleted {}", names.join(" and ")));
    } else if args.delete_backups && !kept_backups::list(&deployment).await?.is_empty() {
        print_message(&format!("This deletes all backups of {name}."));
        confirm(name, args.confirm.as_deref()).await?;
    }
    if args.delete_backups {
        kept_backups::delete(&deployment).await?;
    }
    let remaining = remaining(&deployment, &account).await?;
    let is_complete = remaining
        .iter()
        .all(|remainder| remainder.monthly_cost.is_some());
    args.output.print(&Outcome {
        environment: name.to_owned(),
        deleted: resources.len(),
        remaining,
        kept_backups: kept_backups::list(&deployment).await?.into_keys().collect(),
    })?;
    Ok(if is_complete {
        Status::Success
    } else {
        Status::Findings
    })
}

fn protected(deployment: &Deployment) -> Error {
    let name = deployment.name();
    let folder = deployment.environment.terraform_folder();
    Error::new(format!("{name} is protected from deletion")).next(format!(
        "Nothing was deleted. Set `deletion_protection = false` in `{folder}/terraform.tfvars`, \
         push it, and run `flux inferadb bootstrap {name} --only infrastructure`."
    ))
}

fn describe_backups(deployment: &Deployment, args: &DestroyArgs) -> &'static str {
    match (
        deployment.environment.declares("backup"),
        args.delete_backups,
    ) {
        (false, _) => " It has no backups.",
        (true, false) => " It keeps the backups and the secrets.",
        (true, true) => " It also deletes all backups.",
    }
}

async fn confirm(name: &str, given: Option<&str>) -> Result<()> {
    let typed = match given {
        Some(typed) => typed.to_owned(),
        None => {
            prompt::ask(
                &format!("Type `{name}` to delete it:"),
                &format!("--confirm {name}"),
            )
            .await?
        }
    };
    if typed == name {
        Ok(())
    } else {
        Err(Error::new(format!("`{typed}` is not `{name}`")).next("Nothing was deleted."))
    }
}

/// Terraform only deletes volumes and the content of buckets if the state allows it. Returns the
/// options that do.
async fn allow_deleting_data(
    deployment: &Deployment,
    terraform: &Terraform,
    resources: &[(String, String)],
    step: &Step,
) -> Result<Vec<String>> {
    // The other environments have no buckets, and always delete their volumes.
    if !deployment.environment.declares("backup") {
        return Ok(Vec::new());
    }
    let mut regions = deployment.environment.regions();
    for region in regions.values_mut().filter_map(Json::as_object_mut) {
        region.insert("force_destroy".to_owned(), json!(true));
    }
    let options = vec![
        format!("-var=regions={}", Json::Object(regions)),
        // Also with `--delete-backups`, so that an interrupted run leaves no state that deletes them.
        "-var=keep_backups=true".to_owned(),
    ];
    let holds_data =
        |kind: &str| ["inferadb_cluster", "inferadb_fdb_backup", "aws_s3_bucket"].contains(&kind);
    let mut targets: Vec<&String> = resources
        .iter()
        .filter(|(_, kind)| holds_data(kind))
        .map(|(address, _)| address)
        .collect();
    // The second attempt leaves out what an interrupted run has not completed, because the apply
    // would complete it.
    for _ in 0..2 {
        if targets.is_empty() {
            break;
        }
        let selection = targets.iter().map(|address| format!("-target={address}"));
        let plan = terraform
            .plan(&options.iter().cloned().chain(selection).collect::<Vec<_>>())
            .await?;
        if plan
            .changes
            .iter()
            .all(|change| change.action() == "update")
        {
            if !plan.changes.is_empty() {
                terraform.apply(&plan, step).await?;
            }
            break;
        }
        targets.retain(|address| {
            plan.changes
                .iter()
                .any(|change| change.address == **address && change.action() == "update")
        });
    }
    Ok(options)
}

async fn remaining(deployment: &Deployment, account: &Account) -> Result<Vec<Remainder>> {
    let environment = &deployment.environment;
    let name = deployment.name();
    let mut remaining: Vec<Remainder> = Vec::new();
    for cluster in deployment.fleet.environment(name)? {
        for resource in deployment.account(cluster).await?.resources {
            let name = format!("{} ({})", resource.name, resource.id);
            if !resource.is_kept && remaining.iter().all(|listed| listed.name != name) {
                remaining.push(Remainder {
                    kind: resource.kind,
                    name,
                    monthly_cost: None,
                });
            }
        }
    }
    if deployment.is_on_docker() {
        return Ok(remaining);
    }
    let prices = environment.prices()?;
    let mut add = |kind: &str, name: String, cost: f64| {
        remaining.push(Remainder {
            kind: kind.to_owned(),
            name,
            monthly_cost: Some(cost),
        });
    };
    if let Some(bucket) = environment
        .state_bucket(&deployment.values)
        .filter(|_| account.has_bucket)
    {
        add("S3 bucket", bucket.clone(), 0.0);
        add(
            "KMS key",
            format!("alias/{bucket}"),
            prices.get("month", "kms_key")?,
        );
        add("IAM policy", format!("inferadb-{name}-boundary"), 0.0);
        add("IAM role", format!("inferadb-{name}-account"), 0.0);
    }
    if let Some(domain) = deployment
        .values
        .text("domain")
        .filter(|_| account.zone.is_some())
    {
        add(
            "DNS zone",
            domain.to_owned(),
            prices.get("month", "hosted_zone")?,
        );
    }
    let store = SecretStore::new(&deployment.provider, &deployment.fleet, name)?;
    let copies: f64 = 1.0 + store.replica_regions().iter().map(|_| 1.0).sum::<f64>();
    for stored in store.list().await? {
        add(
            "secret",
            store.name(&stored.key),
            copies * prices.get("month", "secret")?,
        );
    }
    Ok(remaining)
}

impl Report for Outcome {
    fn text(&self) -> String {
        let name = &self.environment;
        if self.remaining.is_empty() && self.kept_backups.is_empty() {
            return format!("Nothing of {name} remains.\n");
        }
        let mut table = Table::new(&["REMAINS", "NAME", "A MONTH"]);
        for Remainder {
            kind,
            name,
            monthly_cost,
        } in &self.remaining
        {
            table.row(&[
                kind,
                name,
                &monthly_cost.map_or_else(|| "unknown".to_owned(), |cost| format!("${cost:.2}")),
            ]);
        }
        let total: f64 = self
            .remaining
            .iter()
            .filter_map(|remainder| remainder.monthly_cost)
            .sum();
        let mut text = format!("\n{}\n", table.text());
        let _ = if self
            .remaining
            .iter()
            .any(|remainder| remainder.monthly_cost.is_none())
        {
            writeln!(
                text,
                "What costs `unknown` is in no state. Run `flux inferadb bootstrap {name} \
                 --until infrastructure`, and destroy again."
            )
        } else {
            writeln!(
                text,
                "This costs ${total:.2} a month. To delete it too, follow \"Destroy\" in \
                 terraform/accounts/README.md."
            )
        };
        if !self.kept_backups.is_empty() {
            let _ = writeln!(
                text,
                "\nThe backups in {} remain too, with their replicas. They do not expire, and are \
                 billed by size. They need the secret `control`. To delete them, run `flux \
                 inferadb destroy {name} --delete-backups`.",
                self.kept_backups.join(" and ")
            );
        }
        text
    }
}
