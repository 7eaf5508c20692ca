//! Adding and removing regions, and their roles.

use serde_json::json;

use super::user::User;

#[test]
#[ignore = "slow, needs kustomize, charts, schemas"]
fn further_regions_on_any_cloud_are_standbys_of_the_same_size() {
    let user = User::with("production");
    user.init("qa --set regions.fra1.worker_pools.general.count=7");
    let root = "terraform/environments/qa/fra1/main.tf";
    let before = user.read(root);
    let first_budget = user.yaml("environments/qa.yaml")["costs"]["monthly_limit"]
        .as_u64()
        .unwrap();
    let output = user.init("qa --region eu-west-1");
    assert!(output.contains("`flux inferadb apply qa`"), "{output}");
    assert_eq!(user.read(root), before);
    user.init("qa --cloud gcp --region europe-west9 --gcp-project acme-qa");
    user.init(
        "qa --cloud digitalocean --region ams3 --admin-cidrs 203.0.113.7/32 --no-public-endpoint \
         --digitalocean-team 5df3e300-4a17-4e24-8b7c-20ca6c9fc25b",
    );
    user.deploy();
    let file = user.yaml("environments/qa.yaml");
    assert_eq!(file["costs"]["monthly_limit"], 4 * first_budget);
    let objects = user.objects("qa-fra1");
    for (name, machine_type) in [
        ("dub1", "t3a.xlarge"),
        ("par1", "e2-standard-4"),
        ("ams1", "s-4vcpu-16gb-amd"),
    ] {
        let region = &file["regions"][name];
        assert_eq!(
            region["worker_pools"]["general"],
            json!({"count": 7, "machine_type": machine_type})
        );
        assert_eq!(region["failover"], "SECONDARY");
        let settings = user.settings(&format!("qa-{name}"));
        assert_eq!(settings["DATABASE_ROLE"], "standby");
        assert_eq!(settings["ACTIVE_REGION_DNS"], "10.210.0.10");
        let service = format!("thanos-qa-{name}");
        objects.get("Service", &service);
        assert!(
            objects
                .get("Deployment", "thanos-fleet")
                .to_string()
                .contains(&service)
        );
    }
    assert!(
        !file.to_string().contains("\"us-"),
        "data leaves Europe: {file}"
    );
    user.validates();
}

#[test]
#[ignore = "needs kustomize"]
fn refuses_a_region_that_cannot_work() {
    let user = User::with("staging");
    user.init(&format!("try {}", user.answers("trial")));
    for (arguments, message) in [
        ("qa --region eu-centrl-1", "Did you mean `eu-central-1`?"),
        ("qa --cloud gcp --region eu-west-2", "not a region of `gcp`"),
        ("qa --cloud gcp", "also pass `--region`"),
        ("qa --cloud azure", "aws, digitalocean, docker, gcp"),
        ("qa --cloud metal", "for the Terraform provider only"),
        ("qa --cloud docker --region local", "Use `dev`"),
        ("qa --cloud digitalocean --region blr1", "`--aws-region`"),
        ("qa --region ap-south-1", "`--backup-replica-region`"),
        ("qa --region us-west-1", "only two zones"),
        (
            "qa --region eu-central-1 --drill",
            "already has a different region",
        ),
        (
            "qa --region cn-north-1 --backup-replica-region cn-northwest-1",
            "partition",
        ),
        (
            "qa --cloud gcp --region us-west1 --gcp-project acme-qa --region-name a-very-long-name",
            "32 characters",
        ),
        ("try --region eu-west-2", "has only one region"),
        (
            "try --cloud docker --region local",
            "does not run on `docker`",
        ),
    ] {
        user.refuses(arguments, message);
    }
    for (option, message) in [
        ("--region-name fra1", "already has a different region"),
        ("--region-name Lon1", "invalid key"),
        ("--region-name ../lon1", "invalid key"),
        ("--cidr 10.30.0.0/16", "the `cidr_block` of fra1 in qa"),
        (
            "--pod-cidr 10.106.128.0/20",
            "the `pod_cidr` of nyc1 in try",
        ),
        ("--cidr 10.50.3.0/16", "`10.50.0.0/16` for its network"),
        ("--zones eu-west-2a,eu-west-2b", "must list 3"),
        ("--zones eu-west-2a,eu-west-2b,eu-west-1c", "must list 3"),
        ("--backup-replica-region eu-west-2", "another AWS region"),
        ("--aws-region eu-west-1", "outside of AWS"),
    ] {
        user.refuses(&format!("qa --region eu-west-2 {option}"), message);
    }
}

#[test]
#[ignore = "needs kustomize"]
fn only_a_failover_changes_roles() {
    let user = User::with("production");
    user.init("qa --region eu-west-1");
    user.deploy();
    // This process can reach neither the release nor the user's cache.
    user.fail_over("dub1");
    assert_eq!(user.settings("qa-dub1")["DATABASE_ROLE"], "active");
    assert_eq!(user.settings("qa-fra1")["DATABASE_ROLE"], "standby");
    assert_eq!(user.settings("qa-fra1")["ACTIVE_REGION_DNS"], "10.220.0.10");
    assert_eq!(user.init("qa"), "All files of qa are up to date.\n");

    user.refuses("qa --set regions.dub1=null --yes", "is the active region");
    user.repo.remove("environments/qa.roles.yaml");
    user.refuses("qa", "Restore it");
}

#[test]
#[ignore = "needs kustomize"]
fn a_removed_region_keeps_its_files_until_apply_and_its_state_bucket_for_good() {
    let user = User::with("staging");
    user.init("qa --region eu-west-1");
    user.deploy();
    user.repo.commit();
    let before = user.files();
    let ran = user.run("init qa --no-lock --set regions.dub1=null");
    assert!(ran.err.contains("flux inferadb destroy qa dub1"), "{ran:?}");
    let mut changed = user.files();
    assert!(before.keys().eq(changed.keys()));
    changed.retain(|path, text| before[path] != *text);
    assert!(
        changed.keys().all(|path| !path.starts_with("flux/")),
        "{changed:?}"
    );
    assert!(
        user.read("terraform/accounts/qa/main.tf")
            .contains("eu-west-1")
    );
}

#[test]
#[ignore = "needs kustomize"]
fn a_region_that_was_never_committed_goes_at_once() {
    let user = User::with("staging");
    user.init("qa --region eu-west-1");
    user.init("qa --set regions.dub1=null --yes");
    assert!(!format!("{:?}", user.files()).contains("dub1"));
    assert!(!user.repo.path().join("flux/clusters/qa-dub1").exists());
}

#[test]
#[ignore = "needs kustomize"]
fn the_order_of_regions_changes_no_file() {
    let user = User::with("production");
    user.init("qa --region eu-west-1");
    user.deploy();
    user.repo.commit();
    let first = user.yaml("environments/qa.yaml")["regions"]["fra1"].take();
    let text = user.read("environments/qa.yaml");
    let (start, rest) = text.split_once("  fra1:\n").unwrap();
    let (_, second) = rest.split_once("  dub1:\n").unwrap();
    let swapped = format!("{start}  dub1:\n{second}  fra1: {first}\n");
    user.repo.write("environments/qa.yaml", &swapped);
    assert!(
        user.init("qa")
            .starts_with("All files of qa are up to date.")
    );
    // Also once the deployed values have the new order.
    let clusters = |user: &User| {
        let mut files = user.files();
        files.retain(|path, _| path.starts_with("flux/clusters/"));
        files
    };
    let before = clusters(&user);
    user.deploy();
    assert_eq!(clusters(&user), before);
    let cluster = user.yaml("flux/clusters/qa-dub1/cluster.yaml");
    assert_eq!(cluster["secrets_region"], "eu-central-1");
}

#[test]
fn each_region_of_production_has_encrypted_disks_and_room_for_the_database() {
    let user = User::new();
    let components = "--components monitoring,rate-limits,foundationdb,tailscale";
    user.init_for_apps("production", "digitalocean", components);
    user.init("qa --region sfo3");
    for region in ["fra1", "sfo1"] {
        let root = user.read(&format!("terraform/environments/qa/{region}/main.tf"));
        assert!(root.replace(' ', "").contains("disk_encryption=true"));
    }
    for size in ["s-2vcpu-4gb", "g-2vcpu-8gb", "medium"] {
        let option = format!("qa --set regions.fra1.worker_pools.database.machine_type={size}");
        user.refuses(&option, "at least 12 GiB");
    }
    let patch = "- target: { kind: FoundationDBCluster }\n  patch: |\n    - op: replace\n      \
                 path: /spec/processes/general/podTemplate/spec/containers/0/resources/requests/memory\n      \
                 value: 2Gi\n";
    user.repo.write("patches/qa/database.yaml", patch);
    user.init("qa --set regions.fra1.worker_pools.database.machine_type=medium");
}
