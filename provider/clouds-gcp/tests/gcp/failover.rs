//! Regions that share a record set in Cloud DNS.

use clouds::Failover::{self, Primary, Secondary};
use clouds::{ApplyContext, Error, HealthCheckSpec, RegionState, ResourceKind, Result};
use sandbox_core::ledger::{Injection, Matcher};
use sandbox_gcp::Sandbox;
use serde_json::{Value as Json, json};

use crate::fixture::{Run, counts, destroy, settings, start};

const RECORD: &str = "rrsets/api.inferadb.com. A";

/// A process of the provider for one region.
struct Region {
    run: Run,
    name: &'static str,
}

impl Region {
    fn new(sandbox: &Sandbox, name: &'static str, location: &str) -> Self {
        let mut run = Run::new(sandbox);
        run.cloud = clouds_gcp::connect(location, &settings(sandbox)).unwrap();
        run.cidrs = vec![ipnet::Ipv4Net::default()];
        Self { run, name }
    }

    async fn apply(&self, role: Option<Failover>) -> Result<RegionState> {
        self.apply_with(role, &check()).await
    }

    async fn apply_with(
        &self,
        role: Option<Failover>,
        check: &HealthCheckSpec,
    ) -> Result<RegionState> {
        let mut spec = self.run.region_spec();
        self.name.clone_into(&mut spec.scope.region);
        let dns = &mut spec.dns[0];
        dns.failover = role;
        dns.health_check = role.map(|_| check.clone());
        let anchor = self.run.cloud.anchors(ResourceKind::Region).await?.pop();
        let context = ApplyContext::new(&self.run.owner, anchor.as_ref());
        self.run.cloud.apply_region(&spec, &context).await
    }
}

fn check() -> HealthCheckSpec {
    HealthCheckSpec {
        path: "/healthz".to_owned(),
        failure_threshold: 2,
        request_interval: 30,
    }
}

fn address(state: &RegionState) -> &str {
    &state.ingress.as_ref().unwrap().address
}

fn policy(sandbox: &Sandbox) -> Json {
    sandbox.documents()[RECORD]["routingPolicy"].clone()
}

fn pair(sandbox: &Sandbox) -> [Region; 2] {
    [("nyc1", "us-east4"), ("sfo1", "us-west1")].map(|(name, at)| Region::new(sandbox, name, at))
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn regions_join_at_once_and_leave_in_any_order() {
    for first_to_leave in [0, 1] {
        let sandbox = start().await;
        let regions = pair(&sandbox);
        let change = Matcher::cloud("dns", "changes.create");
        sandbox
            .ledger()
            .inject(change, Injection::LoseAnswer, Some(1));
        let (east, west) = tokio::join!(
            regions[0].apply(Some(Primary)),
            regions[1].apply(Some(Secondary))
        );
        let states = [east.unwrap(), west.unwrap()];
        let backup = json!({ "externalEndpoints": [address(&states[1])] });
        assert_eq!(
            policy(&sandbox)["primaryBackup"],
            json!({
                "primaryTargets": { "externalEndpoints": [address(&states[0])] },
                "backupGeoTargets": { "items": [{ "location": "us-west1", "healthCheckedTargets": backup }] },
            })
        );

        regions[first_to_leave].run.destroy().await.unwrap();
        let stays = 1 - first_to_leave;
        let cloud = &pair(&sandbox)[stays].run.cloud;
        let state = cloud.read_region(&states[stays].anchor_id).await;
        let mut state = state.unwrap().unwrap();
        let dns = state.dns.remove(0);
        assert_eq!(
            (dns.failover, dns.health_check, state.drift),
            (Some([Primary, Secondary][stays]), Some(check()), Vec::new())
        );
        assert_eq!(
            sandbox.resolve("api.inferadb.com").await,
            [address(&states[stays])]
        );

        regions[stays].run.destroy().await.unwrap();
        destroy(&sandbox).await;
    }
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn a_record_has_one_primary_and_is_shared_only_with_failover() {
    let sandbox = start().await;
    let [east, west] = pair(&sandbox);
    east.apply(None).await.unwrap();
    let refused = west.apply(Some(Secondary)).await;
    assert!(
        matches!(refused, Err(Error::NotOwned { .. })),
        "{refused:?}"
    );
    east.apply(Some(Primary)).await.unwrap();
    let refused = west.apply(Some(Primary)).await;
    assert!(
        matches!(refused, Err(Error::Conflict { .. })),
        "{refused:?}"
    );
    west.apply(Some(Secondary)).await.unwrap();
    let refused = east.apply(None).await;
    assert!(
        matches!(refused, Err(Error::NotOwned { .. })),
        "{refused:?}"
    );

    east.apply(Some(Secondary)).await.unwrap();
    let primary = west.apply(Some(Primary)).await.unwrap();
    assert_eq!(
        sandbox.resolve("api.inferadb.com").await,
        [address(&primary)]
    );

    west.run.destroy().await.unwrap();
    let with_check = counts(&sandbox)["health-check"];
    east.apply(None).await.unwrap();
    assert_eq!(
        (policy(&sandbox), counts(&sandbox)["health-check"]),
        (Json::Null, with_check - 1)
    );
    destroy(&sandbox).await;
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn reports_and_reverts_changes_of_the_policy_and_its_check() {
    let sandbox = start().await;
    let [east, west] = pair(&sandbox);
    let state = east.apply(Some(Primary)).await.unwrap();
    west.apply(Some(Secondary)).await.unwrap();
    let intact = policy(&sandbox);
    let mut record = sandbox.documents()[RECORD].clone();
    record["routingPolicy"]["primaryBackup"]["trickleTraffic"] = 0.5.into();
    sandbox.put_document(RECORD, record);
    let check = state.dns[0].health_check_id.as_ref().unwrap();
    let other_port = json!({ "httpsHealthCheck": { "port": 8443 } });
    sandbox
        .call(
            "PATCH",
            &format!("global/healthChecks/{check}"),
            &other_port,
        )
        .unwrap();

    let drift = async || {
        let read = Run::new(&sandbox).cloud.read_region(&state.anchor_id).await;
        read.unwrap().unwrap().drift
    };
    assert_eq!(drift().await.len(), 2);
    east.apply(Some(Primary)).await.unwrap();
    assert_eq!((drift().await, policy(&sandbox)), (Vec::new(), intact));
    west.run.destroy().await.unwrap();
    destroy(&sandbox).await;
}

#[tokio::test]
#[ignore = "needs gcp"]
async fn the_primary_chooses_the_health_check_and_the_last_region_deletes_it() {
    let sandbox = start().await;
    let [east, west] = pair(&sandbox);
    east.apply(Some(Primary)).await.unwrap();
    west.apply(Some(Secondary)).await.unwrap();
    let before = counts(&sandbox);
    let other = HealthCheckSpec {
        path: "/healthz/shop".to_owned(),
        ..check()
    };
    let refused = west.apply_with(Some(Secondary), &other).await.unwrap_err();
    assert!(refused.to_string().contains("PRIMARY"), "{refused}");
    assert_eq!(counts(&sandbox), before);
    let state = east.apply_with(Some(Primary), &other).await.unwrap();
    assert_eq!(state.dns[0].health_check, Some(other));
    assert_eq!(counts(&sandbox), before);
    east.run.destroy().await.unwrap();
    west.run.destroy().await.unwrap();
    destroy(&sandbox).await;
}
