//! Cloud Storage's JSON API.

pub(crate) mod buckets;
pub(crate) mod hmac_keys;
pub(crate) mod objects;
pub(crate) mod uploads;
