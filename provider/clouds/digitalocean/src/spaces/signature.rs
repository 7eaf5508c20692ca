//! Signature Version 4, with the settings that S3 needs.

use std::time::SystemTime;

use aws_credential_types::Credentials;
use aws_sigv4::http_request::{
    PayloadChecksumKind, PercentEncodingMode, SignableBody, SignableRequest, SigningSettings,
    UriPathNormalizationMode, sign,
};
use aws_sigv4::sign::v4::SigningParams;
use bytes::Bytes;
use http::{HeaderValue, Request};
use zeroize::Zeroizing;

use crate::requests::Cause;

/// The region in signatures. The endpoint selects the real one, and `digitalocean/digitalocean`
/// also signs for this one everywhere.
pub(crate) const REGION: &str = "us-east-1";

pub(crate) struct AccessKey {
    pub(crate) id: String,
    pub(crate) secret: Zeroizing<String>,
    /// The region in signatures.
    pub(crate) region: String,
}

impl AccessKey {
    /// Adds the headers that authorize a request.
    pub(super) fn sign(&self, request: &mut Request<Bytes>, now: SystemTime) -> Result<(), Cause> {
        // aws-sigv4 panics if the ID does not fit into a header.
        HeaderValue::from_str(&self.id)?;
        let mut settings = SigningSettings::default();
        settings.payload_checksum_kind = PayloadChecksumKind::XAmzSha256;
        settings.percent_encoding_mode = PercentEncodingMode::Single;
        settings.uri_path_normalization_mode = UriPathNormalizationMode::Disabled;
        let identity = Credentials::new(&self.id, &*self.secret, None, None, "Spaces").into();
        let parameters = SigningParams::builder()
            .identity(&identity)
            .region(&self.region)
            .name("s3")
            .time(now)
            .settings(settings)
            .build()?;
        let mut headers = Vec::new();
        for (name, value) in request.headers() {
            headers.push((name.as_str(), value.to_str()?));
        }
        let signable = SignableRequest::new(
            request.method().as_str(),
            request.uri().to_string(),
            headers.into_iter(),
            SignableBody::Bytes(request.body()),
        )?;
        let (instructions, _) = sign(signable, &parameters.into())?.into_parts();
        instructions.apply_to_request_http1x(request);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    fn authorization(id: &str) -> Result<String, Cause> {
        let key = AccessKey {
            region: REGION.to_owned(),
            id: id.to_owned(),
            secret: "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY".to_owned().into(),
        };
        let url = "https://examplebucket.s3.amazonaws.com/?max-keys=2&prefix=J";
        let mut request = Request::get(url).body(Bytes::new())?;
        let may_24_2013 = SystemTime::UNIX_EPOCH + Duration::from_hours(380_376);
        key.sign(&mut request, may_24_2013)?;
        Ok(request.headers()["authorization"].to_str()?.to_owned())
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
