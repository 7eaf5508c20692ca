//! Runs `terraform test`, and checks what its assertions cannot.
//!
//! An assertion does not see the actions of a plan, and an update in place keeps IDs and ARNs
//! known. So this reads the plan that `-verbose` prints. `-json` would also print all schemas of
//! the providers for each run.

use terraform_driver::workspace::Install;
use terraform_driver::{Kind, Outcome, Tool, Workspace};

use crate::tree::TreeCopy;

const TEST: [&str; 3] = ["test", "-no-color", "-verbose"];

/// Runs the tests of a module. Asserts that they pass, and that the run `plan_without_changes` has
/// an empty plan.
pub(crate) async fn run(tree: &TreeCopy, module: &str) {
    tree.get(module).await;
    let outcome = tree.run(module, &TEST).await;
    assert_eq!(
        changes(&outcome),
        None,
        "the second plan of {module} must be empty"
    );
}

/// Returns the plan of the run `plan_without_changes`, unless it is empty. All runs must have
/// passed.
fn changes(outcome: &Outcome) -> Option<&str> {
    let output = &outcome.stdout;
    assert!(
        outcome.code == Some(0) && output.contains(" passed, 0 failed"),
        "{output}{}",
        outcome.stderr
    );
    let (_, rest) = output
        .split_once("run \"plan_without_changes\"... pass")
        .unwrap_or_else(|| panic!("no second plan: {output}"));
    let plan = rest.split("\"... ").next().unwrap();
    (!plan.trim_start().starts_with("No changes.")).then_some(plan)
}

async fn assert_sees_an_update_in_place(kind: Kind) {
    let workspace =
        Workspace::new(Tool::find(kind).unwrap(), Install::Nothing, Vec::new()).unwrap();
    workspace
        .write(
            "main.tf",
            "variable \"limit\" { default = 2000 }\nresource \"terraform_data\" \"this\" { input \
             = var.limit }",
        )
        .unwrap();
    for (limit, is_update) in [(2000, false), (5, true)] {
        let test = format!(
            r#"run "create" {{}}
            run "plan_without_changes" {{
              command = plan
              variables {{ limit = {limit} }}
              assert {{
                condition     = terraform_data.this.id != ""
                error_message = "This passes with an update in place."
              }}
            }}
            run "later_empty_plan" {{ command = plan }}"#
        );
        workspace.write("lifecycle.tftest.hcl", &test).unwrap();
        let outcome = workspace.run(&TEST).await.unwrap();
        let reported = changes(&outcome).map(|plan| plan.contains("1 to change"));
        assert_eq!(reported, is_update.then_some(true), "{}", outcome.stdout);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs terraform"]
async fn sees_an_update_in_place() {
    assert_sees_an_update_in_place(Kind::Terraform).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs tofu"]
async fn sees_an_update_in_place_with_opentofu() {
    assert_sees_an_update_in_place(Kind::OpenTofu).await;
}
