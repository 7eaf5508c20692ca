//! Replaces the default machine types that a new region does not offer.

use clouds::ProviderType;
use serde_json::{Value as Json, json};

use crate::yaml_edit::set_in;

/// The next choice for a type. It has the same architecture and vCPUs, and at least its memory.
const SUBSTITUTES: [(&str, &str); 9] = [
    ("m5.xlarge", "m6i.xlarge"),
    ("n2-highmem-2", "e2-highmem-2"),
    ("t3.large", "m6i.large"),
    ("t3.medium", "m6i.large"),
    ("t3.xlarge", "m6i.xlarge"),
    ("t3a.large", "t3.large"),
    ("t3a.xlarge", "t3.xlarge"),
    ("t4g.large", "m6g.large"),
    ("t4g.medium", "m6g.large"),
];

/// Changes the types of `control_plane` and `worker_pools`.
pub(super) fn fit(nodes: &mut Json, cloud: ProviderType, region: &str) {
    let offered = |machine_type: &Json| {
        let substitute = |name: &&str| Some(SUBSTITUTES.iter().find(|it| it.0 == *name)?.1);
        std::iter::successors(machine_type.as_str(), substitute)
            .find(|name| !cloud.descriptor().lacks(region, name))
            .map(|name| json!(name))
    };
    let fit_pool = |pool: &mut Json| {
        if let Some(machine_type) = offered(&pool["machine_type"]) {
            pool["machine_type"] = machine_type;
        }
        let Some(others) = pool["spot"]["instance_types"].as_array() else {
            return;
        };
        let mut kept = Vec::new();
        for other in others.iter().filter_map(offered) {
            if other != pool["machine_type"] && !kept.contains(&other) {
                kept.push(other);
            }
        }
        let kept = json!(Some(kept).filter(|kept| !kept.is_empty()));
        set_in(pool, &["spot", "instance_types"], &kept);
    };
    nodes
        .get_mut("control_plane")
        .into_iter()
        .for_each(fit_pool);
    let pools = nodes.get_mut("worker_pools").and_then(Json::as_object_mut);
    pools
        .into_iter()
        .flat_map(|it| it.values_mut())
        .for_each(fit_pool);
}
