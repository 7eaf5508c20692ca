//! `AssumeRoleWithWebIdentity`, with which pods exchange their service-account token for
//! credentials.
//!
//! Like AWS, it reads the keys of the issuer, verifies the signature, and compares audience and
//! subject with IAM's OIDC provider and the role's trust policy (IAM user guide, "Create an OpenID
//! Connect identity provider in IAM", and the errors in the STS API reference). The messages are
//! those in reports of users (aws-actions/configure-aws-credentials#306, #318, and
//! "InvalidIdentityToken" on AWS re:Post).

use std::time::{SystemTime, UNIX_EPOCH};

use aws_lc_rs::signature::{RSA_PKCS1_2048_8192_SHA256, RsaPublicKeyComponents};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::StatusCode;
use sandbox_core::xml::Element;
use serde_json::Value as Json;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::s3::public;
use crate::cloud::Cloud;
use crate::moto::{Caller, IAM_VERSION};
use crate::wire::parameters::{Parameters, decode_path};
use crate::wire::request::{Request, WEB_IDENTITY};
use crate::wire::response::{AwsError, Response};
use crate::wire::wildcards::glob;

fn invalid(message: impl Into<String>) -> AwsError {
    AwsError::new("InvalidIdentityToken", message)
}

/// The parts of a token.
struct Token<'t> {
    header: Json,
    claims: Json,
    signed: &'t str,
    signature: Vec<u8>,
}

impl<'t> Token<'t> {
    fn parse(text: &'t str) -> Option<Self> {
        let (signed, signature) = text.rsplit_once('.')?;
        let (header, claims) = signed.split_once('.')?;
        let json = |part: &str| serde_json::from_slice(&URL_SAFE_NO_PAD.decode(part).ok()?).ok();
        Some(Self {
            header: json(header)?,
            claims: json(claims)?,
            signed,
            signature: URL_SAFE_NO_PAD.decode(signature).ok()?,
        })
    }

    fn claim(&self, name: &str) -> &str {
        self.claims[name].as_str().unwrap_or_default()
    }

    fn audiences(&self) -> Vec<&str> {
        let audiences = &self.claims["aud"];
        audiences
            .as_str()
            .into_iter()
            .chain(
                audiences
                    .as_array()
                    .into_iter()
                    .flatten()
                    .filter_map(Json::as_str),
            )
            .collect()
    }
}

pub(crate) async fn assume_role(cloud: &Cloud, request: &Request) -> Result<Response, AwsError> {
    let parameter = |name: &str| request.parameters.get(name).unwrap_or_default();
    let role = parameter("RoleArn");
    let account = role.split(':').nth(4).unwrap_or_default();
    let token = Token::parse(parameter("WebIdentityToken")).ok_or_else(|| {
        invalid(
            "The ID Token provided is not a valid JWT. (You may see this error if you sent an \
             Access Token)",
        )
    })?;
    let issuer = token.claim("iss");
    let provider = issuer.trim_start_matches("https://");
    let arn = format!("arn:aws:iam::{account}:oidc-provider/{provider}");
    let caller = Caller {
        account,
        region: "us-east-1",
    };
    let query = Parameters::of(
        "GetOpenIDConnectProvider",
        IAM_VERSION,
        &[("OpenIDConnectProviderArn", &arn)],
    );
    let registered = cloud.moto.query("iam", caller, &query).await;
    let registered = registered.map_err(|_| {
        invalid(format!(
            "No OpenIDConnect provider found in your account for {issuer}"
        ))
    })?;
    let accepted = registered
        .all("ClientIDList")
        .iter()
        .flat_map(|list| list.elements().map(Element::text))
        .collect::<Vec<_>>();
    let audience = token
        .audiences()
        .into_iter()
        .find(|audience| accepted.contains(audience));
    let audience = audience.ok_or_else(|| invalid("Incorrect token audience"))?;
    verify(cloud, &token).await?;
    let now = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default()
        .as_secs();
    if token.claims["exp"]
        .as_u64()
        .is_none_or(|expiry| expiry <= now)
    {
        return Err(AwsError::new(
            "ExpiredTokenException",
            "Token expired: current date/time must be before the expiration date/time",
        ));
    }
    let context = [
        (format!("{provider}:aud"), audience),
        (format!("{provider}:sub"), token.claim("sub")),
    ];
    if !trusts(cloud, caller, role, &arn, &context).await {
        return Err(AwsError::new(
            "AccessDenied",
            format!("Not authorized to perform sts:{WEB_IDENTITY}"),
        )
        .with_status(StatusCode::FORBIDDEN));
    }
    Ok(credentials(
        role,
        parameter("RoleSessionName"),
        audience,
        token.claim("sub"),
        &arn,
    ))
}

/// Verifies the signature with the keys that the issuer publishes.
async fn verify(cloud: &Cloud, token: &Token<'_>) -> Result<(), AwsError> {
    let unavailable = || {
        invalid(
            "Couldn't retrieve verification key from your identity provider, please reference \
             AssumeRoleWithWebIdentity documentation for requirements",
        )
    };
    let issuer = token.claim("iss");
    let read = async |url: &str| -> Option<Json> {
        serde_json::from_str(&public::read(cloud, url).await?).ok()
    };
    let discovery = read(&format!("{issuer}/.well-known/openid-configuration"))
        .await
        .ok_or_else(unavailable)?;
    // IAM user guide, "Create an OpenID Connect (OIDC) identity provider in IAM".
    let lists = [
        "claims_supported",
        "response_types_supported",
        "subject_types_supported",
        "id_token_signing_alg_values_supported",
    ];
    if discovery["issuer"] != issuer || !lists.iter().all(|name| discovery[*name].is_array()) {
        return Err(unavailable());
    }
    let keys = read(discovery["jwks_uri"].as_str().unwrap_or_default())
        .await
        .ok_or_else(unavailable)?;
    let key = keys["keys"]
        .as_array()
        .into_iter()
        .flatten()
        .find(|key| key["kid"] == token.header["kid"])
        .ok_or_else(unavailable)?;
    let number = |name: &str| {
        URL_SAFE_NO_PAD
            .decode(key[name].as_str().unwrap_or_default())
            .ok()
    };
    let (Some(n), Some(e)) = (number("n"), number("e")) else {
        return Err(unavailable());
    };
    let is_valid = token.header["alg"] == "RS256"
        && RsaPublicKeyComponents { n, e }
            .verify(
                &RSA_PKCS1_2048_8192_SHA256,
                token.signed.as_bytes(),
                &token.signature,
            )
            .is_ok();
    if is_valid {
        Ok(())
    } else {
        Err(invalid("Invalid token signature"))
    }
}

/// Returns whether the role's trust policy allows this provider, audience and subject.
async fn trusts(
    cloud: &Cloud,
    caller: Caller<'_>,
    role: &str,
    provider: &str,
    context: &[(String, &str)],
) -> bool {
    let name = role.rsplit('/').next().unwrap_or_default();
    let query = Parameters::of("GetRole", IAM_VERSION, &[("RoleName", name)]);
    let Ok(tree) = cloud.moto.query("iam", caller, &query).await else {
        return false;
    };
    let document = tree
        .all("AssumeRolePolicyDocument")
        .first()
        .map_or_default(|document| decode_path(document.text()));
    let policy: Json = serde_json::from_str(&document).unwrap_or_default();
    let texts = |value: &Json| -> Vec<String> {
        let list = value
            .as_array()
            .cloned()
            .unwrap_or_else(|| vec![value.clone()]);
        list.iter()
            .filter_map(|text| text.as_str().map(str::to_owned))
            .collect()
    };
    let holds = |operator: &str, key: &str, expected: &Json| {
        let actual = context
            .iter()
            .find(|(name, _)| name == key)
            .map(|(_, value)| *value);
        let matches = |expected: &String| match operator {
            "StringEquals" => actual == Some(expected),
            "StringLike" => actual.is_some_and(|actual| glob(expected, actual)),
            _ => false,
        };
        texts(expected).iter().any(matches)
    };
    policy["Statement"]
        .as_array()
        .into_iter()
        .flatten()
        .any(|statement| {
            let conditions = statement["Condition"].as_object().into_iter().flatten();
            statement["Effect"] == "Allow"
                && texts(&statement["Principal"]["Federated"])
                    .iter()
                    .any(|principal| principal == provider)
                && texts(&statement["Action"])
                    .iter()
                    .any(|action| action == &format!("sts:{WEB_IDENTITY}"))
                && conditions.into_iter().all(|(operator, keys)| {
                    keys.as_object()
                        .into_iter()
                        .flatten()
                        .all(|(key, expected)| holds(operator, key, expected))
                })
        })
}

fn credentials(
    role: &str,
    session: &str,
    audience: &str,
    subject: &str,
    provider: &str,
) -> Response {
    let expiry = OffsetDateTime::now_utc() + time::Duration::hours(1);
    let expiry = expiry
        .replace_nanosecond(0)
        .unwrap_or(expiry)
        .format(&Rfc3339)
        .unwrap_or_default();
    let user = Element::new("AssumedRoleUser")
        .leaf(
            "Arn",
            &format!(
                "{}/{session}",
                role.replace(":iam:", ":sts:")
                    .replace(":role/", ":assumed-role/")
            ),
        )
        .leaf("AssumedRoleId", &format!("AROASANDBOX:{session}"));
    let credentials = Element::new("Credentials")
        .leaf("AccessKeyId", "ASIASANDBOX")
        .leaf("SecretAccessKey", "sandbox")
        .leaf("SessionToken", "sandbox")
        .leaf("Expiration", &expiry);
    let result = Element::new("AssumeRoleWithWebIdentityResult")
        .leaf("Audience", audience)
        .leaf("SubjectFromWebIdentityToken", subject)
        .leaf("Provider", provider)
        .node(user)
        .node(credentials);
    let mut response = Element::new("AssumeRoleWithWebIdentityResponse");
    response.attributes = vec![(
        "xmlns".to_owned(),
        "https://sts.amazonaws.com/doc/2011-06-15/".to_owned(),
    )];
    Response::xml(
        &response
            .node(result)
            .node(Element::new("ResponseMetadata").leaf("RequestId", "sandbox")),
    )
}
