//! The file `environments/NAME.yaml`.
//!
//! Start with [`Settings`] and [`Region`]. The comments and attributes of their fields are the JSON
//! Schema. Each key also declares how it may [`Change`]. `attributes` lists the keys that the
//! provider describes.

mod alerts;
mod app;
pub(crate) mod attributes;
mod change;
mod cloud;
mod component;
mod environment;
pub(crate) mod formats;
mod home;
mod network;
mod nodes;
mod oidc;
mod options;
mod problem;
mod profile;
mod region;
mod release;
mod risk;
mod risk_name;
mod schema;
mod scope;
mod vault;
mod workload;

pub use alerts::{Alerts, Email};
pub use app::{
    App, Follows, PLATFORM_NAMESPACES, PodSecurity, Quota, health_path, listener_of, name_for,
    record_name, secret_of,
};
pub use attributes::Attributes;
pub use change::{Change, Order, Way};
pub use cloud::{Backup, Ci, CiProvider, CiTool, Costs, EtcdSnapshots, RetentionDays};
pub use component::Component;
pub use environment::Settings;
pub use home::Home;
pub use inferadb_recovery::Redundancy;
pub use network::{Nat, PrivateNetwork};
pub use nodes::{Autoscaling, ControlPlane, WorkerPool};
pub use oidc::{Oidc, OidcRoles};
pub use options::RegionOptions;
pub use profile::Profile;
pub use region::{Failover, Region};
pub use release::{PinnedRelease, Release};
pub use risk::Unaccepted;
pub use risk_name::Risk;
pub use schema::schema;
pub use scope::Scope;
pub use vault::Vault;
pub use workload::{Database, ImageTags, KnownBug, ReplicaRange, Replicas};

pub(crate) use app::{NO_HEALTH_CHECK, hosts_overlap};
pub(crate) use environment::FORMAT;
pub(crate) use problem::{Checked, Problem, require};
pub(crate) use region::{check_region_name, parse_cloud};
pub(crate) use risk::RISKS_FORMAT;
pub(crate) use schema::schema_at;
pub(crate) use scope::unmet_scope;
