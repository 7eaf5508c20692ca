//! Configurations that the plan refuses.

mod accounts;
mod attributes;
mod cloud_ids;
mod pod_networks;
mod provider_settings;
