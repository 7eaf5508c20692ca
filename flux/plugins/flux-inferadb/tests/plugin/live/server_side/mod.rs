//! Applies all objects of all clusters to a real API server, in a server-side dry run. The server
//! has the same CustomResourceDefinitions and admission settings as our clusters. It also gets a
//! pod for each pod template, since Pod Security only rejects pods. There are no controllers, nodes
//! and webhooks.

mod admission_policies;
mod api;
mod cluster;
mod definitions;
mod dry_run;
mod empty_cluster;
mod faults;
mod image_policies;
mod immutable_fields;
mod mutations;
mod objects;
mod pod_security;
mod pod_templates;
mod server;
mod tenants;
mod variants;
