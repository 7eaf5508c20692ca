//! The zones of new machines.

use std::collections::BTreeMap;

use crate::spec::{NodeName, Pool, PoolName};
use crate::view::View;

/// Returns the zone for a new machine of each node of a pool, by index. Empty if the pool has no
/// zone.
///
/// A node keeps its zone while that is listed. The others go to the zones with the fewest nodes.
pub(crate) fn zones<'a>(
    view: &View<'a>,
    name: &PoolName,
    pool: &'a Pool,
) -> BTreeMap<u32, &'a String> {
    let kept = |index: u32| {
        let node = NodeName {
            pool: name.clone(),
            index,
        };
        let zone = view
            .machine_of(&node)
            .map(|machine| &machine.zone)
            .or_else(|| view.observed.former_zones.get(&node))?;
        pool.zones.iter().find(|other| *other == zone)
    };
    let mut zones: Vec<Option<&String>> = pool.indexes.iter().copied().map(kept).collect();
    let count = |zone| {
        (
            zone,
            zones.iter().filter(|other| **other == Some(zone)).count(),
        )
    };
    let mut counts: Vec<(&String, usize)> = pool.zones.iter().map(count).collect();
    let mut places = Vec::new();
    for _ in zones.iter().filter(|zone| zone.is_none()) {
        if let Some((zone, count)) = counts.iter_mut().min_by_key(|(_, count)| *count) {
            *count += 1;
            places.push(*zone);
        }
    }
    // Where possible, node N gets the Nth zone. A resumed apply then chooses the same zone again
    // for a machine that the cloud does not list yet.
    for (zone, by_index) in zones
        .iter_mut()
        .zip(pool.zones.iter().cycle())
        .filter(|(zone, _)| zone.is_none())
    {
        *zone = places
            .iter()
            .position(|place| *place == by_index)
            .map(|position| places.remove(position));
    }
    for (zone, place) in zones.iter_mut().filter(|zone| zone.is_none()).zip(places) {
        *zone = Some(place);
    }
    let placed = pool.indexes.iter().zip(zones);
    placed
        .filter_map(|(index, zone)| Some((*index, zone?)))
        .collect()
}
