//! A client for services with the API of S3: DigitalOcean's Spaces, the bucket with the inventory
//! of existing machines, and the backups that the database's agent reads.
//!
//! Start with [`S3Client`] and [`S3Bucket`]. Their requests go through a [`Sender`], which
//! DigitalOcean's API shares, so that one limit covers both. The agent streams large objects with
//! a connection of its own. It uses [`url`] and [`AccessKey::sign`].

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
mod signature;
mod xml;

pub use bucket::S3Bucket;
pub use failure::{Cause, Failure, FailureKind, if_exists};
pub use limits::Limits;
pub use request::{Request, S3Client, url};
pub use retention::Retention;
pub use sender::{Repeat, Sender, endpoint};
pub use service::{S3Service, s3_bucket};
pub use signature::{AccessKey, Payload};
