//! The order of an upgrade of FoundationDB: `docs/runbooks/fdb-upgrade.md`.
//!
//! A client needs a library of the servers' minor version, and the servers cannot go back. The
//! operator only sees a sample of the clients, so this looks at their pods.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use inferadb_fleet::repository::tree::Tree;
use inferadb_terminal::PAGES;
use inferadb_terminal::error::{Error, ErrorKind, Result};
use serde_json::Value as Json;

use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::{Kubernetes, kinds};
use crate::clients::process::blocking;
use crate::database::containers::{CLIENT_LABEL, NAMESPACE, STATUS};
use crate::deployment::Deployment;

const SERVERS: &str = "flux/database/base/cluster.yaml";

/// A minor version, such as 7.3.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Minor(u32, u32);

impl Minor {
    /// Reads `7.3.79`, or the `7-3` in the name of a container.
    fn parse(text: &str) -> Option<Self> {
        let mut numbers = text.split(['.', '-']).map(|number| number.parse().ok());
        Some(Self(numbers.next()??, numbers.next()??))
    }
}

impl fmt::Display for Minor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.0, self.1)
    }
}

/// What a release deploys.
struct Desired {
    servers: Minor,
    libraries: BTreeSet<Minor>,
}

/// What a cluster runs.
struct Running {
    servers: Minor,
    /// The libraries of each client's pod.
    clients: BTreeMap<String, BTreeSet<Minor>>,
}

/// Fails if a cluster's next release would cut clients off from its database.
pub(crate) async fn check(deployment: &Deployment, cluster: &Cluster) -> Result<()> {
    let environment = deployment.environment.clone();
    if !cluster.has_database() || !environment.has_other_release(&cluster.region) {
        return Ok(());
    }
    let Some(mut running) = Running::read(cluster).await? else {
        return Ok(());
    };
    let release = environment.release(deployment.region(cluster)?).clone();
    let page = release.page("docs/runbooks/fdb-upgrade.md");
    let desired = blocking(move || Desired::read(&environment.release_tree(&release)?)).await?;
    // Replication stops until all regions have the same version, so all must be able to follow.
    if desired.servers > running.servers {
        for other in deployment
            .clusters()?
            .into_iter()
            .filter(|it| it.name != cluster.name)
        {
            let others = Running::read(other).await?;
            running
                .clients
                .extend(others.into_iter().flat_map(|it| it.clients));
        }
    }
    match conflict(&running, &desired) {
        None => Ok(()),
        Some((problem, advice)) => Err(Error::new(problem)
            .context(&cluster.name)
            .next(format!("Nothing was changed. {advice}: {page}"))),
    }
}

/// Fails if a change of the repository's own tree would cut clients off. The release `local` deploys
/// at the merge, so only the plan can check it.
pub(super) fn check_local(before: &Tree, after: &Tree) -> Result<()> {
    let read = |tree: &Tree| {
        tree.has_file(SERVERS)
            .then(|| Desired::read(tree))
            .transpose()
    };
    let (Some(old), Some(new)) = (read(before)?, read(after)?) else {
        return Ok(());
    };
    let running = Running {
        servers: old.servers,
        clients: [("of each client".to_owned(), old.libraries)].into(),
    };
    conflict(&running, &new).map_or(Ok(()), |(problem, advice)| {
        Err(Error::new(problem).next(format!("{advice}: {PAGES}/docs/runbooks/fdb-upgrade.md")))
    })
}

/// Returns why a release must not be deployed yet, and what to do instead.
fn conflict(running: &Running, desired: &Desired) -> Option<(String, &'static str)> {
    let (old, new) = (running.servers, desired.servers);
    if new < old {
        let problem = format!("the release would downgrade FoundationDB from {old} to {new}");
        return Some((problem, "Only a restore can do that"));
    }
    if !desired.libraries.contains(&old) {
        let problem = format!(
            "the database runs FoundationDB {old}, for which the release has no client library"
        );
        return Some((
            problem,
            "Apply the releases in between first, one at a time",
        ));
    }
    let clients = running.clients.iter();
    let mut unprepared = clients.filter(|(_, libraries)| new != old && !libraries.contains(&new));
    let (pod, _) = unprepared.next()?;
    let problem = format!(
        "the release upgrades FoundationDB to {new}, for which the pod {pod} has no client library"
    );
    let advice = "Apply the release that adds the library first, and wait until all pods are new";
    Some((problem, advice))
}

impl Desired {
    fn read(tree: &Tree) -> Result<Self> {
        let read = |path: &str| {
            let text = tree.text(path).map_err(|it| Error::new(it.to_string()))?;
            serde_saphyr::from_str::<Json>(&text)
                .map_err(|error| Error::new(format!("the release's `{path}` is invalid: {error}")))
        };
        let client = read("flux/common/foundationdb-storage/pod.yaml")?;
        Ok(Self {
            servers: version(&read(SERVERS)?["spec"]["version"])?,
            libraries: libraries(&client["spec"]["template"]),
        })
    }
}

impl Running {
    /// Returns `None` if no database has started yet.
    async fn read(cluster: &Cluster) -> Result<Option<Self>> {
        let context = format!("cannot check the database of {}", cluster.name);
        Self::ask(cluster).await.map_err(|it| it.context(context))
    }

    async fn ask(cluster: &Cluster) -> Result<Option<Self>> {
        let api = match Kubernetes::connect(cluster).await {
            Err(error) if error.kind() == ErrorKind::MissingCluster => return Ok(None),
            api => api?,
        };
        let databases = api.list(kinds::FOUNDATIONDB_CLUSTER, Some(NAMESPACE));
        let databases = databases.await?;
        let mut versions = databases.iter().map(|it| &it.0["status"]["runningVersion"]);
        let Some(servers) = versions.find(|version| !version.is_null()) else {
            return Ok(None);
        };
        let mut pods = api.pods_with(None, CLIENT_LABEL).await?;
        pods.extend(api.pods_with(Some(NAMESPACE), STATUS.label).await?);
        pods.retain(|pod| !pod.has_ended());
        let clients = pods.iter().map(|pod| {
            let name = format!("{} in {}", pod.qualified_name(), cluster.name);
            (name, libraries(&pod.0))
        });
        Ok(Some(Self {
            servers: version(servers)?,
            clients: clients.collect(),
        }))
    }
}

fn version(value: &Json) -> Result<Minor> {
    let minor = value.as_str().and_then(Minor::parse);
    minor.ok_or_else(|| Error::new(format!("{value} is no version of FoundationDB")))
}

/// Returns the versions that the init containers of a pod copy.
fn libraries(pod: &Json) -> BTreeSet<Minor> {
    let containers = pod["spec"]["initContainers"]
        .as_array()
        .into_iter()
        .flatten();
    containers
        .filter_map(|it| Minor::parse(it["name"].as_str()?.strip_prefix("fdb-library-")?))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clients_have_a_library_before_and_as_long_as_the_servers_need_it() {
        let set = |text: &str| text.split(' ').filter_map(Minor::parse).collect();
        let minor = |text| Minor::parse(text).unwrap();
        for ((servers, client), (next, libraries), expected) in [
            (("7.3.1", "7.3"), ("7.3.9", "7.3"), None),
            (("7.3", "7.3"), ("7.3", "7.3 7.4"), None),
            (("7.3", "7.3 7.4"), ("7.4", "7.3 7.4"), None),
            (("7.4", "7.3 7.4"), ("7.4", "7.4"), None),
            (("7.9", "7.9 7.10"), ("7.10", "7.9 7.10"), None),
            // A broken client must not block a release that leaves the servers alone.
            (("7.3", ""), ("7.3", "7.3"), None),
            (("7.3", "7.3"), ("7.4", "7.3 7.4"), Some("the pod shop/web")),
            (
                ("7.3", "7.3 7.4"),
                ("7.4", "7.4"),
                Some("runs FoundationDB 7.3"),
            ),
            (("7.4", "7.3 7.4"), ("7.3", "7.3 7.4"), Some("downgrade")),
        ] {
            let running = Running {
                servers: minor(servers),
                clients: [
                    ("inferadb/engine".to_owned(), set("7.3 7.4 7.9 7.10")),
                    ("shop/web".to_owned(), set(client)),
                ]
                .into(),
            };
            let desired = Desired {
                servers: minor(next),
                libraries: set(libraries),
            };
            match (conflict(&running, &desired), expected) {
                (Some((problem, _)), Some(text)) => assert!(problem.contains(text), "{problem}"),
                (actual, expected) => assert_eq!(actual.map(|it| it.1), expected),
            }
        }
    }
}
