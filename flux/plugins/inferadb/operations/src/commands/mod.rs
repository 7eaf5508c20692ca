//! The commands, one module each, with their arguments and help.

pub(crate) mod smoke;
