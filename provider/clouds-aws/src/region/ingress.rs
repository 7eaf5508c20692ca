//! The ingress load balancer: names, ports and security group.

use std::collections::{BTreeMap, BTreeSet};

use aws_sdk_ec2::types::SecurityGroup;
use aws_sdk_elasticloadbalancingv2::types::LoadBalancer;
use clouds::{AnchorResource, IngressState, RegionSpec, Result};

use crate::client::Aws;
use crate::load_balancer::{self, Port};
use crate::security_group::{self, Rule};
use crate::{anchors, naming, tags};

/// Node port for HTTPS.
const HTTPS: u16 = 30443;
/// Ports of the load balancer and the node ports behind them.
///
/// HTTPS decides for both whether a node is healthy. Route 53 fails over if one target group has no
/// healthy target (Route 53 API reference, `AliasTarget$EvaluateTargetHealth`), and a cluster does
/// not have to serve HTTP.
pub(crate) const PORTS: [Port; 2] = [
    Port {
        listener: 80,
        target: 30080,
        health_check: Some(HTTPS),
        proxy_protocol: false,
    },
    Port {
        listener: 443,
        target: HTTPS,
        health_check: None,
        proxy_protocol: false,
    },
];
// The plan counts the targets with this number.
const _: () = assert!(clouds::aws::TARGETS_PER_WORKER == PORTS.len());

pub(crate) fn balancer_name(anchor: &AnchorResource) -> String {
    naming::load_balancer(&naming::region_name(&anchor.scope), "ingress", &anchor.id)
}

pub(crate) fn target_group_names(anchor: &AnchorResource) -> Vec<String> {
    PORTS
        .iter()
        .map(|port| {
            load_balancer::target_group_name(&naming::region_name(&anchor.scope), *port, anchor)
        })
        .collect()
}

/// Creates or updates the security group of the load balancer.
pub(crate) async fn ensure_security_group(
    aws: &Aws,
    spec: &RegionSpec,
    anchor: &AnchorResource,
    tags: &tags::Tags,
) -> Result<SecurityGroup> {
    let name = naming::ingress_security_group(&spec.scope);
    let mut tags = tags.clone();
    tags.insert(
        tags::DISPLAY.to_owned(),
        format!("{}-ingress", naming::region_name(&spec.scope)),
    );
    let group = security_group::ensure(
        aws,
        anchors::vpc_id(anchor),
        &name,
        "Ingress load balancer",
        &tags,
    )
    .await?;
    let rules: BTreeSet<Rule> = PORTS
        .iter()
        .flat_map(|port| Rule::from_cidrs(port.listener, &spec.ingress_allowed_cidrs))
        .collect();

    security_group::sync(aws, &group, &rules, |_| "ingress", |_| true).await?;
    Ok(group)
}

/// Returns the state of the load balancer, without the allowed CIDR blocks and the PROXY protocol.
pub(crate) fn state(
    balancer: &LoadBalancer,
    security_group_id: &str,
    target_groups: &[String],
) -> IngressState {
    IngressState {
        sizing: None,
        id: load_balancer::arn_of(balancer).to_owned(),
        public: load_balancer::is_public(balancer),
        address: balancer.dns_name().unwrap_or_default().to_owned(),
        firewall_id: security_group_id.to_owned(),
        target_group_ids: target_groups.to_vec(),
        allowed_cidrs: Vec::new(),
        proxy_protocol: false,
        ports: BTreeMap::new(),
    }
}
