//! Subjects with several organizations, which `rcgen` cannot write.

use super::der_element;

/// Tags of DER elements.
const SEQUENCE: u8 = 0x30;
const SET: u8 = 0x31;
const BIT_STRING: u8 = 0x03;
const UTF8_STRING: u8 = 0x0c;

/// The attribute type `organizationName` (2.5.4.10).
const ORGANIZATION: &[u8] = &[0x06, 0x03, 0x55, 0x04, 0x0a];

/// Position of the subject in a certificate: after version, serial number, signature algorithm,
/// issuer and validity.
const SUBJECT: usize = 5;

/// Adds organizations to the subject of a certificate, and signs it again. Returns `None` if the
/// certificate is invalid.
pub(super) fn add_organizations<E>(
    certificate: &[u8],
    organizations: &[String],
    sign: impl FnOnce(&[u8]) -> Result<Vec<u8>, E>,
) -> Result<Option<Vec<u8>>, E> {
    let Some((content, algorithm)) = with_organizations(certificate, organizations) else {
        return Ok(None);
    };
    let signature = sign(&content)?;
    // The first byte is the number of unused bits.
    let signature = encode(BIT_STRING, &[&[0], &signature]);
    Ok(Some(encode(SEQUENCE, &[&content, algorithm, &signature])))
}

/// Returns the content to sign, and the signature algorithm.
fn with_organizations<'c>(
    certificate: &'c [u8],
    organizations: &[String],
) -> Option<(Vec<u8>, &'c [u8])> {
    let [content, algorithm, _] = *elements(certificate)?.as_slice() else {
        return None;
    };
    let fields = elements(content)?;
    let mut subject: Vec<u8> = elements(fields.get(SUBJECT)?)?.concat();
    for organization in organizations {
        let value = encode(UTF8_STRING, &[organization.as_bytes()]);
        subject.extend(encode(SET, &[&encode(SEQUENCE, &[ORGANIZATION, &value])]));
    }
    let subject = encode(SEQUENCE, &[&subject]);
    let before = fields.get(..SUBJECT)?.concat();
    let after = fields.get(SUBJECT + 1..)?.concat();
    Some((encode(SEQUENCE, &[&before, &subject, &after]), algorithm))
}

/// Returns the elements of a sequence, each with its header.
fn elements(sequence: &[u8]) -> Option<Vec<&[u8]>> {
    let (mut rest, _) = der_element(sequence, SEQUENCE)?;
    let mut elements = Vec::new();
    while let Some(tag) = rest.first() {
        let (_, after) = der_element(rest, *tag)?;
        let (element, _) = rest.split_at_checked(rest.len() - after.len())?;
        elements.push(element);
        rest = after;
    }
    Some(elements)
}

fn encode(tag: u8, parts: &[&[u8]]) -> Vec<u8> {
    let length: usize = parts.iter().map(|part| part.len()).sum();
    let mut element = vec![tag];
    match u8::try_from(length) {
        Ok(short) if short < 0x80 => element.push(short),
        _ => {
            let bytes: Vec<u8> = length
                .to_be_bytes()
                .into_iter()
                .skip_while(|byte| *byte == 0)
                .collect();
            // A `usize` has 8 bytes at most.
            element.extend(u8::try_from(bytes.len()).map(|count| 0x80 | count));
            element.extend(bytes);
        }
    }
    element.extend(parts.concat());
    element
}

#[cfg(test)]
mod tests {
    use time::{Duration, OffsetDateTime};
    use x509_parser::parse_x509_certificate;

    use super::super::{
        ClientCertificate, KeyKind, check_pair, generate_ca, pem_decode, sign_client_certificate,
    };

    #[test]
    fn certificates_have_all_organizations_and_a_valid_signature() {
        let now = OffsetDateTime::now_utc();
        // The length of a long subject has several bytes.
        let organizations = ["viewers".to_owned(), "on-call".to_owned(), "x".repeat(300)];
        let client = ClientCertificate {
            common_name: Some("admin"),
            organizations: &organizations,
            not_before: now,
            not_after: now + Duration::HOUR,
            key_encipherment: true,
        };
        for kind in [KeyKind::EcdsaP256, KeyKind::Ed25519] {
            let ca = generate_ca(kind, Some("kubernetes"), now).unwrap();
            let pair = sign_client_certificate(&ca, &client, "client certificate").unwrap();
            check_pair(&pair, "client certificate").unwrap();
            let (_, ca_der) = pem_decode(&ca.crt, "CA").unwrap();
            let (_, der) = pem_decode(&pair.crt, "client certificate").unwrap();
            let (rest, certificate) = parse_x509_certificate(&der).unwrap();
            assert_eq!(rest, b"");
            certificate
                .verify_signature(Some(
                    parse_x509_certificate(&ca_der).unwrap().1.public_key(),
                ))
                .unwrap();
            let subject = certificate.subject();
            let actual: Vec<&str> = subject
                .iter_organization()
                .map(|name| name.as_str().unwrap())
                .collect();
            assert_eq!(actual, organizations);
            assert_eq!(
                subject.iter_common_name().next().unwrap().as_str().unwrap(),
                "admin"
            );
            assert!(
                certificate
                    .extended_key_usage()
                    .unwrap()
                    .unwrap()
                    .value
                    .client_auth
            );
        }
    }
}
