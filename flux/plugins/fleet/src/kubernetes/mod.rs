//! Kubernetes objects, and facts about their kinds.

pub(crate) mod created_objects;
pub(crate) mod images;
pub mod object;
pub mod postgres;
pub(crate) mod scopes;
