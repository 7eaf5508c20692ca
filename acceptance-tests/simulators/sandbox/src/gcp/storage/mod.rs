//! Cloud Storage's JSON API.

pub(super) mod buckets;
pub(super) mod hmac_keys;
pub(super) mod objects;
pub(super) mod uploads;
