//! What the account reports about its quotas and its zones.

use clouds::Demand;
use serde_json::json;

use crate::account::Account;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs aws"]
async fn reads_the_statuses_inside_successful_responses() {
    let account = Account::start().await;
    let simulator = account.simulator();
    simulator.set_managed_addresses(3);
    let demand = Demand {
        nat_zones: 3,
        public_balancers: 1,
        ..Demand::default()
    };
    let read = async || {
        let cloud = account.connect().await;
        cloud
            .quotas()
            .unwrap()
            .consumed_quotas(&demand)
            .await
            .unwrap()
    };
    let consumed = read().await;
    let used: Vec<u64> = consumed.quotas.iter().map(|quota| quota.used).collect();
    assert_eq!((used, consumed.unchecked), (vec![0, 0], Vec::new()));

    simulator.set_unavailable_zone(Some("us-east-1b"));
    let zones = account.connect().await.zones().await.unwrap();
    assert!(zones.contains(&"us-east-1b".to_owned()), "{zones:?}");

    let statement = json!({ "Sid": "A", "Effect": "Allow", "Action": ["ec2:*", "servicequotas:*"], "Resource": "*" });
    simulator.set_policy(Some(json!({ "Statement": [statement] })));
    let consumed = read().await;
    assert_eq!(consumed.quotas.len(), 1, "the addresses are still checked");
    let cause = consumed.unchecked.concat();
    assert!(
        cause.contains("elasticloadbalancing:DescribeAccountLimits"),
        "{cause}"
    );
}
