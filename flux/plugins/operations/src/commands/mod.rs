//! The commands, one module each, with their arguments and help.

mod abort;
pub(crate) mod apply;
pub(crate) mod backup;
pub(crate) mod bootstrap;
pub(crate) mod chaos;
pub(crate) mod create;
pub(crate) mod destroy;
pub(crate) mod drill;
pub(crate) mod failover;
pub(crate) mod init;
pub(crate) mod kubeconfig;
pub(crate) mod plan;
pub(crate) mod replicate;
pub(crate) mod restore;
pub(crate) mod secrets;
pub(crate) mod smoke;
pub(crate) mod status;
pub(crate) mod support_bundle;
pub(crate) mod upgrade;
