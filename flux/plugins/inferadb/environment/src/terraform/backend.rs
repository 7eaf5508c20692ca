//! Where each state is stored.

use serde_json::json;

use super::hcl::Body;
use crate::environment::Environment;
use crate::settings::{Home, Region};

/// An object in a bucket of the home. Its bucket follows from the environment's file, so it is known before it exists.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Backend {
    /// The cloud of the bucket.
    pub home: Home,
    /// Name of the bucket.
    pub bucket: String,
    /// Key of the state.
    pub key: String,
    /// The cloud's region of the bucket.
    pub region: String,
    account: String,
    is_encrypted_by_opentofu: bool,
}

/// Returns the backend of the account's root, if the environment has that root.
///
/// OpenTofu never encrypts this state: it has no secrets, and its root creates the keys.
pub fn account_backend(environment: &Environment) -> Option<Backend> {
    let region = environment.settings().state_regions.first()?;
    Backend::new(environment, region, "account")
}

/// Returns the backend of a region's root. A region on Docker has a local state.
pub fn region_backend(environment: &Environment, region: &Region) -> Option<Backend> {
    // Drills have their own state keys. Otherwise, setting `drill: true` on a permanent region
    // would let the next drill destroy it.
    let kind = if region.drill { "drills" } else { "regions" };
    let folder = format!("{kind}/{}", region.name);
    Some(Backend {
        is_encrypted_by_opentofu: environment.settings().state_encryption,
        ..Backend::new(environment, environment.home_region(region)?, &folder)?
    })
}

impl Backend {
    fn new(environment: &Environment, region: &str, folder: &str) -> Option<Self> {
        let settings = environment.settings();
        let label = settings.account_label()?;
        Some(Self {
            home: settings.home()?,
            bucket: format!("inferadb-states-{}-{label}-{region}", environment.name()),
            key: format!("{folder}/terraform.tfstate"),
            region: region.to_owned(),
            account: settings.home_account()?.to_owned(),
            is_encrypted_by_opentofu: false,
        })
    }

    pub(super) fn to_hcl(&self) -> Body {
        let terraform = match self.home {
            Home::Aws => self.in_s3(),
            Home::DigitalOcean => self.in_spaces(),
            Home::Gcp => self.in_cloud_storage(),
        };
        Body::new().block("terraform", terraform)
    }

    /// The options that start with `skip` are those of DigitalOcean's guide for this backend.
    fn in_spaces(&self) -> Body {
        let endpoint = format!("https://{}", self.home.bucket_host(&self.region));
        let s3 = Body::of(&json!({
            "bucket": self.bucket,
            "key": self.key,
            "endpoints": { "s3": endpoint },
            "region": "us-east-1",
            "skip_credentials_validation": true,
            "skip_metadata_api_check": true,
            "skip_region_validation": true,
            "skip_requesting_account_id": true,
            "skip_s3_checksum": true,
            "use_lockfile": true,
            "use_path_style": true,
        }));
        let comment = "# Without the plugin, set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to your key for Spaces.";
        Body::new().block(&format!("{comment}\nbackend \"s3\""), s3)
    }

    /// Returns the backend for Cloud Storage. It locks without any option, and always names the
    /// object `default.tfstate`.
    fn in_cloud_storage(&self) -> Body {
        let prefix = self.key.trim_end_matches("/terraform.tfstate");
        let gcs = Body::of(&json!({ "bucket": self.bucket, "prefix": prefix }));
        Body::new().block(r#"backend "gcs""#, gcs)
    }

    fn in_s3(&self) -> Body {
        let s3 = Body::of(&json!({
            "bucket": self.bucket,
            "key": self.key,
            "region": self.region,
            "allowed_account_ids": [self.account],
            "encrypt": true,
            "kms_key_id": self.kms_alias(),
            "use_lockfile": true,
        }));
        let mut terraform = Body::new().block(r#"backend "s3""#, s3);
        if self.is_encrypted_by_opentofu {
            terraform = terraform.block("encryption", self.encryption());
        }
        terraform
    }

    fn kms_alias(&self) -> String {
        format!("alias/{}", self.bucket)
    }

    /// Encrypted states refer to the labels, so no release may change them.
    fn encryption(&self) -> Body {
        let key = Body::of(&json!({
            "kms_key_id": self.kms_alias(),
            "region": self.region,
            "key_spec": "AES_256",
        }));
        let keys = Body::new().expression("keys", "key_provider.aws_kms.state");
        let encrypted = || Body::new().expression("method", "method.aes_gcm.state");
        // OpenTofu only uses the fallback for reading. Without it, turning encryption on would make
        // the existing state unreadable.
        let fallback = Body::new().expression("method", "method.unencrypted.earlier");
        Body::new()
            .block(r#"key_provider "aws_kms" "state""#, key)
            .block(r#"method "aes_gcm" "state""#, keys)
            .block(r#"method "unencrypted" "earlier""#, Body::new())
            .block("state", encrypted().block("fallback", fallback))
            .block("plan", encrypted())
    }
}
