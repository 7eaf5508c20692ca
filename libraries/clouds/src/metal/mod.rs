//! What the schema and the plan need to know about machines that already exist. The crate
//! `clouds-metal` keeps their inventory.

mod descriptor;
mod settings;

pub(crate) use self::descriptor::DESCRIPTOR;
pub use self::descriptor::{ACCOUNT, REGION};
pub use self::settings::MetalSettings;
