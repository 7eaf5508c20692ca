//! What the provider prints: an answer, or why it has none.

use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

/// The answer to a request, or why it has failed.
pub type Outcome<T> = Result<T, Vec<Problem>>;

/// An encoded [`Outcome`]. Only [`crate::Request::reply`] creates one with an answer.
pub struct Reply(serde_json::Result<Zeroizing<String>>);

impl Reply {
    pub(crate) fn new<T: Serialize>(outcome: &Outcome<T>) -> Self {
        Self(serde_json::to_string(outcome).map(Zeroizing::new))
    }

    /// Returns the reply to any request that has failed.
    pub fn failure(problems: Vec<Problem>) -> Self {
        Self::new::<()>(&Err(problems))
    }

    /// Returns the provider's standard output.
    pub fn into_output(self) -> serde_json::Result<Zeroizing<String>> {
        self.0
    }
}

/// An error of the provider.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Problem {
    /// The only part that a program may act on.
    pub kind: ProblemKind,
    /// What failed.
    pub summary: String,
    /// The cause and the next step.
    pub detail: String,
}

/// The errors that the plugin tells apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum ProblemKind {
    /// The account has no such cluster.
    MissingCluster,
    /// The provider was built without the cloud.
    UnsupportedCloud,
    /// Credentials are missing or refused.
    Unauthorized,
    /// The cloud or the nodes do not answer. Trying again can help.
    Unreachable,
    /// None of the others.
    Other,
}

impl ProblemKind {
    /// Returns the code with which the provider marks a diagnostic.
    pub const fn code(self) -> &'static str {
        match self {
            Self::MissingCluster => "missing-cluster",
            Self::UnsupportedCloud => "unsupported-cloud",
            Self::Unauthorized => "unauthorized",
            Self::Unreachable => "unreachable",
            Self::Other => "other",
        }
    }

    /// Returns the kind of a diagnostic with this code.
    pub fn of_code(code: Option<&str>) -> Self {
        [
            Self::MissingCluster,
            Self::UnsupportedCloud,
            Self::Unauthorized,
            Self::Unreachable,
        ]
        .into_iter()
        .find(|kind| Some(kind.code()) == code)
        .unwrap_or(Self::Other)
    }
}
