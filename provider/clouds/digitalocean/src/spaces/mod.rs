//! Spaces, DigitalOcean's object storage with the API of S3.

mod access;
mod bucket;
mod objects;
mod other_service;
mod request;
pub(crate) mod responses;
mod retention;
mod signature;
mod xml;

pub(crate) use self::bucket::Space;
pub use self::other_service::{S3Service, s3_bucket};
pub(crate) use self::request::Spaces;
pub(crate) use self::retention::Retention;
pub(crate) use self::signature::{AccessKey, REGION as SIGNING_REGION};
