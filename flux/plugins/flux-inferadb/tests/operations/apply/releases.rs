//! A release reaches one region at a time.

use super::production::Production;

/// Someone else pushes just before the first commit for a release.
const RACE: &str = r"#!/bin/sh -e
read _ new _ old || exit 0
[ $new != $old ] || exit 0
rm $0 && cd ~/fork.git
git update-ref refs/heads/main $(git commit-tree -p main -m Other main:)
";

/// Returns the clusters whose files on the remote name the second release.
fn upgraded(production: &Production) -> String {
    let release = &production.releases[1];
    production.workspace.shell(&format!(
        "git -C home/fork.git grep -l {release} main -- flux | cut -d / -f 3 | uniq | xargs"
    ))
}

#[test]
#[ignore = "needs kustomize, schemas"]
fn a_region_gets_its_release_only_after_its_terraform() {
    let production = Production::new();
    let workspace = &production.workspace;
    let [first, second] = &production.releases[..] else {
        panic!("there are two releases")
    };
    let file = "environments/production.yaml";
    let before = workspace.read(file);
    production
        .run("upgrade production --to 9.9.9")
        .exits(2)
        .says("the release 9.9.9 is not installed");
    let upgrade = format!("upgrade production --to {second} --exit-code");
    let problems = r#"[{ "kind": "Other", "summary": "Log in", "detail": "" }]"#;
    for (broken, content, message) in [
        ("provider/version", "0.0.1", "another version"),
        ("provider/account.problems", problems, "Log in"),
    ] {
        let file = workspace.write(broken, content);
        production.run(&upgrade).exits(2).says(message);
        assert_eq!(workspace.shell("git status --porcelain"), "");
        std::fs::remove_file(file).unwrap();
    }
    production
        .run(&format!("upgrade production sfo1 --to {second:.7}"))
        .exits(0);
    production
        .run("plan production nyc1")
        .exits(0)
        .hides(&["commit the new values"]);
    // The second plugin has taken over, and has given this region the provider of the first.
    assert!(workspace.read("home/nyc1.provider").contains(first));

    production
        .run(&format!("upgrade production --to {second}"))
        .exits(0);
    assert_eq!(workspace.read(file), before.replace(first, second));
    production.push();
    assert_eq!(upgraded(&production), "");

    production.change("update", 2);
    workspace.write("home/nyc1.effect", "false");
    workspace.install("race", RACE);
    workspace.shell("install -D home/bin/race .git/hooks/pre-push");
    production.apply("--yes").exits(2).says("Terraform failed");
    assert_eq!(upgraded(&production), "prod-sfo1");

    workspace.install("protect", "#!/bin/sh\n[ $1 != refs/heads/main ]");
    workspace.shell("rm home/nyc1.effect; install -D home/bin/protect home/fork.git/hooks/update");
    production
        .apply("--yes")
        .exits(2)
        .says("Merge the branch `apply/prod-nyc1`");
    workspace.shell(
        "git -C home/fork.git update-ref refs/heads/main apply/prod-nyc1; git pull -q origin main",
    );
    production
        .apply("--yes")
        .exits(0)
        .says("prod-nyc1 is up to date");
    assert_eq!(upgraded(&production), "prod-nyc1 prod-sfo1");
    assert_eq!(
        workspace.shell("git log --oneline -G'DATABASE_ROLE: |active_region' HEAD~4.."),
        ""
    );

    workspace.shell("rm home/second/release.json");
    production
        .run("plan production")
        .exits(2)
        .says(&format!("{second} is not installed"));
    production.run("doctor").says(&format!(
        "production: the release {second} is not installed"
    ));
    production
        .run("failover production --to sfo1 --dry-run")
        .says("so this plugin continues");
}

#[test]
#[ignore = "needs kustomize, schemas"]
fn a_release_waits_until_the_database_and_its_agent_can_follow() {
    let production = Production::new();
    let workspace = &production.workspace;
    let upgrade = format!("upgrade production --to {}", production.releases[1]);
    production.run(&upgrade).exits(0);
    production.push();
    for (running, message) in [
        (
            "7.1.67",
            "runs FoundationDB 7.1, for which the release has no client library",
        ),
        ("9.0.0", "would downgrade FoundationDB"),
    ] {
        // The standby must not go first either, because both regions need the same version.
        workspace.write("home/nyc1.fdb", running);
        production.apply("--yes").exits(2).says(message);
    }

    workspace.shell("rm home/nyc1.fdb; sed -i 's|/agent$|/typo|; s|/agent\"$|/typo\"|' environments/production.yaml");
    production.run("init production").exits(0);
    production.push();
    let missing = format!("/typo:{} does not exist", production.releases[1]);
    production.apply("--yes").exits(2).says(&missing);
    assert_eq!(upgraded(&production), "");
}

#[test]
#[ignore = "needs kustomize, schemas"]
fn no_region_gets_new_servers_before_the_clients_of_all_have_their_library() {
    let production = Production::with_second_release(
        r#"sed -i "s/^  version: 7.3.*/  version: 7.4.1/" flux/database/base/cluster.yaml"#,
    );
    let workspace = &production.workspace;
    let upgrade = format!("upgrade production --to {}", production.releases[1]);
    production.run(&upgrade).exits(0);
    production.push();
    for (region, libraries) in [("nyc1", "7-3"), ("sfo1", "7-3 7-4")] {
        workspace.write(&format!("home/{region}.fdb"), "7.3.79");
        workspace.write(&format!("home/{region}.libraries"), libraries);
    }
    production
        .apply("sfo1 --yes")
        .exits(2)
        .says("fdb-status in prod-nyc1 has no client library");
    assert_eq!(upgraded(&production), "");

    workspace.write("home/nyc1.libraries", "7-3 7-4");
    production.apply("sfo1 --yes").exits(0);
    assert_eq!(upgraded(&production), "prod-sfo1");
}
