//! IAM. The sandbox stores policies, but does not enforce them.

pub(super) mod accounts;
pub(super) mod policies;
pub(super) mod pools;
pub(super) mod roles;
