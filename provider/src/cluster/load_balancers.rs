//! Registers the cluster's nodes with the load balancers.

use std::net::Ipv4Addr;

use clouds::MachineRole;
use tf_provider::Diagnostics;

use super::cluster_context::ClusterContext;
use super::machines::{Machines, running_machine_ids};
use super::model::ClusterModel;
use crate::diagnostics;

impl ClusterContext<'_> {
    /// Registers the control-plane nodes with the API load balancer, and allows all nodes to reach it.
    pub(super) async fn register_control_plane(&self, machines: &Machines) -> Result<(), Diagnostics> {
        let mut addresses: Vec<Ipv4Addr> = machines.values().filter_map(|machine| machine.public_ip).collect();
        if self.cluster.public_api == Some(true) {
            addresses.extend(&self.region_context.region.nat_addresses);
        }
        self.cloud().allow_nodes(self.cluster, &addresses).await.map_err(|error| {
            Diagnostics::from(diagnostics::apply_error("Cannot allow the nodes to reach the API load balancer", &error))
        })?;
        let ids = running_machine_ids(machines, MachineRole::ControlPlane);
        self.cloud().set_targets(&self.cluster.api_target_group_ids, &ids).await.map_err(|error| {
            diagnostics::apply_error("Cannot register the control-plane nodes with the API load balancer", &error).into()
        })
    }

    /// Registers the workers with the region's ingress load balancer if `ingress` is true, or deregisters them if it was true
    /// before.
    pub(super) async fn register_workers(
        &self,
        plan: &ClusterModel,
        machines: &Machines,
        was_registered: bool,
    ) -> Result<(), Diagnostics> {
        let register = plan.ingress.known() == Some(&true);
        if !register && !was_registered {
            return Ok(());
        }
        let Some(ingress) = &self.region_context.region.ingress else { return Ok(()) };
        let failed = |error: clouds::Error| {
            Diagnostics::from(diagnostics::apply_error("Cannot register the workers with the ingress load balancer", &error))
        };
        self.cloud().allow_ingress(self.cluster, &self.region_context.region, register).await.map_err(failed)?;
        let ids = if register { running_machine_ids(machines, MachineRole::Worker) } else { Vec::new() };
        self.cloud().set_targets(&ingress.target_group_ids, &ids).await.map_err(failed)
    }
}
