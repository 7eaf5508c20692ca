//! The order and the guards of `plan`, `apply` and `upgrade`. The acceptance tests run them with
//! real Terraform and Flux.

mod done;
mod keys;
mod production;
mod regressions;
mod releases;

use serde_json::json;
use stand_in::Fault;

use production::Production;

#[test]
#[ignore = "slow, needs kustomize"]
fn a_broken_standby_protects_the_active_region_in_every_later_run() {
    let production = Production::new();
    let workspace = &production.workspace;
    production.change("update", 2);
    workspace.write("home/sfo1.effect", "touch sfo1.broken");
    for _ in 0..2 {
        production.apply_in_vain().says("general-0 in prod-sfo1");
        workspace.shell("rm -r .inferadb");
    }
    workspace.write("home/sfo1.down", "");
    production
        .apply("--yes")
        .exits(3)
        .says("cannot check prod-sfo1");
    assert_eq!(production.applied(), "sfo1");

    workspace.shell("rm home/sfo1.down home/sfo1.broken");
    production.apply("--yes").exits(0);
    assert_eq!(production.applied(), "sfo1 nyc1");
    assert_eq!(workspace.read("home/sfo1.baseline"), "");

    // The same holds the other way round.
    production.change("update", 3);
    workspace.write("home/nyc1.effect", "touch nyc1.broken");
    production.apply("nyc1 --yes --timeout 1s").exits(1);
    production
        .apply("--yes")
        .exits(2)
        .says("First run `flux inferadb apply production nyc1`");
    assert_eq!(production.applied(), "sfo1 nyc1 nyc1");
}

#[test]
#[ignore = "needs kustomize"]
fn a_failing_smoke_test_stops_it_until_a_person_accepts_that() {
    let production = Production::new();
    production.change("update", 2);
    production
        .workspace
        .write("home/sfo1.effect", "touch nyc1.refuses-tokens");
    production
        .apply_in_vain()
        .says("the smoke test of `prod-nyc1` failed");
    assert_eq!(production.applied(), "sfo1");
    production
        .apply("--yes --accept-problems")
        .exits(0)
        .says("the smoke test cannot check this change");
    assert_eq!(production.applied(), "sfo1 nyc1");
}

#[test]
#[ignore = "slow, needs kustomize"]
fn while_the_public_name_fails_it_fails_and_leaves_the_active_region_to_a_person() {
    let production = Production::new();
    production.services.inject(Fault::WrongAudience);
    production.apply_in_vain().says("add `--accept-problems`");
    production.change("update", 2);
    for _ in 0..2 {
        production.apply_in_vain().says("prod-nyc1 was not changed");
    }
    assert_eq!(production.applied(), "sfo1");

    // The repair needs no standby.
    production.workspace.write("home/sfo1.down", "");
    production
        .run("plan production nyc1 --out home/plan.json")
        .exits(0);
    production
        .apply("nyc1 --plan home/plan.json --timeout 1s")
        .exits(1)
        .says("prod-nyc1 is up to date");
    production.apply("nyc1 --yes --accept-problems").exits(0);
    assert_eq!(production.applied(), "sfo1 nyc1");
}

#[test]
#[ignore = "needs kustomize"]
fn changes_only_what_is_approved_and_still_wanted() {
    let production = Production::new();
    let workspace = &production.workspace;
    production
        .run("plan production --exit-code")
        .exits(0)
        .says("No changes");
    production.change("update", 2);
    production
        .run("plan production --exit-code --output markdown --out home/plan.json")
        .exits(1)
        .says("## Plan for production")
        .says("count: 1 → 2");
    let approved = || production.apply("--plan home/plan.json").exits(2);
    production.apply("").exits(2).says("Pass `--yes`");
    workspace.write("home/sfo1.outdated", "");
    production
        .apply("--yes")
        .exits(2)
        .says("prod-sfo1 is not known to replicate");
    production.change("create", 2);
    approved().says("flux inferadb bootstrap production sfo1");
    production.change("update", 3);
    approved().says("does not show this update");
    production.change("update", 2);
    production
        .run("bootstrap production --only infrastructure --yes --skip-dns-check")
        .exits(2)
        .says("several running clusters");

    let promoted = json!({ "data": { "DATABASE_ROLE": "active" } });
    workspace.write("home/sfo1.settings", &promoted.to_string());
    approved().says("prod-sfo1 does not have its role from Git");
    workspace
        .shell("rm home/sfo1.settings; git remote set-url origin https://git.example/mine.git");
    approved().says("`origin` is not https://git.example/fork.git");
    workspace.shell("git remote set-url origin https://git.example/fork.git");
    assert_eq!(production.applied(), "");

    let meanwhile = "git clone -q fork.git other; cd other; echo >>environments/production.yaml
                     git commit -qam Revert; git push -q";
    workspace.write("home/sfo1.effect", meanwhile);
    approved().says("has changed on origin/main since the plan");
    assert_eq!(production.applied(), "sfo1");
    production
        .apply("nyc1 --repair")
        .exits(2)
        .says("This checkout is behind");
    workspace.shell("rm -r home/fork.git");
    production
        .apply("nyc1 --repair --yes")
        .exits(0)
        .says("This checkout may be behind");
    assert_eq!(production.applied(), "sfo1 nyc1");
}

#[test]
#[ignore = "needs kustomize"]
fn says_how_to_resume_after_an_error_that_has_no_advice() {
    let production = Production::new();
    let workspace = &production.workspace;
    production.change("update", 2);
    workspace.write("home/sfo1.effect", "mv fork.git moved.git");
    production
        .apply("--yes")
        .exits(2)
        .says("if this apply is interrupted, run `apply` again")
        .says("Run the command again to resume.");
    workspace.shell("mv home/moved.git home/fork.git");
    production.apply("--yes").exits(0);
    assert_eq!(production.applied(), "sfo1 nyc1");
}

#[test]
fn a_region_that_bootstrap_cannot_create_neither_stops_nor_hides_another() {
    let production = Production::with_apps(&["shop"]);
    let workspace = &production.workspace;
    let fail = |region: &str| {
        let error = json!({ "severity": "error", "summary": format!("No capacity in {region}") });
        let script = format!("echo '{}'; exit 1", json!({ "diagnostic": error }));
        workspace.write(&format!("home/{region}.effect"), &script);
    };
    let bootstrap =
        || production.run("bootstrap production --only infrastructure --yes --skip-dns-check");
    production.change("create", 1);
    fail("nyc1");
    fail("sfo1");
    bootstrap()
        .exits(2)
        .says("No capacity in nyc1")
        .says("No capacity in sfo1");

    workspace.shell("rm home/sfo1.effect");
    bootstrap()
        .exits(2)
        .says("To resume it: flux inferadb bootstrap production");
    assert_eq!(production.applied(), "sfo1");
    workspace.shell("rm home/nyc1.effect");
    bootstrap().exits(0);
    assert_eq!(production.applied(), "sfo1 nyc1");
}
