# The promises of the README, and the tests that CI runs for them, whatever their suites. A name can leave out the modules before
# the function. Without a cloud after it, a scenario runs on all of its clouds.
#
# CI also runs the tests that docs/guides/security-model.md cites. Variants belong into `make test-all`.

The quickstart works without a cloud account:
  - survives_a_kill_finds_drift_and_leads_to_the_guides::digitalocean

One apply creates a healthy cluster on each cloud:
  - creates_scales_and_destroys_in_the_sandbox
  - creates_scales_and_destroys_on_docker
  - the_plan_reads_each_answer_about_public_buckets

The first contact with an account only reads:
  - only_reads_until_the_costs_are_accepted
  - aws::policies::follows_the_rules_of_aws

No viewer of a cloud reads a cluster's keys:
  - a_production_leaks_no_key_while_its_nodes_boot::digitalocean
  - a_production_leaks_no_key_while_its_nodes_boot::gcp

One apply deploys the platform and an app, and no revision deletes an unnamed volume:
  - one_apply_deploys_the_platform_and_an_app
  - a_folder_reaches_the_cluster_with_its_apply_and_loses_no_data

Plain Terraform deploys an environment:
  - an_ordinary_change_needs_one_merge_and_no_commit
  - a_root_takes_the_users_terraform
  - a_new_repository_of_each_profile_is_valid
  - each_key_reaches_an_object

No apply replaces a generated key, or undoes a failover:
  - no_apply_replaces_a_generated_key_or_a_role

The next apply resumes a killed one, without creating anything twice:
  - resumes_a_cluster_that_was_killed_halfway
  - resumes_an_update_on_docker_after_the_provider_was_killed

One command leads from an empty account to a serving workload:
  - bootstrap::live::the_guide_works

An environment needs an account only on its home:
  - on_digitalocean_nothing_refers_to_aws
  - nothing_refers_to_aws_and_pods_have_identities

Dev runs on your own Docker engine:
  - dev_environment::creates_and_destroys_the_environment
  - a_cache_says_why_it_cannot_pull_and_its_images_outlive_the_region

The tests leave your own Docker engine alone:
  - works_beside_a_running_docker_and_leaves_its_network_alone

The modules create a cluster without InferaDB:
  - the_guide_creates_a_cluster_with_own_patches

It deploys other workloads:
  - the_guide_adds_an_app_beside_inferadb

An environment pins a release, and standbys change first:
  - a_region_gets_its_release_only_after_its_terraform

Nodes are drained first, and etcd keeps its quorum:
  - evicts_pods_that_can_run_elsewhere::live
  - upgrades_one_minor_version_after_the_other::digitalocean
  - model_traces::repairs_a_dead_member_before_the_others_reboot

The plan lists the steps:
  - a_saved_plan_has_the_steps

The diff shows what a commit changes in every cluster:
  - reports_whatever_changes_the_result_of_flux

The plugin fails over to a standby region:
  - model_traces::two_regions

Status reports the health of a cluster:
  - live::status::gives_the_cause_of_each_fault

Backups have a bucket, and can have a replica:
  - backup::creates_updates_and_destroys::aws

Clusters on AWS have load balancers, volumes and IAM roles for pods:
  - destroy_deletes_volumes_if_that_was_applied_before
  - pods_assume_roles

Clusters on AWS have spot and autoscaling pools:
  - creates_changes_and_destroys_pools

Clusters on AWS run in private and existing networks:
  - private_topology::creates_changes_and_destroys
  - existing_network::creates_changes_and_destroys

An environment spans clouds, with DNS failover between them:
  - one_primary_shares_its_name_with_several_secondaries

What users stored opens in every later release:
  - stored::states
  - stored::names
  - stored::decoding
  - stored::upgrades::first_and_last
