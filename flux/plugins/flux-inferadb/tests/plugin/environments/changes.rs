//! What `init` refuses, what waits for `apply`, and what a pull request's report shows.

use inferadb_environment::KeyChange;
use serde_json::Value;

use super::user::User;

const FILE: &str = "environments/qa.yaml";

/// Returns a user whose production runs in two regions.
fn running() -> User {
    let user = User::with("production");
    user.init("qa --region eu-west-1");
    user.deploy();
    user.repo.commit();
    user
}

/// Returns whether a plain `terraform plan` fails in a region's root.
fn has_guard(user: &User, region: &str) -> bool {
    let root = user.read(&format!("terraform/environments/qa/{region}/flux.tf"));
    root.contains("steps outside of Terraform")
}

#[test]
#[ignore = "needs kustomize"]
fn a_refusal_names_the_key_and_the_way_that_works() {
    let user = running();
    let (environment, region) = (
        "create another environment",
        "add a region with the new value",
    );
    for (options, key, way) in [
        ("--no-inferadb", "inferadb", environment),
        ("--size small", "database.redundancy", environment),
        ("--account 999999999999", "account", environment),
        ("--domain example.org", "domain", environment),
        ("--set profile=staging", "profile", environment),
        ("--set cluster_prefix=prod", "cluster_prefix", environment),
        ("--set bucket_prefix=other", "bucket_prefix", environment),
        (
            "--set state_regions=[eu-west-1]",
            "state_regions",
            "does no harm",
        ),
        (
            "--set database.volume_size=8Gi",
            "database.volume_size",
            environment,
        ),
        (
            "--set regions.fra1.kubernetes_version=1.35.0",
            "kubernetes_version",
            region,
        ),
        (
            "--set regions.fra1.pod_cidr=10.9.0.0/16",
            "regions.fra1.pod_cidr",
            region,
        ),
        (
            "--set regions.dub1.service_cidr=10.9.0.0/16",
            "regions.dub1.service_cidr",
            region,
        ),
        (
            "--set regions.dub1.disk_encryption=true",
            "regions.dub1.disk_encryption",
            region,
        ),
        (
            "--set regions.fra1.worker_pools.database.disk_size=null",
            "regions.fra1.worker_pools.database.disk_size",
            "add a pool",
        ),
        (
            "--admin-cidrs 203.0.113.7/32",
            "public_endpoint",
            "to `false`",
        ),
        (
            "--set regions.dub1.failover=null --set regions.dub1.drill=true",
            "regions.dub1.drill",
            region,
        ),
    ] {
        let before = user.files();
        let ran = user.run(&format!("init qa --no-lock --yes {options}"));
        let is_refusal = ran.err.contains(&format!("`{key}` can")) && ran.err.contains(way);
        assert!(ran.code == 2 && is_refusal, "{options}: {ran:?}");
        assert!(user.files() == before, "{options} changed files");
    }
}

#[test]
#[ignore = "needs kustomize"]
fn a_default_and_the_deployed_value_are_always_accepted() {
    let user = running();
    user.init(
        "qa --set cluster_prefix=qa --set home=null --set bucket_prefix=idb-123456789012 \
         --with monitoring --set regions.fra1.disk_encryption=false \
         --set regions.fra1.control_plane.disk_size=50",
    );
    user.repo.commit();
    // No cluster can have got what was never committed.
    let before = user.files();
    for size in ["6400Gi", "64Gi"] {
        user.init(&format!("qa --set database.volume_size={size}"));
    }
    assert_eq!(user.files(), before);
}

#[test]
#[ignore = "needs kustomize"]
fn only_a_change_with_further_steps_keeps_plain_terraform_away() {
    let user = running();
    user.init("qa --set apps.shop.regions=[fra1]");
    user.deploy();
    user.repo.commit();
    for (option, needs_plugin) in [
        ("--set replicas.dashboard=7", false),
        ("--set regions.fra1.worker_pools.database.count=12", false),
        ("--set apps.shop.hosts=[shop.example.com]", false),
        ("--set backup.restorable_days=7", false),
        ("--set apps.shop.hosts=[shop.example.org]", true),
        (
            "--set backup.restorable_days=60 --set backup.noncurrent_days=60",
            true,
        ),
        ("--set alerts.webhook=true", true),
        ("--set dns_record=authz", true),
        (
            "--set replicas.dashboard=7 --image-repository ghcr.io/other",
            true,
        ),
    ] {
        user.init(&format!("qa {option}"));
        let is_refused = has_guard(&user, "fra1");
        let is_pending = user.environment().has_pending_changes();
        assert_eq!([is_refused, is_pending], [needs_plugin; 2], "{option}");
        user.repo.git(&["add", "--all"]);
        user.repo.git(&["reset", "--quiet", "--hard"]);
    }
}

#[test]
#[ignore = "needs kustomize"]
fn plain_terraform_creates_no_further_region() {
    let user = User::with("production");
    user.repo.commit();
    user.init("qa --region eu-west-1");
    assert!(has_guard(&user, "dub1"));
    user.deploy();
    assert!(!has_guard(&user, "dub1"));
}

#[test]
#[ignore = "needs kustomize"]
fn taking_back_a_size_skips_no_step_of_another_change() {
    let user = User::with("production");
    for option in ["database.volume_size=640Gi", "dns_record=authz"] {
        user.init(&format!("qa --set {option}"));
        user.repo.commit();
    }
    let smaller = "qa --set database.volume_size=128Gi";
    user.refuses(smaller, "If fra1 never got the earlier value");
    user.init(&format!("{smaller} --force"));
    let pending = user.environment().changes("fra1");
    assert_eq!(
        Vec::from_iter(pending.iter().map(KeyChange::key)),
        ["dns_record"]
    );
    assert!(has_guard(&user, "fra1"));
}

#[test]
#[ignore = "needs kustomize"]
fn the_next_step_names_each_root_that_a_change_needs() {
    let user = User::with("trial");
    user.repo.commit();
    let app = "create app shop --env qa --image ghcr.io/acme/shop:1";
    for (command, step) in [
        (
            "init qa --no-lock --set replicas.dashboard=2",
            "`terraform apply` in each region's root",
        ),
        (
            "init qa --no-lock --email b@example.com",
            "in terraform/accounts/qa, and then in each",
        ),
        (app, "merge these files, and run `flux inferadb apply qa`"),
    ] {
        let output = user.succeeds(command);
        assert!(output.contains(step), "{output}");
    }
}

#[test]
#[ignore = "slow, needs kustomize"]
fn force_only_concerns_the_regions_with_a_refusal() {
    let user = running();
    user.repo
        .write(FILE, &user.read(FILE).replace("eu-west-1a", "eu-west-1d"));
    user.refuses("qa", "`regions.dub1.zones` cannot change");
    // `upgrade` writes the files in this way.
    let error = user.environment().write(user.repo.path()).unwrap_err();
    assert!(error.to_string().contains("`--force`"), "{error}");
    user.init("qa --force --set replicas.dashboard=7");
    assert_eq!(user.settings("qa-dub1")["DASHBOARD_REPLICAS"], "7");
    let report = user.run("plan qa --offline --base HEAD").out;
    let warns = |region| report.contains(&format!("only if {region} never got the earlier value"));
    assert_eq!(["dub1", "fra1"].map(warns), [true, false], "{report}");

    user.repo.remove("environments/qa.applied/fra1.yaml");
    user.refuses("qa --force", "Restore it from Git's history");
}

#[test]
#[ignore = "needs kustomize"]
fn image_tags_deploy_at_the_merge_unless_their_repository_is_pending() {
    let user = running();
    user.init("qa --image-tag engine=v2 --set alerts.webhook=true");
    let tag = || user.settings("qa-dub1")["ENGINE_TAG"].take();
    assert_eq!(tag(), "v2");
    user.init("qa --image-tag engine=v3 --image-repository ghcr.io/other");
    assert_eq!(tag(), "v2");
}

#[test]
#[ignore = "needs kustomize"]
fn the_report_needs_no_credentials_and_shows_keys_nodes_objects_access_and_cost() {
    let user = running();
    user.init(
        "qa --yes --allowed-client-cidrs 0.0.0.0/0 --image-tag engine=v2 \
         --set database.volume_size=128Gi --set regions.fra1.worker_pools.general.count=1",
    );
    let report = user.succeeds("plan qa fra1 --offline --base HEAD");
    let (overview, objects) = report.split_once("\nFlux' objects").unwrap();
    assert_eq!(overview, include_str!("offline-plan.txt"), "{overview}");
    for text in [
        "0.0.0.0/0",
        "128Gi",
        "/engine:v2",
        "less than what is deployed",
    ] {
        assert!(objects.contains(text), "{text}: {objects}");
    }

    let report = user.succeeds("plan qa fra1 --offline --base HEAD --output json");
    let report: Value = serde_json::from_str(&report).unwrap();
    assert_eq!(report["regions"][0]["keys"].as_array().unwrap().len(), 3);
    let cost = |side: &str| report["monthlyCost"][side].as_f64().unwrap();
    assert!(cost("before") > cost("after") && report["flux"]["changed"] == true);

    // These nodes cost more, but no price says how much.
    user.init("qa --set regions.fra1.worker_pools.general.machine_type=m7i.48xlarge");
    let report = user.succeeds("plan qa fra1 --offline --base HEAD");
    assert!(report.contains("no price is known for nodes of type m7i.48xlarge"));
    assert!(!report.contains("a month"), "{report}");
}

#[test]
#[ignore = "slow, needs kustomize, charts, schemas"]
fn while_the_public_name_changes_each_route_serves_both() {
    let user = User::new();
    let answers = user.answers("production");
    user.init(&format!("qa {answers} --region eu-central-1"));
    user.repo.commit();
    let deployed = "environments/qa.applied/fra1.yaml";
    let overlap = "overlap: { dns_record: [authz] }\n";
    user.repo.write(deployed, &(user.read(deployed) + overlap));
    // `init` starts from the committed values.
    user.repo.commit();
    user.init("qa");
    user.validates();

    let objects = user.objects("qa-fra1");
    let names = ["api.example.com", "authz.example.com"];
    let certificate = objects.get("Certificate", "public");
    assert_eq!(certificate["spec"]["dnsNames"], serde_json::json!(names));
    let listeners = &objects.get("Gateway", "public")["spec"]["listeners"];
    assert_eq!(
        [&listeners[1]["hostname"], &listeners[2]["hostname"]],
        names
    );
    assert_eq!(listeners[1]["allowedRoutes"], listeners[2]["allowedRoutes"]);
    let mut routes = 0;
    for object in &objects.0 {
        let (parents, hosts) = match object["kind"].as_str().unwrap() {
            "HTTPRoute" | "GRPCRoute" => {
                (&object["spec"]["parentRefs"], &object["spec"]["hostnames"])
            }
            "Canary" => (
                &object["spec"]["service"]["gatewayRefs"],
                &object["spec"]["service"]["hosts"],
            ),
            _ => continue,
        };
        let uses = |listener: &Value| {
            let mut parents = parents.as_array().unwrap().iter();
            parents.any(|parent| parent["sectionName"] == listener["name"])
        };
        assert_eq!(uses(&listeners[1]), uses(&listeners[2]), "{object}");
        assert!(
            hosts.is_null() || *hosts == serde_json::json!(names),
            "{object}"
        );
        routes += 1;
    }
    assert!(routes > 1);
}

#[test]
#[ignore = "needs kustomize"]
fn a_new_domain_comes_before_the_hosts_and_regions_that_need_it() {
    let user = User::new();
    user.init(&format!(
        "qa --profile production --region eu-central-1 --account 123456789012 --email a@example.com \
         --set release={} --git-url https://git.example.com/deploy.git --components monitoring \
         --admin-cidrs 203.0.113.0/24 --allowed-client-cidrs 0.0.0.0/0 --yes \
         --set apps.shop.hosts=[www.example.com] --set apps.shop.regions=[fra1]",
        user.release()
    ));
    user.repo.commit();
    let wildcard = r#"--set apps.shop.hosts=["*.example.com"]"#;
    for (options, refusal) in [
        (wildcard, "Apply `domain` first"),
        ("--region eu-west-1", "would take `www.example.com` offline"),
    ] {
        user.refuses(&format!("qa --domain example.com {options}"), refusal);
    }
    user.init("qa --domain example.com");
    user.deploy();
    user.init(&format!("qa {wildcard} --region eu-west-1"));
}

#[test]
#[ignore = "needs kustomize"]
fn diff_names_the_keys_that_await_apply() {
    let user = User::with("trial");
    let note = "leaves out the changes of `private_registry`, which await `apply`";
    user.init("qa --set private_registry=true");
    let ran = user.run("diff HEAD --releases never");
    assert!(ran.err.contains(note), "{ran:?}");
    user.deploy();
    let ran = user.run("diff HEAD --releases never");
    assert!(!ran.err.contains("await `apply`"), "{ran:?}");
}

/// Flux deploys the repository's own tree at the merge, so `apply` comes too late to check it.
#[test]
#[ignore = "needs kustomize"]
fn with_the_local_release_the_report_refuses_an_upgrade_that_cuts_off_the_clients() {
    let mut user = User::new();
    std::mem::swap(&mut user.repo, &mut user.product);
    let answers = user.answers("dev");
    let answers = answers.replace(&user.release().to_string(), "local");
    user.init(&format!("qa {answers}"));
    user.repo.commit();
    let servers = "flux/database/base/cluster.yaml";
    user.edit(servers, "  version: 7.", "  version: 99.");
    let ran = user.run("plan qa --offline --base HEAD");
    assert!(
        ran.code != 0 && ran.err.contains("has no client library"),
        "{ran:?}"
    );
}
