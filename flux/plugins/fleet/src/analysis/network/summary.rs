//! Names sets of endpoints in few words.

use std::collections::BTreeSet;

use super::endpoints::{Endpoint, Kind, OTHER_NODES, OWN_NODE};

const MAX_NAMES: usize = 4;

/// Names the endpoints with the indexes `members`, among those that exist on a side.
pub(super) fn describe(endpoints: &[Endpoint], members: &[usize], side: usize) -> String {
    let members: BTreeSet<usize> = members.iter().copied().collect();
    let existing = endpoints
        .iter()
        .enumerate()
        .filter(|(_, endpoint)| endpoint.exists[side]);
    let all: Vec<Marked<'_>> = existing
        .map(|(index, endpoint)| (endpoint, members.contains(&index)))
        .collect();
    if all.iter().all(|(_, is_member)| *is_member) {
        return "everything".to_owned();
    }
    let (pods, others): (Vec<Marked<'_>>, Vec<Marked<'_>>) =
        all.into_iter().partition(|(endpoint, _)| endpoint.is_pod());
    let parts = [
        list(&blocks(&others)),
        entities(&others).join(", "),
        describe_pods(&pods),
    ];
    parts
        .into_iter()
        .filter(|part| !part.is_empty())
        .collect::<Vec<_>>()
        .join(", ")
}

/// An endpoint, and whether it is in the set.
type Marked<'e> = (&'e Endpoint, bool);

/// Joins the first names, and counts the others.
pub(super) fn list(names: &[String]) -> String {
    match names.split_at_checked(MAX_NAMES) {
        Some((first, rest)) if rest.len() > 1 => {
            format!("{} and {} more", first.join(", "), rest.len())
        }
        _ => names.join(", "),
    }
}

fn except(name: &str, exceptions: &[String]) -> String {
    if exceptions.is_empty() {
        name.to_owned()
    } else {
        format!("{name} (except {})", list(exceptions))
    }
}

/// Leaves out blocks that a larger member contains.
fn blocks(endpoints: &[Marked<'_>]) -> Vec<String> {
    // The largest members, with their exceptions.
    let mut outermost: Vec<(&str, Vec<String>)> = Vec::new();
    // The blocks that contain the current one. Members have their position in `outermost`.
    let mut parents: Vec<(ipnet::IpNet, Option<usize>)> = Vec::new();
    for &(endpoint, is_member) in endpoints {
        let Kind::Block(block) = endpoint.kind else {
            continue;
        };
        // The first block is the internet, which includes IPv6.
        while parents.len() > 1
            && parents
                .last()
                .is_some_and(|(parent, _)| !parent.contains(&block))
        {
            parents.pop();
        }
        let position = match (
            parents.last().and_then(|(_, position)| *position),
            is_member,
        ) {
            (Some(position), true) => Some(position),
            (Some(position), false) => {
                outermost[position].1.push(endpoint.name.clone());
                None
            }
            (None, true) => {
                outermost.push((&endpoint.name, Vec::new()));
                Some(outermost.len() - 1)
            }
            (None, false) => None,
        };
        parents.push((block, position));
    }
    outermost
        .iter()
        .map(|(name, exceptions)| except(name, exceptions))
        .collect()
}

fn entities<'e>(endpoints: &[Marked<'e>]) -> Vec<&'e str> {
    let members = endpoints
        .iter()
        .filter(|(endpoint, is_member)| *is_member && endpoint.kind == Kind::Entity);
    let mut names: Vec<&str> = members
        .map(|&(endpoint, _)| endpoint.name.as_str())
        .collect();
    if names.contains(&OWN_NODE) && names.contains(&OTHER_NODES) {
        names.retain(|name| *name != OWN_NODE && *name != OTHER_NODES);
        names.push("nodes");
    }
    names
}

/// Names the members, or the pods that are missing if these are fewer.
fn describe_pods(pods: &[Marked<'_>]) -> String {
    let mut members = Vec::new();
    let mut missing = Vec::new();
    let mut has_rest = false;
    for namespace in
        pods.chunk_by(|(one, _), _| !matches!(one.kind, Kind::Pods { is_rest: true, .. }))
    {
        // The last endpoint of each namespace stands for all its other pods.
        let Some(&(
            Endpoint {
                kind: Kind::Pods {
                    namespace: title, ..
                },
                ..
            },
            includes_rest,
        )) = namespace.last()
        else {
            continue;
        };
        let names = |wanted: bool| -> Vec<String> {
            namespace
                .iter()
                .filter(|(_, is_member)| *is_member == wanted)
                .map(|(endpoint, _)| endpoint.name.clone())
                .collect()
        };
        let inside = names(true);
        let outside = names(false);
        if includes_rest && outside.len() < inside.len() {
            members.push(except(&format!("all pods in {title}"), &outside));
        } else {
            members.extend(inside.iter().cloned());
        }
        if inside.is_empty() {
            missing.push(format!("those in {title}"));
        } else {
            missing.extend(outside);
        }
        has_rest = includes_rest;
    }
    // The last namespace stands for all unknown namespaces.
    if has_rest && missing.len() < members.len() {
        except("all pods", &missing)
    } else {
        list(&members)
    }
}
