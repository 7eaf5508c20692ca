//! `home`: the buckets, keys and DNS record of an environment, which no Terraform state manages.

use std::net::Ipv4Addr;

use clap::{Args, Subcommand};
use clouds::{BucketSpec, Cloud, CloudRegion, Error, Grants, Scope};
use serde::de::DeserializeOwned;
use serde_json::{Value as Json, json};

/// Manage the buckets, keys and DNS zone of an environment whose home is DigitalOcean, for `flux
/// inferadb`. Prints JSON.
#[derive(Args, Debug)]
#[command(after_long_help = "Examples:
  terraform-provider-inferadb home digitalocean/sfo3 ingress staging sfo1
  terraform-provider-inferadb home digitalocean/sfo3 set-record example.com api 203.0.113.7")]
pub(super) struct HomeArgs {
    /// Cloud and region, such as `digitalocean/nyc3`
    #[arg(value_name = "CLOUD/REGION", value_parser = super::cloud_region)]
    pub(super) cloud_region: CloudRegion,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Print how a bucket differs from a description in JSON, or null if it does not exist
    CompareBucket {
        #[arg(value_parser = parse::<BucketSpec>)]
        spec: BucketSpec,
    },
    /// Create or update a bucket from a description in JSON
    ApplyBucket {
        #[arg(value_parser = parse::<BucketSpec>)]
        spec: BucketSpec,
    },
    /// Delete a bucket with all its objects
    DeleteBucket { name: String },
    /// Print whether a bucket has a backup of FoundationDB
    HasBackups { bucket: String },
    /// Write one object twice, and print whether Terraform can lock a state in the bucket
    ProbeLocks { bucket: String },
    /// List the keys for buckets
    Keys,
    /// Create a key with permissions by bucket in JSON, and print its ID and its secret
    CreateKey {
        name: String,
        #[arg(value_parser = parse::<Grants>)]
        grants: Grants,
    },
    /// Revoke a key
    DeleteKey { id: String },
    /// Create a DNS zone, unless it exists
    CreateZone { zone: String },
    /// Print the values of the A and CNAME records with a name
    Record { zone: String, name: String },
    /// Point an A record to an address, or delete it without one
    SetRecord {
        zone: String,
        name: String,
        address: Option<Ipv4Addr>,
    },
    /// Print the address of a region's ingress load balancer, or null
    Ingress { environment: String, region: String },
}

impl HomeArgs {
    /// Returns whether the command deletes a bucket, which takes long if that has many objects.
    pub(super) fn deletes_bucket(&self) -> bool {
        matches!(self.action, Action::DeleteBucket { .. })
    }
}

fn parse<T: DeserializeOwned>(text: &str) -> serde_json::Result<T> {
    serde_json::from_str(text)
}

pub(super) async fn run(cloud: &dyn Cloud, args: &HomeArgs) -> clouds::Result<Json> {
    let home = cloud.home().ok_or_else(|| Error::Unsupported {
        feature: "this command".to_owned(),
        message: "on this cloud, Terraform manages the buckets and the DNS zone".to_owned(),
    })?;
    Ok(match &args.action {
        Action::CompareBucket { spec } => json!(home.bucket_drift(spec).await?),
        Action::ApplyBucket { spec } => json!(home.apply_bucket(spec).await?),
        Action::DeleteBucket { name } => json!(home.delete_bucket(name).await?),
        Action::HasBackups { bucket } => {
            // FoundationDB writes one object for each backup into this folder.
            let names = cloud.bucket(bucket, None).await?.list("backups/").await?;
            json!(!names.is_empty())
        }
        Action::ProbeLocks { bucket } => json!(home.has_conditional_writes(bucket).await?),
        Action::Keys => json!(home.bucket_keys().await?),
        Action::CreateKey { name, grants } => {
            let (id, secret) = home.create_bucket_key(name, grants).await?;
            json!({ "id": id, "secret": secret.as_str() })
        }
        Action::DeleteKey { id } => json!(home.delete_bucket_key(id).await?),
        Action::CreateZone { zone } => json!(home.create_zone(zone).await?),
        Action::Record { zone, name } => json!(home.record_values(zone, name).await?),
        Action::SetRecord {
            zone,
            name,
            address,
        } => json!(home.set_record(zone, name, *address).await?),
        Action::Ingress {
            environment,
            region,
        } => {
            let scope = Scope {
                environment: environment.clone(),
                region: region.clone(),
            };
            json!(home.ingress_address(&scope).await?)
        }
    })
}
