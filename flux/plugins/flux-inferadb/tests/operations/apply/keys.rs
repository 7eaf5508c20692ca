//! A changed key reaches Flux only through an apply, in the order that the key declares.

use test_support::program;

use super::production::{Production, WITHOUT_INFERADB};

/// A change that needs a commit of `apply`.
const LONGER_RETENTION: &str = "--set backup.restorable_days=60 --set backup.noncurrent_days=60";
const PROTECT: &str = "#!/bin/sh\n[ $1 != refs/heads/main ]";

impl Production {
    /// Changes the environment's file, and merges that.
    pub(super) fn merge(&self, options: &str) {
        self.run(&format!("init production {options}")).exits(0);
        self.push();
    }

    pub(super) fn on_remote(&self, arguments: &str) -> String {
        self.workspace
            .shell(&format!("git -C home/fork.git {arguments}"))
    }

    /// Returns the regions whose revision Terraform has moved, in order.
    pub(super) fn moves(&self) -> String {
        self.workspace.read("home/moves").trim().replace('\n', " ")
    }

    /// Returns the subjects of the commits since the last merge, the oldest first.
    pub(super) fn commits(&self) -> Vec<String> {
        let log = self.on_remote("log --format=%s main");
        let newer = log.lines().take_while(|subject| *subject != "Change");
        let mut subjects: Vec<String> = newer
            .map(|it| it.replace("the changes of prod-", ""))
            .collect();
        subjects.reverse();
        subjects
    }

    /// Returns a variable as Flux has it.
    pub(super) fn setting(&self, region: &str, key: &str) -> String {
        let settings = test_support::settings::merged(|file| {
            let revision = self.workspace.read(&format!("home/{region}.revision"));
            let commit = if file.starts_with("state/") {
                "main"
            } else {
                revision.trim()
            };
            let text = self.on_remote(&format!("show {commit}:flux/clusters/prod-{region}/{file}"));
            serde_saphyr::from_str(&text).unwrap()
        });
        settings["data"][key].as_str().unwrap().to_owned()
    }

    fn protect(&self) {
        self.workspace.install("protect", PROTECT);
        self.workspace
            .shell("install -D home/bin/protect home/fork.git/hooks/update");
    }

    /// Merges a branch as the Git host does, and gets the result.
    fn merge_branch(&self, branch: &str) {
        self.workspace.shell(&format!(
            "git fetch -q origin && git merge -q --ff-only origin/main && git merge -q --no-edit origin/{branch}
             git push -q origin +HEAD:refs/heads/merged && git -C home/fork.git update-ref refs/heads/main merged"
        ));
    }
}

#[test]
#[ignore = "needs kustomize, schemas"]
fn an_ordinary_change_needs_one_merge_and_no_commit() {
    let production = Production::new();
    production.merge("--set replicas.engine.max=7");
    production.protect();
    let replicas = || ["sfo1", "nyc1"].map(|it| production.setting(it, "ENGINE_REPLICAS_MAX"));
    assert_eq!(replicas(), ["15", "15"]);
    production
        .run("plan production --exit-code")
        .exits(1)
        .says("replicas.engine.max: 15 → 7")
        .says("maxReplicas: 7");

    production
        .workspace
        .write("home/sfo1.effect", "touch sfo1.broken");
    production.apply_in_vain().says("Stopped at prod-sfo1");
    assert_eq!(replicas(), ["7", "15"]);
    production
        .workspace
        .shell("rm home/sfo1.effect home/sfo1.broken");
    production.apply("--yes").exits(0);
    assert_eq!(production.moves(), "sfo1 nyc1");
    assert_eq!(production.commits(), [""; 0]);
    production.run("plan production --exit-code").exits(0);
}

#[test]
#[ignore = "needs kustomize, schemas"]
fn a_key_that_was_forced_needs_a_person() {
    let production = Production::new();
    production.merge("--set database.volume_size=8Gi --force");
    production
        .apply("--yes")
        .exits(2)
        .says("`database.volume_size` can only grow");
    assert_eq!(production.moves(), "");
}

#[test]
#[ignore = "slow, needs kustomize, schemas"]
fn terraform_waits_until_a_merged_preparation_is_checked() {
    let production = Production::new();
    let workspace = &production.workspace;
    production.merge("--set dns_record=authz");
    production.change("update", 2);
    production.protect();
    production
        .apply("sfo1 --yes")
        .exits(2)
        .says("Merge the branch");
    production.merge_branch("apply/prod-sfo1");
    workspace.write("home/sfo1.broken", "");
    production
        .apply("sfo1 --yes --timeout 1s")
        .exits(1)
        .says("general-0 in prod-sfo1");
    assert_eq!(production.applied(), "");
}

#[test]
#[ignore = "needs kustomize, schemas"]
fn the_apply_of_one_region_does_not_tell_it_about_a_new_one() {
    let production = Production::new();
    production.merge("--region eu-west-2");
    production.apply("nyc1 --yes").exits(0);
    assert_eq!(production.commits(), ["Apply nyc1"]);
    let message = production.on_remote("log -1 --format=%B main");
    assert!(message.contains("\n[skip ci]"), "{message}");
    assert!(
        !production
            .setting("nyc1", "FLEET_CLUSTERS")
            .contains("lon1")
    );
    production
        .run("plan production nyc1")
        .says("regions.lon1: added");
}

/// Each run stops at its first commit, so this also resumes after each step.
#[test]
#[ignore = "slow, needs kustomize, schemas"]
fn on_a_protected_branch_the_old_name_stays_until_the_new_one_works() {
    let production = Production::new();
    production.merge("--set dns_record=authz");
    production.protect();
    production
        .run("plan production --out home/plan.json")
        .exits(0);
    let apply =
        |options: &str| production.apply(&format!("--plan home/plan.json --timeout 2s {options}"));
    let names = |region: &str| {
        let show =
            |file| production.on_remote(&format!("show main:flux/clusters/prod-{region}/{file}"));
        let (layers, settings) = (show("configs.yaml"), show("cluster-settings.yaml"));
        let settings: serde_json::Value = serde_saphyr::from_str(&settings).unwrap();
        let mut names = vec![settings["data"]["DNS_RECORD"].as_str().unwrap().to_owned()];
        let others = ["api", "authz"]
            .into_iter()
            .filter(|it| layers.contains(&format!("https-{it}")));
        names.extend(others.map(str::to_owned));
        names.join("+")
    };
    let step = |options: &str, region: &str, expected: &str| {
        let branch = format!("apply/prod-{region}");
        apply(options)
            .exits(2)
            .says(&format!("Merge the branch `{branch}`"));
        production.merge_branch(&branch);
        assert_eq!(format!("{} {}", names("sfo1"), names("nyc1")), expected);
    };
    step("", "sfo1", "api+authz api");
    step("", "nyc1", "api+authz api+authz");
    step("", "sfo1", "authz+api api+authz");
    step("", "nyc1", "authz+api authz+api");
    // The stand-in has no certificate for the new name.
    apply("")
        .exits(1)
        .says("the smoke test of `prod-nyc1` failed");
    apply("sfo1").exits(1).says("still serve the old name");
    let works = "--url https://api.example.com";
    step(works, "sfo1", "authz authz+api");
    step(works, "nyc1", "authz authz");
    apply(works).exits(0);
    assert_eq!(production.moves(), "sfo1 nyc1 sfo1 nyc1 sfo1 nyc1");
    production.run("plan production --exit-code").exits(0);
}

#[test]
#[ignore = "needs kustomize, schemas"]
fn a_failover_deploys_nothing_that_is_pending_and_no_later_merge_undoes_it() {
    let production = Production::new();
    let workspace = &production.workspace;
    production.merge(LONGER_RETENTION);
    production.protect();
    production
        .apply("--yes")
        .exits(2)
        .says("Merge the branch `apply/prod-sfo1`");
    let message = production.on_remote("log -1 --format=%B apply/prod-sfo1");
    assert!(!message.contains("[skip ci]"), "{message}");

    // A typo in the file, which is no concern of a failover.
    workspace.shell("echo 'typo: [' >>environments/production.yaml");
    let root = workspace.path("");
    for file in
        inferadb_environment::Environment::with_active_region(&root, "production", "sfo1").unwrap()
    {
        file.write(&root).unwrap();
    }
    workspace.shell("git checkout -q environments/production.yaml && git commit -qam 'Fail over'");
    assert_eq!(
        workspace.shell("git log --oneline -G RETENTION_DAYS HEAD~1.."),
        ""
    );

    production.merge_branch("apply/prod-sfo1");
    let settings = |key| ["sfo1", "nyc1"].map(|region| production.setting(region, key));
    assert_eq!(settings("DATABASE_ROLE"), ["active", "standby"]);
    production.apply("sfo1 --yes --accept-problems").exits(0);
    assert_eq!(settings("FDB_BACKUP_RETENTION_DAYS"), ["60", "30"]);
    assert_eq!(settings("DATABASE_ROLE"), ["active", "standby"]);
    production
        .run("init production")
        .exits(0)
        .says("All files of production are up to date");
}

#[test]
#[ignore = "needs kustomize, schemas"]
fn the_check_of_its_branch_fails_after_a_revert() {
    let production = Production::new();
    let workspace = &production.workspace;
    production.merge("--set dns_record=authz");
    production.protect();
    production.apply("--yes").exits(2).says("Merge the branch");
    // The Git host checks a merge commit.
    let check = || {
        workspace
            .shell("git fetch -q origin && git merge -q --no-ff --no-edit origin/apply/prod-sfo1");
        // After the revert, the check first asks for this.
        production.run("init production").exits(0);
        let run = production.run("plan production sfo1 --offline --base HEAD^1");
        workspace.shell("git reset -q --hard HEAD^1");
        run
    };
    check().exits(0);
    workspace.shell("git revert --no-edit HEAD");
    check()
        .exits(1)
        .says("deploys a value of `overlap` that the environment's file no longer has");
}

#[test]
#[ignore = "needs kustomize"]
fn a_wrong_git_url_never_reaches_flux() {
    let production = Production::new();
    production.merge("--git-url https://git.example/typo.git");
    production.apply("--yes").exits(2).says("correct `git_url`");
    assert_eq!(
        (production.moves(), production.commits()),
        Default::default()
    );
    production.merge("--git-url https://git.example/fork.git");
    production.apply("--yes").exits(0).says("No changes");
}

#[test]
#[ignore = "needs kustomize, schemas"]
fn a_removed_region_keeps_its_files_until_it_is_destroyed() {
    let production = Production::new();
    let workspace = &production.workspace;
    production.merge("--set regions.sfo1=null");
    workspace.edit_account(|account| {
        account
            .resources
            .push(provider_requests::account::Resource {
                kind: clouds::ResourceKind::Cluster,
                name: "prod-sfo1".to_owned(),
                id: "sg-1".to_owned(),
                region: "sfo1".to_owned(),
                is_kept: false,
            });
    });
    production
        .apply("--yes")
        .exits(2)
        .says("flux inferadb destroy production sfo1");
    workspace.edit_account(|account| account.resources.clear());
    for region in ["nyc1", "sfo1"] {
        workspace.write(&format!("home/{region}.no-pods"), "");
    }
    production
        .run("plan production --out home/plan.json")
        .exits(0);
    production.apply("--plan home/plan.json").exits(0);
    assert_eq!(production.commits(), ["Apply nyc1", "Remove prod-sfo1"]);
    assert_eq!(workspace.shell("git ls-files | grep -c sfo1 || true"), "0");
}

#[test]
#[ignore = "needs kustomize, schemas"]
fn a_host_is_served_until_its_replacement_has_a_certificate() {
    let mut production = Production::with_apps(&["www"]);
    let _gateway = production.start_gateway(|_| 200);
    production.merge(r#"--set apps.www.hosts=["*.example.com"]"#);
    // The rest of the change still needs its steps after an interruption.
    production.workspace.write("home/nyc1.effect", "false");
    production.change("update", 2);
    production
        .apply("nyc1 --yes")
        .exits(2)
        .says("Terraform failed");
    production.workspace.shell("rm home/nyc1.effect");
    production.apply("nyc1 --yes").exits(0);
    assert_eq!(production.commits(), ["Prepare nyc1", "Apply nyc1"]);
    let served = ["main~2", "main~1", "main"].map(|commit| {
        let folder = format!("{commit} -- flux/clusters/prod-nyc1");
        let lines = production.on_remote(&format!("grep -hE 'hostname|DNS_NAMES' {folder}"));
        // One listener and one certificate.
        ["www.example.com", "*.example.com"].map(|host| lines.matches(host).count() >= 2)
    });
    assert_eq!(served, [[true, false], [true, true], [false, true]]);
}

#[test]
#[ignore = "needs kustomize, age, sops"]
fn each_cluster_still_reads_the_secrets_after_a_person_has_lost_access() {
    let production = Production::install("");
    let workspace = &production.workspace;
    workspace.edit_account(|it| "5df3e300-4a17-4e24-8b7c-20ca6c9fc25b".clone_into(&mut it.id));
    let [keygen, sops] = ["age-keygen", "sops"].map(|it| program(it).display().to_string());
    let [user, leaving, joining] = ["user", "leaving", "joining"]
        .map(|it| workspace.shell(&format!("'{keygen}' | tee home/{it}.key | '{keygen}' -y")));
    workspace.shell(&format!(
        "ln -s '{sops}' home/bin; install -D home/user.key home/.config/sops/age/keys.txt"
    ));
    let options =
        format!("--cloud digitalocean {WITHOUT_INFERADB} --secret-recipients {user},{leaving}");
    let production = production.init(["--region nyc3", "--region sfo3"], &options);
    let workspace = &production.workspace;
    production
        .run("bootstrap production --only secrets --yes")
        .exits(0);
    workspace.shell(
        "git pull -q origin main && GIT_COMMITTER_DATE=2020-01-01T00:00:00Z git commit -q --amend \
         --no-edit && git push -qf origin main",
    );

    production.merge(&format!("--secret-recipients {user},{joining}"));
    production
        .apply("nyc1 --yes")
        .exits(0)
        .says(&format!("{leaving} can still decrypt"))
        .says("They are dns.");
    let listed = production.run("secrets list production -o json").json();
    // Each apply creates the keys that buckets lack, whatever it changes.
    let first = listed["secrets"][0]["key"].as_str().unwrap();
    assert!(first.starts_with("bucket-nyc1-"), "{first}");
    let dns = listed["secrets"].as_array().unwrap().last().unwrap();
    assert_eq!(dns["changed"], "2020-01-01T00:00:00Z");
    production.run("doctor").hides(&["SOPS_AGE_KEY_FILE"]);
    let readers = "git pull -q origin main; rm -r home/.config/sops
        for it in joining leaving nyc1 sfo1; do
          ! SOPS_AGE_KEY_FILE=~/$it.key ~/bin/sops -d secrets/production/dns.yaml >/dev/null || echo $it
        done";
    assert_eq!(workspace.shell(readers), "joining\nnyc1\nsfo1");
    workspace.shell("install -D home/leaving.key home/.config/sops/age/keys.txt");
    production.run("doctor").exits(1).says("SOPS_AGE_KEY_FILE");
}
