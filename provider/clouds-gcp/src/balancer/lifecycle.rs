//! Creates, reads and deletes load balancers.

use std::net::Ipv4Addr;

use clouds::tags::Tags;
use clouds::{Error, Machine, MachineRole, MachineStatus, Result};
use futures_util::future::try_join_all;
use google_cloud_compute_v1::model::target_tcp_proxy::ProxyHeader;
use google_cloud_compute_v1::model::{
    Address, BackendService, ForwardingRule, GlobalSetLabelsRequest, HealthCheck, InstanceGroup,
    RegionSetLabelsRequest, SecurityPolicy, TargetTcpProxiesSetProxyHeaderRequest, TargetTcpProxy,
};
use ipnet::Ipv4Net;

use super::parts::{Balancer, Port, groups_of, has_named_ports, set_named_ports, update_service};
use crate::compute::{CACHED, Kind, Location, change, drift, is_like, last_segment, unsigned};
use crate::failure::{poll, while_stale};
use crate::labels::LabelChange;

pub(crate) struct BalancerSpec<'a> {
    /// The allowed CIDR blocks for each port.
    pub(crate) allowed_cidrs: [&'a [Ipv4Net]; 2],
    /// Further clients of the first port.
    pub(crate) nodes: &'a [Ipv4Addr],
    pub(crate) proxy_protocol: bool,
    pub(crate) labels: LabelChange<'a>,
}

#[derive(Default)]
pub(crate) struct BalancerState {
    pub(crate) id: String,
    pub(crate) address: String,
    /// The allowed CIDR blocks for each port.
    pub(crate) allowed_cidrs: [Vec<Ipv4Net>; 2],
    pub(crate) proxy_protocol: bool,
    pub(crate) drift: Vec<String>,
}

/// Refuses CIDR blocks that an internal load balancer would not enforce.
pub(crate) fn check_cidrs(
    public: bool,
    network: Ipv4Net,
    attribute: &str,
    cidrs: &[Ipv4Net],
) -> Result<()> {
    if public || cidrs.iter().any(|cidr| cidr.contains(&network)) {
        return Ok(());
    }
    Err(Error::Unsupported {
        feature: format!("`{attribute}` without the region's network"),
        message: format!(
            "internal load balancers on Google Cloud accept every client in their network. Add \
             `{network}`"
        ),
    })
}

impl Balancer<'_> {
    /// Creates or updates the load balancer. Returns its address.
    pub(crate) async fn apply(&self, spec: &BalancerSpec<'_>) -> Result<String> {
        let zones = self.cloud.compute.zones().await?;
        let groups = try_join_all(zones.iter().map(|zone| self.apply_group(zone)));
        let (address, _) = tokio::try_join!(Box::pin(self.reserve_address()), groups)?;
        let mut groups = self.own_groups().await?;
        // The groups of pools move over from the load balancer that this one replaces.
        if let Some(old) = self.counterpart() {
            groups.extend(old.find(self.ports[0]).await?.iter().flat_map(groups_of));
        }
        let address = &address;
        let groups = &groups;
        let apply = |index: usize, nodes| async move {
            let port = self.ports[index];
            Box::pin(self.apply_service(port, groups)).await?;
            // The policy comes before the forwarding rule, so that the port is never open to
            // everyone.
            if self.is_public() {
                Box::pin(self.restrict(port, spec.allowed_cidrs[index], nodes)).await?;
            }
            Box::pin(self.apply_proxy(port, spec.proxy_protocol)).await?;
            Box::pin(self.apply_rule(port, address, spec.labels)).await
        };
        tokio::try_join!(apply(0, spec.nodes), apply(1, &[]))?;
        Ok(address.clone())
    }

    async fn own_groups(&self) -> Result<Vec<String>> {
        let compute = &self.cloud.compute;
        let zones = compute.zones().await?.iter().cloned().map(Location::Zone);
        Ok(zones
            .map(|zone| compute.path::<InstanceGroup>(&zone, &self.name))
            .collect())
    }

    async fn reserve_address(&self) -> Result<String> {
        let mut poll = poll();
        loop {
            if let Some(address) = self
                .cloud
                .compute
                .ensure(&self.at, &self.address())
                .await?
                .address
            {
                return Ok(address);
            }
            poll.pause_or_timeout(&format!("address `{}`", self.name), "reserved")
                .await?;
        }
    }

    async fn apply_group(&self, zone: &str) -> Result<()> {
        let compute = &self.cloud.compute;
        let group = compute
            .ensure(&Location::Zone(zone.to_owned()), &self.group())
            .await?;
        set_named_ports(compute, &group, self.ports).await
    }

    async fn apply_service(&self, port: Port, groups: &[String]) -> Result<()> {
        let compute = &self.cloud.compute;
        let name = &self.name_of(port);
        let check = self.health_check(port);
        if !is_like(&compute.ensure(&self.at, &check).await?, &check) {
            if self.is_public() {
                change!(
                    compute,
                    "compute.healthChecks.update",
                    name,
                    HealthChecks.update().set_health_check(name).set_body(check)
                )?;
            } else {
                let call = "compute.regionHealthChecks.update";
                let region = &compute.region;
                change!(
                    compute,
                    call,
                    name,
                    RegionHealthChecks
                        .update()
                        .set_region(region)
                        .set_health_check(name)
                        .set_body(check)
                )?;
            }
        }
        while_stale(|| async {
            let current = compute
                .ensure(&self.at, &self.service(port, BackendService::new(), groups))
                .await?;
            let desired = self.service(port, current.clone(), groups);
            if is_like(&current, &desired) {
                Ok(())
            } else {
                update_service(compute, &self.at, &desired).await
            }
        })
        .await
    }

    async fn apply_proxy(&self, port: Port, proxy_protocol: bool) -> Result<()> {
        let compute = &self.cloud.compute;
        let name = &self.name_of(port);
        let header = if proxy_protocol { "PROXY_V1" } else { "NONE" };
        let desired = self.proxy(port).set_proxy_header(header);
        let current = compute.ensure(&self.at, &desired).await?;
        if is_like(&current, &desired) {
            return Ok(());
        }
        if self.is_public() && is_like(&current, &self.proxy(port)) {
            let call = "compute.targetTcpProxies.update";
            let body = TargetTcpProxiesSetProxyHeaderRequest::new().set_proxy_header(header);
            return change!(
                compute,
                call,
                name,
                TargetTcpProxies
                    .set_proxy_header()
                    .set_target_tcp_proxy(name)
                    .set_body(body)
            );
        }
        // A regional proxy cannot change.
        self.delete_part::<ForwardingRule>(port).await?;
        self.delete_part::<TargetTcpProxy>(port).await?;
        compute.ensure(&self.at, &desired).await.map(drop)
    }

    async fn apply_rule(&self, port: Port, address: &str, labels: LabelChange<'_>) -> Result<()> {
        let compute = &self.cloud.compute;
        let name = &self.name_of(port);
        let desired = self.rule(port, address);
        if !is_like(&compute.ensure(&self.at, &desired).await?, &desired) {
            self.delete_part::<ForwardingRule>(port).await?;
        }
        // An insert ignores labels.
        while_stale(|| async {
            let rule = compute.ensure(&self.at, &desired).await?;
            let Some(labels) = labels.of(&rule.labels) else { return Ok(()) };
            if self.is_public() {
                let body =
                    GlobalSetLabelsRequest::new().set_labels(labels).set_or_clear_label_fingerprint(rule.label_fingerprint);
                let call = "compute.globalForwardingRules.setLabels";
                change!(compute, call, name, without_id GlobalForwardingRules.set_labels().set_resource(name).set_body(body))
            } else {
                let body =
                    RegionSetLabelsRequest::new().set_labels(labels).set_or_clear_label_fingerprint(rule.label_fingerprint);
                let call = "compute.forwardingRules.setLabels";
                let region = &compute.region;
                change!(compute, call, name, ForwardingRules.set_labels().set_region(region).set_resource(name).set_body(body))
            }
        })
        .await
    }

    pub(crate) async fn read_address(&self) -> Result<Option<String>> {
        Ok(self
            .cloud
            .compute
            .find::<Address>(&self.at, &self.owner, &self.name)
            .await?
            .and_then(|address| address.address))
    }

    /// Returns `None` if it has no address. `nodes` is [`BalancerSpec::nodes`].
    pub(crate) async fn read(&self, nodes: &[Ipv4Addr]) -> Result<Option<BalancerState>> {
        let Some(address) = self.read_address().await? else {
            return Ok(None);
        };
        let compute = &self.cloud.compute;
        let groups = self.own_groups().await?;
        let mut state = BalancerState {
            id: compute.path::<Address>(&self.at, &self.name),
            address,
            ..BalancerState::default()
        };
        let mut headers = Vec::new();
        for (index, port) in self.ports.into_iter().enumerate() {
            let (check, service, proxy, rule) = tokio::try_join!(
                self.find::<HealthCheck>(port),
                self.find::<BackendService>(port),
                self.find::<TargetTcpProxy>(port),
                self.find::<ForwardingRule>(port)
            )?;
            let (cidrs, has_nodes) = self
                .allowed(port, if index == 0 { nodes } else { &[] })
                .await?;
            state.allowed_cidrs[index] = cidrs;
            headers.extend(
                proxy
                    .as_ref()
                    .map(|proxy| proxy.proxy_header == Some(ProxyHeader::ProxyV1)),
            );
            let is_uniform = headers.first() == headers.last();
            let parts = [
                (
                    "health check",
                    check.map(|check| is_like(&check, &self.health_check(port))),
                ),
                (
                    "backend service",
                    service.map(|service| {
                        is_like(&service, &self.service(port, service.clone(), &groups))
                    }),
                ),
                ("security policy", Some(has_nodes)),
                (
                    "target proxy",
                    proxy.map(|proxy| is_uniform && is_like(&proxy, &self.proxy(port))),
                ),
                (
                    "forwarding rule",
                    rule.map(|rule| is_like(&rule, &self.rule(port, &state.address))),
                ),
            ];
            state.drift.extend(
                parts
                    .into_iter()
                    .filter_map(|(kind, is_intact)| drift(kind, &self.name_of(port), is_intact)),
            );
        }
        state.proxy_protocol = headers.contains(&true);
        let all = compute.list_zonal::<InstanceGroup>(CACHED).await?;
        let have_ports = all
            .iter()
            .all(|group| group.name() != self.name || has_named_ports(group, self.ports));
        state
            .drift
            .extend(drift("instance group", &self.name, Some(have_ports)));
        if let Some(old) = self.counterpart()
            && let Some(address) = old.read_address().await?
        {
            state.drift.push(format!(
                "the former load balancer at {address} still exists"
            ));
        }
        Ok(Some(state))
    }

    /// Returns those of the labels that both forwarding rules have.
    pub(crate) async fn common_labels(&self, mut labels: Tags) -> Result<Tags> {
        for port in self.ports {
            if let Some(rule) = self.find::<ForwardingRule>(port).await? {
                labels.retain(|key, value| rule.labels.get(key) == Some(value));
            }
        }
        Ok(labels)
    }

    /// Compares the size of each instance group with the number of control-plane nodes in its zone.
    /// Listing the members would cost a call for each zone.
    pub(crate) async fn target_drift(&self, machines: &[Machine]) -> Result<Vec<String>> {
        let mut changes = Vec::new();
        for group in self
            .cloud
            .compute
            .list_zonal::<InstanceGroup>(CACHED)
            .await?
        {
            let zone = last_segment(group.zone.as_ref());
            let nodes = machines.iter().filter(|machine| {
                machine.role == MachineRole::ControlPlane && machine.zone == zone
            });
            let running = nodes
                .clone()
                .filter(|machine| machine.status == MachineStatus::Running);
            let size = unsigned(group.size) as usize;
            if group.name() == self.name && !(running.count()..=nodes.count()).contains(&size) {
                changes.push(format!(
                    "the API load balancer has other targets in `{zone}`"
                ));
            }
        }
        Ok(changes)
    }

    async fn delete_part<K: Kind>(&self, port: Port) -> Result<()> {
        self.cloud
            .compute
            .delete_own::<K>(&self.at, &self.owner, &self.name_of(port))
            .await
    }

    /// Deletes all but the instance groups.
    async fn delete_front(&self) -> Result<()> {
        let delete = |port| async move {
            self.delete_part::<ForwardingRule>(port).await?;
            self.delete_part::<TargetTcpProxy>(port).await?;
            self.delete_part::<BackendService>(port).await?;
            self.delete_part::<HealthCheck>(port).await?;
            if self.is_public() {
                self.delete_part::<SecurityPolicy>(port).await
            } else {
                Ok(())
            }
        };
        try_join_all(self.ports.map(delete)).await?;
        self.cloud
            .compute
            .delete_own::<Address>(&self.at, &self.owner, &self.name)
            .await
    }

    /// Deletes the load balancer that this one has replaced.
    pub(crate) async fn delete_counterpart(&self) -> Result<()> {
        let Some(old) = self.counterpart() else {
            return Ok(());
        };
        old.delete_front().await
    }

    pub(crate) async fn delete(&self) -> Result<()> {
        tokio::try_join!(self.delete_front(), self.delete_counterpart())?;
        let compute = &self.cloud.compute;
        let zones: Vec<Location> = compute
            .zones()
            .await?
            .iter()
            .cloned()
            .map(Location::Zone)
            .collect();
        try_join_all(
            zones
                .iter()
                .map(|zone| compute.delete_own::<InstanceGroup>(zone, &self.owner, &self.name)),
        )
        .await
        .map(drop)
    }
}
