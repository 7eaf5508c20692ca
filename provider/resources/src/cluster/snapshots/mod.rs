//! Snapshots of etcd in a bucket, and new clusters from them.

pub(crate) mod abandoned_restore;
pub(crate) mod name;
pub(crate) mod restore;
pub(crate) mod store;
