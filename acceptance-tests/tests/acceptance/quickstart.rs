//! The program of `make quickstart`, which starts its own sandbox.

use acceptance_macros::acceptance;
use terraform_driver::workspace::{Install, LIMIT};
use terraform_driver::{Kind, Tool, Workspace};
use test_support::{built, repository};

use crate::harness::cloud::Cloud;

/// What the README promises, in the order of the output.
const STORY: [&str; 10] = [
    "Apply complete! Resources: 3 added",
    "with a reboot, one at a time: control-plane-0",
    "$ kill -9",
    "Each of the 5 nodes has rebooted once.",
    "will be updated in-place",
    "firewall",
    "Plan: 0 to add, 1 to change, 0 to destroy.",
    "Plan: 0 to add, 0 to change, 0 to destroy.",
    "cloud resources are deleted",
    "Next: a real cluster",
];

#[acceptance(every_cloud)]
async fn survives_a_kill_finds_drift_and_leads_to_the_guides(kind: Kind) {
    let tool = Tool::find(kind).unwrap();
    let variables = vec![("TF_BIN".to_owned(), tool.program.display().to_string())];
    let mut workspace = Workspace::new(tool, Install::Nothing, variables).unwrap();
    // As in a new clone.
    workspace.set("INFERADB_TEST_WITHOUT", "machinery");
    let cloud = format!("--cloud={:?}", Cloud::selected()).to_lowercase();
    let run = workspace.start_program(&built("quickstart"), &[&cloud]);
    let outcome = run.unwrap().finish(3 * LIMIT).await.unwrap();
    let output = outcome.stdout;
    assert_eq!(outcome.code, Some(0), "{output}{}", outcome.stderr);

    let next_steps = STORY.iter().fold(output.as_str(), |rest, text| {
        let parts = rest.split_once(text);
        parts.unwrap_or_else(|| panic!("no `{text}` in:\n{rest}")).1
    });
    let words = next_steps.split_whitespace();
    let guides = words.filter(|word| repository().join(word).is_file());
    assert_eq!(guides.count(), 4, "{next_steps}");
}
