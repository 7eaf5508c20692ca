//! What the schema and the plan need to know about DigitalOcean. The crate `clouds-digitalocean`
//! calls its APIs.

mod controller;
mod descriptor;
mod settings;
mod stored_key;

pub use self::controller::cluster_id;
pub(crate) use self::descriptor::DESCRIPTOR;
pub use self::settings::DigitalOceanSettings;
pub use self::stored_key::{SPACES_VARIABLES, StoredKey};
