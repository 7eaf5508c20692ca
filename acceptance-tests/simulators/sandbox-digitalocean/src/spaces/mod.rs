//! Spaces at `/spaces/REGION`. Unlike S3, it has no tags, encryption settings, storage classes or
//! replication (docs).

mod objects;
mod request;
pub(crate) mod signature;

use bytes::Bytes;
use http::Response;
use sandbox_core::xml::Element;

pub(crate) use self::request::Request;
use self::request::{Reply, refuse, xml};
use crate::state::{Bucket, Refusal, State};

/// `nyc1` has no Spaces (Terraform provider).
const REGIONS: [&str; 11] = [
    "ams3", "atl1", "blr1", "fra1", "lon1", "nyc3", "sfo2", "sfo3", "sgp1", "syd1", "tor1",
];

pub(crate) fn error(refusal: &Refusal) -> Bytes {
    Element::new("Error")
        .leaf("Code", &refusal.code)
        .leaf("Message", &refusal.message)
        .document()
        .into()
}

pub(crate) fn execute(state: &mut State, request: &Request<'_>) -> Reply {
    if !REGIONS.contains(&request.region.as_str()) {
        return refuse(400, "RegionWithoutSpaces");
    }
    signature::check(state, request)?;
    let is_public = request.header("x-amz-acl").starts_with("public");
    match request.action() {
        "ListBuckets" => {
            let own = state
                .buckets
                .iter()
                .filter(|(_, bucket)| bucket.region == request.region && !bucket.is_foreign);
            let list = own.fold(Element::new("Buckets"), |list, (name, _)| {
                list.node(Element::new("Bucket").leaf("Name", name))
            });
            return Ok(xml(&Element::new("ListAllMyBucketsResult").node(list)));
        }
        "CreateBucket" if state.buckets.contains_key(&request.bucket) => {
            return refuse(409, "BucketAlreadyExists");
        }
        "CreateBucket" if !(3..=63).contains(&request.bucket.len()) => {
            return refuse(400, "InvalidBucketName");
        }
        "CreateBucket" => {
            state.buckets.insert(
                request.bucket.clone(),
                Bucket {
                    region: request.region.clone(),
                    is_public,
                    misses: 1,
                    ..Bucket::default()
                },
            );
            return Ok(Response::default());
        }
        _ => {}
    }
    let Some(bucket) = state
        .buckets
        .get_mut(&request.bucket)
        .filter(|bucket| bucket.region == request.region)
    else {
        return refuse(404, "NoSuchBucket");
    };
    if bucket.misses > 0 {
        bucket.misses -= 1;
        return refuse(404, "NoSuchBucket");
    }
    match request.action() {
        "HeadBucket" => {}
        "DeleteBucket" if !bucket.objects.is_empty() || !bucket.uploads.is_empty() => {
            return refuse(409, "BucketNotEmpty");
        }
        "DeleteBucket" => drop(state.buckets.remove(&request.bucket)),
        "PutBucketAcl" => bucket.is_public = is_public,
        "GetBucketAcl" => {
            let (field, grantee) = if bucket.is_public {
                ("URI", "http://acs.amazonaws.com/groups/global/AllUsers")
            } else {
                ("ID", "1")
            };
            let grant = Element::new("Grant").node(Element::new("Grantee").leaf(field, grantee));
            return Ok(xml(&Element::new("AccessControlPolicy")
                .node(Element::new("Owner").leaf("ID", "1"))
                .node(Element::new("AccessControlList").node(grant))));
        }
        // Source: Terraform provider, `resource_spaces_bucket_policy.go`.
        "GetBucketPolicy" => {
            return bucket.policy.as_ref().map_or_else(
                || refuse(404, "NoSuchBucketPolicy"),
                |policy| Ok(Response::new(policy.to_string().into())),
            );
        }
        "PutBucketPolicy" => {
            bucket.policy =
                serde_json::from_slice(request.body).or_else(|_| refuse(400, "MalformedPolicy"))?;
        }
        "DeleteBucketPolicy" => bucket.policy = None,
        "DeleteBucketLifecycle" => bucket.lifecycle = None,
        "PutBucketVersioning" => {
            bucket.is_versioned = request.document()?.text_of("Status") == "Enabled";
            bucket.has_versions |= bucket.is_versioned;
        }
        "GetBucketVersioning" => {
            let root = Element::new("VersioningConfiguration");
            return Ok(xml(&if bucket.is_versioned {
                root.leaf("Status", "Enabled")
            } else {
                root
            }));
        }
        "PutBucketLifecycleConfiguration" if !request.document()?.all("Transition").is_empty() => {
            return refuse(400, "NotImplemented");
        }
        "PutBucketLifecycleConfiguration" => bucket.lifecycle = Some(request.body.clone()),
        "GetBucketLifecycleConfiguration" => {
            return bucket.lifecycle.clone().map_or_else(
                || refuse(404, "NoSuchLifecycleConfiguration"),
                |rules| Ok(Response::new(rules)),
            );
        }
        _ => return objects::execute(bucket, request, &state.config),
    }
    Ok(Response::default())
}
