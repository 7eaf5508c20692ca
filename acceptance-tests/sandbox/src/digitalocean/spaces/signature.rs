//! Verifies Signature Version 4 against the request as it has arrived.

use aws_lc_rs::hmac;

use super::request::{Request, refuse};
use crate::digitalocean::state::Refusal;
use crate::hash;

pub(in crate::digitalocean) const KEY_ID: &str = "DO00SANDBOX";
pub(in crate::digitalocean) const SECRET: &str = "sandbox-secret";

pub(super) fn check(request: &Request<'_>) -> Result<(), Refusal> {
    let field = |name: &str| {
        request
            .header("authorization")
            .split([' ', ','])
            .find_map(|word| word.strip_prefix(name))
            .unwrap_or_default()
    };
    let Some((KEY_ID, scope)) = field("Credential=").split_once('/') else {
        return refuse(403, "InvalidAccessKeyId");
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
    let canonical = [
        method.as_str(),
        uri.path(),
        &query.join("&"),
        &headers,
        names,
        &hash::hex(request.body),
    ]
    .join("\n");
    let text = [
        "AWS4-HMAC-SHA256",
        request.header("x-amz-date"),
        scope,
        &hash::hex(canonical.as_bytes()),
    ]
    .join("\n");
    let mut signature = format!("AWS4{SECRET}").into_bytes();
    for part in scope.split('/').chain([text.as_str()]) {
        signature = hmac::sign(
            &hmac::Key::new(hmac::HMAC_SHA256, &signature),
            part.as_bytes(),
        )
        .as_ref()
        .to_vec();
    }
    let signature = hex::encode(signature);
    if signature == field("Signature=") {
        Ok(())
    } else {
        refuse(403, "SignatureDoesNotMatch")
    }
}
