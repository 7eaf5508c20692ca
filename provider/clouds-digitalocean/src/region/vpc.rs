//! The VPC of a region.

use std::time::Duration;

use clouds::poll::Poll;
use clouds::{Error, OwnershipId, Result, Scope, tags};
use http::Method;
use ipnet::Ipv4Net;
use serde_json::{Value as Json, json};

use crate::api::types::{Droplet, Vpc};
use crate::api::{Api, FRESH};
use crate::client::DigitalOcean;
use crate::{anchors, naming};

/// How long deleted Droplets and load balancers may still count as members of a VPC.
const RELEASE_TIMEOUT: Duration = Duration::from_mins(3);

pub(super) async fn ensure(
    cloud: &DigitalOcean,
    scope: &Scope,
    cidr: Ipv4Net,
    owner: &OwnershipId,
) -> Result<Vpc> {
    let name = naming::vpc(scope, cloud.region());
    let description = anchors::description(&owner.0, tags::UNFINISHED);
    let body = json!({ "name": name, "region": cloud.region(), "ip_range": cidr, "description": description });
    find_or_create(&cloud.api, &name, &body).await
}

async fn find_or_create(api: &Api, name: &str, body: &Json) -> Result<Vpc> {
    // DigitalOcean has races when it assigns CIDR blocks (`resource_vpc.go` in
    // digitalocean/terraform-provider-digitalocean).
    let _creating = api.vpc_creation().lock().await;
    let is_same = |vpc: &Vpc| vpc.name == name;
    match api.find(FRESH, is_same).await? {
        Some(vpc) => Ok(vpc),
        None => {
            api.wait(&api.create(name, body, is_same).await?, "listed", |_| true)
                .await
        }
    }
}

/// Makes another VPC the default of the region.
///
/// The first VPC of a region becomes its default, which cannot be deleted and gets all Droplets
/// that name no VPC. The other VPC is created second, because DigitalOcean chooses its CIDR block,
/// which could otherwise overlap that of the region.
pub(super) async fn give_up_default(api: &Api, vpc: &Vpc) -> Result<()> {
    if !vpc.default {
        return Ok(());
    }
    let name = format!("default-{}", vpc.region);
    let other = find_or_create(api, &name, &json!({ "name": name, "region": vpc.region })).await?;
    api.update(Method::PATCH, &other, &json!({ "default": true }))
        .await?;
    api.wait(&other, "the default", |other| other.default)
        .await
        .map(drop)
}

pub(super) async fn check_no_droplets(api: &Api, vpc: &Vpc) -> Result<()> {
    let droplets = api
        .filter(FRESH, |droplet: &Droplet| droplet.vpc_uuid == vpc.id)
        .await?;
    let names: Vec<String> = droplets
        .iter()
        .map(|droplet| format!("`{}`", droplet.name))
        .collect();
    if names.is_empty() {
        return Ok(());
    }
    let message = format!(
        "it contains unmanaged Droplets: {}. Delete them first",
        clouds::list(&names)
    );
    Err(Error::NotEmpty {
        object: format!("VPC `{}`", vpc.name),
        message,
    })
}

pub(super) async fn delete(api: &Api, vpc: &Vpc) -> Result<()> {
    give_up_default(api, vpc).await?;
    let mut poll = Poll::new(RELEASE_TIMEOUT, Duration::from_secs(5));
    loop {
        match api.delete(vpc).await {
            // The API returns the same status for a VPC that still has members and for a token that
            // lacks the scope.
            Err(failure) if matches!(failure.status, Some(403 | 409)) => {
                if !poll.pause().await {
                    let message = format!(
                        "{}. Delete what else is in the VPC, and check the scopes of the token",
                        failure.message
                    );
                    return Err(Error::Failed {
                        operation: failure.operation,
                        object: failure.object,
                        message,
                    });
                }
            }
            deleted => return Ok(deleted?),
        }
    }
}
