//! Configurations that the plan refuses.

mod accounts;
mod attributes;
mod provider_settings;
