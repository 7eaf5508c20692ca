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
    production
        .run(&format!(
            "upgrade production --to {second:.7} --region sfo1"
        ))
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
