//! Creates, updates and deletes a region.

use std::sync::atomic::{AtomicUsize, Ordering};

use clouds::{AnchorTag, ApplyContext, Error, Failover, OwnershipId, RegionState, ResourceKind};

use crate::account::Account;
use crate::fixture::{region_spec, team};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs aws"]
async fn region_lifecycle() {
    let account = Account::start().await;
    let cloud = account.connect().await;
    eprintln!("account {}", cloud.account().await.expect("account"));
    let spec = region_spec("nyc1", account.cidr());
    let ownership_id = OwnershipId::random();
    let updates = AtomicUsize::new(0);
    let observer = |_: &RegionState| {
        updates.fetch_add(1, Ordering::SeqCst);
    };
    let first = cloud
        .apply_region(
            &spec,
            &ApplyContext::new(&ownership_id, None).observed_by(&observer),
        )
        .await
        .expect("apply");
    assert!(
        updates.load(Ordering::SeqCst) >= 4,
        "the observer sees each object"
    );
    assert_eq!(first.subnets.len(), 3);
    assert_eq!(first.drift, Vec::<String>::new());
    assert_eq!(first.tags, team("platform"));
    let ingress = first.ingress.as_ref().expect("ingress");
    assert_eq!(ingress.target_group_ids.len(), 2);
    assert_eq!(ingress.allowed_cidrs, spec.ingress_allowed_cidrs);
    let dns = &first.dns[0];
    assert_eq!(
        (dns.failover, dns.health_check.clone()),
        (Some(Failover::Primary), spec.dns[0].health_check.clone())
    );

    // A second apply with a new client finds the same objects.
    let anchor = cloud
        .anchor(ResourceKind::Region, &first.network_id)
        .await
        .unwrap()
        .expect("anchor");
    assert!(!anchor.finished);
    let other = account.connect().await;
    let again = other
        .apply_region(&spec, &ApplyContext::new(&ownership_id, None))
        .await
        .expect("second apply");
    assert_eq!(again, first);

    cloud
        .tag_anchor(&anchor, &AnchorTag::Finished)
        .await
        .unwrap();
    let anchor = cloud
        .anchor(ResourceKind::Region, &first.network_id)
        .await
        .unwrap()
        .expect("anchor");
    assert!(anchor.finished);
    let other_owner = OwnershipId::random();
    let result = cloud
        .apply_region(&spec, &ApplyContext::new(&other_owner, Some(&anchor)))
        .await;
    assert!(
        matches!(result, Err(Error::OwnershipMismatch { .. })),
        "{result:?}"
    );
    let result = cloud.delete_region(&first.network_id, &other_owner).await;
    assert!(
        matches!(result, Err(Error::OwnershipMismatch { .. })),
        "{result:?}"
    );

    // An update in place.
    let mut changed = spec.clone();
    changed.tags = team("other");
    changed.ingress_allowed_cidrs = vec!["10.0.0.0/8".parse().unwrap()];
    changed.dns[0].failover = None;
    let state = cloud
        .apply_region(&changed, &ApplyContext::new(&ownership_id, Some(&anchor)))
        .await
        .expect("change");
    assert_eq!(state.tags, team("other"));
    assert_eq!(
        state.ingress.as_ref().unwrap().allowed_cidrs,
        changed.ingress_allowed_cidrs
    );
    assert_eq!(state.dns[0].failover, None);
    assert_eq!(state.drift, Vec::<String>::new());
    assert_eq!(
        cloud.read_region(&first.network_id).await.unwrap(),
        Some(state)
    );

    cloud
        .delete_region(&first.network_id, &ownership_id)
        .await
        .expect("delete");
    cloud
        .delete_region(&first.network_id, &ownership_id)
        .await
        .expect("deleting it again");
    assert_eq!(cloud.read_region(&first.network_id).await.unwrap(), None);
}
