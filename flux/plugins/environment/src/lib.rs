//! The environments of a repository. The user describes each in `environments/NAME.yaml`, and all
//! its other files are generated from that.
//!
//! `settings` is the file, `validation` reads it, and `draft` writes its first version. `homes` has
//! what differs between the clouds with an environment's states, secrets and buckets. `generate` collects the output of
//! `terraform`, `flux` and `ci`. `deployed` has what `failover` and `apply` decide, and `changes`
//! leads from there to the file. `following` takes a change that needs no step at once, and `running`
//! compares with what Terraform has deployed. `cost` estimates the monthly bill, and `rules` extends `validate`.
//! `cluster_file` is what the commands for running clusters read, and `migration` reads what earlier
//! releases have stored. `writing` changes the files on disk.

mod buckets;
mod changes;
pub mod ci;
pub mod cluster_file;
mod cost;
mod deployed;
pub mod description;
mod draft;
mod environment;
mod error;
mod flux;
mod following;
mod generate;
mod generated_file;
mod hcl;
mod homes;
mod images;
mod locations;
mod migration;
mod names;
mod pending;
mod prices;
mod releases;
mod roles;
mod rules;
mod running;
pub mod settings;
mod starter_files;
pub mod terraform;
mod upgrade;
mod user_patches;
mod validation;
mod writing;
mod yaml_edit;

pub use buckets::SNAPSHOT_DAYS;
pub use changes::{KeyChange, Observed, Overlap, Stage, Step};
pub use cost::{Backups, CostItem, Estimate, Pool, Volumes};
pub use draft::{Draft, NewApp, NewRegion, Size};
pub use environment::Environment;
pub use error::EnvironmentError;
pub use flux::{Role, SecretFiles};
pub use generated_file::GeneratedFile;
pub use homes::{Backend, Bucket, Dns, HomeFacts, SecretCopies};
pub use images::{Image, SERVICES};
pub use migration::{ROLE_COMPONENT, role_settings_file};
pub use names::{
    ABSENT_IN, APP_SECRET, CLUSTER_SETTINGS, CLUSTER_STATE, DATABASE_CLIENT_LABEL, DNS_CHECKED,
    EXTERNAL_HOST, GATEWAY_NAMESPACE, IMAGE_TAGS, ROLE_SETTINGS, RUNNING_VALUES,
};
pub use pending::{after_apply, pending_notes};
pub use prices::Prices;
pub use rules::{GUARDED_SETTINGS, RULES};
pub use running::{Running, merged_changes};
pub use settings::{Component, Home, PinnedRelease, Profile, Region, Release, Settings};
pub use starter_files::SHARED_FILES;
pub use validation::read_values;
pub use writing::{WriteLock, guard_writes};
