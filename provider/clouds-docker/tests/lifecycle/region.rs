//! Creates, updates and deletes a region.

use std::net::TcpListener;

use clouds::{AnchorTag, ApplyContext, Error, OwnershipId, ResourceKind};

use crate::fixture::{cloud, objects, region_spec, scope, team};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs docker"]
async fn region_lifecycle() {
    let cloud = cloud().await;
    eprintln!("account {}", cloud.account().await.expect("account"));
    assert_eq!(objects("test-region"), Vec::<String>::new());
    let spec = region_spec("test-region", "10.201.0.0/16", &[(80, 18080), (443, 18443)]);
    let ownership_id = OwnershipId::random();
    let first = cloud
        .apply_region(&spec, &ApplyContext::new(&ownership_id, None))
        .await
        .expect("apply");
    assert_eq!(
        (first.drift.clone(), first.tags.clone()),
        (Vec::new(), team("platform"))
    );
    assert_eq!(first.ingress.as_ref().unwrap().ports, spec.ports);
    let again = self::cloud()
        .await
        .apply_region(&spec, &ApplyContext::new(&ownership_id, None))
        .await
        .expect("again");
    assert_eq!(again, first);

    let anchor = cloud
        .anchor(ResourceKind::Region, &first.network_id)
        .await
        .unwrap()
        .expect("anchor");
    assert!(!anchor.finished && anchor.ownership_id.as_ref() == Some(&ownership_id));
    // Another owner can adopt the region.
    let second = OwnershipId::random();
    cloud
        .tag_anchor(&anchor, &AnchorTag::Finished)
        .await
        .unwrap();
    cloud
        .tag_anchor(&anchor, &AnchorTag::Owner(second.clone()))
        .await
        .unwrap();
    let anchor = cloud
        .anchor(ResourceKind::Region, &first.network_id)
        .await
        .unwrap()
        .unwrap();
    assert!(
        anchor.ownership_id.as_ref() == Some(&second) && anchor.finished,
        "what was finished once stays finished"
    );
    let result = cloud.delete_region(&first.network_id, &ownership_id).await;
    assert!(
        matches!(result, Err(Error::OwnershipMismatch { .. })),
        "{result:?}"
    );
    cloud
        .tag_anchor(&anchor, &AnchorTag::Protected(true))
        .await
        .unwrap();
    let anchor = cloud
        .anchor(ResourceKind::Region, &first.network_id)
        .await
        .unwrap()
        .unwrap();
    assert!(anchor.finished && anchor.is_protected());
    cloud
        .tag_anchor(&anchor, &AnchorTag::Protected(false))
        .await
        .unwrap();
    let anchor = cloud
        .anchor(ResourceKind::Region, &first.network_id)
        .await
        .unwrap()
        .unwrap();
    assert!(!anchor.is_protected());
    let result = cloud
        .apply_region(
            &spec,
            &ApplyContext::new(&OwnershipId::random(), Some(&anchor)),
        )
        .await;
    assert!(
        matches!(result, Err(Error::OwnershipMismatch { .. })),
        "{result:?}"
    );

    // Tags and ports are updated in place.
    let mut changed = region_spec("test-region", "10.201.0.0/16", &[(80, 18081)]);
    changed.tags = team("other");
    let state = cloud
        .apply_region(&changed, &ApplyContext::new(&second, Some(&anchor)))
        .await
        .expect("change");
    assert_eq!(
        (state.tags.clone(), state.drift.clone()),
        (team("other"), Vec::new())
    );
    assert_eq!(state.ingress.as_ref().unwrap().ports, changed.ports);
    assert_eq!(
        cloud.read_region(&first.network_id).await.unwrap(),
        Some(state)
    );

    // Host ports and CIDR blocks that are already in use.
    let other = TcpListener::bind("127.0.0.1:0").unwrap();
    let used_port = other.local_addr().unwrap().port();
    let message = |error: Error| error.to_string();
    let spec = region_spec("test-region", "10.201.0.0/16", &[(80, used_port)]);
    let result = message(
        cloud
            .apply_region(&spec, &ApplyContext::new(&second, Some(&anchor)))
            .await
            .unwrap_err(),
    );
    assert!(
        result.contains(&format!("port {used_port}")) && result.contains("another program"),
        "{result}"
    );
    let spec = region_spec("test-region", "10.201.0.0/16", &[(80, 18082)]);
    cloud
        .apply_region(&spec, &ApplyContext::new(&second, Some(&anchor)))
        .await
        .expect("another port");
    let spec = region_spec("test-region-2", "10.202.0.0/16", &[(80, 18082)]);
    let next = OwnershipId::random();
    let result = message(
        cloud
            .apply_region(&spec, &ApplyContext::new(&next, None))
            .await
            .unwrap_err(),
    );
    assert!(
        result.contains("container `inferadb.test-region.local_ingress` publishes it"),
        "{result}"
    );
    let partial = cloud
        .anchors(ResourceKind::Region)
        .await
        .unwrap()
        .into_iter()
        .find(|anchor| anchor.scope == scope("test-region-2"))
        .unwrap();
    cloud
        .delete_region(&partial.id, &next)
        .await
        .expect("partially created region");
    let spec = region_spec("test-region-2", "10.201.0.0/20", &[]);
    let result = message(
        cloud
            .apply_region(&spec, &ApplyContext::new(&next, None))
            .await
            .unwrap_err(),
    );
    assert!(
        result.contains("it overlaps with network `inferadb.test-region.local`"),
        "{result}"
    );
    assert_eq!(objects("test-region-2"), Vec::<String>::new());

    cloud
        .delete_region(&first.network_id, &second)
        .await
        .expect("delete");
    cloud
        .delete_region(&first.network_id, &second)
        .await
        .expect("deleting it again");
    assert_eq!(cloud.read_region(&first.network_id).await.unwrap(), None);
    assert_eq!(objects("test-region"), Vec::<String>::new());
}
