//! Installing another version of Talos.

use std::collections::BTreeSet;

use proto::talos::{
    common::{ContainerDriver, ContainerdInstance, ContainerdNamespace},
    machine::{
        self as wire, image_service_client::ImageServiceClient,
        lifecycle_service_client::LifecycleServiceClient,
        lifecycle_service_install_progress::Response,
    },
};
use serde::Deserialize;

use super::{Client, Error, ErrorKind, node::Retry};
use crate::image_factory::Addition;

/// The extension that the Image Factory adds to each image. Its version is the ID of the schematic.
const SCHEMATIC: &str = "schematic";

/// The extension that Talos adds to an image with kernel modules.
const MODULE_INDEX: &str = "modules.dep";

/// How much of the installer's output is kept.
const OUTPUT_LINES: usize = 5;

/// What an installer reports at its end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InstallerResult {
    /// Its exit code. 0 means that the next boot starts the new version.
    pub exit_code: i32,
    /// The last lines of its output.
    pub output: String,
}

#[derive(Deserialize)]
struct ExtensionSpec {
    metadata: ExtensionMetadata,
}

#[derive(Deserialize)]
struct ExtensionMetadata {
    #[serde(default)]
    name: String,
    #[serde(default)]
    version: String,
    /// In the extension [`SCHEMATIC`], the schematic itself.
    #[serde(default, rename = "extraInfo")]
    extra_info: String,
}

/// What a machine says about the image that it has booted. It also does in maintenance mode.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BootedImage {
    /// The ID of its schematic. `None` if it is not from an Image Factory.
    pub schematic: Option<String>,
    /// What it adds to the stock image.
    pub additions: BTreeSet<Addition>,
}

impl Client {
    /// Returns what the image of the current boot has.
    pub async fn booted_image(&self) -> Result<BootedImage, Error> {
        let extensions: Vec<ExtensionSpec> = self
            .specs("runtime", "ExtensionStatuses.runtime.talos.dev")
            .await?;
        let all = extensions.into_iter().map(|it| it.metadata);
        let (mut schematics, others): (Vec<_>, Vec<_>) = all.partition(|it| it.name == SCHEMATIC);
        let schematic = schematics.pop();
        // The schematic comes first, because the names in it are those of the Image Factory.
        let described = schematic
            .as_ref()
            .and_then(|it| Addition::all_in(&it.extra_info));
        let additions = described.unwrap_or_else(|| {
            let names = others.iter().filter(|it| it.name != MODULE_INDEX);
            let unread = schematic
                .iter()
                .map(|it| Addition::Schematic(it.version.clone()));
            names
                .map(|it| Addition::extension(&it.name))
                .chain(unread)
                .collect()
        });
        Ok(BootedImage {
            schematic: schematic.map(|it| it.version),
            additions,
        })
    }

    /// Returns the ID of the Image Factory's schematic that the node runs. `None` for images from
    /// elsewhere, such as official AMIs before v1.12.
    pub async fn schematic(&self) -> Result<Option<String>, Error> {
        let extensions: Vec<ExtensionSpec> = self
            .specs("runtime", "ExtensionStatuses.runtime.talos.dev")
            .await?;
        let schematic = extensions
            .into_iter()
            .find(|extension| extension.metadata.name == SCHEMATIC);
        Ok(schematic.map(|extension| extension.metadata.version))
    }

    /// Upgrades Talos. Once the node has pulled the image, it responds, drains itself, runs the
    /// installer and reboots through its firmware. If the installer fails, it reboots into the old
    /// version.
    ///
    /// For nodes up to v1.12. Later ones have [`Client::pull_installer`] and
    /// [`Client::run_installer`].
    pub async fn upgrade(&self, image: &str) -> Result<(), Error> {
        const CALL: &str = "Upgrade";
        let response = self
            .machine(CALL, Retry::No, |mut api| {
                let request = wire::UpgradeRequest {
                    image: image.to_owned(),
                    reboot_mode: wire::upgrade_request::RebootMode::Powercycle.into(),
                    ..wire::UpgradeRequest::default()
                };
                async move { Ok(api.upgrade(self.request(request)).await?.into_inner()) }
            })
            .await?;
        self.single_message(CALL, response.messages).map(drop)
    }

    /// Pulls an installer image for [`Client::run_installer`].
    pub async fn pull_installer(&self, image: &str) -> Result<(), Error> {
        self.call("ImageService/Pull", Retry::No, |http, origin| {
            let mut api = ImageServiceClient::with_origin(http, origin);
            let request = wire::ImageServicePullRequest {
                containerd: Some(system_containerd()),
                image_ref: image.to_owned(),
            };
            async move {
                let mut stream = api.pull(self.request(request)).await?.into_inner();
                while stream.message().await?.is_some() {}
                Ok(())
            }
        })
        .await
    }

    /// Installs the version of a pulled installer image for the next boot, and changes nothing
    /// else. Returns [`ErrorKind::FailedPrecondition`] while another installer runs.
    pub async fn run_installer(&self, image: &str) -> Result<InstallerResult, Error> {
        const CALL: &str = "LifecycleService/Upgrade";
        let responses = self
            .call(CALL, Retry::No, |http, origin| {
                let mut api = LifecycleServiceClient::with_origin(http, origin);
                let source = Some(wire::InstallArtifactsSource {
                    image_name: image.to_owned(),
                });
                let request = wire::LifecycleServiceUpgradeRequest {
                    containerd: Some(system_containerd()),
                    source,
                };
                async move {
                    let mut stream = api.upgrade(self.request(request)).await?.into_inner();
                    let mut responses = Vec::new();
                    while let Some(response) = stream.message().await? {
                        responses.extend(response.progress.and_then(|progress| progress.response));
                    }
                    Ok(responses)
                }
            })
            .await?;
        let mut output = String::new();
        let mut exit_code = None;
        for response in responses {
            match response {
                Response::Message(text) => output.push_str(&text),
                Response::ExitCode(code) => exit_code = Some(code),
            }
        }
        let exit_code = exit_code.ok_or_else(|| {
            self.error(
                CALL,
                ErrorKind::Malformed("the response has no exit code".to_owned()),
            )
        })?;
        let lines: Vec<&str> = output
            .lines()
            .map(str::trim)
            .filter(|line| !line.is_empty())
            .collect();
        Ok(InstallerResult {
            exit_code,
            output: lines[lines.len().saturating_sub(OUTPUT_LINES)..].join("\n"),
        })
    }
}

/// The containerd that also has the images of etcd and the kubelet, as `talosctl` selects it. The
/// other one would keep the installer in memory until the next reboot.
fn system_containerd() -> ContainerdInstance {
    ContainerdInstance {
        driver: ContainerDriver::Cri.into(),
        namespace: ContainerdNamespace::NsSystem.into(),
    }
}
