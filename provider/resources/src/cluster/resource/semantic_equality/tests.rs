use std::sync::LazyLock;

use super::*;
use crate::cluster::model::ControlPlane;
use crate::cluster::model::fixture::{configured, control_plane, pool};

/// Generated once, because the RSA key takes seconds.
static BUNDLE: LazyLock<SecretsBundle> = LazyLock::new(|| SecretsBundle::generate().unwrap());

const SYSCTL: &str = "machine:\n    sysctls:\n        vm.max_map_count: \"262144\"\n";

fn list(texts: &[&str]) -> Value<Vec<Value<String>>> {
    Value::Known(texts.iter().map(|text| (*text).into()).collect())
}

fn map(entries: &[(&str, &str)]) -> Value<BTreeMap<String, Value<String>>> {
    Value::Known(
        entries
            .iter()
            .map(|(key, value)| ((*key).to_owned(), (*value).into()))
            .collect(),
    )
}

fn control_plane_mut(model: &mut ClusterModel) -> &mut ControlPlane {
    model.control_plane.known_mut().unwrap()
}

fn general_pool(model: &mut ClusterModel) -> &mut WorkerPool {
    model
        .worker_pool
        .known_mut()
        .unwrap()
        .iter_mut()
        .find(|pool| pool.name.as_str() == Some("general"))
        .unwrap()
}

/// The same cluster after an import: no attribute is null, and all patches are in the cluster's
/// `config_patches`.
fn imported(patches: &[&str]) -> ClusterModel {
    let none = list(&[]);
    let mut state = configured();
    state.kubernetes_api_allowed_cidrs = list(&["0.0.0.0/0"]);
    state.talos_api_allowed_cidrs = list(&["10.0.0.0/8", "127.0.0.0/8"]);
    state.cert_sans = none.clone();
    state.config_patches = list(patches);
    *control_plane_mut(&mut state) = ControlPlane {
        zones: none.clone(),
        config_patches: none.clone(),
        ..control_plane()
    };
    *general_pool(&mut state) = WorkerPool {
        zones: none.clone(),
        labels: map(&[]),
        annotations: map(&[]),
        taints: none.clone(),
        config_patches: none,
        ..pool("general", 2)
    };
    state
}

/// The shortest configuration for the imported cluster.
fn config_for_import() -> ClusterModel {
    ClusterModel {
        talos_api_allowed_cidrs: list(&["127.0.0.0/8", "10.0.0.0/8"]),
        ..configured()
    }
}

fn planned(prior: &ClusterModel, config: &ClusterModel) -> ClusterModel {
    let mut plan = config.clone();
    use_config(config, &mut plan);
    keep_equal(Some(&BUNDLE), config, prior, &mut plan);
    plan
}

#[test]
fn the_plan_starts_with_the_configured_values() {
    let config = configured();
    let mut plan = imported(&[SYSCTL]);
    use_config(&config, &mut plan);
    assert!(plan == config);
}

#[test]
fn equal_values_are_no_change() {
    let prior = imported(&[SYSCTL]);
    let mut config = config_for_import();
    config.talos_version = "1.13.9".into();
    config.kubernetes_version = "v1.35.4".into();
    control_plane_mut(&mut config).machine_type = "t3.xlarge".into();
    control_plane_mut(&mut config).config_patches = list(&[SYSCTL]);
    general_pool(&mut config).config_patches = list(&[
        "# a comment",
        "machine: {sysctls: {vm.max_map_count: 262144}}",
    ]);
    general_pool(&mut config).zones = list(&["b", "a"]);
    assert!(planned(&prior, &config) == prior);
}

#[test]
fn a_patch_that_sets_a_label_equals_the_label() {
    let mut prior = imported(&[]);
    general_pool(&mut prior).labels = map(&[("tier", "data")]);
    let mut config = config_for_import();
    general_pool(&mut config).config_patches = list(&["machine: {nodeLabels: {tier: data}}"]);
    assert!(planned(&prior, &config) == prior);
}

#[test]
fn plans_the_configured_values_after_a_change() {
    let prior = imported(&[SYSCTL]);
    let mut config = configured();
    config.config_patches = list(&["machine: {sysctls: {vm.max_map_count: 65530}}"]);
    let plan = planned(&prior, &config);
    assert_eq!(plan.config_patches, config.config_patches);
    assert!(plan.talos_api_allowed_cidrs.is_null());
    assert!(
        plan.kubernetes_api_allowed_cidrs == prior.kubernetes_api_allowed_cidrs,
        "null is the default"
    );
}

#[test]
fn removed_patches_are_a_change() {
    let prior = ClusterModel {
        config_patches: list(&[SYSCTL]),
        ..configured()
    };
    assert!(planned(&prior, &configured()).config_patches.is_null());
}

#[test]
fn a_new_pool_does_not_get_the_patches_of_the_others() {
    let prior = imported(&[SYSCTL]);
    let mut config = config_for_import();
    control_plane_mut(&mut config).config_patches = list(&[SYSCTL]);
    general_pool(&mut config).config_patches = list(&[SYSCTL]);
    assert!(planned(&prior, &config) == prior);
    config
        .worker_pool
        .known_mut()
        .unwrap()
        .insert(0, pool("bare", 1));
    let mut plan = planned(&prior, &config);
    assert!(plan.config_patches.is_null());
    assert_eq!(general_pool(&mut plan).config_patches, list(&[SYSCTL]));
}

#[test]
fn the_order_of_pools_does_not_matter() {
    let ordered = |names: [&str; 2]| {
        let mut model = imported(&[]);
        let all = names.map(|name| WorkerPool {
            name: name.into(),
            ..general_pool(&mut model).clone()
        });
        model.worker_pool = Value::Known(all.to_vec());
        model
    };
    let prior = ordered(["general", "database"]);
    let mut config = ordered(["database", "general"]);
    assert!(planned(&prior, &config) == prior);
    // A pool that changes keeps its configured position.
    general_pool(&mut config).count = 3.into();
    assert!(planned(&prior, &config).worker_pool == config.worker_pool);
    // Terraform refuses a plan with null for a configured attribute.
    let mut without_labels = ordered(["general", "database"]);
    general_pool(&mut without_labels).labels = Value::Null;
    let mut reordered = ordered(["database", "general"]);
    general_pool(&mut reordered).labels = Value::Null;
    assert!(planned(&without_labels, &reordered).worker_pool == reordered.worker_pool);
}

#[test]
fn a_larger_pool_uses_the_configured_zones() {
    let prior = imported(&[]);
    let mut config = config_for_import();
    general_pool(&mut config).zones = list(&["a", "b"]);
    assert_eq!(general_pool(&mut planned(&prior, &config)).zones, list(&[]));
    general_pool(&mut config).count = 3.into();
    assert_eq!(
        general_pool(&mut planned(&prior, &config)).zones,
        list(&["a", "b"])
    );
}

#[test]
fn unknown_patches_are_planned_as_configured() {
    let mut config = config_for_import();
    config.config_patches = Value::Known(vec![Value::unknown()]);
    assert_eq!(
        planned(&imported(&[SYSCTL]), &config).config_patches,
        config.config_patches
    );
}
