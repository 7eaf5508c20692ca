//! Tests that change the sandbox between Python steps: quotas, injected faults, lost responses,
//! several accounts.

use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::BoxFuture;
use sandbox::control::Control;
use sandbox::instance_host::{Instance, InstanceHost, NoHost};
use sandbox::ledger::{Fault, Injection, Ledger, Matcher, Outcome, Plane};
use sandbox::{Sandbox, SandboxConfig};

use super::{Env, cases, delayed_config, env_of};

async fn start(config: SandboxConfig) -> Sandbox {
    Sandbox::start_cloud(config).await.expect("a sandbox")
}

async fn step_with(env: Env, function: &'static str) {
    cases::run(env, "scenarios", function)
        .await
        .unwrap_or_else(|error| panic!("{error}"));
}

/// Runs a function of `scenarios.py` in an account of the sandbox.
async fn step(sandbox: &Sandbox, account: usize, function: &'static str) {
    step_with(env_of(sandbox, account), function).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs aws"]
async fn the_instance_quota_counts_running_instances() {
    let sandbox = start(SandboxConfig::default()).await;
    sandbox.set_instance_quota(Some(1));
    step(&sandbox, 0, "the_quota_rejects_a_second_instance").await;
    sandbox.set_instance_quota(Some(2));
    step(&sandbox, 0, "a_terminated_instance_does_not_count").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs aws"]
async fn injected_faults_use_the_error_codes_of_each_service() {
    let sandbox = start(SandboxConfig::default()).await;
    let actions = [
        ("ec2", "CreateVpc"),
        ("elasticloadbalancing", "DescribeLoadBalancers"),
        ("iam", "ListRoles"),
        ("route53", "ListHostedZones"),
        ("s3", "ListBuckets"),
    ];
    let denied = actions.map(|(service, action)| sandbox.deny(service, action));
    step(&sandbox, 0, "calls_are_denied").await;
    assert!(denied.into_iter().all(|id| sandbox.ledger().withdraw(id)));
    for (fault, function) in [
        (Fault::Throttle, "calls_are_throttled"),
        (Fault::ServerError, "calls_fail_with_server_errors"),
    ] {
        let id =
            sandbox
                .ledger()
                .inject(Matcher::plane(Plane::Cloud), Injection::Fault(fault), None);
        step(&sandbox, 0, function).await;
        sandbox.ledger().withdraw(id);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs aws"]
async fn a_call_whose_response_is_lost_takes_effect() {
    let sandbox = start(SandboxConfig::default()).await;
    sandbox.ledger().inject(
        Matcher::cloud("ec2", "RunInstances"),
        Injection::LoseAnswer,
        Some(1),
    );
    step(
        &sandbox,
        0,
        "the_client_token_returns_the_instance_of_a_lost_response",
    )
    .await;
    assert_eq!(sandbox.created().get("RunInstances"), Some(&1));
    let calls = sandbox.ledger().calls();
    let outcomes: Vec<_> = calls
        .iter()
        .filter(|call| call.action == "RunInstances")
        .map(|call| &call.outcome)
        .collect();
    assert_eq!(outcomes, [&Outcome::Lost, &Outcome::Ok, &Outcome::Ok]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs aws"]
async fn a_call_completes_after_its_client_disconnected() {
    let sandbox = start(SandboxConfig::default()).await;
    sandbox.ledger().inject(
        Matcher::action("CreateVpc"),
        Injection::Delay(Duration::from_secs(1)),
        Some(1),
    );
    step(&sandbox, 0, "a_call_completes_after_its_client_timed_out").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs aws"]
async fn writes_can_be_delayed_like_reads() {
    let mut config = delayed_config();
    config.aws.timing.delays_writes = true;
    step(
        &start(config).await,
        0,
        "writes_reject_resources_that_are_not_visible_yet",
    )
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs aws"]
async fn accounts_are_separate_and_the_inventory_covers_all_of_them() {
    let sandbox = start(SandboxConfig::default()).await;
    assert_eq!(sandbox.inventory().await.expect("an inventory"), []);
    step(&sandbox, 0, "create_named_vpc").await;
    step(&sandbox, 1, "another_account_does_not_see_the_vpc").await;
    step(&sandbox, 0, "create_bucket").await;
    step(&sandbox, 1, "another_account_cannot_access_the_bucket").await;
    step(&sandbox, 0, "unknown_credentials_are_rejected").await;
    let inventory = sandbox.inventory().await.expect("an inventory");
    let objects: Vec<_> = inventory
        .iter()
        .map(|object| {
            (
                object.kind.as_str(),
                object.name.as_str(),
                object.account.as_str(),
            )
        })
        .collect();
    assert_eq!(
        objects,
        [
            ("bucket", "mine-alone", "123456789012"),
            ("vpc", "mine", "123456789012")
        ]
    );
    assert_eq!(sandbox.aws().unreviewed(), Vec::<String>::new());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs aws"]
async fn the_control_api_injects_faults_and_lists_calls() {
    let sandbox = Arc::new(start(SandboxConfig::default()).await);
    let control = Control::start(Arc::clone(&sandbox), 0)
        .await
        .expect("a port");
    let mut env = env_of(&sandbox, 0);
    env.push(("SANDBOX_CONTROL_URL".to_owned(), control.url()));
    step_with(env, "the_control_api_injects_faults_and_lists_calls").await;
}

/// Records the instances that it gets. Terminating one takes a while.
#[derive(Clone, Default)]
struct Recorder {
    started: Arc<Mutex<Vec<Instance>>>,
    terminated: Arc<Mutex<Vec<String>>>,
}

impl InstanceHost for Recorder {
    fn started(&self, instance: Instance) {
        self.started.lock().expect("lock").push(instance);
    }

    fn stopped(&self, _instance_id: &str) {}

    fn restarted(&self, _instance_id: &str, _public_ip: Option<Ipv4Addr>) {}

    fn terminated(&self, instance_id: &str) -> BoxFuture<'static, ()> {
        let terminated = Arc::clone(&self.terminated);
        let id = instance_id.to_owned();
        Box::pin(async move {
            tokio::time::sleep(Duration::from_millis(700)).await;
            terminated.lock().expect("lock").push(id);
        })
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs aws"]
async fn the_instance_host_gets_user_data_and_the_ledger_does_not() {
    let host = Recorder::default();
    let ledger = Ledger::new();
    let sandbox = Sandbox::start_with(
        SandboxConfig::default(),
        ledger.clone(),
        Arc::new(host.clone()),
    )
    .await
    .expect("a sandbox");
    step(&sandbox, 0, "run_and_terminate_an_instance").await;
    let started = host.started.lock().expect("lock").clone();
    let [instance] = started.as_slice() else {
        panic!("one instance, not {started:?}")
    };
    assert_eq!(instance.user_data.as_bytes(), b"machine: secret");
    assert_eq!(instance.talos_version.as_deref(), Some("v1.13.9"));
    assert_eq!(
        (instance.region.as_str(), instance.zone.as_str()),
        ("us-east-1", "us-east-1a")
    );
    assert!(sandbox.vpc_cidr().contains(&instance.private_ip));
    assert_eq!(instance.tags.get("Name").map(String::as_str), Some("n1"));
    // The step ended when the instance was `terminated`, which waits for the host.
    assert_eq!(
        *host.terminated.lock().expect("lock"),
        *std::slice::from_ref(&instance.instance_id)
    );
    let text = serde_json::to_string(&ledger.calls()).expect("JSON");
    let encoded = "bWFjaGluZTogc2VjcmV0";
    assert!(
        text.contains("sha256:") && !text.contains(encoded) && !text.contains("machine: secret")
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs aws"]
async fn several_sandboxes_run_at_once() {
    let one = start(SandboxConfig::default()).await;
    let two = start(SandboxConfig::default()).await;
    assert_ne!(one.vpc_cidr(), two.vpc_cidr());
    assert_ne!(one.aws().endpoint(), two.aws().endpoint());
    let number = one.vpc_cidr().network().octets()[1] - 10;
    let error = async |number| {
        let config = SandboxConfig {
            number: Some(number),
            ..SandboxConfig::default()
        };
        Sandbox::start_with(config, Ledger::new(), Arc::new(NoHost))
            .await
            .err()
            .expect("an error")
            .to_string()
    };
    assert!(error(number).await.contains("is taken"));
    assert!(error(50).await.contains("numbers are 0 to 49"));
}
