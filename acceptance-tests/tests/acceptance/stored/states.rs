//! Today's provider opens each frozen state, and plans no change that nobody has reviewed.
//!
//! The plans do not refresh, so the clouds are empty, and no node runs.

use std::collections::BTreeSet;

use acceptance_macros::acceptance;
use clouds::ProviderType;
use regex::Regex;
use serde_json::{Value as Json, json};
use terraform_driver::workspace::Install;
use terraform_driver::{Kind, Outcome, Workspace};
use test_server::{Request, Response};
use test_support::stored::formats;

use super::deployment::{Deployment, selected_cloud};
use super::reviewed::assert_plan;
use super::state_files::{add_machine_configs, resources, set_attribute, thaw};
use crate::harness::world::tool;

/// Part of the summary of the warning that lists a cluster's steps.
const STEPS: &str = "will change";
/// A change whose steps the plan can show only with the secrets and the cache of the private state.
const NEW_PATCH: &str = r#"
resource "inferadb_cluster" "demo" {
  config_patches = ["machine: {sysctls: {vm.swappiness: '7'}}"]
}
"#;

#[acceptance(every_cloud)]
async fn open_on_each_cloud(kind: Kind) {
    let deployment = Deployment::start(kind, selected_cloud(), None).await;
    assert_states_open(&deployment.workspace, deployment.cloud).await;
}

#[acceptance]
async fn open_on_existing_machines(kind: Kind) {
    let deployment = Deployment::start(kind, ProviderType::Metal, None).await;
    assert_states_open(&deployment.workspace, deployment.cloud).await;
}

#[tokio::test]
#[ignore = "needs terraform"]
async fn open_on_docker() {
    let engine = test_server::serve(answer_as_empty_engine);
    let environment = vec![("DOCKER_HOST".to_owned(), format!("tcp://{engine}"))];
    let workspace = Workspace::new(tool(Kind::Terraform), Install::Override, environment);
    assert_states_open(&workspace.unwrap(), ProviderType::Docker).await;
}

/// Answers the requests of a plan as a Docker engine without any object.
fn answer_as_empty_engine(request: &Request) -> Response {
    let path = request.path.split('?').next().unwrap();
    let answer = match path.rsplit('/').next().unwrap() {
        "version" => json!({ "ApiVersion": "1.41" }),
        "info" => json!({ "ID": "empty", "OSType": "linux", "CgroupVersion": "2" }),
        "json" | "networks" => json!([]),
        "volumes" => json!({ "Volumes": [] }),
        _ => return Response::json(404, &json!({ "message": "page not found" })),
    };
    Response::json(200, &answer)
}

async fn assert_states_open(workspace: &Workspace, cloud: ProviderType) {
    for format in formats() {
        thaw(workspace, &format, cloud);
        workspace.write("override.tf", "").unwrap();
        assert_no_disruption(&plan(workspace, &[]).await.succeeds());

        add_machine_configs(workspace, &format, cloud);
        let planned = plan(workspace, &[]).await.succeeds();
        let mut differences = steps(&planned);
        assert_no_disruption(&planned);
        if !planned.planned().is_empty() {
            differences.extend(changed_attributes(&workspace.show_plan().await.unwrap()));
        }

        thaw(workspace, &format, cloud);
        workspace.write("override.tf", NEW_PATCH).unwrap();
        if steps(&plan(workspace, &[]).await.succeeds()).is_empty() {
            differences.insert("the secrets or the cache of the private state are lost".to_owned());
        }
        assert_plan(&format, cloud, &differences);

        assert_destroy_is_planned(workspace).await;
    }
}

async fn plan(workspace: &Workspace, options: &[&str]) -> Outcome {
    let arguments = [&["plan", "-json", "-refresh=false", "-out=plan"], options].concat();
    workspace.run(&arguments).await.unwrap()
}

/// Returns the lines in which a plan lists what it does to nodes.
fn steps(plan: &Outcome) -> BTreeSet<String> {
    let mut lines = BTreeSet::new();
    for warning in plan
        .warnings()
        .iter()
        .filter(|warning| warning.summary.contains(STEPS))
    {
        let listed = warning
            .detail
            .lines()
            .map(str::trim)
            .filter(|line| !line.is_empty());
        lines.extend(listed.map(|line| format!("{}: {line}", warning.address)));
    }
    lines
}

/// Asserts that a plan replaces nothing and reboots no node. No review can allow that.
#[track_caller]
pub(super) fn assert_no_disruption(plan: &Outcome) {
    let is_in_place = plan.planned().values().all(|action| action == "update");
    let disruption = Regex::new(r"(?i)\b(reboot|replace|delete|remove|reset|drain)\b").unwrap();
    let is_disruptive = |step: &String| disruption.is_match(&step.replace("without a reboot", ""));
    assert!(
        is_in_place && !steps(plan).iter().any(is_disruptive),
        "{}",
        plan.report()
    );
}

/// Returns a line for each attribute that a saved plan changes.
fn changed_attributes(plan: &Json) -> BTreeSet<String> {
    let mut lines = BTreeSet::new();
    for resource in plan["resource_changes"].as_array().unwrap() {
        let address = resource["address"].as_str().unwrap();
        let change = &resource["change"];
        for (name, before) in change["before"].as_object().unwrap() {
            let after = &change["after"][name];
            // These follow from the steps.
            if before == after || ["nodes", "rollout"].contains(&name.as_str()) {
                continue;
            }
            let after = match change["after_unknown"][name] {
                Json::Bool(true) => "unknown".to_owned(),
                _ => after.to_string(),
            };
            lines.insert(format!("{address}: {name} = {before} -> {after}"));
        }
    }
    lines
}

/// Plans a destroy, as if an apply had turned `deletion_protection` off.
async fn assert_destroy_is_planned(workspace: &Workspace) {
    set_attribute(workspace, "deletion_protection", &json!(false));
    let planned = plan(workspace, &["-destroy"]).await.succeeds().planned();
    assert_eq!(planned.len(), resources(workspace).len());
    assert!(
        planned.values().all(|action| action == "delete"),
        "{planned:?}"
    );
}
