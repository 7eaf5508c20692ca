//! Credentials, secrets and permissions.

mod credentials;
mod other_environments;
mod permissions;
mod secrets;
mod short_lived_credentials;
