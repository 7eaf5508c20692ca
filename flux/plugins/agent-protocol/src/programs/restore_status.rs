//! The output of `fdbrestore status`.

use inferadb_recovery::RestoreState;

/// One restore.
pub struct RestoreStatus {
    /// How far it is.
    pub state: RestoreState,
    /// A number that grows while the agents make progress.
    pub work: u64,
    /// The progress, for people.
    pub summary: String,
}

impl RestoreStatus {
    /// `getProgress_impl` in `fdbclient/FileBackupAgent.actor.cpp` writes a line for each tag.
    pub fn parse(output: &str, tag: &str) -> Option<Self> {
        let start = format!("Tag: {tag} ");
        let Some(line) = output.lines().find(|line| line.starts_with(&start)) else {
            let is_understood = output.trim().is_empty() || output.starts_with("Tag: ");
            return is_understood.then(|| Self {
                state: RestoreState::NotStarted,
                work: 0,
                summary: String::new(),
            });
        };
        let field = |name: &str| {
            line.split("  ")
                .find_map(|field| field.strip_prefix(name)?.strip_prefix(": "))
        };
        let number = |name: &str| field(name)?.split([' ', '/']).next()?.parse::<u64>().ok();
        let counters = ["Blocks", "BytesWritten", "CurrentVersion"]
            .into_iter()
            .filter_map(number);
        let blocks = field("Blocks")?;
        Some(Self {
            state: match field("State")? {
                "queued" | "starting" | "running" => RestoreState::Running,
                "completed" => RestoreState::Completed,
                "aborted" => RestoreState::Aborted,
                _ => return None,
            },
            work: counters.fold(0, u64::saturating_add),
            summary: match field("LastError")? {
                "None" => format!("{blocks} blocks"),
                error => format!("{blocks} blocks, last error: {error}"),
            },
        })
    }
}
