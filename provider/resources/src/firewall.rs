//! CIDR blocks that a firewall allows, and the number of rules that they need.

use std::time::Duration;

use clouds::{CloudRegion, ProviderType, Support};
use ipnet::Ipv4Net;
use tf_provider::{Diagnostic, Path, PlanContext, Value, path};

use crate::provider_data::ProviderData;
use crate::values::{same_elements, strings};

/// CIDR block of all IPv4 addresses.
pub(crate) const ANYWHERE: &str = "0.0.0.0/0";
/// The plan assumes the default quota if reading that of the account takes longer.
const QUOTA_TIMEOUT: Duration = Duration::from_secs(10);

/// Returns the CIDR blocks in an attribute, or `None` if one is unknown. Null allows all addresses.
pub(crate) fn allowed_cidrs(attribute: &Value<Vec<Value<String>>>) -> Option<Vec<String>> {
    if attribute.is_null() {
        Some(vec![ANYWHERE.to_owned()])
    } else {
        strings(attribute)
    }
}

/// Returns whether an attribute is known to allow less than everyone.
pub(crate) fn is_restricted(attribute: &Value<Vec<Value<String>>>) -> bool {
    allowed_cidrs(attribute).is_some_and(|cidrs| !cidrs.iter().any(|cidr| cidr == ANYWHERE))
}

/// The rules of a firewall that needs more than the cloud allows by default.
#[derive(Debug, PartialEq)]
pub(crate) struct ExcessRules {
    /// Number of all its rules.
    pub(crate) count: usize,
    /// Number of those that are not for CIDR blocks.
    others: usize,
    default_quota: usize,
    quota_name: &'static str,
    /// The attribute with the most CIDR blocks.
    attribute: Path,
}

impl ExcessRules {
    /// Warns unless the account's quota is high enough. Assumes the default if the cloud region is
    /// unknown or does not report the quota.
    pub(crate) async fn warn(
        &self,
        cx: &PlanContext<ProviderData>,
        cloud_region: Option<&CloudRegion>,
    ) {
        let quota = match cloud_region {
            Some(cloud_region) => Box::pin(account_quota(&cx.provider_data, cloud_region)).await,
            None => None,
        };
        if let Some(warning) = self.warning(quota) {
            cx.warn(warning);
        }
    }

    fn warning(&self, account_quota: Option<usize>) -> Option<Diagnostic> {
        let Self {
            count,
            others,
            default_quota,
            quota_name,
            attribute,
        } = self;
        let (whose, max, outcome) = match account_quota {
            Some(max) if *count <= max => return None,
            Some(max) => ("account's", max, "The apply will fail"),
            None => (
                "default",
                *default_quota,
                "Unless your account has a higher quota, the apply fails",
            ),
        };
        let more = if *others == 0 {
            String::new()
        } else {
            format!(", and the cluster itself needs {others}")
        };
        Some(
            Diagnostic::warning(format!(
                "The firewall needs {count} rules, but the {whose} quota is {max}"
            ))
            .detail(format!(
                "Each port needs a rule for each CIDR block{more}. {outcome}. Combine CIDR \
                 blocks, or increase the quota \"{quota_name}\"."
            ))
            .at(attribute.clone()),
        )
    }
}

/// Returns the account's quota of rules, or `None` if it cannot be read. The permission for it is
/// optional.
async fn account_quota(provider: &ProviderData, cloud_region: &CloudRegion) -> Option<usize> {
    let connection = provider
        .connection_if_known(cloud_region)
        .await
        .ok()
        .flatten()?;
    let quotas = connection.cloud.quotas()?;
    match tokio::time::timeout(QUOTA_TIMEOUT, quotas.firewall_rule_quota()).await {
        Ok(Ok(quota)) => return quota,
        Ok(Err(error)) => tracing::info!(%error, "cannot read the quota of firewall rules"),
        Err(_) => tracing::info!("cannot read the quota of firewall rules in time"),
    }
    None
}

/// Returns the rules of a cluster's nodes if they exceed the default quota.
pub(crate) fn excess_node_rules(
    cloud: ProviderType,
    lists: &[(Path, Vec<String>)],
) -> Option<ExcessRules> {
    let others = cloud.descriptor().firewall.as_ref()?.node_rules;
    excess(cloud, lists, 1, others)
}

/// Returns the rules of a load balancer if they exceed the default quota. `ports` is the number of
/// ports that each CIDR block can reach.
pub(crate) fn excess_rules(
    cloud: ProviderType,
    lists: &[(Path, Vec<String>)],
    ports: usize,
) -> Option<ExcessRules> {
    excess(cloud, lists, ports, 0)
}

fn excess(
    cloud: ProviderType,
    lists: &[(Path, Vec<String>)],
    ports: usize,
    others: usize,
) -> Option<ExcessRules> {
    let limits = cloud.descriptor().firewall.as_ref()?;
    let count = others + ports * lists.iter().map(|(_, cidrs)| cidrs.len()).sum::<usize>();
    let (longest, _) = lists.iter().max_by_key(|(_, cidrs)| cidrs.len())?;
    if count <= limits.max_rules {
        return None;
    }
    Some(ExcessRules {
        count,
        others,
        default_quota: limits.max_rules,
        quota_name: limits.quota,
        attribute: longest.clone(),
    })
}

/// Refuses different CIDR blocks for the two APIs of a cluster, if the cloud's firewall has one
/// list for both.
pub(crate) fn check_same_cidrs(
    cloud: ProviderType,
    kubernetes: &[String],
    talos: &[String],
) -> Result<(), Diagnostic> {
    let supported = &cloud.descriptor().capabilities;
    match supported.separate_api_firewalls {
        Support::Unsupported(reason)
            if supported.firewall.is_supported() && !same_elements(kubernetes, talos) =>
        {
            Err(Diagnostic::error(format!(
                "Both APIs need the same allowed CIDR blocks on `{cloud}`"
            ))
            .detail(format!(
                "{reason} Set `kubernetes_api_allowed_cidrs` and `talos_api_allowed_cidrs` \
                 to the same list."
            ))
            .at(path!("talos_api_allowed_cidrs")))
        }
        _ => Ok(()),
    }
}

/// Refuses CIDR blocks for a load balancer without a public address, if the cloud would not enforce
/// them within `network`.
pub(crate) fn check_internal(
    cloud: ProviderType,
    network: Ipv4Net,
    (attribute, cidrs): &(Path, Vec<String>),
) -> Result<(), Diagnostic> {
    let supported = &cloud.descriptor().capabilities;
    let has_network = cidrs.iter().any(|cidr| {
        cidr.parse::<Ipv4Net>()
            .is_ok_and(|cidr| cidr.contains(&network))
    });
    match supported.internal_firewall {
        Support::Unsupported(reason)
            if supported.private_topology.is_supported() && !has_network =>
        {
            Err(Diagnostic::error(format!(
                "`{attribute}` must include the region's network on `{cloud}`"
            ))
            .detail(format!("{reason} Add `{network}`."))
            .at(attribute.clone()))
        }
        _ => Ok(()),
    }
}

/// Refuses more nodes than can reach the Kubernetes API. They use its public address, so each needs
/// a rule unless all addresses are allowed. `deleted` is the number of old nodes, which exist until
/// the new ones are ready.
pub(crate) fn check_nodes(
    cloud: ProviderType,
    kubernetes_api_allowed_cidrs: &[String],
    planned: usize,
    deleted: usize,
) -> Result<(), Diagnostic> {
    let Some(limits) = &cloud.descriptor().firewall else {
        return Ok(());
    };
    let is_open = kubernetes_api_allowed_cidrs.is_empty()
        || kubernetes_api_allowed_cidrs
            .iter()
            .any(|cidr| cidr == ANYWHERE);
    let nodes = planned + deleted;
    if is_open || nodes <= limits.max_nodes {
        return Ok(());
    }
    let (composition, remedy) = if deleted == 0 {
        (String::new(), "Use fewer nodes")
    } else {
        (
            format!(
                " during the apply: {planned} planned ones, and {deleted} old ones that are \
                 deleted afterwards"
            ),
            "Replace fewer nodes at once",
        )
    };
    Err(Diagnostic::error("Too many nodes for a restricted Kubernetes API")
        .detail(format!(
            "The cluster would have {nodes} nodes{composition}. Each node needs a firewall rule \
             to reach the API, and the firewall supports at most {} nodes. {remedy}, or allow \
             `{ANYWHERE}`.",
            limits.max_nodes
        ))
        .at(path!("kubernetes_api_allowed_cidrs")))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cidrs(count: usize) -> Vec<String> {
        (0..count)
            .map(|number| format!("10.0.{number}.0/24"))
            .collect()
    }

    #[test]
    fn counts_a_rule_for_each_port_and_cidr_block() {
        let rules = |count, ports| {
            excess_rules(
                ProviderType::Aws,
                &[(path!("ingress_allowed_cidrs"), cidrs(count))],
                ports,
            )
        };
        assert_eq!(rules(30, 2), None);
        let too_many = rules(31, 2).unwrap();
        assert_eq!(too_many.warning(Some(62)), None);
        assert!(
            too_many
                .warning(Some(61))
                .unwrap()
                .to_string()
                .contains("the account's quota is 61")
        );
        insta::assert_snapshot!(too_many.warning(None).unwrap(), @r#"ingress_allowed_cidrs: The firewall needs 62 rules, but the default quota is 60: Each port needs a rule for each CIDR block. Unless your account has a higher quota, the apply fails. Combine CIDR blocks, or increase the quota "Inbound or outbound rules per security group"."#);
        assert_eq!(
            excess_rules(ProviderType::Docker, &[(path!("x"), cidrs(99))], 2),
            None
        );
    }

    #[test]
    fn nodes_have_rules_for_load_balancers_too() {
        let rules = |count| {
            excess_node_rules(
                ProviderType::Aws,
                &[(path!("talos_api_allowed_cidrs"), cidrs(count))],
            )
        };
        assert_eq!(rules(55), None);
        let text = rules(56).unwrap().warning(None).unwrap().to_string();
        assert!(
            text.contains("needs 61 rules")
                && text.contains("CIDR block, and the cluster itself needs 5."),
            "{text}"
        );
    }

    #[test]
    fn nodes_need_rules_only_if_the_api_is_restricted() {
        let check = |cidrs: &[String], nodes| check_nodes(ProviderType::Aws, cidrs, nodes, 0);
        assert_eq!(check(&cidrs(1), 240), Ok(()));
        assert_eq!(check(&[ANYWHERE.to_owned()], 1000), Ok(()));
        insta::assert_snapshot!(check(&cidrs(1), 241).unwrap_err(), @"kubernetes_api_allowed_cidrs: Too many nodes for a restricted Kubernetes API: The cluster would have 241 nodes. Each node needs a firewall rule to reach the API, and the firewall supports at most 240 nodes. Use fewer nodes, or allow `0.0.0.0/0`.");
        // A replacement of all workers creates the new ones first.
        insta::assert_snapshot!(check_nodes(ProviderType::Aws, &cidrs(1), 133, 130).unwrap_err(), @"kubernetes_api_allowed_cidrs: Too many nodes for a restricted Kubernetes API: The cluster would have 263 nodes during the apply: 133 planned ones, and 130 old ones that are deleted afterwards. Each node needs a firewall rule to reach the API, and the firewall supports at most 240 nodes. Replace fewer nodes at once, or allow `0.0.0.0/0`.");
    }
}
