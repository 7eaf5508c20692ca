//! The sources and destinations of connections.
//!
//! The repository does not have the pods of operators and of charts that are not rendered.
//! Stand-ins represent them: one for each set of labels that a policy names and no workload has,
//! and one without labels in each namespace. The same goes for namespaces.

use std::collections::{BTreeMap, BTreeSet};

use ipnet::IpNet;

use super::inventory::{Both, Inventory, NamedWorkload};
use super::policy::Peer;
use super::selector::{
    API_SERVER, HOST, INGRESS, Labels, NAMESPACE, NAMESPACE_LABEL, NAMESPACE_NAME, REMOTE_NODE,
    Requirement, Selector, WORLD,
};
use super::workloads::{NamedPorts, is_ignored_label};
use super::{Budget, TooLarge};

/// A label value or namespace that no policy names.
const ANY: &str = "*";
const MAX_ENDPOINTS: usize = 5000;

pub(super) const OWN_NODE: &str = "own node";
pub(super) const OTHER_NODES: &str = "other nodes";

pub(super) struct Endpoint {
    pub(super) name: String,
    pub(super) kind: Kind,
    /// The identities before and after the change. On a side where the workload does not exist, it
    /// has the identity of the other pods in its namespace, so that it is compared with them.
    pub(super) identities: Both<Identity>,
    pub(super) exists: [bool; 2],
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Kind {
    /// `is_rest` marks the other pods of the namespace.
    Pods { namespace: String, is_rest: bool },
    /// The IP addresses outside of the cluster that are in this block, but in no smaller one that a
    /// policy names.
    Block(IpNet),
    /// A part of the cluster that is not a pod.
    Entity,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Identity {
    pub(super) labels: Labels,
    /// `None` for stand-ins, whose ports are not known.
    pub(super) ports: Option<NamedPorts>,
}

impl Endpoint {
    pub(super) fn is_pod(&self) -> bool {
        matches!(self.kind, Kind::Pods { .. })
    }

    fn reserved(name: &str, kind: Kind, labels: &[&str]) -> Self {
        let labels = labels
            .iter()
            .map(|key| ((*key).to_owned(), String::new()))
            .collect();
        let identity = Identity {
            labels,
            ports: Some(NamedPorts::new()),
        };
        Endpoint {
            name: name.to_owned(),
            kind,
            identities: [Some(identity.clone()), Some(identity)],
            exists: [true; 2],
        }
    }
}

/// Returns the internet, CIDR blocks in ascending order, entities, and then the pods of each
/// namespace.
pub(super) fn find(inventory: &Inventory, budget: &mut Budget) -> Result<Vec<Endpoint>, TooLarge> {
    let mut selectors: BTreeSet<&Selector> = inventory.specs().map(|spec| &spec.subject).collect();
    // `IpNet::default()` is 0.0.0.0/0.
    let mut blocks = BTreeSet::from([IpNet::default()]);
    for peer in inventory
        .specs()
        .flat_map(super::policy::Spec::rules)
        .flat_map(|rule| &rule.peers)
    {
        match peer {
            Peer::Pods(selector) | Peer::Labels(selector) => selectors.extend([selector]),
            Peer::Block { cidr, except } => blocks.extend(except.iter().chain([cidr]).copied()),
            Peer::All | Peer::Cluster => {}
        }
    }
    let block_name = |block: IpNet| {
        if block == IpNet::default() {
            "internet".to_owned()
        } else {
            block.to_string()
        }
    };
    let mut endpoints: Vec<Endpoint> = blocks
        .into_iter()
        .map(|block| Endpoint::reserved(&block_name(block), Kind::Block(block), &[WORLD]))
        .collect();
    endpoints.push(Endpoint::reserved(
        "API server",
        Kind::Entity,
        &[API_SERVER, REMOTE_NODE],
    ));
    endpoints.push(Endpoint::reserved(OWN_NODE, Kind::Entity, &[HOST]));
    endpoints.push(Endpoint::reserved(
        OTHER_NODES,
        Kind::Entity,
        &[REMOTE_NODE],
    ));
    if selectors
        .iter()
        .flat_map(|selector| &selector.0)
        .any(|requirement| requirement.key == INGRESS)
    {
        endpoints.push(Endpoint::reserved(
            "Cilium ingress",
            Kind::Entity,
            &[INGRESS],
        ));
    }
    // The labels of pods that policies name, by the selector of their namespace.
    let mut named: BTreeMap<Selector, BTreeSet<Labels>> = BTreeMap::new();
    for selector in selectors
        .into_iter()
        .filter(|selector| !selector.has_reserved_key())
    {
        let (namespace, pod): (Vec<_>, Vec<_>) = selector
            .0
            .iter()
            .cloned()
            .partition(Requirement::is_about_namespace);
        named
            .entry(Selector(namespace))
            .or_default()
            .extend(examples(&pod, budget)?);
    }
    for (name, labels) in namespaces(inventory, named.keys(), budget)? {
        let workloads = inventory
            .workloads
            .get(&name)
            .map_or(&[][..], Vec::as_slice);
        let mut stand_ins = BTreeSet::new();
        for (selector, examples) in &named {
            budget.spend(1 + selector.0.len())?;
            if labels
                .iter()
                .flatten()
                .any(|labels| selector.matches(labels))
            {
                budget.spend(examples.len().saturating_mul(1 + workloads.len()))?;
                stand_ins.extend(examples);
            }
        }
        let known = || {
            workloads
                .iter()
                .flat_map(|workload| workload.versions.iter().flatten())
        };
        stand_ins.retain(|example| {
            !example.is_empty() && !known().any(|workload| includes(&workload.labels, example))
        });
        let size = labels.iter().flatten().map(Labels::len).sum::<usize>();
        budget.spend(
            COPY_COST
                .saturating_mul(size)
                .saturating_mul(1 + workloads.len() + stand_ins.len()),
        )?;
        if endpoints.len() + workloads.len() + stand_ins.len() >= MAX_ENDPOINTS {
            return Err(TooLarge);
        }
        let namespace = Namespace { name, labels };
        endpoints.extend(
            workloads
                .iter()
                .map(|workload| namespace.workload(workload, workloads)),
        );
        endpoints.extend(
            stand_ins
                .into_iter()
                .map(|labels| namespace.stand_in(labels)),
        );
        endpoints.push(namespace.stand_in(&Labels::new()));
    }
    Ok(endpoints)
}

/// The steps that the copy of a label counts as, which limits memory.
const COPY_COST: usize = 50;

/// Returns the known namespaces and those that policies name, with the labels that they give to
/// their pods.
fn namespaces<'s>(
    inventory: &Inventory,
    selectors: impl Iterator<Item = &'s Selector>,
    budget: &mut Budget,
) -> Result<Vec<(String, Both<Labels>)>, TooLarge> {
    let mut all = inventory.namespaces.clone();
    let mut add = vec![(ANY.to_owned(), Labels::new())];
    for selector in selectors {
        for mut labels in examples(&selector.0, budget)? {
            let names = [NAMESPACE, NAMESPACE_NAME]
                .map(|key| labels.remove(key).filter(|name| name != ANY));
            budget.spend(all.len().saturating_mul(1 + labels.len()))?;
            if names.iter().any(Option::is_some) {
                add.extend(
                    names
                        .into_iter()
                        .flatten()
                        .map(|name| (name, Labels::new())),
                );
            } else if !labels.is_empty()
                && !all
                    .values()
                    .flatten()
                    .flatten()
                    .any(|known| includes(known, &labels))
            {
                add.push((describe(&labels), labels));
            }
        }
    }
    for (name, labels) in add {
        all.entry(name)
            .or_insert_with(|| [Some(labels.clone()), Some(labels)]);
    }
    for (name, versions) in &mut all {
        for labels in versions.iter_mut().flatten() {
            labels.extend([NAMESPACE, NAMESPACE_NAME].map(|key| (key.to_owned(), name.clone())));
        }
    }
    let mut all: Vec<_> = all.into_iter().collect();
    all.sort_by_key(|(name, _)| name == ANY);
    Ok(all)
}

/// Returns labels that match the requirements, and a variant for each value that they name, even to
/// exclude it.
fn examples(
    requirements: &[Requirement],
    budget: &mut Budget,
) -> Result<BTreeSet<Labels>, TooLarge> {
    let mut matching = Labels::new();
    for requirement in requirements
        .iter()
        .filter(|requirement| !requirement.is_negated)
    {
        let value = matching
            .entry(requirement.key.clone())
            .or_insert_with(|| ANY.to_owned());
        if let Some(first) = requirement.values.first() {
            value.clone_from(first);
        }
    }
    let mut examples = BTreeSet::from([matching.clone()]);
    for requirement in requirements {
        let any = (requirement.is_negated && requirement.values.is_empty()).then_some(ANY);
        for value in requirement.values.iter().map(String::as_str).chain(any) {
            budget.spend(COPY_COST * (1 + matching.len()))?;
            let mut variant = matching.clone();
            variant.insert(requirement.key.clone(), value.to_owned());
            examples.insert(variant);
        }
    }
    Ok(examples)
}

fn includes(labels: &Labels, example: &Labels) -> bool {
    example.iter().all(|(key, value)| {
        labels
            .get(key)
            .is_some_and(|actual| value == ANY || actual == value)
    })
}

/// Returns `{KEY=VALUE,…}`.
fn describe(labels: &Labels) -> String {
    let pairs = labels
        .iter()
        .map(|(key, value)| format!("{}={value}", key.trim_prefix(NAMESPACE_LABEL)));
    format!("{{{}}}", pairs.collect::<Vec<_>>().join(","))
}

struct Namespace {
    name: String,
    labels: Both<Labels>,
}

impl Namespace {
    fn title(&self) -> String {
        match self.name.as_str() {
            ANY => "other namespaces".to_owned(),
            labels if labels.starts_with('{') => format!("namespaces {labels}"),
            name => name.to_owned(),
        }
    }

    fn identity(
        &self,
        side: usize,
        labels: &Labels,
        ports: Option<&NamedPorts>,
    ) -> Option<Identity> {
        let own = labels.iter().filter(|(key, _)| !is_ignored_label(key));
        let labels = own
            .chain(self.labels[side].as_ref()?)
            .map(|(key, value)| (key.clone(), value.clone()))
            .collect();
        Some(Identity {
            labels,
            ports: ports.cloned(),
        })
    }

    fn workload(&self, workload: &NamedWorkload, all: &[NamedWorkload]) -> Endpoint {
        let is_ambiguous = all
            .iter()
            .any(|other| other.name == workload.name && other.kind != workload.kind);
        let suffix = if is_ambiguous {
            format!(" ({})", workload.kind)
        } else {
            String::new()
        };
        Endpoint {
            name: format!("{}/{}{suffix}", self.name, workload.name),
            kind: Kind::Pods {
                namespace: self.title(),
                is_rest: false,
            },
            identities: [0, 1].map(|side| match &workload.versions[side] {
                Some(version) => self.identity(side, &version.labels, Some(&version.ports)),
                None => self.identity(side, &Labels::new(), None),
            }),
            exists: [0, 1]
                .map(|side| workload.versions[side].is_some() && self.labels[side].is_some()),
        }
    }

    fn stand_in(&self, labels: &Labels) -> Endpoint {
        let is_rest = labels.is_empty();
        Endpoint {
            name: if is_rest {
                format!("other pods in {}", self.title())
            } else {
                format!("{}/{}", self.name, describe(labels))
            },
            kind: Kind::Pods {
                namespace: self.title(),
                is_rest,
            },
            identities: [0, 1].map(|side| self.identity(side, labels, None)),
            exists: self.labels.each_ref().map(Option::is_some),
        }
    }
}
