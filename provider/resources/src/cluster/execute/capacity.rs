//! Checks that the workers which the planner has counted on still serve, before another one goes
//! down.
//!
//! A step for many workers takes long. If one failed meanwhile and the step went on, more than
//! `max_unavailable` workers would be down.

use std::collections::BTreeMap;

use planner::Action;
use talos::kubernetes::NodeWatch;
use tf_provider::Diagnostics;

use super::run::{Context, ObservedNode, RESPONSE_TIMEOUT};
use crate::cluster::observe::survey::is_down;

/// The workers of the pool that a step disrupts.
pub(super) struct Capacity {
    is_checked: bool,
    /// Whether each was schedulable, by its name in Kubernetes.
    counted: BTreeMap<String, bool>,
    watch: Option<NodeWatch>,
}

impl Capacity {
    pub(super) fn new(cx: &Context<'_>, action: Action, first: Option<ObservedNode<'_>>) -> Self {
        let disrupts = !cx.run.is_creating() && (action.drains() || action.deletes());
        let pool = first
            .filter(|node| disrupts && !node.is_control_plane())
            .map(|node| &node.state.node.pool);
        let mut capacity = Self {
            is_checked: pool.is_some(),
            counted: BTreeMap::new(),
            watch: None,
        };
        for node in cx.observed.nodes() {
            if Some(&node.state.node.pool) == pool {
                capacity.count_on(node);
            }
        }
        capacity
    }

    pub(super) fn count_on(&mut self, node: ObservedNode<'_>) {
        if let Some(object) = node
            .facts
            .kubernetes
            .as_ref()
            .filter(|_| node.state.serves())
        {
            self.counted
                .insert(object.name.clone(), node.state.is_schedulable());
        }
    }

    pub(super) fn do_without(&mut self, node: ObservedNode<'_>) {
        if let Some(object) = &node.facts.kubernetes {
            self.counted.remove(&object.name);
        }
    }

    /// Returns whether all counted workers are still ready, and no one has cordoned one. The future
    /// is safe to cancel.
    pub(super) async fn is_as_observed(&mut self, cx: &Context<'_>) -> Result<bool, Diagnostics> {
        if !self.is_checked {
            return Ok(true);
        }
        // A watch that cannot catch up has old data, which would hide a node that has failed.
        if let Some(watch) = &mut self.watch
            && !watch.catch_up().await
        {
            self.watch = None;
        }
        let watch = if let Some(watch) = &mut self.watch {
            watch
        } else {
            let started = cx.within(RESPONSE_TIMEOUT).watch_kubernetes_nodes().await;
            self.watch
                .insert(started.map_err(|error| cx.wait_error(error))?)
        };
        let objects = watch.nodes();
        // If the API did not respond in the observation, the planner has only guessed which workers
        // are ready. It has to plan again before one goes down.
        Ok(cx.observed.facts.api_responds
            && self.counted.iter().all(|(name, was_schedulable)| {
                objects.get(name).is_some_and(|object| {
                    let has_new_cordon =
                        *was_schedulable && object.unschedulable && !object.cordoned_by_drain;
                    !is_down(object, objects) && !has_new_cordon
                })
            }))
    }
}
