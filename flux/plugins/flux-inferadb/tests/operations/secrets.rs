//! What `secrets rotate` refuses before it reads anything. `live` has the rotations.

use clouds::{CloudRegion, ProviderType};
use provider_requests::Request as _;
use provider_requests::account::DescribeAccount;

use crate::workspace::Workspace;

#[test]
fn refuses_the_master_key_and_values_that_do_not_fit() {
    let workspace = Workspace::new();
    workspace.add_cluster("prod-nyc1", &[]);
    workspace.add_docker_cluster();
    let master_key = "control's master key cannot be rotated. It encrypts";
    for (arguments, values, message) in [
        ("prod master_key", "", master_key),
        ("prod control-master-key", "", master_key),
        ("prod control/MASTER_KEY", "", master_key),
        (
            "prod control --values a",
            r#"{"smtp_host": "a", "master_key": "planted"}"#,
            master_key,
        ),
        (
            "prod control --values a",
            r#"{"planted": "a"}"#,
            "smtp_host, smtp_username, smtp_password",
        ),
        (
            "prod slack --values a",
            "planted",
            "the values do not fit the key `slack`",
        ),
        (
            "prod slack --values a",
            r#"{"token": ""}"#,
            "the values do not fit the key `slack`",
        ),
        (
            "prod slack --values planted",
            "",
            "cannot read the file in `--values`",
        ),
        (
            "prod engine --values a",
            r#"{"private_key": "planted"}"#,
            "It is generated",
        ),
        (
            "prod slack",
            "",
            "the token of the Slack bot cannot be generated. Pass `--values FILE`",
        ),
        (
            "prod engines",
            "",
            "unknown key `engines`. Available: foundationdb-ca, engine,",
        ),
        ("dev engine", "", "`dev` has no secret store"),
    ] {
        workspace.write("a", values);
        workspace
            .run(&format!("secrets rotate {arguments} --yes"))
            .exits(2)
            .says(message)
            .hides(&["planted"]);
    }
    assert_eq!(workspace.read("provider/calls"), "");
}

#[test]
fn refuses_credentials_of_another_account() {
    let workspace = Workspace::new();
    workspace.add_cluster("trial-nyc1", &[("account", "111111111111".into())]);
    workspace.edit_account(|account| account.id = "222222222222".to_owned());
    workspace
        .run("secrets rotate trial engine --yes")
        .exits(2)
        .says("account 222222222222, but trial is in 111111111111");
    assert_eq!(workspace.read("provider/calls").lines().count(), 1);
    let location = CloudRegion::named(ProviderType::Aws, "us-east-1").unwrap();
    workspace.assert_last_request(&DescribeAccount::default().to(location));
}
