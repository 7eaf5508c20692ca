//! Answers questions about built clusters: what depends on what, which line an object comes from,
//! which files no cluster uses, and which pods can connect.

pub(crate) mod graph;
pub(crate) mod locator;
pub(crate) mod namespace_overrides;
pub(crate) mod network;
pub(crate) mod referenced_files;
pub(crate) mod unreached;
