//! Cloud Storage.

mod bucket;
mod policy;
mod transfer;

pub(crate) use self::bucket::StorageBucket;
