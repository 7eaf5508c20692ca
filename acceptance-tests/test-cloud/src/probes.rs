//! Assumptions about a cloud that need no instance. One that fails does not hide the others.

use clouds::{BucketSpec, Grants, ProviderType};
use provider_requests::account::{DescribeAccount, Footprint, Nodes};
use provider_requests::home::{
    ApplyBucket, CompareBucket, CreateKey, DeleteBucket, DeleteKey, ListKeys, ProbeLocks,
};

use crate::{Result, Test};

pub(crate) const REPORTS_LIMITS: &str =
    "The account reports its limits for instances and load balancers";

/// The resources without instances, and what creating each of them shows.
const RESOURCES: [(&str, &str); 2] = [
    (
        "inferadb_region.test",
        "The account may create a network and a load balancer, and they keep our settings",
    ),
    (
        "inferadb_fdb_backup.test",
        "A bucket for backups keeps our settings",
    ),
];

/// Returns the name of the probes' bucket and key.
fn name(environment: &str) -> String {
    format!("inferadb-{environment}-probe")
}

impl Test {
    /// Reports each assumption, and returns how many are wrong.
    pub(crate) async fn probe(&self, environment: &str) -> usize {
        self.output.line("\n── Probe the cloud");
        let mut results = vec![(REPORTS_LIMITS, self.reports_limits().await)];
        if self.region.provider_type == ProviderType::DigitalOcean {
            let name = name(environment);
            results.extend([
                (
                    "Spaces keeps the rules of a bucket",
                    self.keeps_rules(&name).await,
                ),
                ("Spaces locks Terraform's states", self.locks(&name).await),
                (
                    "The API creates keys for Spaces",
                    self.creates_keys(&name).await,
                ),
            ]);
        }
        for (address, assumption) in RESOURCES {
            let target = format!("-target={address}");
            results.push((assumption, self.converge(&[&target]).await));
        }
        self.report(&results)
    }

    /// Prints the result for each assumption, and returns how many are wrong.
    pub(crate) fn report(&self, results: &[(&str, Result)]) -> usize {
        self.output.line("\n── Results of the probes");
        for (assumption, result) in results {
            self.output.line(&match result {
                Ok(()) => format!("ok: {assumption}"),
                Err(error) => format!("FAILED: {assumption}: {error}"),
            });
        }
        results.iter().filter(|(_, it)| it.is_err()).count()
    }

    /// Deletes what the probes have created without Terraform.
    pub(crate) async fn delete_probes(&self, environment: &str) -> Result {
        if self.region.provider_type != ProviderType::DigitalOcean {
            return Ok(());
        }
        let name = name(environment);
        self.ask(DeleteBucket { name: name.clone() }).await?;
        // A token without the scopes for keys must not block the clean-up. A probe has reported it.
        let keys = self.ask(ListKeys {}).await.unwrap_or_else(|error| {
            let warning =
                format!("warning: Check that the team has no Spaces key `{name}`: {error}");
            self.output.line(&warning);
            Vec::new()
        });
        for key in keys.into_iter().filter(|key| key.name == name) {
            self.ask(DeleteKey { id: key.id }).await?;
        }
        Ok(())
    }

    pub(crate) async fn reports_limits(&self) -> Result {
        let nodes = vec![Nodes {
            machine_type: "small".to_owned(),
            count: 1,
            disk_gib: 50,
        }];
        let request = DescribeAccount {
            footprint: Footprint {
                nodes,
                ..Footprint::default()
            },
            ..DescribeAccount::default()
        };
        let quotas = self.ask(request).await?.quotas;
        let expected = match self.region.provider_type {
            ProviderType::Aws => ["On-Demand", "Load Balancers"],
            ProviderType::Gcp => ["CPUS", "BACKEND_SERVICES"],
            _ => ["Droplet", "Load balancer"],
        };
        let is_missing = |word: &&str| !quotas.iter().any(|quota| quota.name.contains(word));
        match expected.into_iter().find(is_missing) {
            Some(word) => Err(format!("no limit has `{word}` in its name.").into()),
            None => Ok(()),
        }
    }

    async fn keeps_rules(&self, name: &str) -> Result {
        let spec = BucketSpec {
            name: name.to_owned(),
            retention_days: Some(1),
            abort_incomplete_days: 1,
        };
        self.ask(ApplyBucket { spec: spec.clone() }).await?;
        match self.ask(CompareBucket { spec }).await? {
            Some(differences) if differences.is_empty() => Ok(()),
            Some(differences) => Err(differences.join("; ").into()),
            None => Err("the bucket does not exist.".into()),
        }
    }

    async fn locks(&self, name: &str) -> Result {
        let bucket = name.to_owned();
        let problem = self.ask(ProbeLocks { bucket }).await?;
        problem.map_or(Ok(()), |problem| Err(problem.into()))
    }

    /// `bootstrap` creates both kinds: for a cluster's bucket, and for the user.
    async fn creates_keys(&self, name: &str) -> Result {
        for (bucket, permission) in [(name, "readwrite"), ("", "fullaccess")] {
            let grants = Grants::from([(bucket.to_owned(), permission.to_owned())]);
            let request = CreateKey {
                name: name.to_owned(),
                grants: grants.clone(),
            };
            let id = self.ask(request).await?.id;
            let keys = self.ask(ListKeys {}).await?;
            let listed = keys.into_iter().find(|key| key.id == id);
            self.ask(DeleteKey { id }).await?;
            let listed = listed.map(|key| key.grants);
            if listed.as_ref() != Some(&grants) {
                return Err(format!("sent the grants {grants:?}, and got {listed:?}.").into());
            }
        }
        Ok(())
    }
}
