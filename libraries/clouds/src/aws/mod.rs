//! What the schema and the plan need to know about AWS. The crate `clouds-aws` calls its APIs.

pub mod arn;
mod controller;
mod descriptor;
mod naming;
mod settings;

pub(crate) use self::descriptor::DESCRIPTOR;
pub use self::descriptor::{
    DEFAULT_GROUP_ROLE, DISPLAY_TAG, MAX_NODE_GROUPS, MAX_NODES, MAX_RULES, NODE_RULES,
    TARGETS_PER_WORKER,
};
pub use self::naming::{cluster_name, region_name};
pub use self::settings::{AssumeRole, AwsSettings};
