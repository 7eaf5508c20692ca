//! A bucket in S3 or with its interface, with the URL, credentials and CAs of FoundationDB's
//! programs. Unlike those, it reads the versions of objects.
//!
//! No SDK reads the versions of both S3 and Cloud Storage, and objects can be large. So this
//! builds and signs its requests with `s3_signature`, and streams their bodies itself.

mod listing;
mod requests;
mod url;

pub(crate) use listing::{Original, parse_time};
pub(crate) use requests::{Bucket, Download};
pub(crate) use url::BackupUrl;
