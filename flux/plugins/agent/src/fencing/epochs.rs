//! The exchange of signed stamps between regions. Only copies of the same data have its secret.
//!
//! Anybody on the internet can send a request, so the container that answers has no certificate
//! for the database. It shares a folder with the heartbeat.

use std::fmt;
use std::io::ErrorKind;
use std::path::PathBuf;
use std::str::FromStr;

use anyhow::{Context as _, Result};
use aws_lc_rs::hmac;
use http::HeaderMap;
use inferadb_recovery::Stamp;
use inferadb_recovery::pods::Verdict;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use crate::context::files;

/// The header of a request, with a [`Claim`].
pub(crate) const HEADER: &str = "inferadb-epoch";
/// The file with the own stamp and the secret.
const OWN: &str = "own";
/// The start of the name of a file for each higher epoch.
const HEARD: &str = "heard-";
/// The file that a request through the gateway leaves for the region's own gate.
const REACHED: &str = "reached";
/// Envoy adds this header to each request.
pub(crate) const GATEWAY_HEADER: &str = "x-forwarded-proto";

/// A stamp with its signature, written as `STAMP.HMAC`.
#[derive(Clone, Deserialize, Serialize)]
#[serde(into = "String", try_from = "String")]
pub(crate) struct Claim {
    pub(crate) stamp: Stamp,
    signature: Vec<u8>,
}

impl Claim {
    pub(crate) fn sign(stamp: Stamp, secret: &str) -> Self {
        let signature = hmac::sign(&key(secret), stamp.to_string().as_bytes());
        let signature = signature.as_ref().to_vec();
        Self { stamp, signature }
    }

    fn is_signed_with(&self, secret: &str) -> bool {
        let stamp = self.stamp.to_string();
        hmac::verify(&key(secret), stamp.as_bytes(), &self.signature).is_ok()
    }
}

fn key(secret: &str) -> hmac::Key {
    hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes())
}

impl fmt::Display for Claim {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.stamp, hex::encode(&self.signature))
    }
}

impl FromStr for Claim {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (stamp, signature) = text.rsplit_once('.').ok_or("it has no signature")?;
        Ok(Self {
            stamp: stamp.parse()?,
            signature: hex::decode(signature).map_err(|error| error.to_string())?,
        })
    }
}

impl From<Claim> for String {
    fn from(claim: Claim) -> Self {
        claim.to_string()
    }
}

impl TryFrom<String> for Claim {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

/// The answer to a request, as JSON.
#[derive(Deserialize, Serialize)]
pub(crate) struct Answer {
    /// That of the region that answers.
    pub(crate) claim: Claim,
    /// How the claim of the request compares with it.
    pub(crate) verdict: Verdict,
    /// Whether a request has come through the gateway since the region's own gate last asked.
    pub(crate) is_reachable: bool,
}

/// The folder that both containers have.
#[derive(Clone)]
pub(crate) struct Epochs(pub(crate) PathBuf);

impl Epochs {
    pub(crate) async fn offer(&self, stamp: Stamp, secret: &str) -> Result<()> {
        let content = Zeroizing::new(format!("{stamp} {secret}"));
        files::publish(&self.0.join(OWN), &content).await
    }

    pub(crate) async fn withdraw(&self) -> Result<()> {
        match tokio::fs::remove_file(self.0.join(OWN)).await {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            result => result.context("cannot withdraw the epoch"),
        }
    }

    /// Returns the stamps that were newer than the own one when a region proved them.
    pub(crate) async fn heard(&self) -> Result<Vec<Stamp>> {
        let mut stamps = Vec::new();
        let mut entries = tokio::fs::read_dir(&self.0).await?;
        while let Some(entry) = entries.next_entry().await? {
            let name = entry.file_name();
            let stamp = name.to_str().and_then(|name| name.strip_prefix(HEARD));
            stamps.extend(stamp.and_then(|stamp| stamp.parse::<Stamp>().ok()));
        }
        Ok(stamps)
    }

    /// Answers a request, and notes a higher epoch. Returns `None` while there is no own one.
    pub(crate) fn answer(&self, headers: &HeaderMap) -> Option<String> {
        let own = Zeroizing::new(std::fs::read_to_string(self.0.join(OWN)).ok()?);
        let (stamp, secret) = own.split_once(' ')?;
        let stamp: Stamp = stamp.parse().ok()?;
        let other = headers
            .get(HEADER)
            .and_then(|value| value.to_str().ok()?.parse::<Claim>().ok())
            .filter(|claim| claim.is_signed_with(secret));
        let mut verdict = Verdict::Unknown;
        if let Some(other) = other {
            verdict = Verdict::of(stamp, other.stamp);
            if verdict == Verdict::Newer {
                // The gate must close even if this fails. It asks again in five seconds.
                let _ = std::fs::write(self.0.join(format!("{HEARD}{}", other.stamp)), "");
            }
        }
        let answer = Answer {
            claim: Claim::sign(stamp, secret),
            verdict,
            is_reachable: self.note_reachability(headers),
        };
        serde_json::to_string(&answer).ok()
    }

    fn note_reachability(&self, headers: &HeaderMap) -> bool {
        let file = self.0.join(REACHED);
        if headers.contains_key(GATEWAY_HEADER) {
            std::fs::write(file, "").is_ok()
        } else {
            std::fs::remove_file(file).is_ok()
        }
    }
}
