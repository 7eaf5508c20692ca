//! Finds out whether a cluster works, and why it does not. Nothing here changes a cluster's settings.

pub(crate) mod external_hosts;
pub(crate) mod readiness;
pub mod smoke;
pub mod standby;
pub(crate) mod status;
