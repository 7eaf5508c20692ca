//! Errors of the APIs, and objects of others.

use std::time::Duration;

use clouds::gcp::GcpSettings;
use clouds::poll::Poll;
use clouds::{Error, GroupSize, GroupSpec};
use sandbox_core::ledger::{Fault, Injection, Matcher};
use serde_json::{Value as Json, json};

use crate::fixture::{BUCKET, Run, cluster_ref, counts, destroy, settings, start};

#[tokio::test]
#[ignore = "needs gcp"]
async fn retries_rate_limits_and_reports_failed_operations() {
    let sandbox = start().await;
    let run = Run::new(&sandbox);
    for (action, fault) in [
        ("networks.insert", Fault::Throttle),
        ("secrets.create", Fault::Throttle),
        ("images.get", Fault::ServerError),
    ] {
        sandbox
            .ledger()
            .inject(Matcher::action(action), Injection::Fault(fault), Some(2));
    }
    sandbox.configure(|config| config.failing_kind = Some("images"));
    let error = run.apply().await.unwrap_err().to_string();
    assert!(error.starts_with("compute.images.create"), "{error}");
    sandbox.configure(|config| {
        config.failing_kind = None;
        config.instance_quota = Some(0);
    });
    assert!(matches!(run.apply().await, Err(Error::Quota { .. })));
    destroy(&sandbox).await;
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn a_group_without_capacity_says_so_and_can_shrink() {
    let sandbox = start().await;
    let run = Run::new(&sandbox);
    let cluster = &cluster_ref();
    let spec = run.group_spec(&run.apply().await.unwrap().0).await.unwrap();
    let resize = async |size| {
        run.cloud
            .groups()
            .unwrap()
            .apply_group(
                cluster,
                &GroupSpec {
                    size: GroupSize {
                        min: size,
                        max: size,
                    },
                    ..spec.clone()
                },
            )
            .await
            .unwrap();
        run.cloud
            .groups()
            .unwrap()
            .current_groups(&cluster.anchor_id)
            .await
            .unwrap()
            .groups
            .remove(0)
    };
    sandbox.configure(|config| config.has_spot_capacity = false);
    let group = resize(2).await;
    let mut poll = Poll::new(Duration::from_mins(1), Duration::from_secs(1));
    while !run
        .cloud
        .groups()
        .unwrap()
        .launch_failure(&group)
        .await
        .unwrap()
        .is_some_and(|it| matches!(it.error, Error::Capacity { .. }))
    {
        assert!(poll.pause().await);
    }
    assert_eq!((group.desired, resize(1).await.desired), (2, 1));
    destroy(&sandbox).await;
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn leaves_the_objects_of_others() {
    let sandbox = start().await;
    let run = Run::new(&sandbox);
    sandbox.put_foreign_bucket(BUCKET);
    assert!(matches!(run.backup().await, Err(Error::NotOwned { .. })));
    assert!(matches!(
        run.cloud.bucket(BUCKET, None).await,
        Err(Error::NotFound { .. })
    ));

    sandbox
        .call(
            "POST",
            "global/networks",
            &json!({ "name": "test-nyc1-us-east4", "autoCreateSubnetworks": false }),
        )
        .unwrap();
    assert!(matches!(run.region().await, Err(Error::NotOwned { .. })));
    run.destroy().await.unwrap();
    sandbox
        .call("DELETE", "global/networks/test-nyc1-us-east4", &Json::Null)
        .unwrap();

    let zone = run
        .cloud
        .dns()
        .unwrap()
        .dns_zone("inferadb.com")
        .await
        .unwrap()
        .id;
    let change = json!({ "additions": [{ "name": "api.inferadb.com.", "type": "A", "ttl": 60, "rrdatas": ["192.0.2.1"] }] });
    sandbox
        .call(
            "POST",
            &format!("/dns/v1/projects/inferadb-sandbox/managedZones/{zone}/changes"),
            &change,
        )
        .unwrap();
    assert!(matches!(run.region().await, Err(Error::NotOwned { .. })));
    run.destroy().await.unwrap();
    assert_eq!(counts(&sandbox), [("dns-record".to_owned(), 1)].into());
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn a_token_takes_precedence_over_credentials() {
    let sandbox = start().await;
    let account = async |token: Option<&str>| {
        let access_token = token.map(|token| token.to_owned().into());
        let credentials = Some(sandbox.credentials().to_string().into());
        clouds_gcp::connect(
            "us-east4",
            &GcpSettings {
                credentials,
                access_token,
                ..settings(&sandbox)
            },
        )?
        .account()
        .await
    };
    assert_eq!(account(None).await.unwrap(), "inferadb-sandbox");
    assert!(matches!(
        account(Some("expired")).await,
        Err(Error::Credentials { .. })
    ));
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn sends_the_billing_project_only_with_the_override() {
    let sandbox = start().await;
    for (overrides, project, is_denied) in [
        (false, Some("foreign"), false),
        (true, None, false),
        (true, Some("foreign"), true),
    ] {
        let user_project_override = Some(overrides);
        let billing_project = project.map(str::to_owned);
        let configured = GcpSettings {
            user_project_override,
            billing_project,
            ..settings(&sandbox)
        };
        let cloud = clouds_gcp::connect("us-east4", &configured).unwrap();
        // Compute Engine has a client of its own.
        for error in [cloud.account().await.err(), cloud.zones().await.err()] {
            assert_eq!(
                error.map(|error| matches!(error, Error::Denied { .. })),
                is_denied.then_some(true)
            );
        }
    }
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn a_cluster_that_failed_without_access_to_iam_can_be_destroyed() {
    for action in ["projects.getIamPolicy", "workloadIdentityPools.get"] {
        let sandbox = start().await;
        let denied = Fault::Refuse {
            code: "forbidden".to_owned(),
            message: "Permission denied".to_owned(),
        };
        sandbox
            .ledger()
            .inject(Matcher::action(action), Injection::Fault(denied), None);
        assert!(
            Run::new(&sandbox)
                .apply()
                .await
                .unwrap_err()
                .to_string()
                .contains("Permission denied")
        );
        destroy(&sandbox).await;
    }
}
