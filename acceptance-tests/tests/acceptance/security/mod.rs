//! Credentials, secrets and permissions.

mod credentials;
mod permissions;
mod renewed_credentials;
mod secrets;
mod short_lived_credentials;
