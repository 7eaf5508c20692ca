//! Checksums of multipart uploads.
//!
//! The algorithm of the parts must be that of the upload, and the last request must repeat the
//! checksums of all parts. Source: the S3 API reference, `CreateMultipartUpload` and
//! `CompleteMultipartUpload`. moto checks neither.

use http::{HeaderMap, HeaderName};

use crate::cloud::Cloud;
use crate::wire::parameters::Parameters;
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

/// Starts an upload, and remembers its algorithm.
pub(super) async fn create(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let response = cloud.moto.forward(request, account).await?;
    if response.is_ok() {
        let algorithm = request
            .headers
            .get("x-amz-checksum-algorithm")
            .and_then(|value| value.to_str().ok());
        let id = response.tree().text_of("UploadId").to_owned();
        cloud
            .state()
            .upload_checksums
            .insert(id, algorithm.unwrap_or_default().to_lowercase());
    }
    Ok(response)
}

/// Checks the requests of an upload.
pub(super) fn check(cloud: &Cloud, request: &Request) -> Result<(), AwsError> {
    let query = request
        .target
        .split_once('?')
        .map_or("", |(_, query)| query);
    let id = Parameters::parse(query)
        .get("uploadId")
        .unwrap_or_default()
        .to_owned();
    let Some(expected) = cloud.state().upload_checksums.get(&id).cloned() else {
        return Ok(());
    };
    match request.action.as_str() {
        "UploadPart" => {
            let actual = algorithm_of_part(&request.headers);
            if actual == expected {
                return Ok(());
            }
            let [expected, actual] = [&expected, &actual].map(|name| {
                if name.is_empty() {
                    "null"
                } else {
                    name.as_str()
                }
            });
            Err(invalid_request(format!(
                "Checksum Type mismatch occurred, expected checksum Type: {expected}, actual \
                 checksum Type: {actual}"
            )))
        }
        "CompleteMultipartUpload" if !expected.is_empty() => {
            let body = request.tree();
            let name = format!("Checksum{}", expected.to_uppercase());
            let parts = body.all("Part");
            match parts.iter().find(|part| part.text_of(&name).is_empty()) {
                None => Ok(()),
                Some(part) => Err(invalid_request(format!(
                    "The upload was created using a {expected} checksum. The complete request \
                     must include the checksum for each part. It was missing for part {} in the \
                     request.",
                    part.text_of("PartNumber")
                ))),
            }
        }
        _ => Ok(()),
    }
}

/// Returns the algorithm of a part. Its checksum is in a header or, for streams, in a trailer.
fn algorithm_of_part(headers: &HeaderMap) -> String {
    let trailer = headers
        .get("x-amz-trailer")
        .and_then(|value| value.to_str().ok());
    let algorithm = headers
        .keys()
        .map(HeaderName::as_str)
        .chain(trailer)
        .find_map(|name| name.strip_prefix("x-amz-checksum-"));
    algorithm.unwrap_or_default().to_lowercase()
}

pub(crate) fn invalid_request(message: impl Into<String>) -> AwsError {
    AwsError::new("InvalidRequest", message)
}

#[cfg(test)]
mod tests {
    use http::HeaderValue;

    use super::*;

    #[test]
    fn finds_the_algorithm_of_a_part() {
        let headers = |name, value| {
            HeaderMap::from_iter([(
                HeaderName::from_static(name),
                HeaderValue::from_static(value),
            )])
        };
        assert_eq!(
            algorithm_of_part(&headers("x-amz-checksum-crc32", "AAAAAA==")),
            "crc32"
        );
        assert_eq!(
            algorithm_of_part(&headers("x-amz-trailer", "x-amz-checksum-sha256")),
            "sha256"
        );
        assert_eq!(
            algorithm_of_part(&headers("x-amz-sdk-checksum-algorithm", "CRC32")),
            ""
        );
    }
}
