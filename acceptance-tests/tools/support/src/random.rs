//! Random inputs that are the same in every run.

use rand::rngs::Xoshiro256PlusPlus;
use rand::seq::{IndexedRandom as _, SliceRandom as _};
use rand::{RngExt as _, SeedableRng as _};

/// Returns `$SEED`, or `default` if it is not set. Prints it, so that the output of a failed test
/// shows it.
pub fn seed(default: u64) -> u64 {
    let seed = std::env::var("SEED").map_or(default, |seed| seed.parse().unwrap());
    println!("SEED={seed}");
    seed
}

/// Declares two tests of a function that takes a number of random cases: `NAME::sample` with a
/// tenth of them, and the slow `NAME::all`.
#[macro_export]
macro_rules! random_tests {
    ($name:ident, $cases:literal) => {
        $crate::random_tests!(@ $name, $cases, #[ignore = "slow"]);
    };
    (#[ignore = "needs machinery"] $name:ident, $cases:literal) => {
        $crate::random_tests!(
            @ $name, $cases, #[ignore = "slow, needs machinery"] #[ignore = "needs machinery"]
        );
    };
    (@ $name:ident, $cases:literal, #[$all:meta] $(#[$sample:meta])?) => {
        mod $name {
            #[test]
            $(#[$sample])?
            fn sample() {
                super::$name($cases / 10);
            }

            #[test]
            #[$all]
            fn all() {
                super::$name($cases);
            }
        }
    };
}

/// A generator whose values depend only on its seed.
pub struct Random(Xoshiro256PlusPlus);

impl Random {
    /// Creates a generator.
    pub fn new(seed: u64) -> Self {
        Self(Xoshiro256PlusPlus::seed_from_u64(seed))
    }

    /// Returns a number from 0 to `limit - 1`.
    pub fn below(&mut self, limit: usize) -> usize {
        self.0.random_range(0..limit)
    }

    /// Returns `true` in `percent` of 100 calls.
    pub fn chance(&mut self, percent: u32) -> bool {
        self.0.random_ratio(percent, 100)
    }

    /// Returns one of the items.
    pub fn pick<'a, T>(&mut self, items: &'a [T]) -> &'a T {
        items.choose(&mut self.0).unwrap()
    }

    /// Returns a copy of one of the items.
    pub fn choose<T: Clone>(&mut self, items: &[T]) -> T {
        self.pick(items).clone()
    }

    /// Returns `true` in one of `calls` calls.
    pub fn one_in(&mut self, calls: u32) -> bool {
        self.0.random_ratio(1, calls)
    }

    /// Puts the items in a random order.
    pub fn shuffle<T>(&mut self, items: &mut [T]) {
        items.shuffle(&mut self.0);
    }
}
