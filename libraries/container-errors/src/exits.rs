//! The line of a log or a termination message that says why a program has exited.

/// How the lines start with which Go programs give up.
const FATAL_PREFIXES: [&str; 6] = [
    "Error: ",
    "panic: ",
    "flag provided but not defined",
    "invalid value ",
    "invalid boolean ",
    "level=fatal ",
];

/// Parts of the structured lines with which etcd and the components of Kubernetes give up.
const FATAL_PARTS: [&str; 4] = [
    "\"command failed\"",
    "\"level\":\"fatal\"",
    "\"level\":\"panic\"",
    "failed to verify flags",
];

/// Returns the last fatal line, because a usage text or a stack trace can follow it. Defaults to
/// the last line.
pub fn exit_reason(log: &str) -> Option<&str> {
    let lines = || log.lines().map(message).filter(|line| !line.is_empty());
    let is_fatal = |line: &&str| {
        FATAL_PREFIXES.iter().any(|prefix| line.starts_with(prefix))
            || FATAL_PARTS.iter().any(|part| line.contains(part))
    };
    lines().rfind(is_fatal).or_else(|| lines().next_back())
}

/// Returns a line without its time, as in `2026-01-02T03:04:05Z stderr F Error: unknown flag` or
/// `time=2026-01-02T03:04:05Z level=fatal msg=failed`.
fn message(line: &str) -> &str {
    let mut fields = line.splitn(4, ' ');
    let message = match (fields.next(), fields.next(), fields.next(), fields.next()) {
        (Some(_), Some("stdout" | "stderr"), Some(_), Some(message)) => message.trim(),
        _ => line.trim(),
    };
    match message.split_once(' ') {
        Some((first, rest)) if first.starts_with("time=") => rest,
        _ => message,
    }
}

#[cfg(test)]
mod tests {
    use super::exit_reason;

    #[test]
    fn finds_the_reason_of_the_last_exit() {
        for (log, reason) in [
            (
                "2026-12-24T03:02:03.452191792Z stderr F Error: unknown flag: --x\n",
                "Error: unknown flag: --x",
            ),
            (
                "flag provided but not defined: -x\nUsage:\n\n  etcd [flags]\n",
                "flag provided but not defined: -x",
            ),
            (
                "Error: earlier\npanic: later\n\ngoroutine 1 [running]:\n",
                "panic: later",
            ),
            (
                "time=T level=fatal msg=\"no WireGuard\"\ntime=T level=info msg=Stopped\n",
                "level=fatal msg=\"no WireGuard\"",
            ),
            ("starting\nout of memory\n\n", "out of memory"),
        ] {
            assert_eq!(exit_reason(log), Some(reason));
        }
        assert_eq!(exit_reason("\n"), None);
    }
}
