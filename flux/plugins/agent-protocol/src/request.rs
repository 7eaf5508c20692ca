//! The commands of the agent that the plugin runs. People can run them too, with `kubectl exec`.

use clap::{Args, Parser, Subcommand};

use crate::keys::{Change, Entry};

/// Where the pods have the agent.
pub const PROGRAM: &str = "/agent/fdb-agent";
/// The exit code of a step that has found other values than expected.
pub const HAS_CHANGED: u8 = 75;

/// The arguments after [`PROGRAM`].
#[derive(Debug, Parser)]
pub enum Request {
    /// Print the state of a database as JSON, without any key of a client.
    State {
        /// The database.
        cluster_file: String,
        /// The region of this pod, whose echo gives the age of a copy.
        region: String,
    },
    /// Print the latest health of the database as JSON.
    Health {
        /// The page `/health` of `status`.
        #[arg(default_value = "http://127.0.0.1:8080/health")]
        url: String,
    },
    /// Change a database, if it is still as it was observed. Exits with 75 if not.
    Step(Step),
    /// Check that a standby has the data of the active database.
    Compare {
        /// The cluster file of the active database.
        original: String,
        /// The cluster file of the standby.
        copy: String,
    },
    /// Read backups in their bucket, including hidden and overwritten files. Prints JSON, and
    /// deletes nothing.
    Backups {
        /// Ignore files from this time on, such as 2027-01-15T09:30:00Z.
        #[arg(long, global = true, value_name = "TIME")]
        written_before: Option<String>,
        /// What to read.
        #[command(subcommand)]
        request: BackupRequest,
    },
}

/// A transaction or a program, and what must hold for it.
#[derive(Debug, Args)]
pub struct Step {
    /// The name of the step, for logs.
    pub name: String,
    /// The database.
    pub cluster_file: String,
    /// The values that its keys must have.
    #[arg(long, num_args = 1.., required = true, value_name = "NAME=VALUE")]
    pub expect: Vec<Entry>,
    /// The cluster file of the database that it copies.
    #[arg(long, requires = "expect_source")]
    pub source: Option<String>,
    /// The values that the keys of the source must have.
    #[arg(long, num_args = 1.., requires = "source", value_name = "NAME=VALUE")]
    pub expect_source: Vec<Entry>,
    /// The last version at which it may begin.
    #[arg(long, value_name = "VERSION")]
    pub before: Option<u64>,
    /// The changes. An empty value clears a key, and `data=` clears all data.
    #[arg(long, num_args = 1.., required_unless_present = "program", value_name = "NAME=VALUE")]
    pub commit: Vec<Change>,
    /// A program and its arguments. It is stopped when somebody takes the lease.
    #[arg(last = true, conflicts_with = "commit")]
    pub program: Vec<String>,
}

/// Each URL has the form of FoundationDB's programs, `blobstore://@HOST/BACKUP?bucket=…`.
#[derive(Debug, Subcommand)]
pub enum BackupRequest {
    /// List the names of the backups, the oldest first.
    List {
        /// The bucket.
        url: String,
    },
    /// Print the versions that a backup can restore.
    Describe {
        /// The backup.
        url: String,
    },
    /// Decode the files for a version.
    Verify {
        /// The backup.
        url: String,
        /// The version to restore.
        version: i64,
    },
    /// Copy the files for a version into a new backup in this region's bucket.
    Recover {
        /// The backup.
        url: String,
        /// The version to restore.
        version: i64,
    },
    /// Record the fingerprint of the cluster's master key in a backup.
    NoteKey {
        /// The backup.
        url: String,
    },
}
