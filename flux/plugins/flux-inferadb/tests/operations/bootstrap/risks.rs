//! A risk reaches no cloud unless the environment's file accepts it by name.

use super::{run, trial, trial_with};
use crate::workspace::{ACCEPT_BUGS, Workspace};

const REFUSAL: &str = "To accept the risk";

#[test]
fn production_has_a_receiver_or_says_that_it_has_none() {
    for (components, remedy) in [
        ("", "--set accepted_risks=[pages-nobody]"),
        ("monitoring", "--set alerts.webhook=true"),
    ] {
        let workspace = Workspace::with_remote();
        workspace.add_local_release();
        let init = format!(
            "init production --region us-east-1 --components={components} --email a@example.com \
             --allowed-client-cidrs 203.0.113.7/32 --admin-cidrs 203.0.113.7/32"
        );
        let line = "`accepted_risks: [pages-nobody]`";
        run(&workspace, &init.replace("= ", " "))
            .exits(0)
            .says(line);
        workspace.shell("rm provider/calls");
        for options in ["--dry-run", "--only flux --yes"] {
            run(&workspace, &format!("bootstrap production {options}"))
                .exits(2)
                .says(line);
        }
        assert_eq!(workspace.read("provider/calls"), "");
        run(&workspace, &format!("init production {remedy}")).exits(0);
        run(
            &workspace,
            "bootstrap production --until infrastructure --dry-run",
        )
        .hides(&[REFUSAL]);

        workspace.shell("git add --all && git commit -qm Deployed");
        let undo = format!("init production {}=null", remedy.split('=').next().unwrap());
        run(&workspace, &undo).exits(2).says(line);
    }
}

#[test]
fn inferadb_needs_each_of_its_bugs_accepted() {
    let workspace = trial_with("--image-repository ghcr.io/example");
    let bootstrap = || {
        run(
            &workspace,
            "bootstrap trial --only infrastructure --dry-run",
        )
    };
    for options in ["", "--set accepted_bugs=[denies-granted-access]"] {
        run(&workspace, &format!("init trial {options}")).exits(0);
        bootstrap()
            .exits(2)
            .says("`accepted_bugs: [denies-granted-access, allows-revoked-access]`");
    }
    run(&workspace, &format!("init trial {ACCEPT_BUGS}")).exits(0);
    bootstrap().hides(&[REFUSAL]);
}

#[test]
fn a_second_client_of_the_database_is_refused() {
    let workspace = trial();
    let create = || run(&workspace, "create app shop --image acme/shop:1 --database");
    create()
        .exits(2)
        .says("`accepted_risks: [shared-database]`");
    assert_eq!(workspace.shell("git status --porcelain"), "");
    run(
        &workspace,
        "init trial --set accepted_risks=[shared-database]",
    )
    .exits(0);
    create().exits(0);
}
