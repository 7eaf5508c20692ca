//! Identities of a cluster with an integration: a service [`account`] for its control plane, and
//! [`federation`] for its pods.

pub(crate) mod account;
pub(crate) mod federation;
