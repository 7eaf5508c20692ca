//! Replays scenarios, and collects the differences.

use std::collections::BTreeSet;

use super::nodes::Nodes;
use super::recording::{Recordings, Scenario};
use super::{compare, differences};

/// Replays scenarios and counts the compared calls.
pub(crate) struct Replay {
    pub(crate) recordings: Recordings,
    /// Paths of the compared scenarios.
    pub(crate) scenarios: BTreeSet<String>,
    pub(crate) calls: usize,
    pub(crate) differences: Vec<String>,
}

impl Replay {
    pub(crate) fn new(recordings: Recordings) -> Self {
        Self {
            recordings,
            scenarios: BTreeSet::new(),
            calls: 0,
            differences: Vec::new(),
        }
    }

    /// Returns the scenarios that have comparable calls, but were neither compared nor excepted.
    pub(crate) fn forgotten(&self) -> Vec<String> {
        let topics = self.recordings.topics();
        topics
            .iter()
            .flat_map(|topic| self.recordings.topic(topic))
            .filter(|scenario| {
                let is_comparable = |step| !differences::is_container_only(&scenario.path(), step);
                scenario.calls.iter().any(is_comparable)
            })
            .map(|scenario| scenario.path())
            .filter(|path| !self.scenarios.contains(path))
            .filter(|path| differences::not_replayed(path).is_none())
            .collect()
    }

    pub(crate) async fn topic(&mut self, nodes: &Nodes, topic: &str, only: impl Fn(&str) -> bool) {
        for scenario in self.recordings.topic(topic) {
            if !only(&scenario.name) {
                continue;
            }
            self.scenario(nodes, &scenario).await;
        }
    }

    async fn scenario(&mut self, nodes: &Nodes, scenario: &Scenario) {
        if let Some(why) = differences::not_replayed(&scenario.path()) {
            println!("not replayed: {}: {why}", scenario.path());
            return;
        }
        if scenario.topic == "config-apply" {
            // The others were recorded after this call.
            let first = self
                .recordings
                .topic("config-apply")
                .into_iter()
                .find(|other| other.name == "nothing-no-reboot");
            let step = first.and_then(|scenario| {
                scenario
                    .calls
                    .into_iter()
                    .find(|step| step.method == "ApplyConfiguration")
            });
            let difference = compare::step(nodes, scenario, &step.expect("the scenario")).await;
            assert_eq!(
                difference,
                None,
                "the config was not restored before {}",
                scenario.path()
            );
        }
        let mut compared = 0;
        for (index, step) in scenario.calls.iter().enumerate() {
            if differences::is_container_only(&scenario.path(), step) {
                continue;
            }
            let difference = compare::step(nodes, scenario, step).await;
            compared += 1;
            if let Some(difference) = difference {
                self.differences.push(format!(
                    "{} [{index}] {}.{}: {difference}",
                    scenario.path(),
                    step.service,
                    step.method
                ));
            }
        }
        if compared > 0 {
            self.scenarios.insert(scenario.path());
            self.calls += compared;
        }
    }
}
