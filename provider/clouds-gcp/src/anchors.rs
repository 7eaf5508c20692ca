//! Anchor resources: a secret without a value, with [`AnchorData`] in an annotation. Its labels are
//! the user's tags.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clouds::tags::{self, Tags};
use clouds::{
    AnchorApi, AnchorResource, AnchorTag, Error, OwnershipId, ResourceKind, Result, Scope, stored,
};
use clouds_macros::async_trait;
use google_cloud_compute_v1::model::{Network, Subnetwork};
use ipnet::Ipv4Net;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::client::Gcp;
use crate::compute::{CACHED, Location};
use crate::failure::{deleted, while_stale};
use crate::secrets::{Secret, unreadable};
use crate::storage::StorageBucket;

const ANNOTATION: &str = "inferadb-anchor";

/// Returns the annotations of a secret in their current form. The anchors of format 1 have their
/// data under another name, until their next change writes this result.
fn current_annotations(secret: &Secret) -> Tags {
    let mut annotations = secret.annotations.clone();
    if let Some(json) = annotations.remove("inferadb-record") {
        annotations.entry(ANNOTATION.to_owned()).or_insert(json);
    }
    annotations
}

/// Who owns a resource, and those of its settings that no other object has.
#[derive(Clone, Default, Deserialize, Serialize)]
pub(crate) struct AnchorData {
    /// The prefix of the names of the resource's objects.
    pub(crate) id: String,
    pub(crate) name: String,
    environment: String,
    region: String,
    provider_region: String,
    /// A random text for names that must not be guessed, or that Google blocks after a deletion.
    pub(crate) nonce: String,
    /// The provider's own tags.
    tags: Tags,
    pub(crate) network: NetworkData,
    /// Whether the load balancer has a public address.
    pub(crate) public: bool,
    /// The configured CIDR blocks by port of an internal load balancer.
    pub(crate) internal_cidrs: BTreeMap<u16, Vec<Ipv4Net>>,
    pub(crate) dns: BTreeSet<DnsEntry>,
    pub(crate) accounts: Option<Accounts>,
    pub(crate) issuer: Option<String>,
    /// The limits of each group, by its name.
    pub(crate) groups: BTreeMap<String, GroupLimits>,
}

/// The network that a region has, or that a cluster is in.
#[derive(Clone, Default, Deserialize, Serialize)]
pub(crate) struct NetworkData {
    pub(crate) name: String,
    pub(crate) cidr: Ipv4Net,
    pub(crate) private: bool,
    pub(crate) zones: Vec<String>,
    pub(crate) single_nat_gateway: bool,
}

/// An A record that the region has created, or is about to.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
pub(crate) struct DnsEntry {
    pub(crate) zone_id: String,
    pub(crate) zone: String,
    pub(crate) fqdn: String,
    pub(crate) address: String,
    /// Name of its health check.
    pub(crate) health_check: Option<String>,
}

/// The user's service accounts for the nodes of a cluster with an integration.
#[derive(Clone, PartialEq, Deserialize, Serialize)]
pub(crate) struct Accounts {
    pub(crate) control_plane: Option<String>,
    pub(crate) worker: Option<String>,
}

/// The limits of a group. They are recorded here, because a managed instance group has only a
/// target size.
#[derive(Clone, Default, Deserialize, Serialize)]
pub(crate) struct GroupLimits {
    pub(crate) pool: String,
    pub(crate) min: u32,
    pub(crate) max: u32,
    pub(crate) autoscaled: bool,
}

impl AnchorData {
    pub(crate) fn new(
        cloud: &Gcp,
        id: &str,
        scope: &Scope,
        name: &str,
        owner: &OwnershipId,
    ) -> Self {
        let own = [
            (tags::OWNERSHIP_ID, owner.0.as_str()),
            (tags::COMPLETION, tags::UNFINISHED),
        ];
        Self {
            id: id.to_owned(),
            name: name.to_owned(),
            environment: scope.environment.clone(),
            region: scope.region.clone(),
            provider_region: cloud.region().to_owned(),
            nonce: format!("{:016x}", rand::random::<u64>()),
            tags: own
                .map(|(key, value)| (key.to_owned(), value.to_owned()))
                .into_iter()
                .chain([tags::current_version()])
                .collect(),
            ..Self::default()
        }
    }

    pub(crate) fn scope(&self) -> Scope {
        Scope {
            environment: self.environment.clone(),
            region: self.region.clone(),
        }
    }

    /// Notes the kind of the load balancer. A public one has the CIDR blocks of its ports in its
    /// policies.
    pub(crate) fn set_access(&mut self, public: bool, ports: [u16; 2], cidrs: [&[Ipv4Net]; 2]) {
        self.public = public;
        self.internal_cidrs = ports
            .into_iter()
            .zip(cidrs.map(<[_]>::to_vec))
            .filter(|_| !public)
            .collect();
        self.internal_cidrs
            .values_mut()
            .for_each(|cidrs| cidrs.sort());
    }

    fn is_finished(&self) -> bool {
        self.tags
            .get(tags::COMPLETION)
            .is_some_and(|value| value == tags::FINISHED)
    }
}

impl NetworkData {
    pub(crate) fn path(&self, cloud: &Gcp) -> String {
        cloud.compute.path::<Network>(&Location::Global, &self.name)
    }

    pub(crate) fn subnet_path(&self, cloud: &Gcp) -> String {
        cloud
            .compute
            .path::<Subnetwork>(&Location::Region, &self.name)
    }

    fn half(&self, index: usize) -> Ipv4Net {
        self.cidr
            .subnets(self.cidr.prefix_len() + 1)
            .ok()
            .and_then(|mut halves| halves.nth(index))
            .unwrap_or(self.cidr)
    }

    /// Returns the CIDR block of the subnet for nodes, which spans all zones.
    pub(crate) fn node_cidr(&self) -> Ipv4Net {
        self.half(0)
    }

    /// Returns the CIDR block from which internal load balancers connect. Google recommends a
    /// `/23`.
    pub(crate) fn proxy_cidr(&self) -> Ipv4Net {
        self.half(1)
            .subnets(23)
            .ok()
            .and_then(|mut blocks| blocks.next())
            .unwrap_or(self.half(1))
    }
}

#[derive(Clone)]
pub(crate) struct Anchor {
    kind: ResourceKind,
    pub(crate) data: AnchorData,
    pub(crate) labels: Tags,
}

fn secret_id(kind: ResourceKind, id: &str) -> String {
    format!(
        "inferadb-{}-{}",
        tags::kind_name(kind),
        id.replace('.', "_")
    )
}

/// Returns the description of all objects that belong to an anchor.
pub(crate) fn owner(kind: ResourceKind, id: &str) -> String {
    format!("Managed by Terraform: {}", secret_id(kind, id))
}

impl Anchor {
    /// A damaged annotation is an error, because the resource would otherwise count as deleted.
    fn parse(kind: ResourceKind, secret: &Secret) -> Result<Option<Self>> {
        if !secret.id().starts_with(&secret_id(kind, "")) {
            return Ok(None);
        }
        let Some(json) = current_annotations(secret).remove(ANNOTATION) else {
            return Ok(None);
        };
        let data: AnchorData = serde_json::from_str(&json)
            .map_err(|error| unreadable(&format!("`{}`", secret.id()), &error))?;
        Ok((secret.id() == secret_id(kind, &data.id)).then(|| Self {
            kind,
            data,
            labels: secret.labels.clone(),
        }))
    }

    pub(crate) fn owner(&self) -> String {
        owner(self.kind, &self.data.id)
    }

    pub(crate) fn resource(&self, cloud: &Gcp) -> AnchorResource {
        let data = &self.data;
        AnchorResource {
            kind: self.kind,
            id: data.id.clone(),
            scope: data.scope(),
            name: data.name.clone(),
            ownership_id: data.tags.get(tags::OWNERSHIP_ID).cloned().map(OwnershipId),
            finished: data.is_finished(),
            network_id: (self.kind != ResourceKind::Backup).then(|| data.network.path(cloud)),
            cidr: (self.kind == ResourceKind::Region).then_some(data.network.cidr),
            tags: self
                .labels
                .clone()
                .into_iter()
                .chain(data.tags.clone())
                .collect(),
        }
    }

    pub(crate) fn owned_by(self, cloud: &Gcp, owner: &OwnershipId) -> Result<Self> {
        let resource = self.resource(cloud);
        if resource.is_owned_by(&owner.0) {
            Ok(self)
        } else {
            Err(resource.ownership_mismatch())
        }
    }

    /// Changes the anchor. Fails if another apply has adopted it since it was read.
    pub(crate) async fn update(
        &self,
        cloud: &Gcp,
        change: &(dyn Fn(&mut Self) + Sync),
    ) -> Result<Self> {
        let id = &secret_id(self.kind, &self.data.id);
        let owner = &OwnershipId(
            self.data
                .tags
                .get(tags::OWNERSHIP_ID)
                .cloned()
                .unwrap_or_default(),
        );
        let attempt = || async {
            let secret = cloud.secrets.get(id).await?.ok_or_else(|| deleted(id))?;
            let current = Self::parse(self.kind, &secret)?.ok_or_else(|| deleted(id))?;
            let mut changed = current.clone();
            change(&mut changed);
            let mut annotations = current_annotations(&secret);
            let json = annotations.entry(ANNOTATION.to_owned()).or_default();
            *json = stored::encode(&changed.data, json.as_bytes()).to_string();
            if (&changed.labels, &annotations) != (&secret.labels, &secret.annotations) {
                current.owned_by(cloud, owner)?;
                cloud
                    .secrets
                    .update(&secret, &changed.labels, &annotations)
                    .await?;
            }
            Ok(changed)
        };
        Box::pin(while_stale(attempt)).await
    }

    pub(crate) async fn delete(&self, cloud: &Gcp) -> Result<()> {
        cloud
            .secrets
            .delete(&secret_id(self.kind, &self.data.id))
            .await
    }

    /// Returns whether the resource exists. The anchor of a backup store is created before its
    /// bucket, and deleted after it.
    pub(crate) async fn is_live(&self, cloud: &Gcp) -> Result<bool> {
        Ok(self.kind != ResourceKind::Backup
            || StorageBucket::new(cloud, &self.data.id)
                .find(cloud)
                .await?
                .is_some())
    }
}

pub(crate) async fn list(
    cloud: &Gcp,
    kind: ResourceKind,
    max_age: Duration,
) -> Result<Vec<Anchor>> {
    let mut anchors = Vec::new();
    for secret in cloud.secrets.list(max_age).await?.iter() {
        anchors.extend(
            Anchor::parse(kind, secret)?
                .filter(|anchor| anchor.data.provider_region == cloud.region()),
        );
    }
    Ok(anchors)
}

pub(crate) async fn cached(cloud: &Gcp, kind: ResourceKind, id: &str) -> Result<Option<Anchor>> {
    Ok(list(cloud, kind, CACHED)
        .await?
        .into_iter()
        .find(|anchor| anchor.data.id == id))
}

pub(crate) async fn current(cloud: &Gcp, kind: ResourceKind, id: &str) -> Result<Option<Anchor>> {
    cloud
        .secrets
        .get(&secret_id(kind, id))
        .await?
        .map_or(Ok(None), |secret| Anchor::parse(kind, &secret))
}

pub(crate) async fn require(cloud: &Gcp, kind: ResourceKind, id: &str) -> Result<Anchor> {
    current(cloud, kind, id)
        .await?
        .ok_or_else(|| deleted(&secret_id(kind, id)))
}

/// Returns the current anchor. Fails if it has another owner.
pub(crate) async fn owned(
    cloud: &Gcp,
    kind: ResourceKind,
    id: &str,
    owner: &OwnershipId,
) -> Result<Option<Anchor>> {
    current(cloud, kind, id)
        .await?
        .map(|anchor| anchor.owned_by(cloud, owner))
        .transpose()
}

/// Fails if something else in the project has this ID.
pub(crate) async fn check_id(
    cloud: &Gcp,
    kind: ResourceKind,
    id: &str,
    scope: &Scope,
    name: &str,
) -> Result<()> {
    let Some(secret) = cloud.secrets.get(&secret_id(kind, id)).await? else {
        return Ok(());
    };
    let message = match Anchor::parse(kind, &secret)?.map(|anchor| anchor.data) {
        Some(other)
            if other.scope() == *scope
                && other.name == name
                && other.provider_region == cloud.region() =>
        {
            return Ok(());
        }
        Some(AnchorData {
            name,
            region,
            provider_region,
            ..
        }) => {
            format!(
                "`{name}` of region `{region}` in `{provider_region}` has the same ID. Choose \
                 another `name`"
            )
        }
        None => "delete it, or choose another `name`".to_owned(),
    };
    Err(Error::NotOwned {
        object: format!("secret `{}`", secret.id()),
        message,
    })
}

/// Creates an anchor, unless it exists.
pub(crate) async fn create(
    cloud: &Gcp,
    kind: ResourceKind,
    data: &AnchorData,
    labels: &Tags,
) -> Result<()> {
    let annotations = Tags::from([(ANNOTATION.to_owned(), json!(data).to_string())]);
    cloud
        .secrets
        .create(&secret_id(kind, &data.id), labels, &annotations)
        .await?;
    check_id(cloud, kind, &data.id, &data.scope(), &data.name).await
}

#[async_trait]
impl AnchorApi for Gcp {
    async fn anchors(&self, kind: ResourceKind) -> Result<Vec<AnchorResource>> {
        let mut resources = Vec::new();
        for anchor in list(self, kind, CACHED).await? {
            if anchor.is_live(self).await? {
                resources.push(anchor.resource(self));
            }
        }
        Ok(resources)
    }

    async fn anchor(&self, kind: ResourceKind, id: &str) -> Result<Option<AnchorResource>> {
        let Some(anchor) = cached(self, kind, id).await? else {
            return Ok(None);
        };
        Ok(anchor.is_live(self).await?.then(|| anchor.resource(self)))
    }

    async fn tag_anchor(&self, anchor: &AnchorResource, tag: &AnchorTag) -> Result<()> {
        let change = |Anchor { data, .. }: &mut Anchor| {
            let (key, value) = match tag {
                AnchorTag::Owner(owner) => (tags::OWNERSHIP_ID, Some(owner.0.as_str())),
                AnchorTag::Protected(protected) => (tags::PROTECTED, protected.then_some("true")),
                AnchorTag::Finished => (tags::COMPLETION, Some(tags::FINISHED)),
                AnchorTag::Restoring(_) if data.is_finished() => return,
                AnchorTag::Restoring(true) => (tags::COMPLETION, Some(tags::RESTORING)),
                AnchorTag::Restoring(false) => (tags::COMPLETION, Some(tags::UNFINISHED)),
                AnchorTag::Note { key, value } => (*key, value.as_deref()),
            };
            data.tags.remove(key);
            data.tags
                .extend(value.map(|value| (key.to_owned(), value.to_owned())));
        };
        require(self, anchor.kind, &anchor.id)
            .await?
            .update(self, &change)
            .await
            .map(drop)
    }
}
