//! Checks the planned machine configs.

use std::collections::BTreeMap;

use tf_provider::{Diagnostic, Diagnostics, path};

use super::context::Context;
use super::groups::{check_node_templates, with_groups};
use super::host_firewall::check_ports;
use crate::cluster::access::secrets;
use crate::cluster::spec::machine_config::ConfigInput;
use crate::cluster::spec::nodes::DesiredNode;

/// Checks that Talos and Kubernetes accept the planned machine configs, and that the cloud accepts
/// their size. The nodes of a pool differ only in their zone, so it checks the first of each.
pub(super) fn check_configs(
    context: Context<'_>,
    errors: &mut Diagnostics,
) -> Result<(), Diagnostics> {
    let Context {
        cx, prior, plan, ..
    } = context;
    let (Some(planned), Some(input)) = (context.nodes, ConfigInput::new(plan)) else {
        return Ok(());
    };
    let secrets = match (prior, context.secrets) {
        (None, _) => &secrets::placeholder()?,
        (Some(_), Some(secrets)) => secrets,
        (Some(_), None) => return Ok(()),
    };
    let configs = &input.with_secrets(secrets);
    let cloud = context.cloud();
    if let Some(cloud) = cloud {
        check_node_templates(cloud, plan, configs, errors);
    }
    let planned = &with_groups(None, plan, planned);
    let mut groups_by_hostname: BTreeMap<String, Vec<&DesiredNode>> = BTreeMap::new();
    let mut conflicts = Vec::new();
    for node in planned.values().filter(|node| node.is_sample()) {
        match configs.check(node, cloud) {
            Ok(config) => {
                if node.is_control_plane() {
                    errors.extend(super::pod_blocks::check_pod_blocks(prior, plan, &config));
                }
                // `config_effects` checks the pools that have nodes, if their firewall changes.
                if prior.is_none_or(|prior| prior.node(&node.name()).is_none()) {
                    // Nobody knows yet how a new node is reached, so other nodes must reach it.
                    errors.extend(check_ports(cx, prior, plan, node, &config, false).err());
                }
                conflicts.extend(super::integration::check_config(configs, node, &config).err());
                if let Some(hostname) = config.hostname() {
                    groups_by_hostname
                        .entry(hostname.to_lowercase())
                        .or_default()
                        .push(node);
                }
            }
            Err(error) => errors.extend(error),
        }
    }
    let shared: Vec<Diagnostic> = groups_by_hostname
        .iter()
        .filter_map(|(hostname, groups)| shared_hostname(hostname, groups, planned))
        .collect();
    // A shared hostname is the greater problem, and has the same remedy.
    errors.extend(if shared.is_empty() { conflicts } else { shared });
    Ok(())
}

/// Returns the error for several nodes with the same hostname. In Kubernetes, they would be one
/// node.
fn shared_hostname(
    hostname: &str,
    groups: &[&DesiredNode],
    planned: &BTreeMap<String, DesiredNode>,
) -> Option<Diagnostic> {
    let is_in_group = |node: &&DesiredNode| {
        groups.iter().any(|group| {
            group.role == node.role && group.pool == node.pool && group.listed == node.listed
        })
    };
    let count = planned.values().filter(is_in_group).count();
    let attribute = match groups {
        [group] => group.config_path().attribute("config_patches"),
        _ => path!("config_patches"),
    };
    let names: Vec<String> = groups.iter().map(|group| group.group()).collect();
    (count > 1).then(|| {
        Diagnostic::error(format!("{count} nodes have the hostname `{hostname}`"))
            .detail(format!(
                "A patch sets it for all nodes of {}, but Kubernetes distinguishes nodes by \
                 their hostnames. Remove it from the patch. Then each node gets its own.",
                names.join(" and ")
            ))
            .at(attribute)
    })
}
