//! `failover`, `restore` and the last phase of `bootstrap`, with the home DigitalOcean.

use serde_json::json;
use test_server::{Response, TlsServer};

use super::world::{NYC1, PROMOTE, SFO1, World};
use crate::database::fork::Fork;
use crate::workspace::Workspace;

/// Both regions have the minutes 0 and 1.
fn world() -> &'static World {
    let world = World::around(Fork::on_digitalocean()).replicate();
    world
        .fork
        .workspace
        .write("provider/sfo1.ingress", r#""203.0.113.7""#);
    world
}

#[test]
fn a_promotion_rewrites_the_record_without_the_lost_region() {
    let world = world();
    let workspace = &world.fork.workspace;
    world.set_running(NYC1, false);
    world
        .run("failover production --to sfo1 --dry-run")
        .says("Point api.example.com to sfo1");
    assert_eq!(workspace.read("provider/record"), "");
    let outcome = world.run(&format!("{PROMOTE} -o json")).exits(0).json();
    assert_eq!(
        outcome["dns"],
        json!([{ "name": "api.example.com", "address": "203.0.113.7", "error": null }])
    );
    assert_eq!(
        workspace.read("provider/record"),
        "digitalocean/sfo3 example.com api 203.0.113.7\n"
    );
    assert!(
        !workspace
            .read("provider/calls")
            .to_lowercase()
            .contains("aws")
    );
}

#[test]
fn without_the_dns_api_it_still_promotes_and_prints_the_record() {
    let world = world();
    let workspace = &world.fork.workspace;
    world.set_running(NYC1, false);
    workspace.write("provider/record.error", "the API is down");
    world
        .run(PROMOTE)
        .exits(1)
        .says("the API is down")
        .says("Set the A record api.example.com to 203.0.113.7 yourself");
    assert_eq!(world.writers(), [SFO1]);
    assert_eq!(world.fork.log(), "Fail over production to sfo1\nFork");

    workspace.shell("mv provider/sfo1.ingress address");
    world
        .run(PROMOTE)
        .exits(1)
        .says("to the address of the ingress load balancer of prod-sfo1");
    workspace.shell("mv address provider/sfo1.ingress && rm provider/record.error");
    world.run(PROMOTE).exits(0).says("points to 203.0.113.7");
}

#[test]
fn without_a_database_it_tests_the_apps_and_moves_their_records() {
    let workspace = Workspace::with_remote();
    workspace.add_local_release();
    workspace.edit_account(|it| "5df3e300-4a17-4e24-8b7c-20ca6c9fc25b".clone_into(&mut it.id));
    let people = ["q", "p"].map(|letter| format!("age1{}", letter.repeat(58)));
    let init = format!(
        "init production --cloud digitalocean --components monitoring --domain example.com \
         --secret-recipients {} --allowed-client-cidrs 203.0.113.0/24 \
         --admin-cidrs 203.0.113.0/24 --set apps.shop.hosts=[shop.example.com]",
        people.join(",")
    );
    workspace.run(&init).exits(0);
    workspace
        .run("init production --region sfo3 --set apps.shop.regions=[nyc1,sfo1]")
        .exits(0);
    workspace.shell("git add --all && git commit -qm Fork && git push -q origin main");
    workspace.write("provider/sfo1.ingress", r#""203.0.113.7""#);
    let fail_over = |status| {
        let gateway = TlsServer::start("*.example.com", move |_| Response::empty(status));
        workspace.write("home/ca.crt", &gateway.ca_certificate);
        workspace.run(&format!(
            "failover production --to sfo1 --yes --ca-file home/ca.crt --connect-to {}",
            gateway.address
        ))
    };
    fail_over(503).exits(2).says("pass `--allow-unready`");
    assert_eq!(workspace.read("provider/record"), "");
    fail_over(200).exits(0);
    assert_eq!(
        workspace.read("provider/record"),
        "digitalocean/sfo3 example.com shop 203.0.113.7\n"
    );
    workspace.shell("git pull -q origin main");
    let roles = workspace.read("environments/production.roles.yaml");
    assert!(roles.contains("active_region: sfo1"), "{roles}");
    workspace.run("init production").says("are up to date");
}

#[test]
fn a_lost_region_is_restored_from_its_own_bucket() {
    let world = World::around(Fork::on_digitalocean());
    world.set_running(NYC1, false);
    let bucket = "test-production-nyc1-fdb-backup";
    let url = format!("blobstore://@sfo3.digitaloceanspaces.com/old?bucket={bucket}&region=sfo3&");
    for from in ["nyc1", &format!("s3://{bucket}")] {
        let restore = format!("restore production sfo1 --from {from} --backup old --to latest");
        world.run(&format!("{restore} --dry-run")).exits(0);
        assert!(world.fork.workspace.transcripts().contains(&url), "{from}");
        world.fork.workspace.shell("rm -r home/.local/state");
    }
    world
        .run("restore production sfo1 --from nyc1 --backup old --to latest --yes")
        .exits(0);
    assert_eq!(world.writes(SFO1), [0]);
}

#[test]
fn bootstrap_ends_with_a_dry_run_restore() {
    let world = world();
    let bootstrap = "bootstrap production --only backup";
    let run = || {
        crate::workspace::Run::of(
            world
                .fork
                .workspace
                .command(bootstrap)
                .args(["--timeout", "1s"]),
        )
    };
    run().exits(0).says("passes a dry-run restore");
    world.databases().has_hidden_files = true;
    run()
        .exits(2)
        .says("cannot be restored: 2 files are hidden");
    world.databases().sites[NYC1].is_stalled = true;
    run()
        .exits(2)
        .says("prod-nyc1 runs, but has no proven backup");
}
