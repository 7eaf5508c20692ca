//! What the schema and the plan need to know about Google Cloud. The crate `clouds-gcp` calls its
//! APIs.

mod controller;
mod descriptor;
pub mod naming;
mod settings;

pub use self::descriptor::ARCHIVE_CLASS;
pub(crate) use self::descriptor::DESCRIPTOR;
pub use self::settings::GcpSettings;
