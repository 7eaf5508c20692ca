//! The resource with which a region's root moves the revision of its cluster's folder.

use inferadb_fleet::release::REVISION;
use serde_json::{Value as Json, json};

use super::providers::FOR_TFLINT;
use super::resources;
use crate::changes::fixed_values;
use crate::deployed::applied_file;
use crate::environment::Environment;
use crate::hcl::Body;
use crate::names::RUNNING_VALUES;
use crate::settings::Region;
use crate::yaml_edit;

/// The address of the resource.
pub const FLUX_ADDRESS: &str = "inferadb_flux.this";

/// The file with the resource. It follows the cluster's folder, so a commit of `apply` can change it.
pub const FLUX_FILE: &str = "flux.tf";

/// The start of the resource's block.
pub const FLUX_HEADER: &str = r#"resource "inferadb_flux" "this""#;
/// A new image tag deploys at the merge, and a checkout on Windows has the same values.
const NOT_DEPLOYED: &str = r#""/\\r|(?m)^image_tags:.*\\n(  .*\\n)*/""#;
/// `init` refuses these changes too, but `--force` overrides that.
const FIXED_VALUES: &str = r#"{ for key in keys(local.fixed_keys) : key => "A running region keeps this key of the environment's file." }"#;

/// Returns the resource, unless the cluster's folder follows the branch.
pub(super) fn resource(environment: &Environment, region: &Region) -> Option<Body> {
    let has_revision = if environment.has_other_release(&region.name) {
        environment.syncs_revision_in(&environment.tree, region)
    } else {
        environment.has_revision(region)
    };
    let current = environment.deployed.applied.get(&region.name);
    let current = current.filter(|_| has_revision)?;

    let mut needed = vec!["module.cluster.id".to_owned(), "module.services".to_owned()];
    let home = environment.home()?.api();
    if home
        .services(environment.name(), environment.settings(), region)
        .is_none()
    {
        needed.pop();
    }
    needed.extend(resources::backup(environment, region).map(|_| "module.backup".to_owned()));
    let others = resources::other_backups(environment, region).into_iter();
    needed.extend(others.map(|(name, _)| format!("module.{name}")));
    let cluster_id = match &needed[..] {
        [cluster] => cluster.clone(),
        all => format!("[{}][0] # waits for the roles and buckets", all.join(", ")),
    };
    let source = json!({
        "url": current.values["git_url"],
        "path": environment.cluster_folder(region),
        "source_name": REVISION,
    });
    let file = applied_file(environment.name(), &region.name);
    let text =
        format!(r#"replace(file("${{path.module}}/../../../../{file}"), {NOT_DEPLOYED}, "")"#);
    let running = Body::new().expression(RUNNING_VALUES, &text).into_object();
    let body = Body::new()
        .expression("cluster_id", &cluster_id)
        .gap()
        .values(&source)
        .gap()
        .expression("values", &format!("merge(local.fixed_keys, {running})"))
        .expression("fixed_values", FIXED_VALUES);
    let own = (environment.name(), environment.settings());
    let fixed = fixed_values(&current.values, &region.name, own).into_iter();
    let locals = Body::of(&json!({ "fixed_keys": fixed.map(variable).collect::<Json>() }));
    let header = format!("{FOR_TFLINT}\n{FLUX_HEADER}");
    Some(Body::new().block("locals", locals).block(&header, body))
}

/// Returns a key and its value in the form of Flux' variables.
fn variable((path, value): (String, Json)) -> (String, String) {
    let name = format!("FIXED_{}", path.replace('.', "_").to_uppercase());
    match value {
        Json::Null => (name, String::new()),
        Json::String(text) => (name, text),
        other => (name, yaml_edit::inline(&other)),
    }
}

/// Returns the override with which a plan of the resource includes nothing else.
pub fn flux_override(cluster_id: &str) -> String {
    let body = Body::of(&json!({ "cluster_id": cluster_id }));
    Body::new().block(FLUX_HEADER, body).into_text()
}
