//! Cloud DNS.

pub(crate) mod records;
pub(crate) mod resolver;
pub(crate) mod zones;
