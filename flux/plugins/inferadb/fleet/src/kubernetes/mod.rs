//! Kubernetes objects, and facts about their kinds.

pub(crate) mod created_objects;
pub mod object;
pub(crate) mod scopes;
