//! What the schema and the plan need to know about Google Cloud. The crate `clouds-gcp` calls its
//! APIs.

mod controller;
mod descriptor;
mod dual_regions;
pub mod naming;
mod settings;

pub use self::descriptor::ARCHIVE_CLASS;
pub(crate) use self::descriptor::DESCRIPTOR;
pub use self::dual_regions::{dual_region, second_regions};
pub use self::settings::GcpSettings;
