//! NAT gateways.

use std::time::{Duration, Instant};

/// What moto does not know about a NAT gateway.
pub(crate) struct NatGateway {
    pub(crate) account: String,
    pub(crate) zone: String,
    /// Allocation ID of its address. Empty if it has failed.
    pub(crate) allocation: String,
    /// Code and message.
    pub(crate) failure: Option<(&'static str, String)>,
    pub(crate) available_from: Instant,
    pub(crate) deleted_from: Option<Instant>,
}

impl NatGateway {
    pub(crate) fn state(&self) -> &'static str {
        let now = Instant::now();
        match (self.deleted_from, &self.failure) {
            (Some(at), _) if at <= now => "deleted",
            (Some(_), _) => "deleting",
            (None, _) if self.available_from > now => "pending",
            (None, Some(_)) => "failed",
            (None, None) => "available",
        }
    }

    /// Whether it has its address. It keeps it for a while after its deletion.
    pub(crate) fn has_address(&self, remains: Duration) -> bool {
        self.deleted_from
            .is_none_or(|deleted| deleted + remains > Instant::now())
    }
}
