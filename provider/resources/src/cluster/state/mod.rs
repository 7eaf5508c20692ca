//! What Terraform stores about a cluster. It keeps the last checkpoint if an apply fails or is
//! interrupted.

pub(crate) mod known_machines;
pub(crate) mod private;
pub(crate) mod recorder;
