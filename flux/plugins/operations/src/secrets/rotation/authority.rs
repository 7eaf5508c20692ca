//! The versions through which the database's CA goes, so that old and new pods always trust each
//! other (docs/architecture-decisions/database.md).
//!
//! cert-manager gives each pod one root to trust, so the two CAs cannot overlap in a bundle. They
//! certify each other instead:
//!
//! | phase | signs certificates | pods trust | a pod of the phase before accepts it, because |
//! | --- | --- | --- | --- |
//! | 1 | the new CA | the old CA | the old CA certifies the new one |
//! | 2 | the old CA | the new CA | it trusts the old CA |
//! | 3 | the new CA | the new CA | it trusts the new CA |
//!
//! During a rotation, the store has both CAs and the phase, so that an interrupted one can resume.

use inferadb_terminal::PAGES;
use inferadb_terminal::error::{Error, Result};
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, IsCa, Issuer, KeyIdMethod,
    KeyPair, KeyUsagePurpose,
};
use x509_parser::extensions::ParsedExtension;

use crate::clients::certificates;
use crate::clients::kubernetes::Object;
use crate::output::secret::Secret;
use crate::secrets::secret_store::{Properties, catalog};

/// The key in the store.
pub(crate) const KEY: &str = "foundationdb-ca";
pub(crate) const PHASES: usize = 3;

const PHASE: &str = "rotation_phase";
const PARTS: [&str; 2] = ["certificate", "key"];

/// A rotation of the CA.
pub(crate) struct Rotation {
    /// The versions of the phases that remain, with their numbers.
    pub(crate) phases: Vec<(usize, Properties)>,
    /// The last version, without the old CA.
    pub(crate) result: Properties,
    pub(crate) is_resumed: bool,
}

struct Authority {
    certificate: Secret,
    key: Secret,
}

impl Rotation {
    /// Continues the rotation that the store describes, or starts one.
    pub(crate) fn plan(stored: &Properties) -> Result<Self> {
        let resumed = stored.get(PHASE).map(|phase| {
            phase
                .expose()
                .parse::<usize>()
                .ok()
                .filter(|phase| (1..=PHASES).contains(phase))
        });
        let (first, old, new) = match resumed {
            None => (
                1,
                Authority::read(stored, "")?,
                Authority::read(&catalog::generate(KEY)?, "")?,
            ),
            Some(Some(phase)) => (
                phase,
                Authority::read(stored, "old_")?,
                Authority::read(stored, "new_")?,
            ),
            Some(None) => return Err(invalid(&format!("`{PHASE}` is not a phase"))),
        };
        let mut result = stored.clone();
        result.retain(|name, _| {
            name != PHASE && !name.starts_with("old_") && !name.starts_with("new_")
        });
        new.write(&mut result, "");
        let mut phases = Vec::new();
        for (phase, signer) in (1..)
            .zip([&new.certified_by(&old)?, &old.certified_by(&new)?, &new])
            .skip(first - 1)
        {
            let mut version = result.clone();
            signer.write(&mut version, "");
            old.write(&mut version, "old_");
            new.write(&mut version, "new_");
            version.insert(PHASE.to_owned(), phase.to_string().into());
            phases.push((phase, version));
        }
        Ok(Self {
            phases,
            result,
            is_resumed: resumed.is_some(),
        })
    }
}

impl Authority {
    fn read(properties: &Properties, prefix: &str) -> Result<Self> {
        let [certificate, key] = PARTS.map(|part| {
            let name = format!("{prefix}{part}");
            properties
                .get(&name)
                .cloned()
                .ok_or_else(|| invalid(&format!("it has no `{name}`")))
        });
        Ok(Self {
            certificate: certificate?,
            key: key?,
        })
    }

    fn write(&self, properties: &mut Properties, prefix: &str) {
        properties.extend(
            PARTS
                .map(|part| format!("{prefix}{part}"))
                .into_iter()
                .zip([self.certificate.clone(), self.key.clone()]),
        );
    }

    /// Returns this CA as an intermediate of another: the same name and key, and a chain that ends
    /// with the other's certificate.
    fn certified_by(&self, root: &Self) -> Result<Self> {
        let chain = certificates::from_pem(self.certificate.expose().as_bytes());
        let [der] = chain.as_slice() else {
            return Err(invalid("`certificate` is not one certificate"));
        };
        let (_, certificate) = x509_parser::parse_x509_certificate(der)
            .map_err(|error| invalid(&error.to_string()))?;
        let constraints = certificate
            .basic_constraints()
            .ok()
            .flatten()
            .map(|constraints| constraints.value);
        if !constraints
            .is_some_and(|constraints| constraints.ca && constraints.path_len_constraint != Some(0))
        {
            return Err(invalid("its certificate may not certify another CA"));
        }
        if !certificate.validity().is_valid() {
            return Err(invalid("its certificate has expired"));
        }
        let key = |authority: &Self| {
            KeyPair::from_pem(authority.key.expose())
                .map_err(|_| invalid("`key` is not a key in PKCS #8"))
        };
        if key(self)?.public_key_raw() != &*certificate.public_key().subject_public_key.data {
            return Err(invalid("`key` does not belong to `certificate`"));
        }

        let mut params = CertificateParams::default();
        params.distinguished_name = DistinguishedName::new();
        for attribute in certificate.subject().iter_attributes() {
            let oid: Vec<u64> = attribute.attr_type().iter().into_iter().flatten().collect();
            params.distinguished_name.push(
                DnType::from_oid(&oid),
                attribute
                    .as_str()
                    .map_err(|error| invalid(&error.to_string()))?,
            );
        }
        for extension in certificate.extensions() {
            if let ParsedExtension::SubjectKeyIdentifier(identifier) = extension.parsed_extension()
            {
                params.key_identifier_method = KeyIdMethod::PreSpecified(identifier.0.to_vec());
            }
        }
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
        params.use_authority_key_identifier_extension = true;
        params.serial_number = Some(rand::random::<u64>().into());
        params.not_before = certificate.validity().not_before.to_datetime();
        params.not_after = certificate.validity().not_after.to_datetime();
        let issuer = Issuer::from_ca_cert_pem(root.certificate.expose(), key(root)?)
            .map_err(|error| invalid(&error.to_string()))?;
        let intermediate = params
            .signed_by(&key(self)?, &issuer)
            .map_err(|error| invalid(&error.to_string()))?;
        Ok(Self {
            certificate: format!("{}{}", intermediate.pem(), root.certificate.expose()).into(),
            key: self.key.clone(),
        })
    }
}

fn invalid(problem: &str) -> Error {
    Error::new(format!(
        "cannot overlap the stored `{KEY}` with a new CA: {problem}"
    ))
    .next(format!(
        "Nothing was changed. To replace it with an outage, see \
         {PAGES}/docs/runbooks/secret-rotation.md."
    ))
}

/// Whether the certificate in a Secret is from this version: signed by its first certificate, and
/// trusting its last.
pub(super) fn has_issued(version: &Properties, secret: &Object) -> bool {
    let chain = certificates::from_pem(
        version
            .get("certificate")
            .map_or_default(Secret::expose)
            .as_bytes(),
    );
    let [leaf, trusted] = ["tls.crt", "ca.crt"]
        .map(|key| certificates::from_pem(&secret.secret_value(key).unwrap_or_default()));
    let parse = |chain| {
        Some(
            x509_parser::parse_x509_certificate(<[rustls::pki_types::CertificateDer<'_>]>::first(
                chain,
            )?)
            .ok()?
            .1,
        )
    };
    let is_signed = parse(&leaf)
        .zip(parse(&chain))
        .is_some_and(|(leaf, signer)| leaf.issuer() == signer.subject());
    is_signed && trusted.last() == chain.last()
}
