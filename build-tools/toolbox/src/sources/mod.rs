//! The places that programs come from.

pub(crate) mod conda;
pub(crate) mod go;
pub(crate) mod installed;
pub(crate) mod pypi;
pub(crate) mod release;
