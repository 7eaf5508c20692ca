//! Counts how often each injected fault has happened, for the audit at the end of a test.

use std::collections::BTreeMap;
use std::panic::Location;

use super::injection::InjectionId;

struct Expected {
    description: String,
    /// Where the test injected it.
    location: &'static Location<'static>,
    times: u32,
    happened: u32,
}

/// The faults that must happen, including withdrawn ones.
#[derive(Default)]
pub(super) struct Expectations {
    faults: BTreeMap<InjectionId, Expected>,
    last_id: u64,
    pub(super) is_audited: bool,
}

impl Expectations {
    #[track_caller]
    pub(super) fn add(&mut self, description: String, times: u32) -> InjectionId {
        assert!(
            self.is_audited,
            "nothing would check that this fault happens. Keep the result of `Ledger::audit` \
             until the test ends."
        );
        self.last_id += 1;
        let id = InjectionId(self.last_id);
        let expected = Expected {
            description,
            location: Location::caller(),
            times,
            happened: 0,
        };
        self.faults.insert(id, expected);
        id
    }

    pub(super) fn record(&mut self, id: InjectionId) {
        if let Some(fault) = self.faults.get_mut(&id) {
            fault.happened += 1;
        }
    }

    pub(super) fn remove(&mut self, id: InjectionId) {
        self.faults.remove(&id);
    }

    /// Ends the audit, and returns a line for each fault that did not happen often enough.
    pub(super) fn finish(&mut self) -> String {
        self.is_audited = false;
        let missed = self.faults.values().filter(|it| it.happened < it.times);
        missed
            .map(|it| {
                format!(
                    "{}: happened {} of {} times: {}\n",
                    it.location, it.happened, it.times, it.description
                )
            })
            .collect()
    }
}
