//! How long a provider's process runs.

/// How long the process runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lifetime {
    /// A Terraform command has started the process. The process does not outlive the command.
    OneCommand,
    /// A developer has started it with `--debug`. It serves one Terraform command after another,
    /// until the developer presses Ctrl-C.
    ManyCommands,
}
