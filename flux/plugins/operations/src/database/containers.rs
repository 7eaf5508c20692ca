//! Where FoundationDB's programs run.

use crate::clients::kubernetes::Container;

pub(crate) const NAMESPACE: &str = "inferadb";
pub(crate) const NAME_LABEL: &str = "app.kubernetes.io/name";
/// The label of the pods that use the database.
pub(crate) const CLIENT_LABEL: (&str, &str) = ("inferadb.com/fdb-client", "true");
/// The label of the servers' pods.
pub(crate) const SERVER_LABEL: (&str, &str) = ("foundationdb.org/fdb-cluster-name", "inferadb-fdb");

pub(crate) const SERVER: Container<'_> = Container {
    namespace: NAMESPACE,
    label: SERVER_LABEL,
    name: "foundationdb",
};
pub(crate) const STATUS: Container<'_> = Container {
    label: (NAME_LABEL, "fdb-status"),
    ..SERVER
};
pub(super) const BACKUP_AGENT: Container<'_> = Container {
    label: (NAME_LABEL, "fdb-backup-agent"),
    ..SERVER
};
pub(super) const DR_AGENT: Container<'_> = Container {
    namespace: "fdb-dr",
    label: (NAME_LABEL, "dr-agent"),
    name: "agent",
};
pub(super) const REVERSE_AGENT: Container<'_> = Container {
    name: "reverse-agent",
    ..DR_AGENT
};

/// The cluster file in the namespace `inferadb`.
pub(super) const CLUSTER_FILE: &str = "/var/run/fdb/cluster-file";
/// The cluster files of the DR agents, for their own database and for the active one.
pub(super) const LOCAL_FILE: &str = "/var/run/fdb/local.cluster";
pub(super) const REMOTE_FILE: &str = "/var/run/fdb/remote.cluster";
