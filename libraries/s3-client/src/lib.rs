//! A client for services with the API of S3: DigitalOcean's Spaces, and the bucket with the
//! inventory of existing machines.
//!
//! Start with [`S3Client`] and [`S3Bucket`]. Their requests go through a [`Sender`], which
//! DigitalOcean's API shares, so that one limit covers both.

mod access;
mod bucket;
mod failure;
mod limits;
mod objects;
mod request;
mod responses;
mod retention;
mod sender;
mod service;
mod xml;

pub use bucket::S3Bucket;
pub use failure::{Cause, Failure, FailureKind, if_exists};
pub use limits::Limits;
pub use request::{Request, S3Client};
pub use retention::Retention;
pub use s3_signature::AccessKey;
pub use sender::{Repeat, Sender, endpoint};
pub use service::{S3Service, s3_bucket};
