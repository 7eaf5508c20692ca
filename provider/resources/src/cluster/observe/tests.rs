//! From what a node reports to the steps of the planner. Only this keeps an apply from configuring
//! and rebooting a node again: the steps do not check it.

use std::collections::{BTreeMap, BTreeSet};

use planner::{Action, ConfigChange, Etcd, Phase, PoolName, Step};
use talos::config::MachineConfig;
use talos::secrets::SecretsBundle;
use tf_provider::Value;

use super::compare::Comparison;
use super::facts::{AddonFacts, Facts, KubernetesFacts, MachineFacts, TalosFacts};
use super::journal::{Journal, SavedNode};
use crate::cluster::access::keyring::Keyring;
use crate::cluster::model::fixture::configured;
use crate::cluster::spec::cluster::Spec;

const NODE: &str = "control-plane-0";
const ZONE: &str = "a";
const NEEDS_REBOOT: &str = "machine:\n    env:\n        GRPC_GO_LOG_SEVERITY_LEVEL: info\n";

/// A change to a cluster with one node.
struct Update {
    prior: Spec,
    spec: Spec,
    keyring: Keyring,
}

impl Update {
    fn new(patches: &[&str]) -> Self {
        let mut model = configured();
        model.worker_pool = Value::Null;
        let prior = Spec::parse(&model).unwrap();
        model.config_patches = Value::Known(patches.iter().map(|&patch| patch.into()).collect());
        Self {
            prior,
            spec: Spec::parse(&model).unwrap(),
            keyring: Keyring::new(SecretsBundle::placeholder().unwrap(), 0),
        }
    }

    fn config(&self, spec: &Spec) -> MachineConfig {
        let node = &spec.nodes[NODE];
        spec.configs(&self.keyring.bundle)
            .node_config(node, ZONE, spec.machine_type(node))
            .unwrap()
    }

    /// Returns the config changes that an apply plans. As after a kill, the state has the prior
    /// config, and the journal is empty.
    fn planned(&self, running: &str, has_staged_config: bool) -> Vec<ConfigChange> {
        let saved = SavedNode {
            talos_version: None,
            schematic: None,
            config: Some(self.config(&self.prior).fingerprint()),
        };
        let comparison = Comparison {
            spec: &self.spec,
            prior: Some(&self.prior),
            keyring: &self.keyring,
            facts: &self.facts(running, has_staged_config),
            saved_nodes: &[(NODE.to_owned(), saved)].into(),
            journal: &Journal::default(),
            phase: Phase::Running,
        };
        let zones = [(PoolName::ControlPlane, vec![ZONE.to_owned()])].into();
        let spec = self.spec.for_planner(&zones).unwrap();
        let plan = planner::plan(&spec, &comparison.observation().unwrap()).unwrap();
        plan.steps
            .into_iter()
            .filter_map(|planned| match planned.step {
                Step::Nodes {
                    action: Action::Configure(change),
                    ..
                } => Some(change),
                _ => None,
            })
            .collect()
    }

    fn facts(&self, running: &str, has_staged_config: bool) -> Facts {
        let machine = MachineFacts {
            id: NODE.to_owned(),
            pool: None,
            index: 0,
            answer: None,
            zone: ZONE.to_owned(),
            machine_type: self.spec.machine_type(&self.spec.nodes[NODE]).to_owned(),
            tags: BTreeMap::new(),
            is_started: true,
            is_unhealthy: false,
            is_target: true,
            talos: Some(TalosFacts {
                withheld: None,
                address: String::new(),
                version: self.spec.talos_version().clone(),
                schematic: None,
                config: Some(running.to_owned().into()),
                has_staged_config,
                boot_id: None,
            }),
            kubernetes: Some(KubernetesFacts {
                name: NODE.to_owned(),
                is_down: false,
                is_drained: false,
                is_cordoned: false,
                repels_pods: false,
                lacks_provider_id: false,
                labels: BTreeMap::new(),
            }),
            etcd: Some(Etcd::Voter),
            member: Some(1),
            unfinished: None,
        };
        Facts {
            machines: vec![machine],
            groups: Vec::new(),
            detached: BTreeSet::new(),
            zones: BTreeMap::new(),
            lost_members: Some(Vec::new()),
            api_responds: true,
            is_etcd_full: false,
            workloads: None,
            holds: None,
            addons: AddonFacts::default(),
            has_ready_nodes: true,
            has_lost_nodes: false,
            attempted_paths: BTreeSet::new(),
        }
    }
}

#[test]
fn does_not_apply_a_config_that_the_node_already_uses() {
    let update = Update::new(&[]);
    let with_comment = format!("# comment\n{}", update.config(&update.spec).to_yaml());
    assert_eq!(update.planned(&with_comment, false), []);
    // Otherwise, the next boot would use the staged one.
    assert_eq!(update.planned(&with_comment, true), [ConfigChange::InPlace]);
}

#[test]
fn reboots_only_once_if_it_is_interrupted_and_resumed() {
    let update = Update::new(&[NEEDS_REBOOT]);
    let old = update.config(&update.prior);
    let new = update.config(&update.spec);
    for is_staged in [false, true] {
        assert_eq!(
            update.planned(old.to_yaml(), is_staged),
            [ConfigChange::Reboot],
            "before the reboot"
        );
    }
    assert_eq!(update.planned(new.to_yaml(), false), [], "after the reboot");
}
