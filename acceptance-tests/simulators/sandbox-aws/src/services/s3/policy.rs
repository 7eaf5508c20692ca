//! Bucket policies.
//!
//! Calls to the sandbox use plain HTTP but count as TLS. Otherwise, no client could use a bucket
//! that requires TLS. moto ignores conditions, so it gets policies without the statements for plain
//! HTTP. This module returns the original policies.

use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use serde_json::Value as Json;

use super::public;
use crate::cloud::{Cloud, caller};
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

pub(super) async fn put(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let malformed = || {
        AwsError::new(
            "MalformedPolicy",
            "Policies must be valid JSON and the first byte must be '{'",
        )
    };
    let mut policy: Json = serde_json::from_slice(&request.body).map_err(|_| malformed())?;
    if !policy.is_object() {
        return Err(malformed());
    }
    public::check_policy(cloud, caller(request, account), &request.bucket, &policy).await?;
    let mut forwarded = request.clone();
    if bind_over_tls(&mut policy) {
        forwarded.body = Bytes::from(policy.to_string());
    } else {
        // moto rejects policies without statements.
        forwarded.method = Method::DELETE;
        forwarded.body = Bytes::new();
    }
    let response = cloud.moto.forward(&forwarded, account).await?;
    if response.is_ok() {
        cloud
            .state()
            .bucket_policies
            .insert(request.bucket.clone(), request.body.clone());
    }
    Ok(response)
}

pub(super) async fn get(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    // moto checks whether the bucket exists and belongs to the account.
    let response = cloud.moto.forward(request, account).await?;
    if !response.is_ok() && response.code() != "NoSuchBucketPolicy" {
        return Ok(response);
    }
    let Some(policy) = cloud.state().bucket_policies.get(&request.bucket).cloned() else {
        return Ok(response);
    };
    let headers = HeaderMap::from_iter([(
        header::CONTENT_TYPE,
        HeaderValue::from_static("application/json"),
    )]);
    Ok(Response {
        status: StatusCode::OK,
        headers,
        body: policy,
    })
}

pub(super) async fn delete(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let response = cloud.moto.forward(request, account).await?;
    if response.is_ok() {
        cloud.state().bucket_policies.remove(&request.bucket);
    }
    Ok(response)
}

/// Removes statements that only apply to plain HTTP. Returns whether any statements remain.
fn bind_over_tls(policy: &mut Json) -> bool {
    match &mut policy["Statement"] {
        Json::Array(statements) => {
            statements.retain(|statement| !is_for_plain_http(statement));
            !statements.is_empty()
        }
        statement => !is_for_plain_http(statement),
    }
}

/// Whether a statement only applies to plain HTTP. All conditions of a statement must be true, so
/// one is enough.
fn is_for_plain_http(statement: &Json) -> bool {
    let conditions = statement["Condition"]["Bool"].as_object();
    conditions.into_iter().flatten().any(|(key, value)| {
        let value = value.get(0).unwrap_or(value);
        key.eq_ignore_ascii_case("aws:SecureTransport") && (value == "false" || *value == false)
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn left_of(statements: &Json) -> Option<Json> {
        let mut policy = json!({"Version": "2012-10-17", "Statement": statements});
        bind_over_tls(&mut policy).then(|| policy["Statement"].take())
    }

    #[test]
    fn removes_statements_for_plain_http() {
        let plain =
            json!({"Effect": "Deny", "Condition": {"Bool": {"aws:SecureTransport": "false"}}});
        let listed =
            json!({"Effect": "Deny", "Condition": {"Bool": {"aws:securetransport": ["false"]}}});
        let other =
            json!({"Effect": "Deny", "Condition": {"Bool": {"aws:SecureTransport": "true"}}});
        assert_eq!(left_of(&plain), None);
        assert_eq!(left_of(&json!([plain, listed])), None);
        assert_eq!(left_of(&json!([plain, other])), Some(json!([other])));
        assert_eq!(left_of(&other), Some(other));
    }
}
