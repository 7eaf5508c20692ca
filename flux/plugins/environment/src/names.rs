//! Names in the GitOps tree that the generators, the rules and the commands share.

/// The namespace of the Gateway, its pods and its certificates.
pub const GATEWAY_NAMESPACE: &str = "envoy-gateway-system";
/// The label of the Kustomization of an app with the database.
pub const DATABASE_CLIENT_LABEL: &str = "inferadb.com/database-client";
/// Followed by a role, it selects the objects of an app that a region with that role leaves out.
pub const ABSENT_IN: &str = "inferadb.com/absent-in=";
/// The Flux Kustomization of the database.
pub(crate) const DATABASE_LAYER: &str = "database";
/// The Flux Kustomization of InferaDB's services.
pub(crate) const INFERADB_LAYER: &str = "apps";
/// The issuer for hosts whose DNS records the user keeps, and its folder in `flux/optional`.
pub(crate) const HTTP_ISSUER: &str = "http-challenge";
/// The annotation with such a host, on the Kustomization of its certificate.
pub const EXTERNAL_HOST: &str = "inferadb.com/external-host";
/// The annotation that lets that Kustomization start. The plugin sets it in the cluster.
pub const DNS_CHECKED: &str = "inferadb.com/dns-checked";
/// The Secret with an app's variables, in the app's namespace.
pub const APP_SECRET: &str = "env";
/// The name of an app's PostgreSQL `Cluster`, and so of its service account.
pub(crate) const POSTGRES: &str = "postgres";
/// The names of the Clusters that can use an app's bucket. Each restore adds one.
pub(crate) const POSTGRES_CLUSTERS: &str = "postgres(-v[0-9]+)?";
/// The file in a cluster's folder with the ConfigMap `cluster-settings`.
pub const CLUSTER_SETTINGS: &str = "cluster-settings.yaml";
/// The ConfigMap with the role and the image tags, and the Flux Kustomization that applies it.
pub const CLUSTER_STATE: &str = "cluster-state";
/// The directory of that Kustomization in a cluster's folder.
pub(crate) const STATE_FOLDER: &str = "state";
/// The file in a cluster's folder with that ConfigMap, and the role's values.
pub const ROLE_SETTINGS: &str = "state/role.yaml";
/// The file in a cluster's folder that adds the image tags to that ConfigMap.
pub const IMAGE_TAGS: &str = "state/image-tags.yaml";
/// The key of `cluster-settings` in which Terraform records the values that a region runs.
pub const RUNNING_VALUES: &str = "ENVIRONMENT_VALUES";
