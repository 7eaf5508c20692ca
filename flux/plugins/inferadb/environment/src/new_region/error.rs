//! Why a region cannot be added. Nothing is written in that case.

use std::path::PathBuf;

use clouds::ProviderType;
use inferadb_fleet::error::Error;

#[derive(Debug, thiserror::Error)]
pub(super) enum RegionError {
    #[error(
        "invalid region name `{0}`. Use 1 to 24 lower-case letters, digits and hyphens, starting \
         with a letter and ending with a letter or digit, such as `lon1`."
    )]
    InvalidName(String),
    #[error(
        "the region name is too long: {what} would be named `{name}`, which exceeds the limit of \
         {max} characters. Choose a shorter region name."
    )]
    NameTooLong {
        name: String,
        what: &'static str,
        max: usize,
    },
    #[error(
        "regions on `{provider}` are not supported. `terraform/regions/_template` contains \
         {available} only."
    )]
    NoTemplate {
        provider: ProviderType,
        available: String,
    },
    #[error("unknown environment `{name}`. `terraform/environments` contains {available}.")]
    UnknownEnvironment { name: String, available: String },
    #[error(
        "cannot add a region to environment `{environment}`: `{path}` defines its own regions \
         instead of using the modules in `terraform/regions`. Choose another `--env`."
    )]
    OwnRegions { path: String, environment: String },
    #[error(
        "environment `{0}` supports `aws` only. Use `--provider aws`, or choose another `--env`."
    )]
    OnlyAws(String),
    #[error("environment `{0}` supports one region only. Choose another `--env`.")]
    OneRegion(String),
    #[error("`--{option}` has no effect on `{provider}`. Remove it.")]
    UnusedOption {
        option: &'static str,
        provider: ProviderType,
    },
    #[error(
        "`{region}` and `{existing}` are in different AWS partitions, but an environment has one \
         AWS account. Choose a region in the same partition."
    )]
    OtherPartition { region: String, existing: String },
    #[error(
        "`{path}` sets `regions`, so Terraform would ignore a new region in `terraform.tfvars`. \
         Move `regions` to `terraform.tfvars`."
    )]
    RegionsOverridden { path: String },
    #[error("already exists: {0}")]
    Exists(String),
    #[error(
        "cannot derive the `{provider}` region from the name `{name}`. Only these names have a \
         default: {known}. Set `--{option}`."
    )]
    UnknownProviderRegion {
        name: String,
        provider: ProviderType,
        known: String,
        option: &'static str,
    },
    #[error("invalid `--{option} {value}`: {cloud} regions have names such as `{example}`")]
    InvalidProviderRegion {
        option: &'static str,
        value: String,
        cloud: &'static str,
        example: &'static str,
    },
    #[error(
        "there is no default region to copy backups to from `{region}`. Set \
         `--backup-replica-region`."
    )]
    NoReplicaRegion { region: String },
    #[error(
        "`--backup-replica-region {0}` is the region itself. Choose another one, so that backups \
         survive the loss of the region."
    )]
    SameReplicaRegion(String),
    #[error(
        "invalid `--zones {zones}`: FoundationDB needs three different zones of `{region}`. \
         `{command}` lists those of your account."
    )]
    InvalidZones {
        zones: String,
        region: String,
        command: String,
    },
    #[error(
        "FoundationDB needs three availability zones, but `us-west-1` has two in most accounts. \
         Choose another `--provider-region`, or set three with `--zones`."
    )]
    TwoZones,
    #[error(
        "a region with this name is already defined in `{path}`, with `{existing}` instead of \
         `{value}`. Remove `--{option}` to use that region, or choose another name to define a \
         new region."
    )]
    RegionDiffers {
        option: &'static str,
        value: String,
        path: String,
        existing: String,
    },
    #[error("invalid `--{option} {value}`: {problem}")]
    InvalidCidrBlock {
        option: &'static str,
        value: String,
        problem: String,
    },
    #[error(
        "{what} `{block}` overlaps with `{other}`, {owner}. Choose another one with `--{option}`."
    )]
    CidrBlocksOverlap {
        what: &'static str,
        option: &'static str,
        block: String,
        other: String,
        owner: String,
    },
    #[error(
        "no unused CIDR blocks are left in 10.0.0.0/8. Set `--cidr`, `--pod-cidr` and \
         `--service-cidr`."
    )]
    NoCidrBlocks,
    #[error(
        "environment `{environment}` has no cluster whose settings could be copied. Create its \
         first cluster manually (see \"Add a cluster\" in flux/README.md)."
    )]
    NoCluster { environment: String },
    #[error(
        "clusters `{first}` and `{second}` of the same environment have different values for \
         `{key}`. Set the same value in both `cluster-settings.yaml` files. Run `terraform output \
         cluster_settings` to see the correct value."
    )]
    SettingsDiffer {
        first: String,
        second: String,
        key: String,
    },
    #[error("cannot derive the settings of a new cluster from `{path}`: {problem}")]
    UnexpectedSettings { path: String, problem: String },
    #[error(
        "cannot copy `{0}`, which is encrypted for its cluster. Create the new cluster manually \
         (see \"Add a cluster\" in flux/README.md)."
    )]
    Encrypted(String),
    #[error("{path}:{line}: invalid HCL: {message}")]
    InvalidHcl {
        path: String,
        line: usize,
        message: String,
    },
    #[error("cannot add the region to `{path}`: it has no {what}")]
    UnexpectedHcl { path: String, what: String },
    #[error("`{}` has changed in the meantime. Run the command again.", .0.display())]
    Changed(PathBuf),
}

impl From<RegionError> for Error {
    fn from(error: RegionError) -> Self {
        Error::Usage(error.to_string())
    }
}
