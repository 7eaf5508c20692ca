//! Credentials, secrets and permissions.

mod bucket_owners;
mod ca_rotation;
mod credentials;
mod defaults;
mod join_tokens;
mod oidc_issuer;
mod other_environments;
mod other_workloads;
mod people;
mod permissions;
mod renewed_credentials;
mod secret_sources;
pub(crate) mod secret_store;
mod secrets;
mod short_lived_credentials;
mod unstored_patches;
pub(crate) mod write_only;
mod zone_outage;
