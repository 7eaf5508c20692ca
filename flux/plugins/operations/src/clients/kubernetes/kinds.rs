//! The kinds of objects that the commands use.

#![expect(missing_docs, reason = "the constants have the names of their kinds")]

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

pub const CONFIG_MAP: Kind = Kind::new("v1", "ConfigMap", "configmaps");
pub const EVENT: Kind = Kind::new("v1", "Event", "events");
pub const NAMESPACE: Kind = Kind::new("v1", "Namespace", "namespaces");
pub const NODE: Kind = Kind::new("v1", "Node", "nodes");
pub const POD: Kind = Kind::new("v1", "Pod", "pods");
pub const SECRET: Kind = Kind::new("v1", "Secret", "secrets");
pub const SERVICE: Kind = Kind::new("v1", "Service", "services");
pub const VOLUME: Kind = Kind::new("v1", "PersistentVolume", "persistentvolumes");
pub const VOLUME_CLAIM: Kind = Kind::new("v1", "PersistentVolumeClaim", "persistentvolumeclaims");

pub const DAEMON_SET: Kind = Kind::new("apps/v1", "DaemonSet", "daemonsets");
pub const DEPLOYMENT: Kind = Kind::new("apps/v1", "Deployment", "deployments");
pub const STATEFUL_SET: Kind = Kind::new("apps/v1", "StatefulSet", "statefulsets");
pub const CRON_JOB: Kind = Kind::new("batch/v1", "CronJob", "cronjobs");
pub const DISRUPTION_BUDGET: Kind =
    Kind::new("policy/v1", "PodDisruptionBudget", "poddisruptionbudgets");
pub const JOB: Kind = Kind::new("batch/v1", "Job", "jobs");
pub const SIGNING_REQUEST: Kind = Kind::new(
    "certificates.k8s.io/v1",
    "CertificateSigningRequest",
    "certificatesigningrequests",
);
pub const VOLUME_ATTACHMENT: Kind =
    Kind::new("storage.k8s.io/v1", "VolumeAttachment", "volumeattachments");

pub const FLUX_INSTANCE: Kind =
    Kind::new("fluxcd.controlplane.io/v1", "FluxInstance", "fluxinstances");
pub const GIT_REPOSITORY: Kind = Kind::new(
    "source.toolkit.fluxcd.io/v1",
    "GitRepository",
    "gitrepositories",
);
pub const HELM_RELEASE: Kind =
    Kind::new("helm.toolkit.fluxcd.io/v2", "HelmRelease", "helmreleases");
pub const HELM_REPOSITORY: Kind = Kind::new(
    "source.toolkit.fluxcd.io/v1",
    "HelmRepository",
    "helmrepositories",
);
pub const KUSTOMIZATION: Kind = Kind::new(
    "kustomize.toolkit.fluxcd.io/v1",
    "Kustomization",
    "kustomizations",
);
pub const OCI_REPOSITORY: Kind = Kind::new(
    "source.toolkit.fluxcd.io/v1",
    "OCIRepository",
    "ocirepositories",
);
pub const RESOURCE_SET: Kind =
    Kind::new("fluxcd.controlplane.io/v1", "ResourceSet", "resourcesets");
pub const RESOURCE_SET_INPUT: Kind = Kind::new(
    "fluxcd.controlplane.io/v1",
    "ResourceSetInputProvider",
    "resourcesetinputproviders",
);

pub const CANARY: Kind = Kind::new("flagger.app/v1beta1", "Canary", "canaries");
pub const CERTIFICATE: Kind = Kind::new("cert-manager.io/v1", "Certificate", "certificates");
pub const CHALLENGE: Kind = Kind::new("acme.cert-manager.io/v1", "Challenge", "challenges");
pub const ORDER: Kind = Kind::new("acme.cert-manager.io/v1", "Order", "orders");
pub const CILIUM_POLICY: Kind = Kind::new(
    "cilium.io/v2",
    "CiliumNetworkPolicy",
    "ciliumnetworkpolicies",
);
pub const CLUSTER_ISSUER: Kind = Kind::new("cert-manager.io/v1", "ClusterIssuer", "clusterissuers");
pub const CLUSTER_SECRET_STORE: Kind = Kind::new(
    "external-secrets.io/v1",
    "ClusterSecretStore",
    "clustersecretstores",
);
pub const EXTERNAL_SECRET: Kind = Kind::new(
    "external-secrets.io/v1",
    "ExternalSecret",
    "externalsecrets",
);
pub const FOUNDATIONDB_CLUSTER: Kind = Kind::new(
    "apps.foundationdb.org/v1beta2",
    "FoundationDBCluster",
    "foundationdbclusters",
);
pub const OBJECT_STORE: Kind = Kind::new("barmancloud.cnpg.io/v1", "ObjectStore", "objectstores");
pub const POSTGRES_CLUSTER: Kind = Kind::new("postgresql.cnpg.io/v1", "Cluster", "clusters");
pub const GATEWAY: Kind = Kind::new("gateway.networking.k8s.io/v1", "Gateway", "gateways");
pub const HTTP_ROUTE: Kind = Kind::new("gateway.networking.k8s.io/v1", "HTTPRoute", "httproutes");
pub const GRPC_ROUTE: Kind = Kind::new("gateway.networking.k8s.io/v1", "GRPCRoute", "grpcroutes");
pub const BACKEND_TRAFFIC_POLICY: Kind = Kind::new(
    "gateway.envoyproxy.io/v1alpha1",
    "BackendTrafficPolicy",
    "backendtrafficpolicies",
);
pub const CLIENT_TRAFFIC_POLICY: Kind = Kind::new(
    "gateway.envoyproxy.io/v1alpha1",
    "ClientTrafficPolicy",
    "clienttrafficpolicies",
);
pub const SECURITY_POLICY: Kind = Kind::new(
    "gateway.envoyproxy.io/v1alpha1",
    "SecurityPolicy",
    "securitypolicies",
);
