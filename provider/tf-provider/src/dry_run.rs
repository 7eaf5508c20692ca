//! Checks the configuration of a new resource without Terraform.

use std::sync::Arc;

use serde_json::Value as Json;
use tokio_util::sync::CancellationToken;

use crate::cty::{Cty, json};
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::erased::{ErasedResource, PlanRequest, RequestContext};
use crate::schema::{Block, Nesting};

/// Validates a configuration and plans its creation, as `terraform plan` does.
///
/// `config` has the attributes and blocks by name. One block needs no list around it, and names
/// that the schema lacks are ignored. `unknown` has a JSON pointer for each value that is only known
/// after an apply.
pub async fn dry_run<P>(
    resource: &dyn ErasedResource<P>,
    provider_data: Arc<P>,
    mut config: Json,
    unknown: &[String],
) -> Diagnostics {
    let block = resource.block();
    collect_blocks(block, &mut config);
    let mut config = match json::decode(config, &block.ty()) {
        Ok(config) => block.fill_missing(config),
        Err(error) => {
            let error = Diagnostic::error("Invalid value").detail(format!("{error}."));
            return error.into();
        }
    };
    for pointer in unknown {
        let mut steps = pointer.split('/').skip(1);
        if let Some(value) = steps.try_fold(&mut config, element) {
            *value = Cty::unknown();
        }
    }
    let diagnostics = resource.validate(config.clone());
    if diagnostics.has_errors() {
        return diagnostics;
    }
    let cx = RequestContext {
        provider_data,
        stop: CancellationToken::new(),
        type_name: resource.name().to_owned(),
        destroys_despite_errors: false,
    };
    let request = PlanRequest {
        prior: Cty::Null,
        config,
        private: Vec::new(),
    };
    resource.plan(cx, request).await.diagnostics
}

/// Puts a single block into a list wherever the schema has one.
fn collect_blocks(block: &Block, config: &mut Json) {
    for (name, nested) in &block.blocks {
        let Some(value) = config.get_mut(name) else {
            continue;
        };
        if value.is_object() && matches!(nested.nesting, Nesting::List | Nesting::Set) {
            *value = Json::Array(vec![value.take()]);
        }
        match value {
            Json::Array(blocks) => {
                for config in blocks {
                    collect_blocks(&nested.block, config);
                }
            }
            config => collect_blocks(&nested.block, config),
        }
    }
}

fn element<'v>(value: &'v mut Cty, step: &str) -> Option<&'v mut Cty> {
    match value {
        Cty::Map(entries) => entries.get_mut(step),
        Cty::List(elements) => elements.get_mut(step.parse::<usize>().ok()?),
        _ => None,
    }
}
