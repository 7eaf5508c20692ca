//! Environments whose home is Google Cloud.

use serde_json::{Value as Json, json};

use super::user::User;

const PROVIDER: &str = "//iam.googleapis.com/projects/123456789012/locations/global/\
                        workloadIdentityPools/qa-fra1-qa-fra1/providers/kubernetes";

fn options(user: &User, profile: &str) -> String {
    let full = if profile == "trial" {
        ""
    } else {
        "--domain example.com --image-signer https://github.com/acme/sign \
         --set apps.shop.regions=[fra1]"
    };
    format!(
        "--profile {profile} --cloud gcp --region europe-west3 --set release={} \
         --image-repository ghcr.io/acme --git-url https://github.com/acme/deploy.git \
         --ci github \
         --allowed-client-cidrs 203.0.113.7/32 --admin-cidrs 203.0.113.7/32 --email ops@example.com --gcp-project acme-qa \
         --gcp-project-number 123456789012 {full}",
        user.release()
    )
}

#[test]
#[ignore = "needs kustomize, charts, schemas"]
fn nothing_refers_to_aws_and_pods_have_identities() {
    let user = User::new();
    user.init(&format!("qa {}", options(&user, "production")));
    user.init("qa --region europe-west4");
    user.init(&format!("try {}", options(&user, "trial")));
    user.edit(
        "apps/qa/shop/kustomization.yaml",
        "resources: []",
        "configMapGenerator: [{name: app, namespace: shop}]",
    );
    user.validates();
    let marks = ["arn:aws", "amazonaws.com", "hashicorp/aws", "route53"];
    for (path, text) in user.files() {
        let has_mark = marks.iter().any(|it| text.contains(it));
        assert!(!has_mark || path.ends_with(".schema.json"), "{path}");
    }
    for cluster in ["qa-fra1", "qa-ams1", "try-fra1"] {
        for object in &user.objects(cluster).0 {
            let text = object.to_string();
            assert!(!marks.iter().any(|it| text.contains(it)), "{text}");
        }
    }

    let objects = user.objects("qa-fra1");
    let mut namespaces = Vec::new();
    for object in objects.of_kind("ConfigMap") {
        if let Some(file) = object["data"]["credentials.json"].as_str() {
            assert_eq!(file.parse::<Json>().unwrap()["audience"], PROVIDER);
            namespaces.push(&object["metadata"]["namespace"]);
        }
    }
    for (kind, name) in [
        ("HelmRelease", "cert-manager"),
        ("HelmRelease", "external-secrets"),
        ("HelmRelease", "kube-prometheus-stack"),
        ("HelmRelease", "loki"),
        ("HelmRelease", "tempo"),
        ("Deployment", "thanos-compactor"),
        ("Deployment", "thanos-store"),
    ] {
        let object = objects.get(kind, name);
        let text = object.to_string();
        let has_token = text.contains(&format!(r#""audience":"https:{PROVIDER}""#))
            && text.contains(r#""mountPath":"/var/run/secrets/google""#);
        assert!(has_token && !text.contains(r#""s3""#), "{text}");
        assert!(
            namespaces.contains(&&object["metadata"]["namespace"]),
            "{name}"
        );
    }
    // With the controller's identity, an app could read InferaDB's keys.
    let store = &objects.get("ClusterSecretStore", "apps-shop")["spec"]["provider"]["gcpsm"];
    let identity = &store["auth"]["workloadIdentityFederation"];
    assert_eq!(identity["serviceAccountRef"]["namespace"], "shop");
    let issuer = objects.get("ClusterIssuer", "letsencrypt-production");
    assert_eq!(
        issuer["spec"]["acme"]["solvers"][0]["dns01"],
        json!({ "cloudDNS": { "project": "acme-qa" } })
    );
    let agent = objects.get("Deployment", "fdb-backup-agent").to_string();
    for text in [
        "@storage.googleapis.com/qa-fra1?bucket=idb-123456789012-qa-fra1-fdb-backup&",
        "S.CN<=.googleapis.com",
        r#""secretName":"backup-keys""#,
    ] {
        assert!(agent.contains(text), "{text}: {agent}");
    }
    assert_eq!(user.settings("qa-fra1")["FDB_BACKUP_REPLICA"], "");
}

#[test]
#[ignore = "needs kustomize"]
fn refuses_what_the_home_cannot_do() {
    let user = User::new();
    user.init(&format!("qa {}", options(&user, "production")));
    user.repo.commit();
    for (arguments, message) in [
        ("--cloud aws --region eu-west-1", "with `--home aws`"),
        ("--region europe-west2", "`backup.replicate` to `false`"),
        (
            "--region us-east4 --backup-replica-region europe-west1",
            "cannot share a bucket",
        ),
        (
            "--set regions.fra1.backup_replica_region=europe-west1",
            "backup_replica_region` cannot change",
        ),
        (
            "--set backup.replicate=false",
            "`backup.replicate` cannot change",
        ),
        (
            "--gcp-project-number 210987654321",
            "`gcp_project_number` cannot change",
        ),
        ("--gcp-project acme-other", "`gcp_project` cannot change"),
        ("--set state_regions=[us-east-1]", "not a region of `gcp`"),
        ("--set state_encryption=true", "with the home `aws`"),
        (
            "--set ci.provider=github --set ci.deploy=true",
            "Remove `deploy`",
        ),
    ] {
        user.refuses(&format!("qa {arguments}"), message);
    }
}
