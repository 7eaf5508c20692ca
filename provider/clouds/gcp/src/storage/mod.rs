//! Cloud Storage.

mod bucket;
mod transfer;

pub(crate) use self::bucket::StorageBucket;
