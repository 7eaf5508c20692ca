//! What the schema and the plan need to know about Docker. The crate `clouds-docker` calls its API.

mod descriptor;
pub mod images;
mod machine_types;
mod settings;

pub(crate) use self::descriptor::DESCRIPTOR;
pub use self::descriptor::{REGION, TOOL_PREFIXES};
pub use self::machine_types::parse_machine_type;
pub use self::settings::DockerSettings;
