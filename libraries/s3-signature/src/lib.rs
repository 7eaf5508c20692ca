//! Signature Version 4, with the settings that S3 needs. The provider's client of S3 uses it, and so
//! does the database's agent, which streams large objects over a connection of its own.

use std::time::SystemTime;

use aws_credential_types::Credentials;
use aws_sigv4::http_request::{
    PayloadChecksumKind, PercentEncodingMode, SignableBody, SignableRequest, SigningSettings,
    UriPathNormalizationMode, sign,
};
use aws_sigv4::sign::v4::SigningParams;
use http::{HeaderMap, HeaderValue, Method};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use zeroize::Zeroizing;

/// Why a request cannot be signed.
pub type Cause = Box<dyn std::error::Error + Send + Sync>;

/// The credentials for a service. Has no `Debug`, because they are secret.
pub struct AccessKey {
    /// The ID of the key.
    pub id: String,
    /// The secret of the key.
    pub secret: Zeroizing<String>,
    /// The session token of a temporary key.
    pub token: Option<Zeroizing<String>>,
    /// The region in signatures.
    pub region: String,
}

/// What a signature says about the body of a request.
#[derive(Clone, Copy)]
pub enum Payload<'a> {
    /// The body has these bytes.
    Signed(&'a [u8]),
    /// Nothing, because the body is streamed.
    Unsigned,
}

impl AccessKey {
    /// Signs a request with all its headers, and adds the headers that authorize it.
    pub fn sign(
        &self,
        (method, url): (&Method, &str),
        headers: &mut HeaderMap,
        payload: Payload<'_>,
        now: SystemTime,
    ) -> Result<(), Cause> {
        let token = self.token.as_deref();
        // aws-sigv4 panics if they do not fit into a header.
        for text in token.into_iter().chain([&self.id]) {
            HeaderValue::from_str(text)?;
        }
        let mut settings = SigningSettings::default();
        settings.payload_checksum_kind = PayloadChecksumKind::XAmzSha256;
        settings.percent_encoding_mode = PercentEncodingMode::Single;
        settings.uri_path_normalization_mode = UriPathNormalizationMode::Disabled;
        let identity =
            Credentials::new(&self.id, &*self.secret, token.cloned(), None, "key").into();
        let parameters = SigningParams::builder()
            .identity(&identity)
            .region(&self.region)
            .name("s3")
            .time(now)
            .settings(settings)
            .build()?;
        let mut signed = Vec::new();
        for (name, value) in &*headers {
            signed.push((name.as_str(), value.to_str()?));
        }
        let body = match payload {
            Payload::Signed(bytes) => SignableBody::Bytes(bytes),
            Payload::Unsigned => SignableBody::UnsignedPayload,
        };
        let signable = SignableRequest::new(method.as_str(), url, signed.into_iter(), body)?;
        let (instructions, _) = sign(signable, &parameters.into())?.into_parts();
        for header in instructions.into_parts().0 {
            let mut value = HeaderValue::from_str(header.value())?;
            value.set_sensitive(true);
            headers.insert(header.name(), value);
        }
        Ok(())
    }
}

/// Returns the URL for `BUCKET` or `BUCKET/KEY` at a service, encoded as signatures need it.
pub fn url<'a>(
    service: &str,
    path: &str,
    query: impl Iterator<Item = (&'a str, &'a str)>,
) -> String {
    let segments: Vec<String> = path.split('/').map(encode).collect();
    let url = format!("{}/{}", service.trim_end_matches('/'), segments.join("/"));
    let pairs = query.map(|(name, value)| format!("{name}={}", encode(value)));
    match pairs.collect::<Vec<_>>().join("&") {
        query if query.is_empty() => url,
        query => format!("{url}?{query}"),
    }
}

/// Encodes a segment of a path, or a value in a query.
fn encode(text: &str) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC
        .remove(b'-')
        .remove(b'.')
        .remove(b'_')
        .remove(b'~');
    utf8_percent_encode(text, RESERVED).to_string()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    fn authorization(id: &str) -> Result<String, Cause> {
        let key = AccessKey {
            region: "us-east-1".to_owned(),
            token: None,
            id: id.to_owned(),
            secret: "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY".to_owned().into(),
        };
        let url = "https://examplebucket.s3.amazonaws.com/?max-keys=2&prefix=J";
        let mut headers = HeaderMap::new();
        let may_24_2013 = SystemTime::UNIX_EPOCH + Duration::from_hours(380_376);
        key.sign(
            (&Method::GET, url),
            &mut headers,
            Payload::Signed(&[]),
            may_24_2013,
        )?;
        Ok(headers["authorization"].to_str()?.to_owned())
    }

    #[test]
    fn signs_the_example_of_the_api_reference() {
        assert!(
            authorization("ID")
                .unwrap()
                .ends_with("=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7")
        );
    }

    #[test]
    fn an_id_with_a_line_break_is_an_error() {
        assert!(authorization("ID\n").is_err());
    }
}
