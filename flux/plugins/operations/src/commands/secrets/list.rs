//! `flux inferadb secrets list`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use clap::Args;
use futures_util::future::join_all;
use inferadb_terminal::Status;
use inferadb_terminal::error::Result;
use serde::Serialize;

use crate::clients::inventory::{Fleet, RepositoryArgs};
use crate::clients::provider::Provider;
use crate::output::duration::{format_time, parse_time, short, since};
use crate::output::progress::Step;
use crate::output::{OutputArgs, Report, Table};
use crate::secrets::rotation::Site;
use crate::secrets::secret_store::SecretStore;

/// List the secrets of each environment, with the age and the consumers of each secret.
///
/// The age is that of the value in the store. The consumers come from the running clusters. The command
/// reads no values. Dev has no store: the cluster generates the secrets.
///
/// Exit codes: 0 for success, 1 if a store or cluster cannot be read or a key is missing, 2 if the
/// command fails.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  # List the secrets of all environments
  flux inferadb secrets list

  # Show when each secret of production last changed
  flux inferadb secrets list production --output json | jq '.secrets[] | {key, changed}'")]
pub(super) struct ListArgs {
    /// Environment to list [default: all]
    #[arg(value_name = "ENV")]
    environment: Option<String>,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    repository: RepositoryArgs,
}

#[derive(Default, Serialize)]
struct List {
    secrets: Vec<Entry>,
    /// What could not be read.
    errors: Vec<String>,
}

#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
struct Entry {
    environment: String,
    key: String,
    /// `false` if a cluster reads the key, but the store does not have it.
    is_stored: bool,
    changed: Option<String>,
    /// The Kubernetes Secrets with a copy.
    copies: BTreeSet<String>,
    workloads: BTreeSet<String>,
}

pub(super) async fn run(args: &ListArgs) -> Result<Status> {
    let fleet = Fleet::open(&args.repository)?;
    let clusters = fleet.select(args.environment.as_deref())?;
    let with_store = clusters
        .iter()
        .filter(|cluster| args.environment.is_some() || !cluster.is_on_docker());
    let environments: BTreeSet<&str> = with_store
        .map(|cluster| cluster.environment.as_str())
        .collect();
    let provider = Provider::locate()?;
    let step = Step::start("Reading the stores and the clusters");
    let mut list = List::default();
    for part in join_all(
        environments
            .into_iter()
            .map(|environment| read(&provider, &fleet, environment)),
    )
    .await
    {
        let part = part?;
        list.secrets.extend(part.secrets);
        list.errors.extend(part.errors);
    }
    drop(step);
    args.output.print(&list)?;
    Ok(
        if list.errors.is_empty() && list.secrets.iter().all(|entry| entry.is_stored) {
            Status::Success
        } else {
            Status::Findings
        },
    )
}

async fn read(provider: &Provider, fleet: &Fleet, environment: &str) -> Result<List> {
    let store = SecretStore::new(provider, fleet, environment)?;
    let clusters = fleet.environment(environment)?;
    let (stored, sites) = tokio::join!(store.list_any(), Site::read_all(&clusters));
    let mut errors = Vec::new();
    let stored = match stored {
        Ok((stored, failure)) => {
            errors.extend(failure.map(|error| error.to_string()));
            stored
        }
        Err(error) => {
            let error = error.context(format!("cannot read the store of `{environment}`"));
            return Ok(List {
                secrets: Vec::new(),
                errors: vec![error.to_string()],
            });
        }
    };
    let mut entries: BTreeMap<String, Entry> = stored
        .into_iter()
        .map(|stored| {
            (
                stored.key,
                Entry {
                    is_stored: true,
                    changed: stored.changed.map(format_time),
                    ..Entry::default()
                },
            )
        })
        .collect();
    for site in sites.iter().filter_map(|site| {
        site.as_ref()
            .map_err(|error| errors.push(error.to_string()))
            .ok()
    }) {
        for key in site.inventory.keys() {
            let entry = entries.entry(key.to_owned()).or_default();
            let consumers = site.inventory.consumers(key, |_| true);
            entry.copies.extend(consumers.secrets());
            entry.workloads.extend(consumers.workloads());
        }
    }
    let secrets = entries.into_iter().map(|(key, entry)| Entry {
        environment: environment.to_owned(),
        key,
        ..entry
    });
    Ok(List {
        secrets: secrets.collect(),
        errors,
    })
}

impl Report for List {
    fn text(&self) -> String {
        let mut table = Table::new(&["ENVIRONMENT", "KEY", "AGE", "CONSUMERS"]);
        for entry in &self.secrets {
            let age = entry
                .changed
                .as_deref()
                .and_then(parse_time)
                .map(|changed| short(since(changed)));
            let age =
                age.unwrap_or_else(|| if entry.is_stored { "-" } else { "missing" }.to_owned());
            // Controllers such as Flux read some Secrets through the API.
            let secrets = entry
                .copies
                .iter()
                .filter(|_| entry.workloads.is_empty())
                .map(|secret| format!("Secret {secret}"));
            let mut consumers = entry.workloads.iter().cloned().chain(secrets);
            table.row(&[
                &entry.environment,
                &entry.key,
                &age,
                &consumers.next().unwrap_or_else(|| "-".to_owned()),
            ]);
            consumers.for_each(|consumer| table.row(&["", "", "", &consumer]));
        }
        let mut text = if self.secrets.is_empty() {
            "Found no secrets with these credentials.\n".to_owned()
        } else {
            table.text()
        };
        for error in &self.errors {
            let _ = writeln!(text, "✗ {error}");
        }
        text
    }
}
