//! What is derived from the provider's schema, so that an attribute is described only once
//! (docs/architecture-decisions/environments.md). `make docs` writes the files.

#![allow(
    clippy::panic,
    clippy::unwrap_used,
    reason = "a failed assumption fails the test and names the line"
)]

mod json_schema;
mod modules;

use std::fs;

use test_support::generated::assert_up_to_date;
use test_support::repository;
use tf_provider::__private::Block;

fn schema_of(resource: &str) -> Block {
    let resources = terraform_provider_inferadb::resources();
    let name = resource.strip_prefix("inferadb_").unwrap();
    let resource = resources.iter().find(|it| it.name() == name);
    resource.unwrap().block().clone()
}

/// Returns a schema without what no variable and no key can set: computed attributes, and the
/// settings for existing machines, which only the provider supports.
fn arguments(mut block: Block) -> Block {
    block.attributes.retain(|_, it| it.required || it.optional);
    block.attributes.remove("installer");
    block
        .blocks
        .retain(|name, _| name != "metal" && name != "machine");
    for nested in block.blocks.values_mut() {
        nested.block = arguments(nested.block.clone());
    }
    block
}

fn read(path: &str) -> String {
    fs::read_to_string(repository().join(path)).unwrap()
}
