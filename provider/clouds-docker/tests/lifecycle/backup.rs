//! Creates, updates and deletes a backup store.

use clouds::{ApplyContext, BackupSpec, Error, OwnershipId};

use crate::fixture::{cloud, docker, objects, region_spec, scope, team};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs docker, aws-cli"]
async fn backup_store_lifecycle() {
    let cloud = cloud().await;
    let region_owner = OwnershipId::random();
    let spec = region_spec("test-backup", "10.204.0.0/20", &[]);
    let region = cloud
        .apply_region(&spec, &ApplyContext::new(&region_owner, None))
        .await
        .expect("region");
    let spec = BackupSpec {
        scope: scope("test-backup"),
        name: "inferadb-test-docker-life".to_owned(),
        noncurrent_days: 7,
        lock_mode: clouds::LockMode::Governance,
        abort_incomplete_days: 1,
        second_region: None,
        archive_after_days: None,
        retention_days: None,
        replica: None,
        tags: team("platform"),
    };
    let ownership_id = OwnershipId::random();
    let state = cloud
        .apply_backup(&spec, &ApplyContext::new(&ownership_id, None))
        .await
        .expect("apply");
    let again = cloud
        .apply_backup(&spec, &ApplyContext::new(&ownership_id, None))
        .await
        .expect("again");
    assert_eq!(again, state);
    assert_eq!(
        (state.bucket.as_str(), state.versioning),
        (spec.name.as_str(), false)
    );

    // With an object in it, uploaded by an S3 client.
    let container = format!("inferadb_backup.{}", spec.name);
    let environment = docker(&[
        "inspect",
        &container,
        "--format",
        "{{range .Config.Env}}{{println .}}{{end}}",
    ]);
    let value = |name: &str| {
        environment
            .iter()
            .find_map(|line| line.strip_prefix(&format!("{name}=")))
            .unwrap()
            .to_owned()
    };
    let upload = std::process::Command::new("aws")
        .args([
            "--region=local",
            &format!("--endpoint-url=http://{}", state.host),
            "s3api",
            "put-object",
        ])
        .args([
            "--bucket",
            &spec.name,
            "--key=backup/properties/log_begin",
            "--body",
            concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml"),
        ])
        .env("AWS_ACCESS_KEY_ID", value("ROOT_ACCESS_KEY_ID"))
        .env("AWS_SECRET_ACCESS_KEY", value("ROOT_SECRET_ACCESS_KEY"))
        .env_remove("AWS_SESSION_TOKEN")
        .output()
        .expect("the AWS CLI");
    assert!(
        upload.status.success(),
        "{}",
        String::from_utf8_lossy(&upload.stderr)
    );
    let result = cloud.delete_backup(&spec.name, &ownership_id, false).await;
    let message = format!("{result:?}");
    assert!(
        matches!(result, Err(Error::NotEmpty { .. })) && message.contains("log_begin"),
        "{message}"
    );
    let result = cloud
        .delete_backup(&spec.name, &OwnershipId::random(), true)
        .await;
    assert!(
        matches!(result, Err(Error::OwnershipMismatch { .. })),
        "{result:?}"
    );
    // The objects outlive the container.
    docker(&["rm", "-f", &container]);
    assert_eq!(
        cloud
            .apply_backup(&spec, &ApplyContext::new(&ownership_id, None))
            .await
            .expect("created again")
            .bucket,
        spec.name
    );
    let result = cloud.delete_backup(&spec.name, &ownership_id, false).await;
    assert!(matches!(result, Err(Error::NotEmpty { .. })), "{result:?}");
    let result = cloud.delete_region(&region.network_id, &region_owner).await;
    assert!(matches!(result, Err(Error::NotEmpty { .. })), "{result:?}");
    cloud
        .delete_backup(&spec.name, &ownership_id, true)
        .await
        .expect("delete");
    cloud
        .delete_backup(&spec.name, &ownership_id, true)
        .await
        .expect("deleting it again");
    cloud
        .delete_region(&region.network_id, &region_owner)
        .await
        .expect("delete region");
    assert_eq!(objects("test-backup"), Vec::<String>::new());
}
