//! Compares the databases of an environment. A region cannot know that it is outdated while it is
//! cut off from the others.

use super::model::{ClusterStatus, Problem, ProblemKind};
use crate::clients::inventory::Role;

/// Reports the regions that are fenced, or whose data is not that of the others.
pub(crate) fn compare_copies(clusters: &mut [ClusterStatus]) {
    let findings: Vec<_> = clusters
        .iter()
        .map(|cluster| finding(cluster, clusters))
        .collect();
    for (cluster, finding) in clusters.iter_mut().zip(findings) {
        let Some((kind, finding)) = finding else {
            continue;
        };
        // `status` cannot tell which copy may be deleted, so it only advises a dry run.
        let cause = format!(
            "{finding}. Do not unlock or delete a database. `flux inferadb replicate {} {} \
             --dry-run` gives the next step",
            cluster.environment, cluster.region
        );
        // First, because it explains unready pods and a stopped replication.
        let problem = Problem::error(kind, "Data".to_owned(), cause);
        cluster.problems.insert(0, problem);
        cluster.conclude();
    }
}

fn finding(cluster: &ClusterStatus, clusters: &[ClusterStatus]) -> Option<(ProblemKind, String)> {
    let own = cluster.database.as_ref()?;
    if own.fenced == Some(true) {
        let finding = "fenced: it knows of newer data, and stays locked";
        return Some((ProblemKind::Locked, finding.to_owned()));
    }
    let identity = own.identity.as_ref()?;
    let epoch = own.epoch?;
    let mut others = clusters
        .iter()
        .filter(|other| other.environment == cluster.environment && other.name != cluster.name);
    others.find_map(|other| {
        let name = &other.name;
        let database = other.database.as_ref()?;
        let other_epoch = database.epoch?;
        let is_same = database.identity.as_ref()? == identity;
        let is_active = database.role == Some(Role::Active);
        if is_same && other_epoch > epoch {
            let finding = format!("outdated: it has epoch {epoch}, and {name} has {other_epoch}");
            Some((ProblemKind::Behind, finding))
        } else if !is_same && is_active {
            let finding = format!("it is no copy of {name}, and may be the only one of its data");
            Some((ProblemKind::Invalid, finding))
        } else if other_epoch == epoch && is_active && own.role == Some(Role::Active) {
            Some((ProblemKind::Failing, format!("{name} is active too")))
        } else {
            None
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::health::status::model::Database;

    /// Each cluster is `ENVIRONMENT ROLE IDENTITY EPOCH`.
    fn findings(clusters: &[&str]) -> Vec<String> {
        let cluster = |(name, text): (char, &&str)| {
            let words: Vec<&str> = text.split(' ').collect();
            ClusterStatus {
                name: name.to_string(),
                environment: words[0].to_owned(),
                database: Some(Database {
                    role: words[1].parse().ok(),
                    identity: Some(words[2].to_owned()),
                    epoch: words[3].parse().ok(),
                    ..Database::default()
                }),
                ..ClusterStatus::default()
            }
        };
        let clusters: Vec<_> = ('a'..).zip(clusters).map(cluster).collect();
        clusters
            .iter()
            .map(|cluster| finding(cluster, &clusters).map_or_default(|(_, text)| text))
            .collect()
    }

    #[test]
    fn the_data_decides_which_region_is_outdated() {
        assert_eq!(
            findings(&["prod active x 2", "prod standby x 2", "staging active y 9"]),
            [""; 3]
        );
        // The commit of a failover to the second region was reverted.
        let outdated = "outdated: it has epoch 1, and b has 2";
        assert_eq!(
            findings(&["prod active x 1", "prod standby x 2", "prod standby x 1"]),
            [outdated, "", outdated]
        );
        assert_eq!(
            findings(&["prod active x 2", "prod active x 2"]),
            ["b is active too", "a is active too"]
        );
    }

    #[test]
    fn the_standby_of_a_rebuilt_region_is_not_outdated() {
        assert_eq!(
            findings(&["prod active y 2", "prod standby x 1"]),
            [
                "",
                "it is no copy of a, and may be the only one of its data"
            ]
        );
    }
}
