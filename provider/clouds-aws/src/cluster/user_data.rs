//! User data in EC2's encoding: gzip, which Talos supports, then base64.

use std::io::{Read, Write};

use aws_sdk_ec2::types::InstanceAttributeName;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use clouds::{Error, Result, UserDataTooLarge};
use flate2::read::GzDecoder;
use flate2::{Compression, GzBuilder};
use zeroize::Zeroizing;

use crate::call::Api;
use crate::client::Aws;

/// Hop limit of the metadata service, which keeps pods from reading the user data.
pub(crate) const METADATA_HOP_LIMIT: i32 = 1;

/// EC2's limit before base64 (EC2 user guide, "User data").
const LIMIT: usize = 16 * 1024;
/// Maximum size after decompression. No machine config is larger.
const MAX_DECOMPRESSED_SIZE: u64 = 4 * 1024 * 1024;
/// First bytes of gzip data.
const GZIP: &[u8] = &[0x1f, 0x8b];

/// Compresses user data. The output has no time stamp, because EC2 accepts a client token again
/// only with the same user data.
pub(crate) fn compress(data: &[u8]) -> std::result::Result<Zeroizing<Vec<u8>>, UserDataTooLarge> {
    let mut encoder = GzBuilder::new()
        .mtime(0)
        .write(Vec::new(), Compression::best());
    // Writing to memory does not fail.
    let compressed = encoder
        .write_all(data)
        .and_then(|()| encoder.finish())
        .map(Zeroizing::new);
    match compressed {
        Ok(compressed) if compressed.len() <= LIMIT => Ok(compressed),
        Ok(compressed) => Err(UserDataTooLarge {
            size: compressed.len(),
            limit: LIMIT,
        }),
        Err(_) => Err(UserDataTooLarge {
            size: data.len(),
            limit: LIMIT,
        }),
    }
}

/// Encodes compressed user data as `RunInstances` requires.
pub(crate) fn base64(compressed: &[u8]) -> String {
    STANDARD.encode(compressed)
}

pub(super) fn decode(machine: &str, text: &str) -> Result<Zeroizing<Vec<u8>>> {
    let invalid = |message: String| Error::Api {
        operation: "ec2:DescribeInstanceAttribute",
        object: format!("the user data of `{machine}`"),
        code: String::new(),
        message,
    };
    let decoded = Zeroizing::new(
        STANDARD
            .decode(text.trim())
            .map_err(|error| invalid(error.to_string()))?,
    );
    if !decoded.starts_with(GZIP) {
        return Ok(decoded);
    }
    let mut data = Zeroizing::new(Vec::with_capacity(decoded.len() * 8));
    GzDecoder::new(decoded.as_slice())
        .take(MAX_DECOMPRESSED_SIZE)
        .read_to_end(&mut data)
        .map_err(|error| invalid(format!("it cannot be decompressed: {error}")))?;
    Ok(data)
}

/// Returns the decoded user data of an instance.
pub(crate) async fn read(aws: &Aws, machine: &str) -> Result<Option<Zeroizing<Vec<u8>>>> {
    let client = &aws.clients().ec2;
    let answer = aws
        .call(
            Api::Ec2,
            "ec2:DescribeInstanceAttribute",
            format!("the user data of `{machine}`"),
        )
        .send(|| {
            let request = client.describe_instance_attribute().instance_id(machine);
            request.attribute(InstanceAttributeName::UserData).send()
        })
        .await?;
    match answer.user_data().and_then(|data| data.value()) {
        Some(text) if !text.is_empty() => decode(machine, text).map(Some),
        _ => Ok(None),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn reports_the_size_of_too_large_user_data() {
        let noise: Vec<u8> = (0..40_000u32)
            .flat_map(|n| crate::naming::digest(&[&n.to_string()], 2).into_bytes())
            .collect();
        let error = compress(&noise).unwrap_err();
        assert_eq!(error.limit, 16_384);
        assert!(error.size > 16_384);
    }

    #[test]
    fn compression_is_deterministic() {
        assert_eq!(
            *compress(b"machine: {}").unwrap(),
            *compress(b"machine: {}").unwrap()
        );
    }

    proptest! {
        #[test]
        fn survives_a_round_trip(data in proptest::collection::vec(any::<u8>(), 0..2000)) {
            let text = base64(&compress(&data).unwrap());
            prop_assert_eq!(&*decode("i-1", &text).unwrap(), &data);
        }
    }
}
