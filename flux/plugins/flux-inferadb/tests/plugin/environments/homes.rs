//! The key `home`.

use super::user::User;

pub(super) const PEOPLE: [&str; 2] = [
    "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p",
    "age1lggyhqrw2nlhcxprm67z43rta597azn8gknawjehu9d9dl0jq3yqqvfafg",
];

fn options(user: &User, profile: &str, people: &[&str]) -> String {
    let full = if profile == "trial" {
        ""
    } else {
        "--domain example.com --image-signer https://github.com/acme/sign \
         --set apps.shop.regions=[fra1]"
    };
    format!(
        "--profile {profile} --cloud digitalocean --region fra1 --set release={} \
         --image-repository ghcr.io/acme --git-url https://github.com/acme/deploy.git \
         --ci github \
         --allowed-client-cidrs 203.0.113.7/32 --admin-cidrs 203.0.113.7/32 --secret-recipients {} \
         --digitalocean-team 5df3e300-4a17-4e24-8b7c-20ca6c9fc25b {full}",
        user.release(),
        people.join(",")
    )
}

#[test]
#[ignore = "needs kustomize"]
fn the_first_network_is_not_one_that_its_region_reserves() {
    let user = User::new();
    let options = options(&user, "production", &PEOPLE).replace("--region fra1", "");
    let options = options.replace("[fra1]", "[nyc1]");
    user.init(&format!("qa {options}"));
    let region = &user.yaml("environments/qa.yaml")["regions"]["nyc1"];
    assert_eq!(region["cidr_block"], "10.20.0.0/16");
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn on_digitalocean_nothing_refers_to_aws() {
    let user = User::new();
    user.init(&format!("qa {}", options(&user, "production", &PEOPLE)));
    user.init("qa --region ams3 --with tailscale");
    user.init(&format!("try {}", options(&user, "trial", &PEOPLE[..1])));
    user.edit(
        "apps/qa/shop/kustomization.yaml",
        "resources: []",
        "configMapGenerator: [{name: app, namespace: shop}]",
    );
    user.validates();
    let marks = [
        "arn:aws",
        "amazonaws.com",
        "hashicorp/aws",
        "route53",
        "ecr.aws/aws-cli/aws",
    ];
    for (path, text) in user
        .files()
        .iter()
        .filter(|(path, _)| !path.contains("schema.json"))
    {
        assert!(!marks.iter().any(|it| text.contains(it)), "{path}");
    }
    for cluster in ["qa-fra1", "qa-ams1", "try-fra1"] {
        let objects = user.objects(cluster);
        for object in &objects.0 {
            let text = object.to_string();
            assert!(!marks.iter().any(|it| text.contains(it)), "{text}");
        }
    }

    let objects = user.objects("qa-fra1");
    let solver = &objects.get("ClusterIssuer", "letsencrypt-production")["spec"]["acme"]["solvers"];
    let token = &solver[0]["dns01"]["digitalocean"]["tokenSecretRef"]["name"];
    objects.get("ExternalSecret", token.as_str().unwrap());
    let agent = objects.get("Deployment", "fdb-backup-agent").to_string();
    for text in [
        "@ams3.digitaloceanspaces.com/qa-fra1?bucket=idb-5df3e3004a17-qa-fra1-fdb-backup&",
        "S.CN<=.digitaloceanspaces.com",
        r#""secretName":"backup-keys""#,
        "/var/run/backup-keys/credentials.json",
    ] {
        assert!(agent.contains(text), "{text}: {agent}");
    }
    // A cloud's own buckets answer while the region has no internet.
    let gate = objects.get("Deployment", "region-gate").to_string();
    assert!(gate.contains("INTERNET_URLS") && !gate.contains("digitaloceanspaces"));
    assert_eq!(user.settings("qa-fra1")["FDB_BACKUP_REPLICA"], "");
    objects.get("ConfigMap", "placeholder");
}

#[test]
#[ignore = "needs kustomize"]
fn refuses_what_the_home_cannot_do() {
    let user = User::new();
    let alone = options(&user, "staging", &PEOPLE[..1]);
    user.refuses(&format!("qa {alone}"), "Add a second key");
    let options = options(&user, "staging", &PEOPLE);
    user.refuses(
        &format!("qa {options} --home aws --account 123456789012 --email a@example.com"),
        "`secret_recipients` only has",
    );
    user.init(&format!("qa {options}"));
    user.repo.commit();
    for (arguments, message) in [
        ("--cloud aws --region eu-west-1", "with `--home aws`"),
        ("--region blr1", "`--backup-region` has no default"),
        ("--region nyc1 --backup-region nyc3", "in another city"),
        ("--region sfo3 --backup-region nyc1", "has no Spaces"),
        ("--region ams3 --drill", "with the home `aws`"),
        ("--account 123456789012", "with the home `aws`"),
        ("--set backup.lock_mode=compliance", "with the home `aws`"),
        (
            r#"--set regions.fra1.worker_pools.more={"machine_type":"c-4","autoscaling":{"min":1,"max":2}}"#,
            "not supported on `digitalocean`",
        ),
        ("--set ci.deploy=true", "no roles that CI could assume"),
        (
            "--set regions.fra1.backup_region=lon1",
            "backup_region` cannot change",
        ),
    ] {
        user.refuses(&format!("qa {arguments}"), message);
    }
    // Without the key, the regions decide.
    user.init("qa --set home=null");
    assert_eq!(user.settings("qa-fra1")["HOME_CLOUD"], "digitalocean");
}

/// Only the plugin gives a bucket of Spaces its retention and its key, and a host its record.
#[test]
#[ignore = "needs kustomize"]
fn on_digitalocean_buckets_and_records_keep_plain_terraform_away() {
    let user = User::new();
    let options = "--components monitoring,dashboards,logs,postgres --set apps.shop.regions=[fra1]";
    user.init_for_apps("staging", "digitalocean", options);
    user.repo.commit();
    for (option, needs_plugin) in [
        ("apps.shop.port=81", false),
        ("apps.shop.postgres=true", true),
        ("apps.shop.hosts=[shop.example.com]", true),
        ("observability_retention_days.logs=365", true),
    ] {
        user.init(&format!("qa --set {option}"));
        assert_eq!(
            user.environment().has_pending_changes(),
            needs_plugin,
            "{option}"
        );
        user.repo.git(&["reset", "--quiet", "--hard"]);
    }
}
