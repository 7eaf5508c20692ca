//! The planner under test. Many applies pass through the same observation, so its answers are
//! cached.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::rc::Rc;

use planner::{Observation, Plan, Refusal, Spec};

use crate::config::Config;

/// [`planner::plan`], or a version of it with a planted bug.
pub type Planner = fn(&Spec, &Observation) -> Result<Plan, Refusal>;

/// A planner and its answers so far. The default is the real planner.
pub struct Plans {
    planner: Planner,
    answers: HashMap<u64, Result<Rc<Plan>, Refusal>>,
}

impl Default for Plans {
    fn default() -> Self {
        Self::new(planner::plan)
    }
}

impl Plans {
    pub(crate) fn new(planner: Planner) -> Self {
        Self {
            planner,
            answers: HashMap::new(),
        }
    }

    pub(crate) fn get(
        &mut self,
        config: &Config,
        observed: &Observation,
    ) -> Result<Rc<Plan>, Refusal> {
        let plan = || {
            Ok(Rc::new(Plan {
                result: Observation::default(),
                ..(self.planner)(&config.spec(), observed)?
            }))
        };
        self.answers
            .entry(fingerprint(&(config, observed)))
            .or_insert_with(plan)
            .clone()
    }
}

/// Collects the many small fields of a value, which are faster to hash in one piece.
struct Buffer(Vec<u8>);

impl Hasher for Buffer {
    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        self.0.extend_from_slice(bytes);
    }

    fn finish(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        hasher.write(&self.0);
        hasher.finish()
    }
}

pub(crate) fn fingerprint(value: &impl Hash) -> u64 {
    let mut buffer = Buffer(Vec::with_capacity(4096));
    value.hash(&mut buffer);
    buffer.finish()
}
