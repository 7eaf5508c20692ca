//! What a release has documented stays, or the changelog says what replaces it.
//!
//! `Release::interface` derives one line for each documented input and output, from a checkout and
//! its programs. `freeze` writes the lines of a release into `acceptance-tests/stored`, and `stored`
//! compares each frozen file with today's lines. A line has one of these forms:
//!
//! | line | meaning |
//! | --- | --- |
//! | `NAME` | it exists. If it is an input, it is required |
//! | `NAME = null` | it is optional, and no value is documented as its default |
//! | `NAME = VALUE` | it has this default |

#![allow(
    clippy::panic,
    clippy::unwrap_used,
    reason = "a failed assumption fails the test and names the line"
)]

mod commands;
mod keys;
mod lines;
mod modules;
mod provider;
mod release;
mod stored;
mod variables;

use lines::Lines;
use release::Release;

/// The frozen lines of a format.
const FILE: &str = "interface.txt";

impl Release {
    fn interface(&self) -> Lines {
        let mut lines = Lines::default();
        commands::add(self, &mut lines);
        keys::add(self, &mut lines);
        modules::add(self, &mut lines);
        provider::add(self, &mut lines);
        variables::add(self, &mut lines);
        lines
    }
}

mod freeze {
    use test_support::stored::Freezing;

    use super::{FILE, Release};

    #[test]
    #[ignore = "needs freeze, terraform"]
    fn interface() {
        let freezing = Freezing::from_environment();
        let lines = Release::new(&freezing.checkout, &freezing.programs).interface();
        std::fs::write(freezing.format.folder.join(FILE), lines.text()).unwrap();
    }
}
