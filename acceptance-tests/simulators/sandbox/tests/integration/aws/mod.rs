//! The sandbox's AWS follows the rules that moto does not: boto3 calls it from the Python functions
//! in `cases/`, one for each rule.

mod cases;
mod scenarios;

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::sync::{OnceLock, mpsc};
use std::time::Duration;

use sandbox::{Sandbox, SandboxConfig};

type Env = Vec<(String, String)>;

/// Returns the variables that cases need to use an account of the sandbox.
fn env_of(sandbox: &Sandbox, account: usize) -> Env {
    let mut env = sandbox.env_of(account);
    env.push(("SANDBOX_NETWORK".to_owned(), sandbox.vpc_cidr().to_string()));
    env
}

/// Starts a sandbox that runs until the test process ends.
fn start(config: SandboxConfig) -> Env {
    let (sender, receiver) = mpsc::channel();
    std::thread::spawn(move || {
        let runtime = tokio::runtime::Runtime::new().expect("a runtime");
        runtime.block_on(async move {
            let sandbox = Sandbox::start_cloud(config).await.expect("a sandbox");
            sender.send(env_of(&sandbox, 0)).expect("the test waits");
            std::future::pending::<()>().await;
        });
    });
    receiver.recv().expect("the sandbox starts")
}

/// The sandbox that most cases share.
fn prompt() -> &'static Env {
    static ENV: OnceLock<Env> = OnceLock::new();
    ENV.get_or_init(|| start(prompt_config()))
}

/// Instances are `pending` long enough for a call, even on a busy computer.
fn prompt_config() -> SandboxConfig {
    let mut config = SandboxConfig::default();
    config.aws.timing.instance_pending = Duration::from_secs(1);
    config
}

/// The sandbox of the cases about eventual consistency.
fn delayed() -> &'static Env {
    static ENV: OnceLock<Env> = OnceLock::new();
    ENV.get_or_init(|| start(delayed_config()))
}

/// Delays longer than a case needs for its next call, even on a busy computer.
fn delayed_config() -> SandboxConfig {
    let mut config = SandboxConfig::default();
    let timing = &mut config.aws.timing;
    timing.visible_after = Duration::from_secs(3);
    timing.tags_after = Duration::from_secs(3);
    timing.role_usable_after = Duration::from_secs(3);
    timing.role_deletable_after = Duration::from_secs(3);
    timing.load_balancer_interfaces_remain = Duration::from_secs(3);
    config
}

/// Defines a test that runs the functions of a Python module, each in the sandbox that it needs.
/// They are one test because the runner starts a process for each test, and a sandbox takes longer
/// to start than most cases take.
macro_rules! cases {
    ($module:ident { $($sandbox:ident: $($name:ident)*;)* }) => {
        mod $module {
            #[test]
            #[ignore = "needs aws"]
            fn follows_the_rules_of_aws() {
                super::cases::run_all(stringify!($module), &[$($((super::$sandbox(), stringify!($name))),*),*]);
            }
            pub(super) const NAMES: &[&str] = &[$($(stringify!($name)),*),*];
        }
    };
}

cases! { network {
    prompt:
        tagging_a_missing_resource_fails
        rejects_reserved_tag_keys
        rejects_tag_specifications_of_another_resource_type
        a_subnet_cannot_be_deleted_until_its_instances_are_terminated
        a_security_group_used_by_an_instance_cannot_be_deleted
        a_security_group_referenced_by_another_cannot_be_deleted
        a_security_group_that_references_itself_can_be_deleted
        security_group_names_are_unique_in_a_vpc
        rejects_duplicate_security_group_rules
        rejects_invalid_characters_in_descriptions
        the_default_security_group_cannot_be_deleted
        a_vpc_with_resources_cannot_be_deleted
        an_internet_gateway_cannot_be_detached_while_public_addresses_are_mapped
        a_route_requires_a_gateway_of_the_same_vpc
        a_client_token_returns_the_first_route_table_even_if_it_was_deleted
        a_route_table_used_by_a_subnet_cannot_be_deleted
        describe_calls_return_pages
        tag_key_filters_match_every_resource_type
        rejects_overlapping_subnets
        rejects_vpcs_outside_the_sandbox_network;
    delayed:
        a_route_requires_a_gateway_that_was_attached_some_time_ago
        new_resources_become_visible_after_a_delay
        tag_changes_become_visible_after_a_delay;
}}

cases! { instances {
    prompt:
        a_client_token_returns_the_existing_instance
        client_tokens_are_valid_in_one_zone
        a_client_token_returns_a_terminated_instance
        instances_are_found_by_their_client_token
        rejects_a_client_token_with_other_parameters
        user_data_is_limited_to_16_kib_before_base64
        returns_user_data
        an_instance_is_pending_and_gets_its_public_address_after_it_runs
        state_filters_match_the_visible_state
        a_terminated_instance_has_no_network
        terminating_an_instance_deletes_its_volume_and_interface
        tags_the_volume_and_the_interface
        rejects_more_instances_than_the_subnet_has_addresses
        rejects_root_volumes_smaller_than_the_image
        validates_metadata_options
        rejects_security_groups_of_another_vpc
        rejects_unknown_instance_types
        rejects_unknown_volume_types
        rejects_instance_types_of_another_architecture
        a_dry_run_changes_nothing
        termination_protection_prevents_termination
        images_exist_in_their_own_region_only
        another_owner_has_a_newer_image_of_the_same_name
        every_region_has_images
        deprecated_images_are_listed_on_request_only
        rejects_instance_types_that_the_zone_does_not_offer
        uefi_images_require_an_instance_type_with_uefi;
}}

cases! { snapshots {
    prompt:
        a_client_token_returns_the_existing_snapshot
        rejects_tags_that_ec2_accepts
        rejects_blocks_of_another_size
        rejects_blocks_with_another_checksum
        rejects_blocks_after_the_end_of_the_volume
        a_snapshot_is_completed_with_the_number_of_its_blocks
        an_image_requires_a_completed_snapshot
        rejects_instances_of_a_damaged_image;
}}

cases! { load_balancers {
    prompt:
        validates_names
        creating_a_load_balancer_twice_returns_the_first
        creating_a_target_group_twice_returns_the_first
        creating_a_listener_twice_returns_the_first
        a_target_group_belongs_to_one_load_balancer
        an_internet_facing_load_balancer_requires_an_internet_gateway
        rejects_two_subnets_in_one_zone
        a_load_balancer_created_without_security_groups_cannot_get_any
        a_target_group_in_use_cannot_be_deleted
        deletion_protection_prevents_deletion
        rejects_invalid_attributes
        preserves_client_addresses_by_default
        validates_health_check_settings
        registers_only_running_instances_of_its_vpc
        the_quota_of_targets_counts_all_target_groups
        describe_calls_return_pages
        target_health_follows_the_health_checks
        a_deregistered_target_drains_and_disappears
        a_terminated_instance_is_deregistered
        a_target_cannot_reach_itself_while_client_addresses_are_preserved
        a_closed_security_group_makes_a_target_unhealthy
        the_security_group_of_a_load_balancer_filters_clients
        rejects_zones_without_load_balancers
        validates_the_characters_of_tags;
    delayed:
        a_load_balancer_becomes_visible_and_active_after_a_delay
        a_deleted_load_balancer_keeps_its_interfaces_for_a_while;
}}

cases! { classic_load_balancers {
    prompt:
        rejects_invalid_load_balancers;
    delayed:
        a_deleted_load_balancer_keeps_its_interfaces_for_a_while;
}}

cases! { gateways {
    prompt:
        a_nat_gateway_requires_an_internet_gateway_and_a_free_address
        a_nat_gateway_keeps_its_address_and_network_until_it_is_deleted
        addresses_and_nat_gateways_have_quotas
        an_endpoint_keeps_its_route_and_its_vpc_until_it_is_deleted;
}}

cases! { auto_scaling {
    prompt:
        rejects_invalid_launch_templates
        rejects_invalid_groups
        rejects_invalid_changes_of_a_group;
}}

cases! { oidc {
    prompt:
        rejects_invalid_providers;
}}

cases! { dns {
    prompt:
        a_caller_reference_returns_the_existing_health_check
        rejects_the_caller_reference_of_a_deleted_health_check
        health_checks_run_every_10_or_30_seconds
        changes_are_pending_first
        rejects_duplicate_records
        deleting_a_record_requires_its_exact_values
        deleting_a_record_keeps_other_types_with_the_same_identifier
        rejects_a_second_primary_record
        a_cname_record_shares_its_name_with_nothing
        returns_a_wildcard_as_an_escape_code
        rejects_a_simple_record_next_to_failover_records
        an_alias_requires_the_hosted_zone_of_its_load_balancer
        rejects_unknown_health_checks
        health_checks_have_at_most_ten_tags;
    delayed:
        an_alias_requires_an_active_load_balancer;
}}

cases! { buckets {
    prompt:
        creating_an_own_bucket_again_fails
        creating_an_own_bucket_again_in_us_east_1_succeeds
        rejects_locations_other_than_the_endpoints_region
        rejects_invalid_bucket_names
        new_buckets_are_encrypted_and_private
        missing_settings_have_their_own_error_codes
        returns_bucket_settings_as_written
        rejects_expiration_before_a_transition
        redirects_to_the_region_of_a_bucket
        a_bucket_with_object_versions_cannot_be_deleted
        a_tls_only_bucket_accepts_objects
        enforces_a_policy_that_denies_all_calls
        rejects_policies_that_are_not_json_objects
        replication_requires_versioning_on_both_buckets
        a_bucket_policy_can_lock_out_the_owner;
    delayed:
        a_new_role_becomes_usable_after_a_delay
        a_role_can_be_deleted_some_time_after_its_policies
        a_new_role_becomes_visible_after_a_delay;
}}

cases! { answers {
    prompt:
        reads_of_the_account_fit_the_models
        quotas_fit_the_model;
}}

cases! { like_moto {
    prompt:
        reads_have_the_form_of_motos_answers;
}}

cases! { policies {
    prompt:
        every_action_exists
        every_dependent_action_is_allowed
        every_condition_key_exists;
}}

#[test]
fn every_python_case_has_a_test() {
    let modules = [
        ("network", network::NAMES),
        ("instances", instances::NAMES),
        ("snapshots", snapshots::NAMES),
        ("load_balancers", load_balancers::NAMES),
        ("classic_load_balancers", classic_load_balancers::NAMES),
        ("gateways", gateways::NAMES),
        ("auto_scaling", auto_scaling::NAMES),
        ("oidc", oidc::NAMES),
        ("dns", dns::NAMES),
        ("buckets", buckets::NAMES),
        ("answers", answers::NAMES),
        ("like_moto", like_moto::NAMES),
        ("policies", policies::NAMES),
    ];
    for (module, names) in modules {
        let text =
            fs::read_to_string(cases::folder().join(format!("{module}.py"))).expect("the module");
        let functions: BTreeSet<&str> = text
            .lines()
            .filter_map(|line| line.strip_prefix("def ")?.split('(').next())
            .filter(|name| !name.starts_with('_'))
            .collect();
        assert_eq!(functions, names.iter().copied().collect(), "in `{module}`");
    }
}

#[test]
fn every_region_of_the_provider_has_images() {
    let descriptor = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../../../libraries/clouds/src/aws/descriptor.rs");
    let descriptor = fs::read_to_string(descriptor).expect("the provider's AWS descriptor");
    let (_, list) = descriptor
        .split_once("const REGIONS: &[&str] = &[")
        .expect("the list");
    let (list, _) = list.split_once("];").expect("the end of the list");
    let regions: Vec<&str> = list.split('"').skip(1).step_by(2).collect();
    assert_eq!(regions, sandbox::aws::REGIONS);
}
