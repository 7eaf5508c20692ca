//! The buckets, keys and DNS record of an environment, which no Terraform state manages.

use std::net::Ipv4Addr;

use clouds::{Cloud, Error, Scope};
use provider_requests::home::HomeRequest;
use provider_requests::{NewKey, Reply, Request as _};

pub(super) async fn answer(cloud: &dyn Cloud, request: &HomeRequest) -> clouds::Result<Reply> {
    let home = cloud.home().ok_or_else(|| Error::Unsupported {
        feature: "this request".to_owned(),
        message: "on this cloud, Terraform manages the buckets and the DNS zone".to_owned(),
    })?;
    Ok(match request {
        HomeRequest::CompareBucket(it) => it.reply(home.bucket_drift(&it.spec).await?),
        HomeRequest::ApplyBucket(it) => it.reply(home.apply_bucket(&it.spec).await?),
        HomeRequest::DeleteBucket(it) => it.reply(home.delete_bucket(&it.name).await?),
        HomeRequest::ListBuckets(it) => it.reply(home.buckets().await?),
        HomeRequest::ProbeLocks(it) => it.reply(home.lock_problem(&it.bucket).await?),
        HomeRequest::CopyState(it) => it.reply(home.copy_state(&it.bucket, &it.key).await?),
        HomeRequest::ListKeys(it) => it.reply(home.bucket_keys().await?),
        HomeRequest::CreateKey(it) => {
            let (id, secret) = home.create_bucket_key(&it.name, &it.grants).await?;
            let secret = secret.into();
            it.reply(NewKey { id, secret })
        }
        HomeRequest::DeleteKey(it) => it.reply(home.delete_bucket_key(&it.id).await?),
        HomeRequest::CreateZone(it) => it.reply(home.create_zone(&it.zone).await?),
        HomeRequest::GetRecord(it) => it.reply(home.record_values(&it.zone, &it.name).await?),
        HomeRequest::SetRecord(it) => {
            it.reply(home.set_record(&it.zone, &it.name, it.address).await?)
        }
        HomeRequest::GetIngress(it) => {
            let scope = Scope {
                environment: it.environment.clone(),
                region: it.region.clone(),
            };
            let address = home.ingress_address(&scope).await?;
            it.reply(address.as_deref().map(ipv4).transpose()?)
        }
    })
}

fn ipv4(address: &str) -> clouds::Result<Ipv4Addr> {
    address.parse().map_err(|_| Error::Unsupported {
        feature: format!("the ingress address `{address}`"),
        message: "an A record needs an IPv4 address".to_owned(),
    })
}
