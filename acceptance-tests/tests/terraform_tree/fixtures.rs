//! The values that tests use instead of those of a user's account.

/// The file with the user's own values. It overrides `terraform.tfvars`.
pub(crate) const FILE: &str = "generated.auto.tfvars";

/// Terraform connects from loopback, not through the subnet routers.
pub(crate) const LOOPBACK: &str = r#"["127.0.0.0/8"]"#;

/// The sandbox's hosted zones, by environment.
pub(crate) const ZONES: [(&str, &str); 2] = [
    ("production", "inferadb.com"),
    ("staging", "staging.inferadb.com"),
];

/// The content of [`FILE`] for the trial, which has no zone.
pub(crate) const TRIAL: &str = r#"allowed_account_ids  = ["123456789012"]
allowed_client_cidrs = ["127.0.0.0/8"]
permissions_boundary = null
"#;

/// Returns the content of [`FILE`] for the sandbox. It sets all values that depend on an account,
/// because a fork may have committed its own.
pub(crate) fn values(zone: &str) -> String {
    format!(
        r#"allowed_account_ids          = ["123456789012"]
bucket_prefix                = "inferadb"
dns_zone                     = "{zone}"
etcd_snapshots               = null
kubernetes_api_allowed_cidrs = {LOOPBACK}
permissions_boundary         = null
public_endpoint              = false
talos_api_allowed_cidrs      = {LOOPBACK}
"#
    )
}
