//! What an environment has besides its clusters: CI, a budget and buckets.

use inferadb_environment_macros::keys;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};

use super::attributes::{self, Attributes};
use super::change::{Change, Way};
use super::component::Component;
use super::formats;
use super::scope::Scope;

/// The generated workflows.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct Ci {
    /// Where the workflows run.
    #[change(Free)]
    pub provider: CiProvider,
    /// Program that plans and applies.
    #[change(Free)]
    pub tool: CiTool,
    /// Whether CI gets IAM roles, and jobs that plan and apply. Protect the repository first, or
    /// every branch can assume them. Defaults to `false`.
    #[serde(default)]
    #[change(Free)]
    pub deploy: bool,
    /// Label or tag of a runner that reaches the clusters' APIs. Defaults to a hosted runner.
    #[schemars(pattern("^[A-Za-z0-9][A-Za-z0-9._-]*$"), example = &"tailnet")]
    #[change(Free)]
    pub runner: Option<String>,
    /// Whether to create the OIDC provider in IAM. An account can have only one for each issuer.
    /// Defaults to `true`.
    #[serde(default = "enabled")]
    #[change(Free)]
    pub create_oidc_provider: bool,
}

/// A CI service.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum CiProvider {
    /// GitHub Actions.
    GitHub,
    /// GitLab CI/CD.
    GitLab,
}

impl CiProvider {
    /// Returns the value in the file.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::GitHub => "github",
            Self::GitLab => "gitlab",
        }
    }
}

/// A program that runs Terraform configurations.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum CiTool {
    /// Terraform.
    Terraform,
    /// OpenTofu.
    Tofu,
}

impl CiTool {
    /// Returns the value in the file.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Terraform => "terraform",
            Self::Tofu => "tofu",
        }
    }
}

/// A budget.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct Costs {
    /// Monthly budget in US dollars.
    #[schemars(range(min = 1))]
    #[change(Free)]
    pub monthly_limit: u32,
    /// Email addresses that are only notified when the budget is exceeded.
    #[serde(default)]
    #[schemars(inner(pattern(formats::EMAIL)), example = ["oncall@example.com"])]
    #[schemars(extend("x-scope" = [Scope::HomeAws]))]
    #[change(Free)]
    pub urgent_emails: Vec<String>,
}

/// The backups of the database. It serializes as arguments of the module `fdb-backup`.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct Backup {
    /// Days for which every point in time can be restored.
    #[serde(skip_serializing)]
    #[schemars(range(min = 1), example = 14)]
    #[change(Free)]
    pub restorable_days: u32,
    /// Seconds between two full snapshots.
    #[serde(skip_serializing)]
    #[schemars(range(min = 1), example = 43200)]
    #[change(Free)]
    pub snapshot_seconds: u32,
    /// Days for which the bucket keeps deleted objects. At least `restorable_days`.
    #[change(Free)]
    pub noncurrent_days: u32,
    /// Whether backups are copied to each region's `backup_replica_region`. Defaults to `true`.
    #[serde(default = "enabled", skip_serializing)]
    #[schemars(extend("default" = true))]
    #[schemars(extend("x-scope" = [Scope::HomeAwsOrGcp]))]
    #[change(NeverIn(Scope::HomeGcp, Way::NewEnvironment))]
    pub replicate: bool,
    /// Second AWS account, for the copies.
    #[serde(skip_serializing)]
    #[schemars(pattern(formats::ACCOUNT), example = &"345678901234")]
    #[schemars(extend("x-scope" = [Scope::HomeAws]))]
    #[change(Free)]
    pub replica_account_id: Option<String>,
    /// The keys that only pass through to the provider.
    #[serde(flatten)]
    #[schemars(schema_with = "backup_attributes")]
    pub attributes: Attributes,
}

fn backup_attributes(_: &mut SchemaGenerator) -> Schema {
    attributes::schema(attributes::backup())
}

/// A bucket for snapshots of etcd.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct EtcdSnapshots {
    /// Name of the bucket. It must start with `BUCKET_PREFIX-ENVIRONMENT-`.
    #[schemars(pattern(formats::BUCKET))]
    pub bucket: String,
    /// AWS region of the bucket.
    #[schemars(pattern(formats::NAME), example = &"us-west-2")]
    pub region: String,
    /// Folder in the bucket.
    pub prefix: Option<String>,
    /// Number of snapshots to keep. Defaults to 10.
    #[schemars(range(min = 1))]
    pub keep: Option<u32>,
    /// Customer managed KMS key. Defaults to that of the bucket.
    pub kms_key_arn: Option<String>,
    /// AWS account that must own the bucket.
    #[schemars(pattern(formats::ACCOUNT), example = &"123456789012")]
    pub expected_bucket_owner: Option<String>,
}

/// How long buckets keep telemetry.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct RetentionDays {
    /// Days for logs.
    #[schemars(range(min = 1))]
    #[schemars(extend("x-scope" = [Scope::Logs]))]
    #[change(Free)]
    pub logs: Option<u32>,
    /// Days for traces.
    #[schemars(range(min = 1))]
    #[schemars(extend("x-scope" = [Scope::Traces]))]
    #[change(Free)]
    pub traces: Option<u32>,
    /// Days for metrics. At least 90, because Thanos keeps five-minute samples that long.
    #[schemars(range(min = 90))]
    #[schemars(extend("x-scope" = [Scope::LongTermMetrics]))]
    #[change(Free)]
    pub metrics: Option<u32>,
}

impl RetentionDays {
    /// Returns the days of each program with a bucket.
    pub fn by_program(&self) -> impl Iterator<Item = (&'static str, u32)> + use<> {
        let programs = Component::WITH_BUCKETS.map(|(_, _, program)| program);
        let days = programs
            .into_iter()
            .zip([self.logs, self.traces, self.metrics]);
        days.filter_map(|(program, days)| Some((program, days?)))
    }
}

pub(super) const fn enabled() -> bool {
    true
}
