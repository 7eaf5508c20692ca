//! Plans `kubeconfig` and `talosconfig`.

use std::collections::{BTreeMap, BTreeSet};

use clouds::ProviderType;
use talos::credentials::{expiry, talosconfig_nodes};
use tf_provider::Value;
use time::{Duration, OffsetDateTime};

use super::replacements::kept_node;
use crate::cluster::model::ClusterModel;
use crate::cluster::spec::nodes::DesiredNode;

/// The plan renews credentials that expire less than this time after the last refresh.
const RENEWAL: Duration = Duration::days(30);

/// The same for plans without a refresh. Shorter, so that an apply does not plan the renewal if its
/// saved plan did not.
const RENEWAL_WITHOUT_REFRESH: Duration = Duration::days(7);

const KUBECONFIG: &str = "kubeconfig";
const TALOSCONFIG: &str = "talosconfig";

/// Plans the credentials of a new cluster. By default, the state does not contain them.
pub(super) fn plan_new_credentials(plan: &mut ClusterModel) {
    if plan.credentials_in_state.known() == Some(&false) {
        plan.kubeconfig = Value::Null;
        plan.talosconfig = Value::Null;
    }
}

/// Keeps the credentials of the state, unless they are missing, expire soon, or name an endpoint or
/// nodes that change.
pub(super) fn plan_credentials(
    cloud: ProviderType,
    prior: &ClusterModel,
    expiring: &BTreeSet<String>,
    plan: &mut ClusterModel,
    planned: Option<&BTreeMap<String, DesiredNode>>,
) {
    if plan.credentials_in_state.is_unknown() {
        plan.kubeconfig = Value::unknown();
        plan.talosconfig = Value::unknown();
        return;
    }
    if plan.credentials_in_state.known() == Some(&false) {
        plan.kubeconfig = Value::Null;
        plan.talosconfig = Value::Null;
        return;
    }
    let valid = |attribute: &str, config: &'_ Value<String>| {
        let is_valid = |config: &&str| {
            plan.load_balancer_endpoint.is_known()
                && plan.endpoint == prior.endpoint
                && !expiring.contains(attribute)
                && !expires_within(config, RENEWAL_WITHOUT_REFRESH)
        };
        config.as_str().filter(is_valid).map(str::to_owned)
    };
    let keep = |config: Option<String>| config.map_or_else(Value::unknown, Value::from);
    let kubeconfig = valid(KUBECONFIG, &prior.kubeconfig);
    let talosconfig = valid(TALOSCONFIG, &prior.talosconfig);
    let talosconfig = talosconfig
        .filter(|config| planned.is_some_and(|planned| names_nodes(config, cloud, prior, planned)));
    plan.kubeconfig = keep(kubeconfig);
    plan.talosconfig = keep(talosconfig);
}

/// Returns the attributes whose credentials have to be renewed soon.
pub(crate) fn expiring_credentials(state: &ClusterModel) -> BTreeSet<String> {
    let attributes = [
        (KUBECONFIG, &state.kubeconfig),
        (TALOSCONFIG, &state.talosconfig),
    ];
    let expiring = attributes.into_iter().filter(|(_, config)| {
        config
            .as_str()
            .is_some_and(|text| expires_within(text, RENEWAL))
    });
    expiring
        .map(|(attribute, _)| attribute.to_owned())
        .collect()
}

fn expires_within(config: &str, time: Duration) -> bool {
    expiry(config).is_none_or(|expiry| expiry < OffsetDateTime::now_utc() + time)
}

/// Returns whether a `talosconfig` has the addresses of the control-plane nodes after the apply.
fn names_nodes(
    talosconfig: &str,
    cloud: ProviderType,
    prior: &ClusterModel,
    planned: &BTreeMap<String, DesiredNode>,
) -> bool {
    let control_plane = planned.values().filter(|node| node.is_control_plane());
    // A new node gets a new address.
    let Some(existing) = control_plane
        .map(|node| kept_node(cloud, prior, node))
        .collect::<Option<Vec<_>>>()
    else {
        return false;
    };
    let addresses: BTreeSet<String> = existing
        .iter()
        .filter_map(|node| node.private_ip.as_str().map(str::to_owned))
        .collect();
    talosconfig_nodes(talosconfig).is_some_and(|nodes| addresses == nodes.into_iter().collect())
}
