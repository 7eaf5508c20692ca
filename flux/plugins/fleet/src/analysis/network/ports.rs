//! Sets of ports.

use std::ops::Range;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Protocol {
    Tcp,
    Udp,
    Sctp,
}

impl Protocol {
    pub(super) const ALL: [Protocol; 3] = [Protocol::Tcp, Protocol::Udp, Protocol::Sctp];

    pub(super) fn parse(text: &str) -> Option<Self> {
        Protocol::ALL
            .into_iter()
            .find(|protocol| protocol.name().eq_ignore_ascii_case(text))
    }

    fn name(self) -> &'static str {
        match self {
            Protocol::Tcp => "TCP",
            Protocol::Udp => "UDP",
            Protocol::Sctp => "SCTP",
        }
    }

    fn offset(self) -> u64 {
        self as u64 * PROTOCOL_SIZE
    }

    pub(super) fn all_ports(self) -> Range<u64> {
        self.offset() + 1..self.offset() + PROTOCOL_SIZE
    }

    pub(super) fn numbers(self, first: u16, last: u16) -> Range<u64> {
        if first <= 1 && last == u16::MAX {
            return self.all_ports();
        }
        self.offset() + u64::from(first.max(1))..self.offset() + u64::from(last) + 1
    }

    /// A named port whose number is not known. `index` is its position in the list that
    /// [`Ports::describe`] gets.
    pub(super) fn named(self, index: usize) -> Range<u64> {
        let position = self.offset() + FIRST_NAME + 2 * index as u64;
        position..position + 1
    }
}

/// All ports are on one axis. Each protocol has a part of it: first its numbers, then names, with
/// gaps so that they do not merge.
const PROTOCOL_SIZE: u64 = 1 << 40;
const FIRST_NAME: u64 = 1 << 17;

/// Sorted ranges that do not touch.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Ports(Vec<(u64, u64)>);

impl Ports {
    pub(super) fn new(mut ranges: Vec<Range<u64>>) -> Self {
        ranges.sort_by_key(|range| range.start);
        let mut merged: Vec<(u64, u64)> = Vec::new();
        for range in ranges.into_iter().filter(|range| !range.is_empty()) {
            match merged.last_mut() {
                Some((_, end)) if range.start <= *end => *end = range.end.max(*end),
                _ => merged.push((range.start, range.end)),
            }
        }
        Ports(merged)
    }

    pub(super) fn all() -> Self {
        Ports::of(&Protocol::ALL)
    }

    fn of(protocols: &[Protocol]) -> Self {
        Ports::new(
            protocols
                .iter()
                .map(|protocol| protocol.all_ports())
                .collect(),
        )
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn without(&self, other: &Ports) -> Ports {
        let mut rest = Vec::new();
        for &(mut start, end) in &self.0 {
            let first = other
                .0
                .partition_point(|(_, other_end)| *other_end <= start);
            for &(hole_start, hole_end) in other
                .0
                .iter()
                .skip(first)
                .take_while(|(hole_start, _)| *hole_start < end)
            {
                if start < hole_start {
                    rest.push((start, hole_start));
                }
                start = hole_end;
            }
            if start < end {
                rest.push((start, end));
            }
        }
        Ports(rest)
    }

    pub(super) fn intersection(&self, other: &Ports) -> Ports {
        self.without(&self.without(other))
    }

    /// Whether the intersection depends on the number of a named port.
    pub(super) fn may_overlap(&self, other: &Ports) -> bool {
        let is_name = |&(start, end): &(u64, u64)| {
            start % PROTOCOL_SIZE >= FIRST_NAME && start % 2 == 0 && end == start + 1
        };
        let is_number = |&(start, _): &(u64, u64)| start % PROTOCOL_SIZE < FIRST_NAME;
        let own = self.without(other).0;
        let others = other.without(self).0;
        (own.iter().any(is_name) && others.iter().any(is_number))
            || (others.iter().any(is_name) && own.iter().any(is_number))
    }

    /// Returns a text such as `TCP 80, 443; UDP 53` or `all ports except UDP 53`.
    pub(super) fn describe(&self, names: &[&str]) -> String {
        let is_open_ended = |protocol: Protocol| {
            self.0
                .iter()
                .any(|(_, end)| *end == protocol.all_ports().end)
        };
        if Protocol::ALL.into_iter().all(is_open_ended) {
            let missing = Ports::all().without(self);
            return if missing.is_empty() {
                "all ports".to_owned()
            } else {
                format!("all ports except {}", missing.describe(names))
            };
        }
        let parts = Protocol::ALL.into_iter().filter_map(|protocol| {
            let all = Ports::of(&[protocol]);
            let own = all.intersection(self);
            let missing = all.without(self);
            let list = match (missing.is_empty(), is_open_ended(protocol)) {
                (true, _) => "any".to_owned(),
                (false, true) => format!("any except {}", missing.list(names)),
                (false, false) => own.list(names),
            };
            (!own.is_empty()).then(|| format!("{} {list}", protocol.name()))
        });
        parts.collect::<Vec<_>>().join("; ")
    }

    fn list(&self, names: &[&str]) -> String {
        let items = self.0.iter().map(|(start, end)| {
            let first = start % PROTOCOL_SIZE;
            let last = (end - 1) % PROTOCOL_SIZE;
            let name = first
                .checked_sub(FIRST_NAME)
                .and_then(|position| names.get(usize::try_from(position / 2).ok()?));
            match name {
                Some(name) => (*name).to_owned(),
                None if first == last => first.to_string(),
                None => format!("{first}-{last}"),
            }
        });
        items.collect::<Vec<_>>().join(", ")
    }
}

#[cfg(test)]
mod tests {
    use super::Protocol::{Tcp, Udp};
    use super::*;

    #[test]
    fn describes_a_set_or_what_it_lacks() {
        let names = ["http", "metrics"];
        let some = Ports::new(vec![
            Udp.numbers(53, 53),
            Tcp.numbers(81, 90),
            Tcp.named(1),
            Tcp.named(0),
            Tcp.numbers(80, 85),
        ]);
        assert_eq!(some.describe(&names), "TCP 80-90, http, metrics; UDP 53");
        assert_eq!(
            Ports::all().without(&some).describe(&names),
            "all ports except TCP 80-90, http, metrics; UDP 53"
        );
        assert_eq!(
            Ports::of(&[Udp]).without(&some).describe(&names),
            "UDP any except 53"
        );
        assert_eq!(
            Ports::new(vec![Tcp.numbers(1, u16::MAX), Udp.numbers(0, 2)]).describe(&names),
            "TCP any; UDP 1-2"
        );
        assert_eq!(Ports::all().describe(&names), "all ports");
    }

    #[test]
    fn a_name_may_be_any_number() {
        let name = Ports::new(vec![Tcp.named(0)]);
        let number = Ports::new(vec![Tcp.numbers(80, 80)]);
        assert!(name.may_overlap(&number) && number.may_overlap(&name));
        assert!(
            !name.may_overlap(&name)
                && !name.may_overlap(&Ports::all())
                && !name.may_overlap(&Ports::default())
        );
    }
}
