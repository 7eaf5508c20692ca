//! Compares a plan, which has the write-only values, with a state, which does not.

use tf_provider::Value;

use super::cluster::ClusterModel;
use crate::cloud_blocks::DigitalOceanCluster;

impl ClusterModel {
    /// Returns the model without its write-only values.
    pub(crate) fn stored(&self) -> Self {
        let mut model = self.clone();
        model.config_patches_wo = Value::Null;
        model.secrets_wo = Value::Null;
        if let Some(control_plane) = model.control_plane.known_mut() {
            control_plane.config_patches_wo = Value::Null;
        }
        for pool in model.worker_pool.known_mut().into_iter().flatten() {
            pool.config_patches_wo = Value::Null;
        }
        for machine in model.machines_mut() {
            machine.config_patches_wo = Value::Null;
        }
        model.digitalocean = model.digitalocean.map(DigitalOceanCluster::stored);
        model
    }

    /// Returns whether this plan changes at most the settings that do not concern the nodes.
    pub(crate) fn changes_only_settings_of(&self, prior: &Self) -> bool {
        let plan = self.stored();
        let mut metal = prior.metal.clone();
        if let (Some(metal), Some(planned)) = (metal.known_mut(), plan.metal.known()) {
            metal.wipe_on_destroy = planned.wipe_on_destroy.clone();
            metal.accept_unreachable = planned.accept_unreachable.clone();
            metal.shut_down_after_reset = planned.shut_down_after_reset.clone();
            metal.adopt = planned.adopt.clone();
        }
        let with_planned_settings = Self {
            metal,
            erased_disks: plan.erased_disks.clone(),
            deletion_protection: plan.deletion_protection.clone(),
            destroy_if_unreachable: plan.destroy_if_unreachable.clone(),
            delete_volumes: plan.delete_volumes.clone(),
            drain_timeout: plan.drain_timeout.clone(),
            health_check: plan.health_check.clone(),
            accept_config_loss: plan.accept_config_loss.clone(),
            accept_image_loss: plan.accept_image_loss.clone(),
            accept_volume_loss: plan.accept_volume_loss.clone(),
            unchecked_disruption_budgets: plan.unchecked_disruption_budgets.clone(),
            timeouts: plan.timeouts.clone(),
            max_disruption: plan.max_disruption.clone(),
            rollout: plan.rollout.clone(),
            etcd_snapshots: plan.etcd_snapshots.clone(),
            restore_from: plan.restore_from.clone(),
            ..prior.clone()
        };
        with_planned_settings == plan
    }
}
