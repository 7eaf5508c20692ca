//! Cloud DNS.

pub(super) mod records;
pub(super) mod resolver;
pub(super) mod zones;
