//! What remains after `destroy`, and what it costs.

use std::fmt::Write as _;

use inferadb_environment::{Environment, Home};
use inferadb_terminal::error::Result;
use serde::Serialize;

use crate::deployment::{Deployment, Leftovers, kept_backups};
use crate::inventory::Cluster;
use crate::output::{Report, Table};
use crate::secret_store::{CloudStore, SecretStore};

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Outcome {
    environment: String,
    /// `None` for the whole environment.
    region: Option<String>,
    /// The number of Terraform resources.
    deleted: usize,
    remaining: Vec<Remainder>,
    /// The names of the buckets.
    kept_backups: Vec<String>,
    #[serde(skip)]
    has_replicas: bool,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Remainder {
    kind: String,
    name: String,
    /// US dollars a month. `None` for what should have been deleted, whose size is not known.
    monthly_cost: Option<f64>,
}

impl Outcome {
    pub(super) async fn read(
        deployment: &Deployment,
        clusters: &[&Cluster],
        region: Option<&str>,
        deleted: usize,
    ) -> Result<Self> {
        let mut remaining: Vec<Remainder> = Vec::new();
        for cluster in clusters {
            for resource in deployment.account(cluster).await?.resources {
                let name = format!("{} ({})", resource.name, resource.id);
                let is_selected = region.is_none() || resource.region == cluster.region;
                if is_selected
                    && !resource.is_kept
                    && remaining.iter().all(|listed| listed.name != name)
                {
                    remaining.push(Remainder {
                        kind: clouds::tags::kind_name(resource.kind).to_owned(),
                        name,
                        monthly_cost: None,
                    });
                }
            }
        }
        let home = deployment.environment.home();
        match home.filter(|_| region.is_none()) {
            Some(Home::Aws) => remaining.extend(on_aws(deployment).await?),
            Some(Home::DigitalOcean) => remaining.extend(in_spaces(deployment, clusters).await?),
            Some(Home::Gcp) => remaining.extend(on_google(deployment).await?),
            None => {}
        }
        Ok(Self {
            environment: deployment.name().to_owned(),
            region: region.map(str::to_owned),
            deleted,
            remaining,
            kept_backups: kept_backups::names(deployment, clusters).await?,
            has_replicas: home.is_some_and(Home::has_replicas),
        })
    }

    pub(super) fn is_complete(&self) -> bool {
        self.remaining
            .iter()
            .all(|remainder| remainder.monthly_cost.is_some())
    }
}

/// Lists what belongs to no region, with the home DigitalOcean.
async fn in_spaces(deployment: &Deployment, clusters: &[&Cluster]) -> Result<Vec<Remainder>> {
    let remainder = |kind: &str, name: &str, cost: f64| Remainder {
        kind: kind.to_owned(),
        name: name.to_owned(),
        monthly_cost: Some(cost),
    };
    let prices = deployment.read(Environment::prices).await?;
    // One subscription covers all buckets.
    let mut subscription = prices
        .of(Home::DigitalOcean.cloud())
        .get("month", "spaces")?;
    let mut remaining: Vec<Remainder> = Leftovers::find(deployment, clusters)
        .await?
        .state_buckets()
        .map(|name| remainder("Spaces bucket", name, std::mem::take(&mut subscription)))
        .collect();
    if let Some(zone) = deployment.zone().await? {
        remaining.push(remainder("DNS zone", &zone.id, 0.0));
    }
    let folder = deployment.environment.secrets_folder();
    remaining.extend(folder.map(|folder| remainder("SOPS files", &folder, 0.0)));
    Ok(remaining)
}

/// Lists what belongs to no region, with the home Google Cloud.
async fn on_google(deployment: &Deployment) -> Result<Vec<Remainder>> {
    let prices = deployment.read(Environment::prices).await?;
    let prices = prices.of(Home::Gcp.cloud());
    let remainder = |kind: &str, name: &str, cost: f64| Remainder {
        kind: kind.to_owned(),
        name: name.to_owned(),
        monthly_cost: Some(cost),
    };
    let mut remaining = Vec::new();
    let has_state = deployment.shared_account().await?.has_bucket;
    if let Some(terraform) = deployment.account_root()?.filter(|_| has_state) {
        terraform.init(true).await?;
        let state = terraform.state().await?;
        let zone_price = prices.get("month", "hosted_zone")?;
        for (kind, resource, attribute, cost) in [
            ("bucket", "google_storage_bucket", "name", 0.0),
            ("DNS zone", "google_dns_managed_zone", "name", zone_price),
            ("secret", "google_secret_manager_secret", "secret_id", 0.0),
            ("service account", "google_service_account", "email", 0.0),
            ("budget", "google_billing_budget", "display_name", 0.0),
        ] {
            for name in state.values(resource, attribute) {
                remaining.push(remainder(kind, name, cost));
            }
        }
    }
    let store = SecretStore::new(&deployment.provider, &deployment.fleet, deployment.name())?;
    for stored in store.list().await? {
        remaining.push(remainder(
            "secret",
            &stored.key,
            prices.get("month", "secret")?,
        ));
    }
    Ok(remaining)
}

/// Lists what belongs to no region, with the home AWS.
async fn on_aws(deployment: &Deployment) -> Result<Vec<Remainder>> {
    let name = deployment.name();
    let account = deployment.shared_account().await?;
    let prices = deployment.read(Environment::prices).await?;
    let mut remaining = Vec::new();
    let mut add = |kind: &str, name: String, cost: f64| {
        remaining.push(Remainder {
            kind: kind.to_owned(),
            name,
            monthly_cost: Some(cost),
        });
    };
    if let Some(terraform) = deployment.account_root()?.filter(|_| account.has_bucket) {
        terraform.init(true).await?;
        let state = terraform.state().await?;
        for (kind, resource, attribute, cost) in [
            ("S3 bucket", "aws_s3_bucket", "bucket", 0.0),
            (
                "KMS key",
                "aws_kms_alias",
                "name",
                prices.get("month", "kms_key")?,
            ),
            ("IAM policy", "aws_iam_policy", "name", 0.0),
            ("IAM role", "aws_iam_role", "name", 0.0),
            (
                "OIDC provider",
                "aws_iam_openid_connect_provider",
                "url",
                0.0,
            ),
            ("budget", "aws_budgets_budget", "name", 0.0),
        ] {
            for name in state.values(resource, attribute) {
                add(kind, name.to_owned(), cost);
            }
        }
    }
    if let Some(domain) = deployment.domain().filter(|_| account.zone.is_some()) {
        add(
            "DNS zone",
            domain.to_owned(),
            prices.get("month", "hosted_zone")?,
        );
    }
    let store = CloudStore::new(&deployment.provider, &deployment.fleet, name, Home::Aws)?;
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
        let name = match &self.region {
            Some(region) => format!("{} {region}", self.environment),
            None => self.environment.clone(),
        };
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
        let mut text = if self.remaining.is_empty() {
            String::new()
        } else if self.is_complete() {
            format!(
                "\n{}\nThis costs ${total:.2} a month. To delete it too, follow \"Destroy\" in \
                 terraform/accounts/README.md.\n",
                table.text()
            )
        } else {
            format!(
                "\n{}\nWhat costs `unknown` is in no state. Run `flux inferadb bootstrap {name} \
                 --until infrastructure`, and destroy again.\n",
                table.text()
            )
        };
        if !self.kept_backups.is_empty() {
            let _ = writeln!(
                text,
                "\nThe backups in {} remain too{}. They do not expire, and are \
                 billed by size. They need the secret `control`. To delete them, run `flux \
                 inferadb destroy {name} --delete-backups`.",
                self.kept_backups.join(" and "),
                if self.has_replicas {
                    ", with their replicas"
                } else {
                    ""
                }
            );
        }
        text
    }
}
