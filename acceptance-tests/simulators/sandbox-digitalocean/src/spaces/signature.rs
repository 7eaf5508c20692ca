//! Verifies Signature Version 4 against the request as it has arrived.

use aws_lc_rs::hmac;
use sandbox_core::hash;

use super::request::{Request, refuse};
use crate::state::{Refusal, State, items};

pub(crate) const KEY_ID: &str = "DO00SANDBOX";
pub(crate) const SECRET: &str = "sandbox-secret";

/// Also checks that a key from the API has a grant for the request.
pub(super) fn check(state: &State, request: &Request<'_>) -> Result<(), Refusal> {
    let field = |name: &str| {
        request
            .header("authorization")
            .split([' ', ','])
            .find_map(|word| word.strip_prefix(name))
            .unwrap_or_default()
    };
    let (id, scope) = field("Credential=").split_once('/').unwrap_or_default();
    let limited = state.get("key", id);
    let secret = match limited.and(state.key_secrets.get(id)) {
        Some(secret) => secret.as_str(),
        None if id == KEY_ID => SECRET,
        None => return refuse(403, "InvalidAccessKeyId"),
    };
    let method = &request.parts.method;
    let uri = &request.parts.uri;
    let names = field("SignedHeaders=");
    let pairs = uri.query().unwrap_or_default().split_terminator('&');
    let mut query: Vec<String> = pairs
        .map(|pair| {
            if pair.contains('=') {
                pair.to_owned()
            } else {
                format!("{pair}=")
            }
        })
        .collect();
    query.sort();
    let headers: String = names
        .split(';')
        .map(|name| format!("{name}:{}\n", request.header(name)))
        .collect();
    let payload = match request.header("x-amz-content-sha256") {
        "UNSIGNED-PAYLOAD" => "UNSIGNED-PAYLOAD".to_owned(),
        _ => hash::hex(request.body),
    };
    let canonical = [
        method.as_str(),
        uri.path(),
        &query.join("&"),
        &headers,
        names,
        &payload,
    ]
    .join("\n");
    let text = [
        "AWS4-HMAC-SHA256",
        request.header("x-amz-date"),
        scope,
        &hash::hex(canonical.as_bytes()),
    ]
    .join("\n");
    let mut signature = format!("AWS4{secret}").into_bytes();
    for part in scope.split('/').chain([text.as_str()]) {
        signature = hmac::sign(
            &hmac::Key::new(hmac::HMAC_SHA256, &signature),
            part.as_bytes(),
        )
        .as_ref()
        .to_vec();
    }
    let signature = hex::encode(signature);
    if signature != field("Signature=") {
        return refuse(403, "SignatureDoesNotMatch");
    }
    // A key with limited access cannot configure its bucket (docs).
    let is_read = ["GET", "HEAD"].contains(&method.as_str());
    let changes_objects = !request.key.is_empty() || request.action() == "DeleteObjects";
    let is_granted = limited.is_none_or(|key| {
        items(&key["grants"]).iter().any(|grant| {
            grant["permission"] == "fullaccess"
                || grant["bucket"] == request.bucket
                    && (is_read || (changes_objects && grant["permission"] == "readwrite"))
        })
    });
    if is_granted {
        Ok(())
    } else {
        refuse(403, "AccessDenied")
    }
}
