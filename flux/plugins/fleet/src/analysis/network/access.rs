//! Evaluates the policies for pairs of endpoints, before and after the change.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::cilium::FQDNS;
use super::endpoints::{Endpoint, Identity, Kind};
use super::inventory::Inventory;
use super::policy::{Peer, Port, Rules};
use super::ports::Ports;
use super::selector::{HOST, INGRESS};
use super::{Budget, Effect, Notes, TooLarge};

/// Connections that change in the same way: from each of the sources to each of the destinations.
/// Both are indexes of endpoints.
pub(super) struct Group {
    pub(super) effect: Effect,
    pub(super) sources: Vec<usize>,
    pub(super) destinations: Vec<usize>,
    pub(super) ports: String,
}

/// The rules of one direction that select an endpoint.
#[derive(Default)]
struct Selected<'i> {
    /// Before and after the change.
    rules: [Vec<&'i Rules>; 2],
    /// Features that are not evaluated, with the title of their policy.
    unsupported: BTreeSet<(&'static str, &'i str)>,
}

impl<'i> Selected<'i> {
    fn add(&mut self, side: usize, rules: &'i Rules, title: &'i str) {
        if rules.denies_by_default || !rules.rules.is_empty() || !rules.unsupported.is_empty() {
            self.rules[side].push(rules);
            self.unsupported
                .extend(rules.unsupported.iter().map(|feature| (*feature, title)));
        }
    }

    fn cost(&self) -> usize {
        1 + self
            .rules
            .iter()
            .flatten()
            .map(|rules| rules.cost())
            .sum::<usize>()
    }
}

struct Subject<'i> {
    endpoint: &'i Endpoint,
    ingress: Selected<'i>,
    egress: Selected<'i>,
    /// Whether connections to it, and from it, can change even if the other end does not.
    has_new_ingress: bool,
    has_new_egress: bool,
}

impl<'i> Subject<'i> {
    fn new(endpoint: &'i Endpoint, inventory: &'i Inventory) -> Self {
        let mut ingress = Selected::default();
        let mut egress = Selected::default();
        for (side, identity) in endpoint.identities.iter().enumerate() {
            let Some(identity) = identity
                .as_ref()
                .filter(|one| endpoint.is_pod() || one.labels.contains_key(INGRESS))
            else {
                continue;
            };
            for policy in &inventory.policies {
                for spec in policy.specs[side]
                    .iter()
                    .filter(|spec| spec.subject.matches(&identity.labels))
                {
                    ingress.add(side, &spec.ingress, &policy.title);
                    egress.add(side, &spec.egress, &policy.title);
                }
            }
        }
        let has_new_identity = endpoint.identities[0] != endpoint.identities[1];
        let [has_new_ingress, has_new_egress] =
            [&ingress, &egress].map(|one| has_new_identity || one.rules[0] != one.rules[1]);
        Subject {
            endpoint,
            ingress,
            egress,
            has_new_ingress,
            has_new_egress,
        }
    }
}

pub(super) fn compare(
    inventory: &Inventory,
    endpoints: &[Endpoint],
    budget: &mut Budget,
    notes: &mut Notes,
) -> Result<Vec<Group>, TooLarge> {
    budget.spend(
        endpoints.len().saturating_mul(
            inventory
                .specs()
                .map(|spec| spec.subject.0.len() + spec.ingress.cost() + spec.egress.cost())
                .sum(),
        ),
    )?;
    let subjects: Vec<Subject<'_>> = endpoints
        .iter()
        .map(|endpoint| Subject::new(endpoint, inventory))
        .collect();
    budget.spend(cost(&subjects))?;
    let names = port_names(inventory);
    let mut groups: BTreeMap<(Effect, Vec<usize>, Ports), Vec<usize>> = BTreeMap::new();
    // A feature that is not evaluated is only reported if it has changed, or if it applies to a
    // connection whose source or destination has changed.
    let mut affected_ingress = BTreeSet::new();
    let mut unresolved = BTreeSet::new();
    for (from, source) in subjects.iter().enumerate() {
        let mut changes: BTreeMap<(Effect, Ports), Vec<usize>> = BTreeMap::new();
        let mut affects_cluster = false;
        let mut affects_internet = false;
        for (to, destination) in subjects.iter().enumerate() {
            let has_pod = source.endpoint.is_pod() || destination.endpoint.is_pod();
            if !has_pod || !(source.has_new_egress || destination.has_new_ingress) {
                continue;
            }
            let halves = [0, 1].map(|side| evaluate(source, destination, side, &names));
            if halves[0] == halves[1] {
                continue;
            }
            affected_ingress.insert(to);
            let is_outside = matches!(destination.endpoint.kind, Kind::Block(_));
            affects_internet = affects_internet || is_outside;
            affects_cluster = affects_cluster || !is_outside;
            let exists =
                |side: usize| source.endpoint.exists[side] && destination.endpoint.exists[side];
            if halves
                .iter()
                .enumerate()
                .any(|(side, (egress, ingress))| exists(side) && egress.may_overlap(ingress))
            {
                unresolved.insert(to);
            }
            let [before, after] = halves.map(|(egress, ingress)| egress.intersection(&ingress));
            for (effect, ports) in [
                (Effect::Opens, after.without(&before)),
                (Effect::Closes, before.without(&after)),
            ] {
                if !ports.is_empty() && exists(effect.side()) {
                    changes.entry((effect, ports)).or_default().push(to);
                }
            }
        }
        for ((effect, ports), destinations) in changes {
            groups
                .entry((effect, destinations, ports))
                .or_default()
                .push(from);
        }
        for (feature, title) in &source.egress.unsupported {
            if source.has_new_egress || affects_internet || (affects_cluster && *feature != FQDNS) {
                notes.not_evaluated(feature, title);
            }
        }
    }
    for (to, subject) in subjects.iter().enumerate() {
        if subject.has_new_ingress || affected_ingress.contains(&to) {
            subject
                .ingress
                .unsupported
                .iter()
                .for_each(|(feature, title)| notes.not_evaluated(feature, title));
        }
        if unresolved.contains(&to) {
            notes.not_evaluated("the numbers of named ports", &subject.endpoint.name);
        }
    }
    let groups = groups
        .into_iter()
        .map(|((effect, destinations, ports), sources)| Group {
            effect,
            sources,
            destinations,
            ports: ports.describe(&names),
        });
    let mut groups: Vec<Group> = groups.collect();
    groups.sort_by(|one, other| (one.effect, &one.sources).cmp(&(other.effect, &other.sources)));
    Ok(groups)
}

/// Estimates the steps to evaluate all connections that can change.
fn cost(subjects: &[Subject<'_>]) -> usize {
    let ingress: usize = subjects.iter().map(|subject| subject.ingress.cost()).sum();
    let egress: usize = subjects.iter().map(|subject| subject.egress.cost()).sum();
    let rows = subjects
        .iter()
        .filter(|one| one.has_new_egress)
        .map(|one| (one.egress.cost(), ingress));
    let columns = subjects
        .iter()
        .filter(|one| one.has_new_ingress)
        .map(|one| (one.ingress.cost(), egress));
    rows.chain(columns)
        .map(|(own, others)| own.saturating_mul(subjects.len()).saturating_add(others))
        .fold(0, usize::saturating_add)
}

/// Returns the names of ports in all rules, sorted.
fn port_names(inventory: &Inventory) -> Vec<&str> {
    let ports = inventory
        .specs()
        .flat_map(super::policy::Spec::rules)
        .flat_map(|rule| &rule.ports);
    let names = ports.filter_map(|port| match port {
        Port::Named(_, name) => Some(name.as_str()),
        Port::Range(..) => None,
    });
    names.collect::<BTreeSet<_>>().into_iter().collect()
}

/// Returns the ports that the source may connect to, and those on which the destination accepts it.
fn evaluate(
    source: &Subject<'_>,
    destination: &Subject<'_>,
    side: usize,
    names: &[&str],
) -> (Ports, Ports) {
    let (Some(from), Some(to)) = (
        &source.endpoint.identities[side],
        &destination.endpoint.identities[side],
    ) else {
        return (Ports::default(), Ports::default());
    };
    let resolve = |port: &Port| resolve(port, to, names);
    let egress = allowed(
        &source.egress.rules[side],
        false,
        |peer| matches(peer, destination.endpoint, to),
        resolve,
    );
    // A node can reach its own pods, unless a rule denies it.
    let is_own_node = from.labels.contains_key(HOST);
    let ingress = allowed(
        &destination.ingress.rules[side],
        is_own_node,
        |peer| matches(peer, source.endpoint, from),
        resolve,
    );
    (egress, ingress)
}

fn allowed(
    selected: &[&Rules],
    is_exempt: bool,
    is_match: impl Fn(&Peer) -> bool,
    resolve: impl Fn(&Port) -> Option<Range<u64>>,
) -> Ports {
    let mut allowed = Vec::new();
    let mut denied = Vec::new();
    for rule in selected
        .iter()
        .flat_map(|rules| &rules.rules)
        .filter(|rule| rule.peers.iter().any(&is_match))
    {
        let ports = if rule.is_deny {
            &mut denied
        } else {
            &mut allowed
        };
        ports.extend(rule.ports.iter().filter_map(&resolve));
    }
    let denies_by_default = !is_exempt && selected.iter().any(|rules| rules.denies_by_default);
    let allowed = if denies_by_default {
        Ports::new(allowed)
    } else {
        Ports::all()
    };
    allowed.without(&Ports::new(denied))
}

fn matches(peer: &Peer, endpoint: &Endpoint, identity: &Identity) -> bool {
    match (peer, &endpoint.kind) {
        (Peer::All, _) | (Peer::Cluster, Kind::Pods { .. } | Kind::Entity) => true,
        (Peer::Labels(selector), _) | (Peer::Pods(selector), Kind::Pods { .. }) => {
            selector.matches(&identity.labels)
        }
        (Peer::Block { cidr, except }, Kind::Block(block)) => {
            cidr.contains(block) && !except.iter().any(|one| one.contains(block))
        }
        _ => false,
    }
}

/// A name stands for a port of the destination.
fn resolve(port: &Port, destination: &Identity, names: &[&str]) -> Option<Range<u64>> {
    match (port, &destination.ports) {
        (Port::Range(protocol, first, last), _) => Some(protocol.numbers(*first, *last)),
        (Port::Named(protocol, name), Some(ports)) => ports
            .get(name)
            .filter(|(actual, _)| actual == protocol)
            .map(|(_, number)| protocol.numbers(*number, *number)),
        (Port::Named(protocol, name), None) => names
            .binary_search(&name.as_str())
            .ok()
            .map(|index| protocol.named(index)),
    }
}
