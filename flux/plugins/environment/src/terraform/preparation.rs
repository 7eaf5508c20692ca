//! Keeps plain Terraform from a change that Flux must get first.
//!
//! A root follows the environment's file at once, while Flux only gets a change from `apply`. For
//! a new `dns_record`, plain Terraform would move the record to a name that no gateway serves. It
//! would also delete the bucket of a component that still runs. So the root has a file that fails
//! the plan, until the first commit of `apply` has prepared the cluster and deleted that file.

use serde_json::json;

use crate::hcl::Body;

/// The file in a root whose region is not prepared.
pub const UNPREPARED_FILE: &str = "unprepared.tf";

/// The variable with which the plugin plans such a root, before it prepares the region.
pub const PREPARES: &str = "plugin_prepares_flux";

/// Returns the content of [`UNPREPARED_FILE`].
pub(super) fn guard(environment: &str) -> Body {
    let message = format!(
        "A new host name, or the removal of a bucket, must reach Flux before Terraform runs. \
         Run `flux inferadb apply {environment}`, which does both in this order, or revert the change."
    );
    let validation = Body::new()
        .expression("condition", &format!("var.{PREPARES}"))
        .values(&json!({ "error_message": message }));
    let variable = Body::of(&json!({ "description": "Only `flux inferadb` sets it." }))
        .expression("type", "bool")
        .values(&json!({ "default": false }))
        .block("validation", validation);
    let waiver = "# tflint-ignore: terraform_unused_declarations";
    Body::new().block(&format!("{waiver}\nvariable \"{PREPARES}\""), variable)
}
