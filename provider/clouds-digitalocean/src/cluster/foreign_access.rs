//! Foreign objects that open the nodes' firewall: Droplets with its tag, and further firewalls that
//! select nodes. An apply removes only what connects them with the cluster.

use clouds::Result;
use http::Method;
use serde_json::json;

use super::firewall;
use crate::api::CACHED;
use crate::api::types::{Droplet, Firewall, Resource};
use crate::client::DigitalOcean;
use crate::machines::droplets;
use crate::{naming, tags};

pub(super) struct ForeignAccess {
    tag: String,
    droplets: Vec<Droplet>,
    /// The foreign firewalls, each with only those tags and IDs that select nodes.
    firewalls: Vec<Firewall>,
}

impl ForeignAccess {
    pub(super) async fn read(cloud: &DigitalOcean, cluster_id: &str) -> Result<Self> {
        let tag = naming::tag(cluster_id);
        // List the Droplets before the nodes, so that a node that is being created does not look
        // foreign.
        let mut droplets = cloud
            .api
            .filter(CACHED, |droplet: &Droplet| {
                droplet.status != "archive" && droplet.has_tag(&tag)
            })
            .await?;
        let nodes = droplets::of_cluster(cloud, cluster_id, CACHED).await?;
        let is_node = |id: &u64| nodes.iter().any(|node| node.id == *id);
        droplets.retain(|droplet| !is_node(&droplet.id));

        let own = firewall::find(&cloud.api, cluster_id, CACHED)
            .await?
            .map(|own| own.id);
        let mut firewalls = cloud
            .api
            .filter(CACHED, |other: &Firewall| Some(&other.id) != own.as_ref())
            .await?;
        for firewall in &mut firewalls {
            firewall.droplet_ids.retain(is_node);
            // Only the provider's tags count. One of the user's can also select other Droplets,
            // which would lose their firewall if it were removed.
            firewall.tags.retain(|tag| {
                tag.starts_with(&naming::tag("")) && nodes.iter().any(|node| node.has_tag(tag))
            });
        }
        firewalls.retain(|firewall| !firewall.tags.is_empty() || !firewall.droplet_ids.is_empty());
        Ok(Self {
            tag,
            droplets,
            firewalls,
        })
    }

    pub(super) fn drift(&self) -> Vec<String> {
        let droplets = self.droplets.iter().map(|droplet| {
            format!(
                "the foreign Droplet `{}` has the tag of the nodes' firewall",
                droplet.name
            )
        });
        let firewalls = self
            .firewalls
            .iter()
            .map(|firewall| format!("the foreign firewall `{}` applies to nodes", firewall.name));
        droplets.chain(firewalls).collect()
    }

    pub(super) async fn revoke(&self, cloud: &DigitalOcean) -> Result<()> {
        tags::remove(&cloud.api, &self.tag, &self.droplets).await?;
        for firewall in &self.firewalls {
            for (kind, field, selectors) in [
                ("tags", "tags", json!(firewall.tags)),
                ("droplets", "droplet_ids", json!(firewall.droplet_ids)),
            ] {
                if selectors != json!([]) {
                    let path = format!("{}/{kind}", firewall.path());
                    let body = json!({ field: selectors });
                    cloud
                        .api
                        .change(Firewall::UPDATE, Method::DELETE, &path, Some(&body))
                        .await?;
                }
            }
        }
        Ok(())
    }
}
