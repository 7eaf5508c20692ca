//! What the schema and the plan need to know about Docker. The crate `clouds-docker` calls its API.

mod descriptor;
mod settings;

pub(crate) use self::descriptor::DESCRIPTOR;
pub use self::descriptor::{REGION, TOOL_PREFIXES};
pub use self::settings::DockerSettings;
