//! Tests against a real API server.

mod with_schemas;
