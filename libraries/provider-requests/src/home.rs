//! The buckets, keys and DNS record of a home that no Terraform state manages.

use std::net::Ipv4Addr;

use clouds::{BucketKey, BucketSpec, CloudRegion, Grants};

use crate::NewKey;
use crate::request::requests;

requests! {
    Message::Home(CloudRegion, HomeRequest);

    /// Returns the ways in which a bucket differs, or `None` if it does not exist.
    CompareBucket { spec: BucketSpec } -> Option<Vec<String>>;
    /// Creates or updates a bucket.
    ApplyBucket { spec: BucketSpec } -> ();
    /// Deletes a bucket with all its objects.
    DeleteBucket { name: String } -> ();
    /// Lists the names of the account's buckets in this region of its object storage.
    ListBuckets {} -> Vec<String>;
    /// Returns why Terraform cannot lock a state in the bucket, or `None` if it can.
    ProbeLocks { bucket: String } -> Option<String>;
    /// Copies a state into the folder `history` of its bucket, if the state exists.
    CopyState { bucket: String, key: String } -> ();
    /// Lists the keys for buckets.
    ListKeys {} -> Vec<BucketKey>;
    /// Creates a key.
    CreateKey { name: String, grants: Grants } -> NewKey;
    /// Revokes a key.
    DeleteKey { id: String } -> ();
    /// Creates a DNS zone, unless it exists.
    CreateZone { zone: String } -> ();
    /// Returns the values of the A and CNAME records with a name.
    GetRecord { zone: String, name: String } -> Vec<String>;
    /// Points an A record to an address, or deletes it without one.
    SetRecord { zone: String, name: String, address: Option<Ipv4Addr> } -> ();
    /// Returns the address of a region's ingress load balancer, if it has one.
    GetIngress { environment: String, region: String } -> Option<Ipv4Addr>;
}
