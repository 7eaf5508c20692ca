//! The commands, one module each, with their arguments and help.

pub(crate) mod kubeconfig;
pub(crate) mod smoke;
pub(crate) mod status;
pub(crate) mod support_bundle;
