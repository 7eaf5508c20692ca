//! Plans in words: one line for each run of steps that belong together.

use std::collections::{BTreeMap, BTreeSet};

use crate::identity::Trust;
use crate::observation::{ConfigChange, Group, Observation, Task};
use crate::outline::Outline;
use crate::plan::{Plan, PlannedStep};
use crate::spec::{NodeName, PoolName, Spec};
use crate::step::{Action, Removal, Step, Target};

/// Maximum number of nodes that a line lists by name.
const MAX_LISTED: usize = 8;

/// The words before and after the number of nodes.
type Phrase = (String, String);

#[derive(Default)]
struct Line<'a> {
    phrase: Phrase,
    /// Each node, with the zone of its new machine if it gets one.
    nodes: BTreeMap<&'a NodeName, Option<&'a str>>,
    steps: Vec<&'a PlannedStep>,
}

struct Writer<'a> {
    spec: &'a Spec,
    observed: &'a Observation,
    plan: &'a Plan,
    extensions: &'a str,
    lines: Vec<Line<'a>>,
}

impl Plan {
    /// Returns the steps as a numbered list. `extensions` names the specified system extensions.
    /// `config_changes` returns the sentences for a line that gives pools a new config.
    pub fn describe(
        &self,
        spec: &Spec,
        observed: &Observation,
        extensions: &str,
        config_changes: impl Fn(&BTreeSet<PoolName>) -> Vec<String>,
    ) -> String {
        let lines = self.lines(spec, observed, extensions);
        let numbered = lines.iter().zip(1..).map(|(line, number)| {
            format!(
                "{number}. {}",
                line.text(config_changes(&line.configured_pools()))
            )
        });
        numbered.collect::<Vec<_>>().join("\n")
    }

    /// Returns the numbers that [`Plan::describe`] gives the steps.
    pub fn outline(&self, spec: &Spec, observed: &Observation, extensions: &str) -> Outline {
        let mut outline = Outline::default();
        for line in self.lines(spec, observed, extensions) {
            let nodes = line.nodes.keys().map(ToString::to_string).collect();
            outline.add_line(line.steps.iter().map(|planned| &planned.step), &nodes);
        }
        outline
    }

    fn lines<'a>(
        &'a self,
        spec: &'a Spec,
        observed: &'a Observation,
        extensions: &'a str,
    ) -> Vec<Line<'a>> {
        let mut writer = Writer {
            spec,
            observed,
            plan: self,
            extensions,
            lines: Vec::new(),
        };
        for planned in &self.steps {
            writer.add_step(planned);
        }
        writer.lines
    }
}

fn count(nodes: usize) -> String {
    if nodes == 1 {
        "1 node".to_owned()
    } else {
        format!("{nodes} nodes")
    }
}

fn phrase(verb: &str, details: &str) -> Phrase {
    (verb.to_owned(), details.to_owned())
}

impl<'a> Writer<'a> {
    fn add(
        &mut self,
        planned: &'a PlannedStep,
        phrase: Phrase,
        node: Option<(&'a NodeName, Option<&'a str>)>,
    ) {
        if self.lines.last().is_none_or(|line| line.phrase != phrase) {
            self.lines.push(Line {
                phrase,
                ..Line::default()
            });
        }
        if let Some(line) = self.lines.last_mut() {
            line.nodes.extend(node);
            line.steps.push(planned);
        }
    }

    fn add_step(&mut self, planned: &'a PlannedStep) {
        match &planned.step {
            Step::Create { nodes, .. } => {
                for new in nodes {
                    let phrase = match new.replaces {
                        Some(_) => phrase("Replace", " (create replacement and then destroy)"),
                        None if self.spec.lists_machines => phrase("Install", ""),
                        None => phrase("Create", ""),
                    };
                    let zone = (!self.spec.lists_machines).then_some(new.zone.as_str());
                    self.add(planned, phrase, Some((&new.node, zone)));
                }
            }
            Step::Nodes {
                action, targets, ..
            } => {
                for target in targets {
                    if let Some(phrase) = self.of_action(*action, target) {
                        self.add(planned, phrase, Some((&target.node, None)));
                    } else if (planned.is_irreversible || !planned.awaited_holds.is_empty())
                        && let Some(line) = self
                            .lines
                            .iter_mut()
                            .rfind(|line| line.nodes.contains_key(&target.node))
                    {
                        line.steps.push(planned);
                    }
                }
            }
            step => {
                if let Some(sentence) = self.sentence(step) {
                    self.add(planned, (sentence, String::new()), None);
                }
            }
        }
    }

    /// Returns the words for an action, or `None` if an earlier line implies the action.
    fn of_action(&self, action: Action, target: &Target) -> Option<Phrase> {
        let talos = self.spec.talos_of(&target.node);
        let kubernetes = &self.spec.kubernetes;
        let pool = self.spec.pool_of(&target.node);
        let extensions = pool
            .and_then(|pool| pool.extensions.get(&target.node.index))
            .map_or(self.extensions, String::as_str);
        let machine = self.observed.machine(&target.id);
        let mentions = || {
            self.lines
                .iter()
                .filter_map(|line| line.nodes.get(&target.node))
        };
        let pace = || match self
            .spec
            .pools
            .values()
            .map(|pool| pool.max_unavailable)
            .max()
        {
            Some(2..) => {
                "with a reboot, control-plane nodes one at a time and workers `max_unavailable` \
                 at a time"
            }
            _ => "with a reboot, one at a time",
        };
        Some(match action {
            Action::Contact | Action::Verify if mentions().next().is_some() => return None,
            Action::Remove(Removal::Replaced) if mentions().any(Option::is_some) => return None,
            Action::RepelPods(true) => return None,
            Action::Start if self.spec.lists_machines => phrase("Install", ""),
            Action::Start => phrase("Start", ""),
            Action::Contact | Action::Verify => {
                phrase("Wait for", " to be healthy and schedulable")
            }
            Action::Configure(ConfigChange::Reboot) => {
                phrase("Update and reboot", ", one at a time")
            }
            Action::Configure(ConfigChange::Drain) => phrase(
                "Drain and update",
                " for a `NoExecute` taint, one at a time",
            ),
            Action::Configure(ConfigChange::Unknown) => {
                phrase("Update, and reboot if necessary,", ", one at a time")
            }
            Action::Configure(_) | Action::Label | Action::RepelPods(false) => {
                phrase("Update", " in place")
            }
            Action::SetVersion(component) => {
                let is_revert = machine.and_then(|machine| machine.components.get(&component))
                    > Some(kubernetes);
                let details =
                    format!(" to Kubernetes {kubernetes}, one at a time, without a reboot");
                phrase(if is_revert { "Revert" } else { "Upgrade" }, &details)
            }
            Action::SetTrust => match target.trust {
                Trust::Old | Trust::OldAndNew => phrase("Add the new CAs to", ", without a reboot"),
                Trust::NewAndOld => phrase("Switch", " to the new CAs, without a reboot"),
                Trust::New => phrase("Remove the old CAs from", ", without a reboot"),
            },
            Action::SetIssuer(_) => phrase(
                "Change the issuer of service-account tokens on",
                ", without a reboot",
            ),
            Action::ChangeDisk => phrase("Change the root disk of", ""),
            Action::UpgradeTalos if machine.is_some_and(|machine| machine.talos >= *talos) => {
                phrase(
                    "Change extensions of",
                    &format!(" to {extensions} {}", pace()),
                )
            }
            Action::UpgradeTalos => phrase("Upgrade", &format!(" to Talos v{talos} {}", pace())),
            Action::KeepInstallation => phrase(
                "Undo the interrupted installation of Talos on",
                ", without a reboot",
            ),
            Action::Rebuild => {
                let purpose = if self.observed.rotates_cas {
                    "for the new CAs"
                } else {
                    &format!("to run Talos v{talos}")
                };
                phrase(
                    "Replace",
                    &format!(" {purpose}, one at a time, keeping disks and IP addresses"),
                )
            }
            Action::RejoinEtcd => phrase("Reboot", " to join etcd again"),
            Action::Remove(Removal::Surplus) if self.spec.lists_machines => {
                phrase("Drain, remove and reset", "")
            }
            Action::Remove(Removal::Surplus) => phrase("Drain and delete", ""),
            Action::Remove(Removal::Replaced) => {
                phrase("Drain and delete the second machine of", "")
            }
            Action::Remove(Removal::Outdated) => {
                phrase("Replace", " (destroy and then create replacement)")
            }
            Action::Remove(Removal::Unhealthy) => phrase(
                "Replace",
                " (unhealthy, destroy and then create replacement)",
            ),
            Action::Discard => phrase("Delete", ""),
        })
    }

    fn groups(&self, pool: &str) -> impl Iterator<Item = &'a Group> {
        self.observed
            .groups
            .iter()
            .filter(move |group| group.pool == pool)
    }

    /// Returns whether an announcement corrects the cluster's, instead of accompanying other steps.
    fn is_own_reason(&self, announcement: &Step) -> bool {
        let first = self.plan.steps.first();
        first.is_some_and(|first| std::ptr::eq(&raw const first.step, announcement))
            && !announcement.announces_departures()
    }

    fn only_tidies_up(&self) -> bool {
        let mut steps = self.plan.steps.iter();
        steps.all(|planned| matches!(planned.step, Step::Announce(_) | Step::Task(Task::CleanUp)))
    }

    fn sentence(&self, step: &Step) -> Option<String> {
        let sentence = match step {
            Step::RemoveLostMembers => "Remove the etcd members of machines that no longer exist",
            Step::SetTargets(targets) if targets.is_empty() => {
                "Deregister the workers from the ingress load balancer"
            }
            Step::SetTargets(_)
                if !self
                    .lines
                    .iter()
                    .any(|line| line.nodes.values().any(Option::is_some)) =>
            {
                "Register the workers with the ingress load balancer"
            }
            Step::ApplyGroups { pool, sizes, .. } => {
                let verb = if self.groups(pool).next().is_some() {
                    "Update"
                } else {
                    "Create"
                };
                let zones: Vec<String> = sizes
                    .iter()
                    .map(|(zone, size)| format!("{size} in {zone}"))
                    .collect();
                &format!(
                    "{verb} pool {pool} with {}: {}",
                    count(sizes.values().sum::<u32>() as usize),
                    zones.join(", ")
                )
            }
            Step::RollGroups { pool, trust } => {
                let nodes: Vec<_> = self.groups(pool).flat_map(|group| &group.nodes).collect();
                let outdated = nodes.iter().filter(|node| ***node != Some(*trust)).count();
                let which = if outdated == nodes.len() {
                    "all nodes".to_owned()
                } else {
                    count(outdated)
                };
                &match outdated {
                    0 => format!("Drain and delete the surplus nodes of pool {pool}"),
                    _ => format!(
                        "Replace {which} of pool {pool} (create replacement and then destroy)"
                    ),
                }
            }
            Step::RemoveGroups { pool, zones } if zones.is_empty() => {
                &format!("Drain and delete the last nodes of pool {pool}")
            }
            Step::RemoveGroups { pool, zones } => {
                let nodes = self
                    .groups(pool)
                    .filter(|group| zones.contains(&group.zone))
                    .map(|group| group.nodes.len())
                    .sum();
                &format!(
                    "Drain and delete {} of pool {pool}, and its groups in {}",
                    count(nodes),
                    zones.join(", ")
                )
            }
            Step::Task(Task::RestartSystemPods | Task::RestartPods) => {
                "Restart system pods, Deployments and DaemonSets. Other pods cannot use the \
                 Kubernetes API until they are drained"
            }
            Step::Task(Task::AwaitReverts) => {
                "Wait until Talos reverts the network settings that an interrupted apply has tried"
            }
            Step::Task(Task::UpdateAddons) => {
                let addons = self.observed.outdated_addons();
                let names: Vec<String> = addons.iter().map(ToString::to_string).collect();
                &format!("Update and restart {}", names.join(", "))
            }
            Step::Task(Task::Bootstrap) => "Bootstrap etcd",
            Step::Task(Task::Snapshot) => "Take a snapshot of etcd",
            Step::Task(Task::SnapshotWithNewCas) => "Take a snapshot of etcd with the new CAs",
            Step::Task(Task::InitializeNodes) => {
                "Let the cloud controller manager initialize the nodes"
            }
            Step::Task(Task::PrepareKubernetes) => {
                "Check for objects of removed APIs, and pull the images of Kubernetes"
            }
            Step::Announce(_) if self.is_own_reason(step) => {
                "Announce the sizes of the worker pools, and that no node leaves"
            }
            Step::Task(Task::CleanUp) if self.observed.has_leftovers && self.only_tidies_up() => {
                "Delete the Node objects of machines that no longer exist"
            }
            _ => return None,
        };
        Some(sentence.to_owned())
    }
}

impl Line<'_> {
    /// Returns the pools in which it changes the config of a node, or replaces a node.
    fn configured_pools(&self) -> BTreeSet<PoolName> {
        let mut pools = BTreeSet::new();
        for planned in &self.steps {
            match &planned.step {
                Step::Nodes {
                    action:
                        Action::Configure(_) | Action::Remove(Removal::Outdated | Removal::Unhealthy),
                    targets,
                    ..
                } => {
                    pools.extend(targets.iter().map(|target| target.node.pool.clone()));
                }
                Step::Create { nodes, .. } => {
                    let replacements = nodes.iter().filter(|new| new.replaces.is_some());
                    pools.extend(replacements.map(|new| new.node.pool.clone()));
                }
                Step::RollGroups { pool, .. } => pools.extend([PoolName::Workers(pool.clone())]),
                _ => {}
            }
        }
        pools
    }

    fn text(&self, config_changes: Vec<String>) -> String {
        let (verb, details) = &self.phrase;
        let name = |node: &NodeName, zone: Option<&str>| {
            zone.map_or_else(|| node.to_string(), |zone| format!("{node} ({zone})"))
        };
        let mut names: Vec<String> = self
            .nodes
            .iter()
            .take(MAX_LISTED)
            .map(|(node, zone)| name(node, *zone))
            .collect();
        names.extend((self.nodes.len() > MAX_LISTED).then(|| "…".to_owned()));
        let first = match self.nodes.len() {
            0 => verb.clone(),
            nodes => format!("{verb} {}{details}: {}", count(nodes), names.join(", ")),
        };
        // The durations were measured on real nodes in containers, and rounded up because a server
        // also has to boot.
        let outage = self
            .steps
            .iter()
            .find(|planned| planned.interrupts_api)
            .map(|planned| match &planned.step {
                Step::Nodes {
                    action: Action::Rebuild,
                    ..
                } => "The Kubernetes API is down during the replacement, for about 2 minutes.",
                Step::Nodes { action, .. } if action.reboots() => {
                    "The Kubernetes API is down during the reboot, for about 3 minutes."
                }
                _ => {
                    "The Kubernetes API is down for about 1 minute each time that its only server \
                     restarts."
                }
            });
        let irreversible = self
            .steps
            .iter()
            .any(|planned| planned.is_irreversible)
            .then_some("This step cannot be undone.");
        let notes = outage.into_iter().chain(irreversible).map(str::to_owned);
        let holds: BTreeSet<&String> = (self.steps.iter())
            .flat_map(|planned| planned.awaited_holds.keys())
            .collect();
        let waits = holds
            .into_iter()
            .map(|name| format!("Waits until the hold `{name}` releases the nodes."));
        std::iter::once(first)
            .chain(config_changes)
            .chain(waits)
            .chain(notes)
            .collect::<Vec<_>>()
            .join("\n   ")
    }
}
