//! IAM. The sandbox stores policies, but does not enforce them.

pub(crate) mod accounts;
pub(crate) mod policies;
pub(crate) mod pools;
pub(crate) mod roles;
