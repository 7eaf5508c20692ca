//! The kinds of objects that the commands use.

#![expect(missing_docs, reason = "the constants have the names of their kinds")]

use k8s_openapi::Resource;
use k8s_openapi::api::{apps, batch, certificates, core, policy, storage};

/// A kind of object, and where the API serves it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Kind {
    pub api_version: &'static str,
    pub name: &'static str,
    pub plural: &'static str,
}

impl Kind {
    pub const fn new(api_version: &'static str, name: &'static str, plural: &'static str) -> Self {
        Self {
            api_version,
            name,
            plural,
        }
    }

    const fn of<K: Resource>() -> Self {
        Self::new(K::API_VERSION, K::KIND, K::URL_PATH_SEGMENT)
    }

    /// Returns the path of the objects in a namespace. Without one, it is the path of all objects.
    pub fn path(self, namespace: Option<&str>) -> String {
        let root = if self.api_version.contains('/') {
            "apis"
        } else {
            "api"
        };
        let namespace = namespace.map_or_default(|namespace| format!("/namespaces/{namespace}"));
        format!("/{root}/{}{namespace}/{}", self.api_version, self.plural)
    }
}

pub const CONFIG_MAP: Kind = Kind::of::<core::v1::ConfigMap>();
pub const EVENT: Kind = Kind::of::<core::v1::Event>();
pub const NAMESPACE: Kind = Kind::of::<core::v1::Namespace>();
pub const NODE: Kind = Kind::of::<core::v1::Node>();
pub const POD: Kind = Kind::of::<core::v1::Pod>();
pub const SECRET: Kind = Kind::of::<core::v1::Secret>();
pub const SERVICE: Kind = Kind::of::<core::v1::Service>();
pub const VOLUME: Kind = Kind::of::<core::v1::PersistentVolume>();
pub const VOLUME_CLAIM: Kind = Kind::of::<core::v1::PersistentVolumeClaim>();

pub const DAEMON_SET: Kind = Kind::of::<apps::v1::DaemonSet>();
pub const DEPLOYMENT: Kind = Kind::of::<apps::v1::Deployment>();
pub const STATEFUL_SET: Kind = Kind::of::<apps::v1::StatefulSet>();
pub const CRON_JOB: Kind = Kind::of::<batch::v1::CronJob>();
pub const DISRUPTION_BUDGET: Kind = Kind::of::<policy::v1::PodDisruptionBudget>();
pub const JOB: Kind = Kind::of::<batch::v1::Job>();
pub const SIGNING_REQUEST: Kind = Kind::of::<certificates::v1::CertificateSigningRequest>();
pub const VOLUME_ATTACHMENT: Kind = Kind::of::<storage::v1::VolumeAttachment>();

const CILIUM: &str = "cilium.io/v2";
const ENVOY: &str = "gateway.envoyproxy.io/v1alpha1";
const EXTERNAL_SECRETS: &str = "external-secrets.io/v1";
const FLUX_OPERATOR: &str = "fluxcd.controlplane.io/v1";
const FOUNDATIONDB: &str = "apps.foundationdb.org/v1beta2";
const GATEWAY_API: &str = "gateway.networking.k8s.io/v1";
const HELM: &str = "helm.toolkit.fluxcd.io/v2";
const KUSTOMIZE: &str = "kustomize.toolkit.fluxcd.io/v1";
const SOURCES: &str = "source.toolkit.fluxcd.io/v1";

pub const FLUX_INSTANCE: Kind = Kind::new(FLUX_OPERATOR, "FluxInstance", "fluxinstances");
pub const GIT_REPOSITORY: Kind = Kind::new(SOURCES, "GitRepository", "gitrepositories");
pub const HELM_RELEASE: Kind = Kind::new(HELM, "HelmRelease", "helmreleases");
pub const HELM_REPOSITORY: Kind = Kind::new(SOURCES, "HelmRepository", "helmrepositories");
pub const KUSTOMIZATION: Kind = Kind::new(KUSTOMIZE, "Kustomization", "kustomizations");
pub const OCI_REPOSITORY: Kind = Kind::new(SOURCES, "OCIRepository", "ocirepositories");
pub const RESOURCE_SET: Kind = Kind::new(FLUX_OPERATOR, "ResourceSet", "resourcesets");
pub const RESOURCE_SET_INPUT: Kind = Kind::new(
    FLUX_OPERATOR,
    "ResourceSetInputProvider",
    "resourcesetinputproviders",
);

pub const CANARY: Kind = Kind::new("flagger.app/v1beta1", "Canary", "canaries");
pub const CERTIFICATE: Kind = Kind::new("cert-manager.io/v1", "Certificate", "certificates");
pub const CHALLENGE: Kind = Kind::new("acme.cert-manager.io/v1", "Challenge", "challenges");
pub const ORDER: Kind = Kind::new("acme.cert-manager.io/v1", "Order", "orders");
pub const CILIUM_POLICY: Kind = Kind::new(CILIUM, "CiliumNetworkPolicy", "ciliumnetworkpolicies");
pub const CLUSTER_ISSUER: Kind = Kind::new("cert-manager.io/v1", "ClusterIssuer", "clusterissuers");
pub const CLUSTER_SECRET_STORE: Kind = Kind::new(
    EXTERNAL_SECRETS,
    "ClusterSecretStore",
    "clustersecretstores",
);
pub const EXTERNAL_SECRET: Kind = Kind::new(EXTERNAL_SECRETS, "ExternalSecret", "externalsecrets");
pub const FOUNDATIONDB_CLUSTER: Kind =
    Kind::new(FOUNDATIONDB, "FoundationDBCluster", "foundationdbclusters");
pub const OBJECT_STORE: Kind = Kind::new("barmancloud.cnpg.io/v1", "ObjectStore", "objectstores");
pub const POSTGRES_CLUSTER: Kind = Kind::new("postgresql.cnpg.io/v1", "Cluster", "clusters");
pub const GATEWAY: Kind = Kind::new(GATEWAY_API, "Gateway", "gateways");
pub const HTTP_ROUTE: Kind = Kind::new(GATEWAY_API, "HTTPRoute", "httproutes");
pub const GRPC_ROUTE: Kind = Kind::new(GATEWAY_API, "GRPCRoute", "grpcroutes");
pub const BACKEND_TRAFFIC_POLICY: Kind =
    Kind::new(ENVOY, "BackendTrafficPolicy", "backendtrafficpolicies");
pub const CLIENT_TRAFFIC_POLICY: Kind =
    Kind::new(ENVOY, "ClientTrafficPolicy", "clienttrafficpolicies");
pub const SECURITY_POLICY: Kind = Kind::new(ENVOY, "SecurityPolicy", "securitypolicies");
