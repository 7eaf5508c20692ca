//! The user's health checks hold drains back, and nothing else.

use acceptance_macros::acceptance;
use terraform_driver::Kind;

use crate::harness::kubernetes;
use crate::harness::running::Running;

const REBOOT: &str = "config_patches = [\"machine: {env: {A: b}}\"]";
const READY: &str = "api_version = \"v1\"\nkind = \"Node\"\ncondition = \"Ready\"";

fn settings(pool: &str, check: &str) -> String {
    format!(
        "drain_timeout = \"2s\"\nhealth_check {{\n{check}\n}}\n\
         worker_pool {{\nname = \"db\"\nmachine_type = \"small\"\n{pool}\n}}\n"
    )
}

#[acceptance]
async fn a_failing_check_stops_drains_but_no_new_node(kind: Kind) {
    let cluster = Running::create(kind, |it| {
        it.workers = 0;
        it.extra = settings("count = 1", READY);
    })
    .await;
    let apply = async |pool: &str, check: &str| {
        cluster.configure(|it| it.extra = settings(pool, check));
        cluster.apply().await
    };
    let grown = format!("count = 2\n{REBOOT}");
    let windows = "api_version = \"v1\"\nkind = \"Node\"\n\
                   field = \"status.nodeInfo.operatingSystem\"\nvalues = [\"windows\"]";
    let misspelled = format!("{READY}\nname = \"misspelled\"");
    let unknown = "api_version = \"example.com/v1\"\nkind = \"Widget\"\ncondition = \"Ready\"";
    for (pool, check, problem) in [
        (
            grown.as_str(),
            windows,
            "`status.nodeInfo.operatingSystem` is",
        ),
        (&grown, &misspelled, "no Node matches"),
        ("count = 1", unknown, "find the API of Widget"),
    ] {
        let applied = apply(pool, check).await.fails();
        applied.says(&[problem, "remove the `health_check` block"]);
        assert_eq!(kubernetes::node_names(&cluster.workspace).await.len(), 3);
        assert_eq!(
            kubernetes::cordoned_nodes(&cluster.workspace).await,
            [] as [String; 0]
        );
    }

    apply(&grown, READY).await.succeeds();
    let incomplete = apply(&grown, "api_version = \"v1\"\nkind = \"Node\"").await;
    incomplete.fails().says(&["Set either `condition`"]);
}
