//! Tests of the code that runs Terraform and OpenTofu and reads their output.

use acceptance_macros::acceptance;
use std::time::Duration;
use terraform_driver::workspace::Install;
use terraform_driver::{Error, Kind, Workspace, process};

use super::world::tool;

const CONFIGURATION: &str = r#"
variable "wanted" {
  type    = number
  default = 1

  validation {
    condition     = var.wanted > 0
    error_message = "wanted must be positive"
  }
}

resource "terraform_data" "thing" {
  input = var.wanted
}
"#;

fn workspace(kind: Kind) -> Workspace {
    let workspace = Workspace::new(tool(kind), Install::Nothing, Vec::new()).unwrap();
    workspace.write("main.tf", CONFIGURATION).unwrap();
    workspace
}

#[acceptance(opentofu)]
async fn reads_the_output(kind: Kind) {
    let workspace = workspace(kind);
    let plan = workspace.plan().await.unwrap().has_changes();
    assert_eq!(
        plan.planned()
            .get("terraform_data.thing")
            .map(String::as_str),
        Some("create")
    );
    workspace.apply_plan().await.unwrap().succeeds();
    workspace.plan().await.unwrap().is_empty_plan();
    assert_eq!(
        workspace.attributes("terraform_data.thing").await.unwrap()["input"]["value"],
        1
    );

    workspace.write("terraform.tfvars", "wanted = 0\n").unwrap();
    workspace
        .plan()
        .await
        .unwrap()
        .fails()
        .says(&["wanted must be positive"]);

    workspace.write("terraform.tfvars", "wanted = 2\n").unwrap();
    let plan = workspace.plan().await.unwrap().has_changes();
    assert_eq!(
        plan.planned()
            .get("terraform_data.thing")
            .map(String::as_str),
        Some("update")
    );
    workspace.destroy().await.unwrap().succeeds();
    assert!(
        workspace
            .attributes("terraform_data.thing")
            .await
            .unwrap()
            .is_null()
    );
}

#[acceptance]
async fn kills_a_hanging_command_and_its_children(kind: Kind) {
    let workspace = workspace(kind);
    let hanging = r#"
resource "terraform_data" "hangs" {
  provisioner "local-exec" {
    command = "echo $$ > draft; mv draft child; exec sleep 600"
  }
}
"#;
    workspace.write("hanging.tf", hanging).unwrap();
    let run = workspace
        .start(&["apply", "-json", "-auto-approve"])
        .unwrap();
    let terraform = run.process();
    let limit = Duration::from_mins(1);
    let child = tokio::time::timeout(limit, async {
        loop {
            match std::fs::read_to_string(workspace.path().join("child")) {
                Ok(text) => break text.trim().parse().unwrap(),
                Err(_) => tokio::time::sleep(Duration::from_millis(10)).await,
            }
        }
    });
    let child = child.await.expect("a provisioner");
    let Err(error) = run.finish(Duration::ZERO).await else {
        panic!("it should hang")
    };
    assert!(matches!(error, Error::TimedOut { .. }), "{error}");
    for id in [terraform, child] {
        assert!(process::wait_until_ended(id, limit).await.is_some());
    }
}
