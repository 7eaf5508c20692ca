//! What remains after `destroy`, and what it costs.

use std::fmt::Write as _;

use inferadb_terminal::error::Result;
use serde::Serialize;

use super::volumes::Volumes;
use crate::clients::inventory::Cluster;
use crate::deployment::{Deployment, Remainder, kept_backups};
use crate::output::{Report, Table};

const GUIDE: &str = "docs/reference/homes.md#delete-what-remains";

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
    #[serde(skip)]
    guide: String,
}

impl Outcome {
    pub(super) async fn read(
        deployment: &Deployment,
        clusters: &[&Cluster],
        volumes: &[Volumes<'_>],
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
        for volumes in volumes {
            remaining.extend(volumes.remainders(deployment).await?);
        }
        let kept_backups = kept_backups::list(deployment, region).await?;
        let kept_backups: Vec<String> = kept_backups.into_keys().collect();
        if region.is_none() {
            remaining.extend(deployment.shared_remainders(&kept_backups).await?);
        }
        let home = deployment.environment.home();
        Ok(Self {
            environment: deployment.name().to_owned(),
            region: region.map(str::to_owned),
            deleted,
            remaining,
            kept_backups,
            has_replicas: home.is_some_and(|it| it.facts().has_replicas),
            guide: deployment.settings().release.page(GUIDE),
        })
    }

    pub(super) fn is_complete(&self) -> bool {
        self.remaining
            .iter()
            .all(|remainder| remainder.monthly_cost.is_some())
    }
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
                "\n{}\nThis costs ${total:.2} a month. To delete these objects too, follow {}\n",
                table.text(),
                self.guide
            )
        } else {
            format!(
                "\n{}\nWhat costs `unknown` is in no state. Run `flux inferadb bootstrap {name} \
                 --until infrastructure`, and destroy again.\n",
                table.text()
            )
        };
        if self.remaining.iter().any(|it| it.kind == "volume") {
            let _ = writeln!(
                text,
                "\nTo delete the volumes, run `flux inferadb destroy {name} --delete-volumes`."
            );
        }
        if !self.kept_backups.is_empty() {
            let mut buckets = self.kept_backups.iter();
            let has_database = buckets.any(|it| kept_backups::is_of_foundationdb(it));
            let _ = writeln!(
                text,
                "\nThe backups in {} remain too{}. The backups do not expire, and are billed by \
                 size.{} To delete the backups, run `flux inferadb destroy {name} \
                 --delete-backups`.",
                self.kept_backups.join(" and "),
                if self.has_replicas && has_database {
                    ", with their replicas"
                } else {
                    ""
                },
                if has_database {
                    " A restore needs the secret `control`."
                } else {
                    ""
                }
            );
        }
        text
    }
}
