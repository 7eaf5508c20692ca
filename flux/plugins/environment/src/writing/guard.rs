//! Undoes the changes of a command at once if that command is killed.
//!
//! No system call replaces several files. So while a command writes, a second process of the same
//! program waits for the end of a pipe. Without it, a `git commit` after a kill could commit half of
//! a change.

use std::io;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};

const ARGUMENT: &str = "__guard";

/// Whether this program can be a guard. A test that links this crate cannot.
static IS_SUPPORTED: AtomicBool = AtomicBool::new(false);

/// A running guard. It ends without an effect when it is dropped.
pub(super) struct Guard(Child);

impl Guard {
    /// Without a guard, the next command that writes undoes the changes.
    pub(super) fn start(root: &Path) -> Option<Self> {
        let program = std::env::current_exe().ok();
        let mut guard = Command::new(program.filter(|_| IS_SUPPORTED.load(Ordering::Relaxed))?);
        // Ctrl-C and `timeout` signal a whole group.
        #[cfg(unix)]
        std::os::unix::process::CommandExt::process_group(&mut guard, 0);
        guard.arg(ARGUMENT).current_dir(root).stdin(Stdio::piped());
        guard.spawn().ok().map(Self)
    }

    /// In a guard's process, waits until the command has died, and returns its repository.
    pub(super) fn abandoned_repository() -> Option<&'static Path> {
        IS_SUPPORTED.store(true, Ordering::Relaxed);
        std::env::args_os().skip(1).eq([ARGUMENT]).then(|| {
            let _ = io::copy(&mut io::stdin(), &mut io::sink());
            Path::new(".")
        })
    }
}

impl Drop for Guard {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
