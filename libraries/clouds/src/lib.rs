//! One interface to several clouds.
//!
//! [`Cloud`] manages regions, clusters, machines and backup stores. Every call converges and can be
//! repeated after an interruption. Each cloud has a crate that implements it, such as `clouds-aws`.
//! [`aws`], [`digitalocean`], [`docker`], [`gcp`] and [`metal`] have only what is known without a
//! connection, so this crate needs no SDK. [`backoff`], [`directory_bucket`], [`poll`],
//! [`shared_read`], [`stored`] and [`tags`] are for the implementations.
//!
//! These crates use neither Terraform's protocol nor Talos' API: a machine boots a Talos image with
//! the user data that it is given.

mod anchor;
mod apply_context;
pub mod aws;
pub mod backoff;
mod backup;
mod capabilities;
mod cloud;
mod cloud_region;
mod cluster;
mod cluster_secrets;
mod container_host;
mod descriptor;
pub mod digitalocean;
pub mod directory_bucket;
mod disk_image;
mod dns;
pub mod docker;
pub mod encryption;
mod error;
mod firewall;
pub mod gcp;
mod group;
mod home;
mod integration;
mod inventory;
mod machine;
pub mod metal;
mod objects;
pub mod policy;
pub mod poll;
mod project;
mod quota;
mod region;
mod resource_kind;
mod secrets;
pub mod shared_read;
pub mod stored;
pub mod tags;
mod token_issuer;
mod user_data;

pub use anchor::{AnchorApi, AnchorResource, AnchorTag, OwnershipId, Scope, check_no_members};
pub use apply_context::{ApplyContext, Progress, StateObserver};
pub use backup::{BackupApi, BackupSpec, BackupState, Lock, LockMode, ReplicaSpec, ReplicaState};
pub use bytes::Bytes;
pub use capabilities::{Capabilities, Support};
pub use cloud::{Cloud, capability_mismatches};
pub use cloud_region::{CloudRegion, ProviderType};
pub use cluster::{
    ClusterApi, ClusterImport, ClusterSpec, ClusterState, TargetHealth, api_target_drift,
};
pub use cluster_secrets::ClusterSecretsApi;
pub use container_host::ContainerHostApi;
pub use descriptor::{
    AccountIdFormat, Alias, ArchiveClass, ConfigPatchInput, Descriptor, DualRegion, FirewallLimits,
    GroupName, HealthCheckLimits, IngressLimits, TagRules, TalosInstaller,
};
pub use disk_image::{DiskImage, DiskImageApi, DiskImageSource, DiskImageSpec};
pub use dns::{
    DnsApi, DnsSpec, DnsState, DnsZone, ExternalDnsApi, ExternalRecords, Failover, HealthCheckSpec,
};
pub use error::{Error, Result, list, with_request_id};
pub use firewall::{FirewallRules, PortRange};
pub use group::{
    Group, GroupApi, GroupMachine, GroupSize, GroupSpec, Groups, LaunchFailure, NodeTemplate,
    Replacement, Spot,
};
pub use home::{BucketKey, BucketSpec, Grants, HomeApi};
pub use integration::{
    CloudController, ControllerInput, CredentialProvider, IntegrationApi, IntegrationSpec,
    IntegrationState, LateIntegrationApi, NodeIdentity, TokenSecret, Volume, VolumePolicy,
};
pub use inventory::{Endpoints, InventoryApi};
pub use machine::{
    ClusterRef, Image, Machine, MachineApi, MachineCopy, MachineRole, MachineSpec, MachineStatus,
    MachineType, Pricing, RootDisk, RootDiskApi, StatusCheckApi, machine_name,
};
pub use objects::{Bucket, Download, ObjectApi, StoredObject, Upload};
pub use project::ProjectApi;
pub use quota::{ConsumedQuotas, Demand, MachineDemand, Need, Quota, QuotaApi, QuotaTotals};
pub use region::{
    BalancerSizing, ExistingNetwork, ExistingNetworkApi, IngressState, NetworkCheck,
    NetworkProblem, NetworkSpec, RegionApi, RegionSpec, RegionState, Subnet, Topology,
    existing_network_unsupported,
};
pub use resource_kind::ResourceKind;
pub use secrets::{SecretApi, StoredSecret};
pub use tags::PREFIX as TAG_PREFIX;
pub use token_issuer::{
    DISCOVERY, KEYS, TokenIssuer, TokenIssuerApi, TokenIssuerSpec, issuer_documents,
};
pub use user_data::{TEMPORARY_CONFIG, UserDataApi, UserDataTooLarge};
