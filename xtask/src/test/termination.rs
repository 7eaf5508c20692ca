//! Passes SIGTERM on to a child process.
//!
//! A terminal sends Ctrl-C to the whole process group, but `kill` and `make` signal one process.

use std::process::Child;

use anyhow::Result;
use rustix::process::{Pid, Signal, kill_process};
use signal_hook::consts::SIGTERM;
use signal_hook::iterator::{Handle, Signals};

/// Forwards SIGTERM until the value is dropped.
pub(super) struct Forwarding(Handle);

impl Forwarding {
    pub(super) fn to(child: &Child) -> Result<Self> {
        let pid = Pid::from_child(child);
        let mut signals = Signals::new([SIGTERM])?;
        let handle = signals.handle();
        std::thread::spawn(move || {
            for _ in &mut signals {
                // The child may have ended already.
                let _ = kill_process(pid, Signal::TERM);
            }
        });
        Ok(Self(handle))
    }
}

impl Drop for Forwarding {
    fn drop(&mut self) {
        self.0.close();
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::ExitStatusExt as _;
    use std::process::Command;

    use super::*;

    #[test]
    fn the_child_gets_a_sigterm_for_this_process() {
        let mut child = Command::new("sleep").arg("60").spawn().unwrap();
        let _forwarding = Forwarding::to(&child).unwrap();
        signal_hook::low_level::raise(SIGTERM).unwrap();
        assert_eq!(child.wait().unwrap().signal(), Some(SIGTERM));
    }
}
