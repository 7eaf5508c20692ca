//! The format of `tools.yaml`, whose first comment explains the sources.

use std::collections::BTreeMap;
use std::env::consts::{ARCH, OS};

use serde::Deserialize;

pub(crate) const FILE: &str = "tools.yaml";

/// Tools by name.
pub(crate) type Manifest = BTreeMap<String, Tool>;

#[derive(Deserialize, Hash)]
#[serde(deny_unknown_fields)]
pub(crate) struct Tool {
    /// Without `v`. Our own programs have none.
    pub(crate) version: Option<String>,
    /// What it puts into `.build/bin`, the main program first. Defaults to the name of the tool.
    #[serde(default)]
    pub(crate) programs: Vec<String>,
    /// The name of its only program in the package, if it is a second version of another tool.
    pub(crate) original: Option<String>,
    /// The tools that it starts.
    #[serde(default)]
    pub(crate) needs: Vec<String>,
    pub(crate) installed: Option<Installed>,
    pub(crate) release: Option<Release>,
    pub(crate) conda: Option<Conda>,
    pub(crate) pypi: Option<Wheel>,
    pub(crate) go: Option<GoPackage>,
    pub(crate) recipe: Option<Recipe>,
}

#[derive(Deserialize, Hash)]
#[serde(deny_unknown_fields)]
pub(crate) struct Installed {
    pub(crate) arguments: Vec<String>,
    /// A version requirement in Cargo's syntax.
    pub(crate) accepts: Option<String>,
    /// Where to look after `PATH`. A relative path starts in the home directory.
    #[serde(default)]
    pub(crate) folders: Vec<String>,
}

#[derive(Deserialize, Hash)]
#[serde(deny_unknown_fields)]
pub(crate) struct Release {
    /// A program, `.zip` or `.tar.gz`. Can contain `{version}`, `{os}`, `{arch}` and `{platform}`.
    pub(crate) url: String,
    /// The name of the checksum file. Can also contain `{file}`, the last segment of `url`.
    pub(crate) checksums: String,
    /// The maker's names for operating systems, architectures and platforms, by Go's names.
    #[serde(default)]
    pub(crate) names: BTreeMap<String, String>,
    /// Checksums in hexadecimal, by [`platform`].
    #[serde(default)]
    pub(crate) sha256: BTreeMap<String, String>,
}

#[derive(Deserialize, Hash)]
#[serde(deny_unknown_fields)]
pub(crate) struct Conda {
    /// A match specification, such as `jq==1.8.1`.
    pub(crate) package: String,
    /// By [`platform`]. Without one, the package only has to match the channel's index.
    #[serde(default)]
    pub(crate) pins: BTreeMap<String, CondaPin>,
}

#[derive(Deserialize, Hash)]
#[serde(deny_unknown_fields)]
pub(crate) struct CondaPin {
    /// The build string. A version can be built again later.
    pub(crate) build: String,
    pub(crate) sha256: String,
}

#[derive(Deserialize, Hash)]
#[serde(deny_unknown_fields)]
pub(crate) struct Wheel {
    /// A requirement, such as `name==1.0.0`.
    pub(crate) package: String,
    /// Checksums in hexadecimal, by [`platform`]. Other platforms cannot use the wheel.
    pub(crate) sha256: BTreeMap<String, String>,
}

#[derive(Deserialize, Hash)]
#[serde(deny_unknown_fields)]
pub(crate) struct GoPackage {
    /// A folder in `acceptance-tests`.
    pub(crate) module: String,
    /// An import path, or `.` for a program of our own.
    pub(crate) package: String,
    /// Whether the program consists of the package's tests.
    #[serde(default)]
    pub(crate) tests: bool,
}

#[derive(Clone, Copy, Deserialize, Hash)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Recipe {
    /// The Helm charts that Go modules contain.
    Charts,
    /// Cilium's chart as machine config patches, with and without encryption.
    Cilium,
    /// Google's discovery documents.
    GoogleDiscovery,
    /// Talos' machine config library, once for each supported version.
    Machinery,
}

/// Returns Go's name for this operating system.
pub(crate) fn os() -> &'static str {
    if OS == "macos" { "darwin" } else { OS }
}

/// Returns Go's name for this architecture.
pub(crate) fn arch() -> &'static str {
    match ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    }
}

/// Returns a name such as `linux_amd64`.
pub(crate) fn platform() -> String {
    format!("{}_{}", os(), arch())
}
