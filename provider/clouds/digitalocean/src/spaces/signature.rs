//! Signature Version 4 (S3 API reference, "Signature Calculations for the Authorization Header").

use std::collections::BTreeMap;

use aws_lc_rs::{digest, hmac};
use time::OffsetDateTime;
use zeroize::Zeroizing;

/// The endpoint selects the region. `digitalocean/digitalocean` signs for this one everywhere.
const REGION: &str = "us-east-1";

pub(crate) struct AccessKey {
    pub(crate) id: String,
    pub(crate) secret: Zeroizing<String>,
}

impl AccessKey {
    /// Adds the headers that authorize a request. `path` and `query` are encoded, and the query is
    /// sorted.
    pub(super) fn sign(
        &self,
        (method, path, query): (&str, &str, &str),
        headers: &mut BTreeMap<&'static str, String>,
        body: &[u8],
        now: OffsetDateTime,
    ) {
        let date = format!(
            "{:04}{:02}{:02}",
            now.year(),
            u8::from(now.month()),
            now.day()
        );
        let time = format!(
            "{date}T{:02}{:02}{:02}Z",
            now.hour(),
            now.minute(),
            now.second()
        );
        let content = sha256(body);
        headers.extend([
            ("x-amz-content-sha256", content.clone()),
            ("x-amz-date", time.clone()),
        ]);
        let lines: String = headers
            .iter()
            .map(|(name, value)| format!("{name}:{value}\n"))
            .collect();
        let names = headers.keys().copied().collect::<Vec<_>>().join(";");
        let request =
            sha256(format!("{method}\n{path}\n{query}\n{lines}\n{names}\n{content}").as_bytes());
        let scope = format!("{date}/{REGION}/s3/aws4_request");
        let text = format!("AWS4-HMAC-SHA256\n{time}\n{scope}\n{request}");
        let secret = Zeroizing::new([b"AWS4", self.secret.as_bytes()].concat());
        let signature = scope
            .split('/')
            .chain([text.as_str()])
            .fold(secret, |key, part| {
                Zeroizing::new(
                    hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &key), part.as_bytes())
                        .as_ref()
                        .to_vec(),
                )
            });
        let id = &self.id;
        let signature = hex(&signature);
        headers.insert(
            "authorization",
            format!(
                "AWS4-HMAC-SHA256 Credential={id}/{scope}, SignedHeaders={names}, \
                 Signature={signature}"
            ),
        );
    }
}

/// Encodes a segment of a path, or a value in a query.
pub(super) fn encode(text: &str) -> String {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-._~".contains(&byte);
    text.bytes()
        .map(|byte| {
            if is_plain(byte) {
                char::from(byte).to_string()
            } else {
                format!("%{byte:02X}")
            }
        })
        .collect()
}

fn sha256(bytes: &[u8]) -> String {
    hex(digest::digest(&digest::SHA256, bytes).as_ref())
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn signs_the_example_of_the_api_reference() {
        let key = AccessKey {
            id: "ID".to_owned(),
            secret: "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY".to_owned().into(),
        };
        let mut headers = BTreeMap::from([("host", "examplebucket.s3.amazonaws.com".to_owned())]);
        key.sign(
            ("GET", "/", "max-keys=2&prefix=J"),
            &mut headers,
            b"",
            OffsetDateTime::from_unix_timestamp(1_369_353_600).unwrap(),
        );
        assert!(
            headers["authorization"]
                .ends_with("=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7")
        );
    }
}
