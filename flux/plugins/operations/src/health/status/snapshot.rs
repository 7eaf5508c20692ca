//! Reads everything that the diagnosis of a cluster needs, concurrently and before a deadline.

use std::collections::BTreeMap;

use futures_util::future::join_all;
use http::Method;
use inferadb_terminal::error::{Error, Result};
use tokio::time::Instant;

use super::monitoring::Monitoring;
use crate::clients::inventory::{Cluster, Role, SETTINGS};
use crate::clients::kubernetes::built_in::{Claim, Node, Pod, Workload};
use crate::clients::kubernetes::{Kind, Kubernetes, Object, kinds};
use crate::database::{HealthReport, read_health};
use crate::health::standby::{self, Readiness};
use crate::output::duration::before;
use crate::procedures;

const LISTED: &[Kind] = &[
    kinds::NODE,
    kinds::POD,
    kinds::VOLUME_CLAIM,
    kinds::DEPLOYMENT,
    kinds::STATEFUL_SET,
    kinds::DAEMON_SET,
    kinds::CRON_JOB,
    kinds::FLUX_INSTANCE,
    kinds::GIT_REPOSITORY,
    kinds::OCI_REPOSITORY,
    kinds::HELM_REPOSITORY,
    kinds::RESOURCE_SET_INPUT,
    kinds::RESOURCE_SET,
    kinds::KUSTOMIZATION,
    kinds::HELM_RELEASE,
    kinds::CLUSTER_SECRET_STORE,
    kinds::EXTERNAL_SECRET,
    kinds::CLUSTER_ISSUER,
    kinds::CERTIFICATE,
    kinds::CHALLENGE,
    kinds::CANARY,
    kinds::GATEWAY,
    kinds::HTTP_ROUTE,
    kinds::GRPC_ROUTE,
    kinds::BACKEND_TRAFFIC_POLICY,
    kinds::CLIENT_TRAFFIC_POLICY,
    kinds::SECURITY_POLICY,
    kinds::FOUNDATIONDB_CLUSTER,
    kinds::POSTGRES_CLUSTER,
    kinds::OBJECT_STORE,
];

pub(super) struct Snapshot {
    /// The answer of `/readyz?verbose`.
    pub(super) readiness: Result<String>,
    /// The ConfigMap `cluster-settings`.
    pub(super) settings: Result<Option<Object>>,
    /// The ConfigMap with the role.
    pub(super) role_settings: Result<Option<Object>>,
    /// The Secret with the database's CA.
    pub(super) database_ca: Result<Option<Object>>,
    /// The Secret with which Flux reads Git.
    pub(super) git_secret: Result<Option<Object>>,
    pub(super) database: Result<HealthReport>,
    pub(super) monitoring: Result<Option<Monitoring>>,
    /// `None` unless the cluster is a standby.
    pub(super) standby: Option<Result<Readiness>>,
    /// `None` if they could not be read.
    pub(super) nodes: Option<Vec<Node>>,
    pub(super) pods: Vec<Pod>,
    pub(super) claims: Vec<Claim>,
    pub(super) workloads: Vec<Workload>,
    lists: Lists,
}

/// The objects by the name of their kind.
type Lists = BTreeMap<&'static str, Result<Vec<Object>>>;

/// Takes the objects of a built-in kind out of the lists. A failure stays there, as a gap.
fn take<T>(lists: &mut Lists, kind: Kind, read: impl Fn(Object) -> Result<T>) -> Option<Vec<T>> {
    let objects = lists.remove(kind.name)?;
    let typed = objects.and_then(|objects| objects.into_iter().map(read).collect());
    typed
        .map_err(|error| lists.insert(kind.name, Err(error)))
        .ok()
}

impl Snapshot {
    /// Fails if the API does not accept the credentials. Whatever fails after that is part of the
    /// snapshot.
    pub(super) async fn read(
        api: &Kubernetes,
        cluster: &Cluster,
        deadline: Instant,
    ) -> Result<Self> {
        // Unlike `/readyz`, it does not wait for etcd.
        before(deadline, api.read("/version")).await?;
        let list = async |kind: &Kind| (kind.name, before(deadline, api.list(*kind, None)).await);
        let settings = async {
            let settings = api.get(kinds::CONFIG_MAP, Some("flux-system"), SETTINGS);
            let (settings, role_settings) = tokio::join!(
                before(deadline, settings),
                before(deadline, procedures::role_settings(api))
            );
            let standby = match &role_settings {
                Ok(Some(settings)) if role(settings) == Ok(Role::Standby) => Some(
                    before(deadline, async {
                        Ok(standby::readiness(api, cluster).await)
                    })
                    .await,
                ),
                _ => None,
            };
            (settings, role_settings, standby)
        };
        let (
            readiness,
            (settings, role_settings, standby),
            database_ca,
            git_secret,
            database,
            monitoring,
            lists,
        ) = tokio::join!(
            before(deadline, api.send(Method::GET, "/readyz?verbose", None)),
            settings,
            before(
                deadline,
                api.get(kinds::SECRET, Some("cert-manager"), "foundationdb-ca")
            ),
            before(
                deadline,
                api.get(kinds::SECRET, Some("flux-system"), "flux-system")
            ),
            before(deadline, read_health(api)),
            before(deadline, Box::pin(Monitoring::read(api))),
            join_all(LISTED.iter().map(list)),
        );
        let readiness = readiness.map(|response| response.body.to_string());
        let mut lists = Lists::from_iter(lists);
        let workloads =
            Workload::KINDS.map(|kind| take(&mut lists, kind, |object| Workload::of(kind, object)));
        Ok(Self {
            readiness,
            settings,
            role_settings,
            database_ca,
            git_secret,
            database,
            monitoring,
            standby,
            nodes: take(&mut lists, kinds::NODE, Node::read),
            pods: take(&mut lists, kinds::POD, Pod::read).unwrap_or_default(),
            claims: take(&mut lists, kinds::VOLUME_CLAIM, Claim::read).unwrap_or_default(),
            workloads: workloads.into_iter().flatten().flatten().collect(),
            lists,
        })
    }

    /// Returns the objects of a kind, or `None` if they could not be read.
    pub(super) fn list(&self, kind: Kind) -> Option<&[Object]> {
        self.lists.get(kind.name)?.as_deref().ok()
    }

    /// Returns the objects of a kind that could be read.
    pub(super) fn objects(&self, kind: Kind) -> &[Object] {
        self.list(kind).unwrap_or_default()
    }

    /// Returns what could not be read, and why.
    pub(super) fn gaps(&self) -> Vec<(&'static str, &Error)> {
        let singles = [
            (
                "ConfigMap",
                self.settings
                    .as_ref()
                    .and(self.role_settings.as_ref())
                    .err(),
            ),
            (
                "Secret",
                self.database_ca
                    .as_ref()
                    .and(self.git_secret.as_ref())
                    .err(),
            ),
        ];
        let lists = self
            .lists
            .iter()
            .map(|(kind, list)| (*kind, list.as_ref().err()));
        lists
            .chain(singles)
            .filter_map(|(kind, error)| Some((kind, error?)))
            .collect()
    }
}

pub(super) fn role(settings: &Object) -> Result<Role> {
    settings.required("/data/DATABASE_ROLE")?.parse()
}
