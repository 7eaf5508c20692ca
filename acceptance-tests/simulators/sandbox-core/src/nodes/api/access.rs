//! Roles in client certificates, and the methods that they allow (`services/machined.go` of Talos).

use crate::nodes::versions;

/// Roles of a client.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Roles {
    pub(super) admin: bool,
    operator: bool,
    reader: bool,
    etcd_backup: bool,
}

impl Roles {
    /// Returns the roles in the organisations of a certificate. Ignores unknown ones.
    pub(super) fn of(organizations: &[String]) -> Self {
        let has = |role: &str| {
            organizations
                .iter()
                .any(|organization| organization == role)
        };
        Self {
            admin: has("os:admin"),
            operator: has("os:operator"),
            reader: has("os:reader"),
            etcd_backup: has("os:etcd:backup"),
        }
    }

    /// Returns the roles of every client of a node in maintenance mode.
    pub(super) fn maintenance() -> Self {
        Self {
            reader: true,
            ..Self::default()
        }
    }
}

/// Whether the roles allow a method of this version of Talos.
pub(super) fn allows(roles: Roles, method: &str, talos: &str) -> bool {
    if roles.admin {
        return true;
    }
    let readers_read_etcd = versions::readers_read_etcd(talos);
    match method {
        "ApplyConfiguration"
        | "Bootstrap"
        | "Copy"
        | "EtcdForfeitLeadership"
        | "EtcdLeaveCluster"
        | "EtcdRecover"
        | "EtcdRemoveMemberByID"
        | "GenerateConfiguration"
        | "GenerateClientConfiguration"
        | "Kubeconfig"
        | "MetaWrite"
        | "MetaDelete"
        | "Read"
        | "Reset"
        | "Rollback"
        | "Upgrade"
        | "Create"
        | "Destroy"
        | "Update" => false,
        "EtcdAlarmDisarm" | "EtcdDefragment" | "ImagePull" | "PacketCapture" | "Pull"
        | "Reboot" | "Restart" | "ServiceRestart" | "ServiceStart" | "ServiceStop" | "Shutdown" => {
            roles.operator
        }
        "EtcdSnapshot" => roles.operator || roles.etcd_backup,
        "EtcdMemberList" => {
            roles.operator || roles.reader || (readers_read_etcd && roles.etcd_backup)
        }
        "EtcdAlarmList" | "EtcdStatus" => {
            roles.operator || (readers_read_etcd && (roles.reader || roles.etcd_backup))
        }
        _ => roles.operator || roles.reader,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn may(role: &str, method: &str) -> bool {
        allows(Roles::of(&[role.to_owned()]), method, "v1.8.0")
    }

    #[test]
    fn roles_allow_the_same_methods_as_talos() {
        assert!(may("os:admin", "Bootstrap"));
        assert!(may("os:operator", "Reboot"));
        assert!(!may("os:operator", "Kubeconfig"));
        assert!(may("os:reader", "EtcdMemberList"));
        assert!(!may("os:reader", "EtcdStatus"));
        assert!(may("os:etcd:backup", "EtcdSnapshot"));
        assert!(!may("os:nonsense", "Version"));
        assert!(!may("os:impersonator", "Version"));
    }
}
