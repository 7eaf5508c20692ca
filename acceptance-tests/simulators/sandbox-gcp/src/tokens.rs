//! Access tokens for users, impersonated service accounts and federated workloads.

use aws_lc_rs::signature::{RSA_PKCS1_2048_8192_SHA256, RsaPublicKeyComponents};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use sandbox_core::form_encoding::pairs;
use sandbox_core::json::{items, text};
use serde_json::{Value as Json, json};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use crate::state::{State, scope_of};
use crate::wire::{Outcome, PROJECT_NUMBER, Refusal, Request, check_project, require};

/// Has every permission.
pub(crate) const ACCESS_TOKEN: &str = "ya29.sandbox";
pub(crate) const REFRESH_TOKEN: &str = "sandbox-refresh-token";
/// Has no permission.
const FEDERATED_TOKEN: &str = "ya29.d.sandbox";

pub(crate) fn check(request: &Request) -> Outcome<()> {
    // The caller must be allowed to use the quota project (Terraform provider,
    // `user_project_override`).
    if request.headers.contains_key("x-goog-user-project") {
        check_project(request.header("x-goog-user-project"))?;
    }
    match request.header("authorization").strip_prefix("Bearer ") {
        Some(ACCESS_TOKEN) => Ok(()),
        Some(FEDERATED_TOKEN) => Err(Refusal::new(
            403,
            "forbidden",
            "The caller does not have permission",
        )),
        _ => Err(Refusal::new(
            401,
            "authError",
            "Request had invalid authentication credentials.",
        )),
    }
}

/// Takes a form or JSON.
pub(crate) fn refresh(_: &mut State, request: &Request, _: &str) -> Outcome {
    let form = json!(pairs(&String::from_utf8_lossy(&request.bytes)));
    if [&form, &request.body]
        .iter()
        .any(|it| it["grant_type"] == "refresh_token" && it["refresh_token"] == REFRESH_TOKEN)
    {
        return Ok(
            json!({ "access_token": ACCESS_TOKEN, "token_type": "Bearer", "expires_in": 3599 }),
        );
    }
    Err(Refusal::new(
        400,
        "invalid_grant",
        "Token has been expired or revoked.",
    ))
}

/// Names the owner of a token (docs, "OpenID Connect").
pub(crate) fn user_info(_: &mut State, request: &Request, _: &str) -> Outcome {
    check(request)?;
    Ok(json!({ "sub": "1", "email": "sandbox@example.com", "email_verified": true }))
}

pub(crate) fn impersonate(state: &mut State, request: &Request, key: &str) -> Outcome {
    state.get(key)?;
    require(!items(&request.body["scope"]).is_empty(), "Scope required.")?;
    let end = OffsetDateTime::now_utc() + time::Duration::HOUR;
    Ok(json!({ "accessToken": ACCESS_TOKEN, "expireTime": end.format(&Rfc3339).ok() }))
}

/// Exchanges the token of a pod (discovery document, `GoogleIdentityStsV1ExchangeTokenRequest`).
pub(crate) fn exchange(state: &mut State, request: &Request, _: &str) -> Outcome {
    let audience = text(&request.body["audience"]);
    let key = audience
        .strip_prefix(&format!("//iam.googleapis.com/projects/{PROJECT_NUMBER}/"))
        .unwrap_or_default();
    let active = |key: &str| {
        state
            .objects
            .get(key)
            .filter(|it| it["state"] == "ACTIVE" && it["disabled"] != true)
    };
    let provider = active(scope_of(key)).and(active(key));
    let oidc = &provider.ok_or_else(|| {
        Refusal::new(
            400,
            "invalid_target",
            "The provider is deleted or disabled.",
        )
    })?["oidc"];
    let refuse = |message| Refusal::new(400, "invalid_grant", message);
    let claims = verify(text(&request.body["subjectToken"]), text(&oidc["jwksJson"]));
    let claims = claims.ok_or_else(|| refuse("Unable to verify the ID Token signature."))?;
    let default = json!([audience, format!("https:{audience}")]);
    let allowed = items(oidc.get("allowedAudiences").unwrap_or(&default));
    let problems = [
        (
            claims["iss"] != oidc["issuerUri"],
            "The issuer in ID Token does not match the expected one.",
        ),
        (
            !items(&claims["aud"]).iter().any(|it| allowed.contains(it)),
            "The audience in ID Token does not match.",
        ),
        (
            claims["exp"].as_i64() < Some(OffsetDateTime::now_utc().unix_timestamp()),
            "The ID Token has expired.",
        ),
        (
            text(&claims["sub"]).len() > 127,
            "The size of google.subject exceeds the 127 bytes limit.",
        ),
    ];
    match problems.into_iter().find(|(applies, _)| *applies) {
        Some((_, message)) => Err(refuse(message)),
        None => Ok(
            json!({ "access_token": FEDERATED_TOKEN, "token_type": "Bearer", "expires_in": 3599 }),
        ),
    }
}

/// Returns the claims of a token that one of these keys has signed.
fn verify(token: &str, keys: &str) -> Option<Json> {
    let decode = |part: &str| URL_SAFE_NO_PAD.decode(part).ok();
    let parse = |part: &str| serde_json::from_slice::<Json>(&decode(part)?).ok();
    let (signed, signature) = token.rsplit_once('.')?;
    let (header, claims) = signed.split_once('.')?;
    let header = parse(header)?;
    let keys = keys.parse::<Json>().ok()?;
    let key = items(&keys["keys"])
        .iter()
        .find(|key| key["kid"] == header["kid"])?;
    let key = RsaPublicKeyComponents {
        n: decode(text(&key["n"]))?,
        e: decode(text(&key["e"]))?,
    };
    key.verify(
        &RSA_PKCS1_2048_8192_SHA256,
        signed.as_bytes(),
        &decode(signature)?,
    )
    .ok()?;
    parse(claims)
}
