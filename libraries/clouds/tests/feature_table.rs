//! Generates the table of features by cloud in `docs/reference/features-by-cloud.md`.

use clouds::{Capabilities, ProviderType, Support};

const START: &str = "<!-- BEGIN FEATURES -->\n";
const END: &str = "<!-- END FEATURES -->\n";

/// Names every field, so that a new capability needs a row.
fn rows(cloud: ProviderType) -> Vec<(&'static str, &'static str, Support)> {
    let Capabilities {
        new_machines,
        load_balancers,
        backup_stores,
        dns,
        dns_failover,
        firewall,
        internal_firewall,
        separate_api_firewalls,
        durable_backups,
        backup_locks,
        compliance_locks,
        kept_backups,
        backup_archive,
        backup_replicas,
        dual_region_backups,
        bucket_security,
        existing_networks,
        private_topology,
        published_ports,
        proxy_protocol,
        ingress_sizing,
        cluster_secrets,
        extensions,
        groups,
        root_disks,
        cloud_integration,
        zones,
        spot_max_price,
        spot_on_demand_base,
        spot_instance_types,
        disk_type_changes,
        disk_encryption,
        late_integration,
        registry_credentials,
        rebuilds_machines: _,
        reattaches_machines: _,
    } = cloud.descriptor().capabilities;
    vec![
        (
            "Machines that the provider creates",
            "`count`, `machine_type`, `image`, `node_generations`, `ca_generation`",
            new_machines,
        ),
        ("Load balancers", "`ingress`", load_balancers),
        ("Backup stores", "`inferadb_fdb_backup`", backup_stores),
        ("DNS record", "`dns`, `api_hostname`", dns),
        (
            "Failover in its own DNS",
            "`dns.failover`, `dns.health_check`",
            dns_failover,
        ),
        ("Existing network", "`network`", existing_networks),
        ("Several zones", "`zones`", zones),
        (
            "Private nodes",
            "`topology`, `public_ingress`, `public_endpoint`",
            private_topology,
        ),
        ("Ports on the host", "`ports`", published_ports),
        ("PROXY protocol", "`ingress_proxy_protocol`", proxy_protocol),
        (
            "Size and idle timeout of the ingress",
            "`ingress_size_unit`, `ingress_idle_timeout_seconds`",
            ingress_sizing,
        ),
        ("Firewall", "`*_allowed_cidrs`", firewall),
        (
            "Firewall of internal load balancers",
            "`*_allowed_cidrs`",
            internal_firewall,
        ),
        (
            "Different CIDR blocks for the two APIs",
            "`*_api_allowed_cidrs`",
            separate_api_firewalls,
        ),
        (
            "Secrets outside the state",
            "`secrets_in_state`, `secrets_wo`",
            cluster_secrets,
        ),
        (
            "System extensions",
            "`extensions`, `schematic_id`",
            extensions,
        ),
        (
            "Spot and autoscaling pools",
            "`spot`, `autoscaling`",
            groups,
        ),
        ("Maximum spot price", "`spot.max_price`", spot_max_price),
        (
            "On-demand nodes in spot pools",
            "`spot.on_demand_base`",
            spot_on_demand_base,
        ),
        (
            "Several types in a spot pool",
            "`spot.instance_types`",
            spot_instance_types,
        ),
        ("Root disks", "`disk_size`, `disk_type`", root_disks),
        (
            "Another type for existing disks",
            "`disk_type`",
            disk_type_changes,
        ),
        ("Encrypted disks", "`disk_encryption`", disk_encryption),
        (
            "Cloud controller manager, volumes",
            "`cloud_integration`",
            cloud_integration,
        ),
        (
            "Adding them to a running cluster",
            "`cloud_integration`",
            late_integration,
        ),
        (
            "Kubelets log in to the registry",
            "`registry_credentials`",
            registry_credentials,
        ),
        (
            "Keys and owners of snapshot buckets",
            "`etcd_snapshots.aws`, `restore_from.aws`",
            bucket_security,
        ),
        (
            "Versioned backups",
            "`noncurrent_days`, `abort_incomplete_days`, `retention_days`",
            durable_backups,
        ),
        ("Locked backups", "`lock_mode`", backup_locks),
        ("Compliance mode", "`lock_mode`", compliance_locks),
        ("Kept backups", "`keep_backups`", kept_backups),
        ("Archived backups", "`archive_after_days`", backup_archive),
        ("Replicated backups", "`replica`", backup_replicas),
        (
            "Dual-region backups",
            "`second_region`",
            dual_region_backups,
        ),
    ]
}

fn table() -> String {
    let mut lines = vec![
        "| feature | attributes |".to_owned(),
        "| --- | --- |".to_owned(),
    ];
    lines.extend(
        rows(ProviderType::Aws)
            .iter()
            .map(|(feature, attributes, _)| format!("| {feature} | {attributes} |")),
    );
    for cloud in ProviderType::ALL {
        let name = format!("`{cloud}`");
        let cells = rows(*cloud)
            .into_iter()
            .map(|(_, _, support)| if support.is_supported() { "yes" } else { "no" });
        for (line, cell) in lines
            .iter_mut()
            .zip([name.as_str(), "---"].into_iter().chain(cells))
        {
            *line = format!("{line} {cell} |");
        }
    }
    lines.join("\n")
}

#[test]
fn the_feature_table_is_up_to_date() {
    let path = "docs/reference/features-by-cloud.md";
    let page = std::fs::read_to_string(test_support::repository().join(path)).unwrap();
    let before = page.split_once(START).unwrap().0;
    let after = page.split_once(END).unwrap().1;
    let expected = format!("{before}{START}\n{}\n\n{END}{after}", table());
    test_support::generated::assert_up_to_date(path, &expected);
}
