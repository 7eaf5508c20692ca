//! Secrets in AWS Secrets Manager.

use std::time::{Duration, SystemTime};

use aws_sdk_secretsmanager::types::{
    Filter, FilterNameStringType, ReplicaRegionType, ReplicationStatusType, StatusType,
};
use clouds::{Error, Result, SecretApi, StoredSecret};
use clouds_macros::async_trait;
use zeroize::Zeroizing;

use crate::call::{Api, Poll, random_token};
use crate::client::Aws;
use crate::inventory::pages;

const CURRENT: &str = "AWSCURRENT";
/// Label of the last version that was added. Without a label, it would become current at once.
const PROPOSED: &str = "INFERADB_PROPOSED";
const REPLICATE: &str = "secretsmanager:ReplicateSecretToRegions";
/// A copy usually takes seconds.
const REPLICATION_TIMEOUT: Duration = Duration::from_mins(1);

struct Version {
    id: Option<String>,
    value: Zeroizing<String>,
}

fn describe(name: &str) -> String {
    format!("secret `{name}`")
}

async fn current(aws: &Aws, name: &str) -> Result<Option<Version>> {
    let client = &aws.clients().secrets_manager;
    let response = aws
        .call(
            Api::SecretsManager,
            "secretsmanager:GetSecretValue",
            describe(name),
        )
        .send(|| client.get_secret_value().secret_id(name).send())
        .await;
    match response {
        Ok(response) => Ok(Some(Version {
            id: response.version_id,
            value: Zeroizing::new(response.secret_string.unwrap_or_default()),
        })),
        Err(failure) if failure.is(&["ResourceNotFoundException"]) => Ok(None),
        Err(failure) => Err(failure.into()),
    }
}

async fn replicas(aws: &Aws, name: &str) -> Result<Vec<ReplicationStatusType>> {
    let client = &aws.clients().secrets_manager;
    let secret = aws
        .call(
            Api::SecretsManager,
            "secretsmanager:DescribeSecret",
            describe(name),
        )
        .retry_codes(&["ResourceNotFoundException"])
        .send(|| client.describe_secret().secret_id(name).send())
        .await?;
    Ok(secret.replication_status.unwrap_or_default())
}

fn replica_in<'r>(
    replicas: &'r [ReplicationStatusType],
    region: &str,
) -> Option<&'r ReplicationStatusType> {
    replicas
        .iter()
        .rfind(|replica| replica.region() == Some(region))
}

/// Returns whether a region has the current value. AWS reports a replica that it cannot write
/// inside a successful response, and the region then keeps serving whatever it had.
fn is_in_sync(replicas: &[ReplicationStatusType], name: &str, region: &str) -> Result<bool> {
    let Some(replica) = replica_in(replicas, region) else {
        return Ok(false);
    };
    if replica.status() != Some(&StatusType::Failed) {
        return Ok(replica.status() == Some(&StatusType::InSync));
    }
    let reason = replica.status_message().unwrap_or("AWS gives no reason");
    Err(Error::Failed {
        operation: REPLICATE,
        object: format!("the copy of secret `{name}` in `{region}`"),
        message: format!(
            "{}. If that region has an outdated secret with this name, delete it with `aws \
             secretsmanager delete-secret --region {region} --secret-id {name} \
             --force-delete-without-recovery`. Then run the command again",
            reason.trim_end_matches('.')
        ),
    })
}

#[async_trait]
impl SecretApi for Aws {
    async fn list_secrets(&self, prefix: &str) -> Result<Vec<StoredSecret>> {
        let client = &self.clients().secrets_manager;
        let filter = Filter::builder()
            .key(FilterNameStringType::Name)
            .values(prefix)
            .build();
        let entries = pages(
            self,
            Api::SecretsManager,
            "secretsmanager:ListSecrets",
            "the secrets of the environment",
            |token| {
                client
                    .list_secrets()
                    .filters(filter.clone())
                    .set_next_token(token)
                    .send()
            },
            |page| (page.secret_list.unwrap_or_default(), page.next_token),
        );
        let mut secrets: Vec<StoredSecret> = entries
            .await?
            .into_iter()
            .filter_map(|entry| {
                let changed = entry
                    .last_changed_date
                    .or(entry.created_date)
                    .and_then(|date| SystemTime::try_from(date).ok());
                Some(StoredSecret {
                    name: entry.name.filter(|name| name.starts_with(prefix))?,
                    changed,
                })
            })
            .collect();
        secrets.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(secrets)
    }

    async fn read_secret(&self, name: &str) -> Result<Option<Zeroizing<String>>> {
        Ok(current(self, name).await?.map(|version| version.value))
    }

    async fn secret_version(&self, name: &str) -> Result<Option<String>> {
        Ok(current(self, name).await?.and_then(|version| version.id))
    }

    async fn create_secret(&self, name: &str, value: &str, _: &[String]) -> Result<bool> {
        let client = &self.clients().secrets_manager;
        let token = random_token();
        let call = self.call(
            Api::SecretsManager,
            "secretsmanager:CreateSecret",
            describe(name),
        );
        match call
            .send(|| {
                client
                    .create_secret()
                    .name(name)
                    .secret_string(value)
                    .client_request_token(&token)
                    .send()
            })
            .await
        {
            Ok(_) => Ok(true),
            Err(failure) if failure.is(&["ResourceExistsException"]) => Ok(false),
            Err(failure) => Err(failure.into()),
        }
    }

    async fn update_secret(
        &self,
        name: &str,
        value: &str,
        replaces: &str,
    ) -> Result<Option<String>> {
        let client = &self.clients().secrets_manager;
        let token = random_token();
        self.call(
            Api::SecretsManager,
            "secretsmanager:PutSecretValue",
            describe(name),
        )
        .send(|| {
            client
                .put_secret_value()
                .secret_id(name)
                .secret_string(value)
                .client_request_token(&token)
                .version_stages(PROPOSED)
                .send()
        })
        .await?;
        // The token is the ID of the version. The label only moves if `replaces` has it (API
        // reference, `UpdateSecretVersionStage`).
        let moved = self
            .call(
                Api::SecretsManager,
                "secretsmanager:UpdateSecretVersionStage",
                describe(name),
            )
            .send(|| {
                client
                    .update_secret_version_stage()
                    .secret_id(name)
                    .version_stage(CURRENT)
                    .remove_from_version_id(replaces)
                    .move_to_version_id(&token)
                    .send()
            })
            .await;
        let Err(failure) = moved else {
            return Ok(Some(token));
        };
        match self.secret_version(name).await? {
            // The response to an earlier attempt was lost.
            Some(id) if id == token => Ok(Some(token)),
            Some(id) if id != replaces => Ok(None),
            _ => Err(failure.into()),
        }
    }

    async fn replicate_secret(&self, name: &str, regions: &[String], replaces: bool) -> Result<()> {
        let client = &self.clients().secrets_manager;
        let mut current = replicas(self, name).await?;
        // AWS never retries a failed replica by itself.
        let missing: Vec<_> = regions
            .iter()
            .filter(|region| {
                replica_in(&current, region)
                    .is_none_or(|replica| replica.status() == Some(&StatusType::Failed))
            })
            .map(|region| ReplicaRegionType::builder().region(region).build())
            .collect();
        if !missing.is_empty() {
            let started = self
                .call(Api::SecretsManager, REPLICATE, describe(name))
                .not_idempotent()
                .send(|| {
                    client
                        .replicate_secret_to_regions()
                        .secret_id(name)
                        .set_add_replica_regions(Some(missing.clone()))
                        .force_overwrite_replica_secret(replaces)
                        .send()
                })
                .await?;
            current = started.replication_status.unwrap_or_default();
        }
        let mut poll = Poll::new(REPLICATION_TIMEOUT, Duration::from_secs(2));
        for region in regions {
            while !is_in_sync(&current, name, region)? {
                let object = format!("the copy of secret `{name}` in `{region}`");
                poll.pause_or_timeout(&object, "in sync").await?;
                current = replicas(self, name).await?;
            }
        }
        Ok(())
    }

    async fn promote_secret(&self, name: &str, lost_regions: &[String]) -> Result<()> {
        let client = &self.clients().secrets_manager;
        let call = |action| self.call(Api::SecretsManager, action, describe(name));
        let described = call("secretsmanager:DescribeSecret")
            .send(|| client.describe_secret().secret_id(name).send())
            .await;
        let secret = match described {
            Err(failure) if failure.is(&["ResourceNotFoundException"]) => return Ok(()),
            described => described?,
        };
        let is_lost = |region: &String| lost_regions.contains(region);
        if secret.primary_region.as_ref().is_some_and(is_lost) {
            // It needs no answer of the primary region (user guide, "Promote a replica secret").
            call("secretsmanager:StopReplicationToReplica")
                .not_idempotent()
                .send(|| client.stop_replication_to_replica().secret_id(name).send())
                .await?;
        }
        Ok(())
    }
}
