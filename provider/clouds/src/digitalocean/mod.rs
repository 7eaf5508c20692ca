//! What the schema and the plan need to know about DigitalOcean. The crate `clouds-digitalocean`
//! calls its APIs.

mod controller;
mod descriptor;
mod settings;

pub use self::controller::cluster_id;
pub(crate) use self::descriptor::DESCRIPTOR;
pub use self::settings::DigitalOceanSettings;
