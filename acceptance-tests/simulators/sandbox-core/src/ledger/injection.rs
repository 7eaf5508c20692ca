//! Faults, delays and lost responses.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// An error response. Each server translates it into its own protocol.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Fault {
    /// Too many requests.
    Throttle,
    /// Internal error: HTTP 500 or 503, or the gRPC code `Unavailable`.
    ServerError,
    /// An error of the service.
    Refuse {
        /// Error code, such as `UnauthorizedOperation`.
        code: String,
        /// Error message.
        message: String,
    },
}

impl Fault {
    /// Returns the code for the ledger, unless the server has its own.
    pub fn code(&self) -> &str {
        match self {
            Self::Throttle => "Throttled",
            Self::ServerError => "ServerError",
            Self::Refuse { code, .. } => code,
        }
    }
}

/// What happens to matching calls.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Injection {
    /// The call returns an error and has no effect.
    Fault(Fault),
    /// The call is delayed. Several delays add up.
    Delay(Duration),
    /// The call takes effect, but the connection closes without a response.
    LoseAnswer,
}

/// Identifies an injection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct InjectionId(pub(super) u64);
