//! Reads X.509 certificates.

use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use time::OffsetDateTime;

use crate::clients::kubernetes::Object;

/// Returns the certificates in PEM text.
pub(crate) fn from_pem(pem: &[u8]) -> Vec<CertificateDer<'static>> {
    CertificateDer::pem_slice_iter(pem).flatten().collect()
}

/// Returns when a certificate expires.
pub(crate) fn expiry(certificate: &[u8]) -> Option<OffsetDateTime> {
    x509_parser::parse_x509_certificate(certificate)
        .ok()
        .map(|(_, certificate)| certificate.validity().not_after.to_datetime())
}

/// Returns why the authority has not issued a Certificate of cert-manager, whose condition `Ready`
/// only says that its Secret is missing.
pub(crate) fn issuance_problem(certificate: &Object, challenges: &[Object]) -> Option<String> {
    let is_for = |name: &str| {
        let names = certificate.items("/spec/dnsNames").iter();
        let mut names = names.filter_map(|it| it.as_str());
        names.any(|it| it.trim_start_matches("*.") == name)
    };
    let of_challenge = challenges.iter().find_map(|challenge| {
        let name = challenge.text("/spec/dnsName").filter(|it| is_for(it))?;
        let reason = challenge
            .text("/status/reason")
            .filter(|it| !it.is_empty())?;
        let is_open = challenge.namespace() == certificate.namespace()
            && challenge.text("/status/state") != Some("valid");
        is_open.then(|| format!("the Challenge for {name}: {reason}"))
    });
    // An Order can fail without a Challenge, such as at a rate limit.
    let failure = certificate
        .condition("Issuing")
        .filter(|it| it.status == Some(false));
    of_challenge.or_else(|| failure.map(|it| it.message.to_owned()))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_an_open_challenge_of_its_names_explains_a_certificate() {
        let certificate = Object(json!({ "spec": { "dnsNames": ["*.example.com"] } }));
        for (name, state, expected) in [
            (
                "example.com",
                "pending",
                Some("the Challenge for example.com: not yet propagated"),
            ),
            ("example.com", "valid", None),
            ("example.org", "pending", None),
        ] {
            let status = json!({ "state": state, "reason": "not yet propagated" });
            let challenge = Object(json!({ "spec": { "dnsName": name }, "status": status }));
            assert_eq!(
                issuance_problem(&certificate, &[challenge]).as_deref(),
                expected
            );
        }
    }
}
