//! Credentials, secrets and permissions.

mod credentials;
mod permissions;
mod secrets;
mod short_lived_credentials;
