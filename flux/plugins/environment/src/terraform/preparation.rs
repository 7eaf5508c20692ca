//! Keeps plain Terraform from a change that has further steps.
//!
//! A root follows the environment's file at once, while the cluster's folder waits for the steps of
//! `apply`. For a new `dns_record`, plain Terraform would move the record to a name that no gateway
//! serves. For a new secret, it would succeed and deploy nothing. So the root has a variable that
//! fails the plan, until the last commit of `apply` for the region has deleted that variable.

use serde_json::json;

use crate::hcl::Body;

/// The variable with which the plugin plans such a root.
pub const PREPARES: &str = "plugin_prepares_flux";

/// Returns the variable, for the root of a region with a pending change.
pub(super) fn guard(environment: &str) -> Body {
    let message = format!(
        "This change has steps outside of Terraform, such as storing a secret or serving a new name \
         first. Run `flux inferadb apply {environment}`, which takes them in order, or revert the change."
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
