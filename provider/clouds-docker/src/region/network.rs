//! The network of a region: a bridge. The provider assigns addresses from the lower half of its
//! CIDR block. Docker assigns those of the upper half to other containers.

use std::net::Ipv4Addr;

use bollard::models::{Ipam, IpamConfig, NetworkCreateRequest};
use clouds::{Error, OwnershipId, RegionSpec, ResourceKind, Result, Scope, tags};
use ipnet::Ipv4Net;

use crate::client::Docker;
use crate::inventory::{FRESH, Network};
use crate::{labels, naming};

/// Returns the network of a region. If there are two, the older one.
pub(crate) async fn find(docker: &Docker, scope: &Scope) -> Result<Option<Network>> {
    let networks = docker.networks(FRESH).await?;
    let regions = networks.iter().filter(|network| is_region(network, scope));
    Ok(regions
        .min_by_key(|network| network.labels.get(tags::CREATED).cloned())
        .cloned())
}

/// Returns the network of a region, which must exist.
pub(crate) async fn require(docker: &Docker, scope: &Scope) -> Result<Network> {
    find(docker, scope).await?.ok_or_else(|| Error::NotFound {
        object: format!("network `{}`", naming::region(scope)),
        message: "apply the `inferadb_region` first".to_owned(),
    })
}

fn is_region(network: &Network, scope: &Scope) -> bool {
    network.labels.get(tags::KIND).map(String::as_str)
        == Some(tags::kind_name(ResourceKind::Region))
        && labels::belongs(&network.labels, scope)
}

/// Creates the network, or finds it. Docker uses a CIDR block only once, which prevents duplicates.
pub(crate) async fn ensure(
    docker: &Docker,
    spec: &RegionSpec,
    cidr: Ipv4Net,
    ownership_id: &OwnershipId,
) -> Result<Network> {
    if let Some(existing) = find(docker, &spec.scope).await? {
        return Ok(existing);
    }
    let name = naming::region(&spec.scope);
    let labels = labels::of_anchor(
        labels::common(&spec.scope, &spec.tags),
        ResourceKind::Region,
        &spec.scope.region,
        ownership_id,
    );
    let request = NetworkCreateRequest {
        name: name.clone(),
        driver: Some("bridge".to_owned()),
        ipam: Some(Ipam {
            config: Some(vec![IpamConfig {
                subnet: Some(cidr.to_string()),
                gateway: Some(gateway(cidr).to_string()),
                ip_range: engine_range(cidr).map(|cidr| cidr.to_string()),
                ..IpamConfig::default()
            }]),
            ..Ipam::default()
        }),
        labels: Some(labels.into_iter().collect()),
        ..NetworkCreateRequest::default()
    };
    let created = docker
        .write(
            "docker:NetworkCreate",
            &format!("network `{name}`"),
            |client| {
                let request = request.clone();
                async move { client.create_network(request).await }
            },
        )
        .await;
    // Another apply may have created it.
    if let Some(existing) = find(docker, &spec.scope).await? {
        return Ok(existing);
    }
    match created {
        Ok(_) => Err(Error::NotFound {
            object: format!("network `{name}`"),
            message: "it was deleted right after it was created".to_owned(),
        }),
        Err(failure) if failure.message_contains(&["overlap"]) => {
            Err(overlap_error(docker, cidr, failure.message).await?)
        }
        Err(failure) if failure.is_conflict() || failure.message_contains(&["already exists"]) => {
            Err(Error::NotOwned {
                object: format!("network `{name}`"),
                message: format!("delete it with `docker network rm {name}`"),
            })
        }
        Err(failure) => Err(failure.into()),
    }
}

/// Returns an error that names the overlapping network. Docker's own message does not.
async fn overlap_error(docker: &Docker, cidr: Ipv4Net, message: String) -> Result<Error> {
    let networks = docker.networks(FRESH).await?;
    let overlaps = |network: &&Network| {
        network
            .cidrs
            .iter()
            .any(|other| cidr.contains(other) || other.contains(&cidr))
    };
    let cause = networks.iter().find(overlaps).map_or_else(
        || {
            "it overlaps with another network of the engine or a route of the Docker host"
                .to_owned()
        },
        |network| {
            format!(
                "it overlaps with network `{}` (delete that with `docker network rm {}` if it is \
                 not needed)",
                network.name, network.name
            )
        },
    );
    Ok(Error::Failed {
        operation: "docker:NetworkCreate",
        object: format!("CIDR block `{cidr}`"),
        message: format!("{cause}: {message}. Choose another `cidr_block`"),
    })
}

/// Deletes the network. Returns `false` while containers are in it.
pub(crate) async fn delete(docker: &Docker, id: &str) -> Result<bool> {
    let removed = docker
        .write(
            "docker:NetworkDelete",
            &format!("network `{id}`"),
            |client| {
                let id = id.to_owned();
                async move { client.remove_network(&id).await }
            },
        )
        .await;
    match removed {
        Ok(()) => Ok(true),
        Err(failure) if failure.is_not_found() => Ok(true),
        Err(failure) if failure.message_contains(&["active endpoints"]) => Ok(false),
        Err(failure) => Err(failure.into()),
    }
}

/// Returns the engine's address in the network.
fn gateway(cidr: Ipv4Net) -> Ipv4Addr {
    cidr.hosts().next().unwrap_or_else(|| cidr.network())
}

/// Returns the addresses that Docker assigns.
fn engine_range(cidr: Ipv4Net) -> Option<Ipv4Net> {
    cidr.subnets(cidr.prefix_len() + 1).ok()?.nth(1)
}

/// Returns the addresses that the provider assigns: the lower half without network address and
/// gateway.
pub(crate) fn provider_addresses(cidr: Ipv4Net) -> impl Iterator<Item = Ipv4Addr> {
    let lower = cidr
        .subnets(cidr.prefix_len() + 1)
        .ok()
        .and_then(|mut halves| halves.next())
        .unwrap_or(cidr);
    let gateway = gateway(cidr);
    lower
        .hosts()
        .filter(move |address| *address != gateway && *address != cidr.network())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn provider_and_engine_addresses_do_not_overlap() {
        let cidr: Ipv4Net = "10.5.0.0/23".parse().unwrap();
        let engine_range = engine_range(cidr).unwrap();
        assert_eq!(gateway(cidr).to_string(), "10.5.0.1");
        assert_eq!(engine_range.to_string(), "10.5.1.0/24");
        let provider_addresses: Vec<Ipv4Addr> = provider_addresses(cidr).collect();
        assert_eq!(provider_addresses[0].to_string(), "10.5.0.2");
        assert!(
            provider_addresses
                .iter()
                .all(|address| !engine_range.contains(address))
        );
        assert!(provider_addresses.len() > 250);
    }
}
