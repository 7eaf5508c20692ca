//! The block `gcp` of clusters.

use tf_provider::{Model, Value};

use super::block::{Attribute, CloudBlock, Setting};

/// Settings for a cluster on Google Cloud.
#[derive(Model, Clone, Default, PartialEq)]
pub(crate) struct GcpCluster {
    /// Email address of an existing service account for the control-plane nodes. Defaults to one
    /// that the provider creates.
    #[attr(optional, validate = service_account)]
    control_plane_service_account: Value<String>,
    /// Email address of an existing service account for the workers. Defaults to none.
    #[attr(optional, validate = service_account)]
    worker_service_account: Value<String>,
    /// Name of a Cloud KMS key that encrypts the root disks. Defaults to a key that Google manages.
    /// A change applies to new nodes only, and replaces the nodes of spot and autoscaling pools.
    #[attr(optional, validate = kms_key)]
    disk_kms_key_name: Value<String>,
}

impl CloudBlock for GcpCluster {
    fn attributes(&mut self) -> Vec<Attribute<'_>> {
        vec![
            (
                Setting::ControlPlaneIdentity,
                "control_plane_service_account",
                &mut self.control_plane_service_account,
            ),
            (
                Setting::WorkerIdentity,
                "worker_service_account",
                &mut self.worker_service_account,
            ),
            (
                Setting::DiskKey,
                "disk_kms_key_name",
                &mut self.disk_kms_key_name,
            ),
        ]
    }
}

fn service_account(email: &str) -> Result<(), String> {
    if email.contains('@') && email.ends_with(".gserviceaccount.com") && !email.contains(['/', ':'])
    {
        return Ok(());
    }
    Err(format!(
        "`{email}` is not the email address of a service account. Use \
         `NAME@PROJECT.iam.gserviceaccount.com`."
    ))
}

fn kms_key(name: &str) -> Result<(), String> {
    match name.split('/').collect::<Vec<_>>()[..] {
        [
            "projects",
            _,
            "locations",
            _,
            "keyRings",
            _,
            "cryptoKeys",
            _,
        ] => Ok(()),
        _ => Err(format!(
            "`{name}` is not the name of a key. Use \
             `projects/PROJECT/locations/REGION/keyRings/RING/cryptoKeys/KEY`."
        )),
    }
}
