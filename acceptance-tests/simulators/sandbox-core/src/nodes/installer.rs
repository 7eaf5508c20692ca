//! Installers, which write another Talos to the disk of a node for its next boot.
//!
//! They come from an Image Factory as `factory.talos.dev/PLATFORM-installer/SCHEMATIC:VERSION`
//! (`internal/frontend/http/registry.go` of siderolabs/image-factory). Sidero Labs publishes no
//! others since v1.14.

use serde_json::json;

use super::runtime::Runtime;
use super::state::Stage;
use super::state::System;
use super::versions;
use crate::image_factory::schematics::Schematics;
use crate::ledger::{Fault, Plane};

/// Whether this is the host of an Image Factory. The sandbox' own one has a loopback address.
fn is_factory(host: &str) -> bool {
    host == "factory.talos.dev" || host.starts_with("127.0.0.1:")
}

/// Schematic of the official AMIs since v1.12. It has the extension
/// `siderolabs/ecr-credential-provider` (`tools/cloud-image-uploader/options.go` of Talos).
const OFFICIAL_AMI: &str = "10e276a06c1f86b182757a962258ac00655d3425e5957f617bdc82f06894e39b";

/// Returns the schematic of an AMI. Official images were not built by the Image Factory before
/// v1.12.
pub(crate) fn schematic_of_image(name: &str, talos: &str) -> Option<String> {
    (name.starts_with("talos-v") && versions::minor(talos) >= 12).then(|| OFFICIAL_AMI.to_owned())
}

/// An installer image.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Installer {
    reference: String,
    /// `None` if it keeps that of the node.
    platform: Option<String>,
    system: System,
}

impl Installer {
    /// Pulls an image. Fails with containerd's message if it does not exist.
    pub(crate) fn pull(reference: &str, schematics: &Schematics) -> Result<Self, String> {
        let missing = || {
            format!(
                "failed to pull image {reference:?}: failed to resolve reference {reference:?}: \
                 {reference}: not found"
            )
        };
        let (repository, talos) = reference.rsplit_once(':').ok_or_else(missing)?;
        if schematics.has_installer(repository) && versions::is_released(talos) {
            return Ok(Self {
                reference: reference.to_owned(),
                platform: None,
                system: System::new(talos, None, schematics),
            });
        }
        let mut path = repository.split('/');
        let (Some(host), Some(image), Some(schematic), None) =
            (path.next(), path.next(), path.next(), path.next())
        else {
            return Err(missing());
        };
        let platform = image.strip_suffix("-installer").ok_or_else(missing)?;
        if !is_factory(host)
            || schematics.extensions(schematic).is_none()
            || !versions::is_released(talos)
        {
            return Err(missing());
        }
        let system = System::new(talos, Some(schematic.to_owned()), schematics);
        Ok(Self {
            reference: reference.to_owned(),
            platform: Some(platform.to_owned()),
            system,
        })
    }

    /// Installs Talos for the next boot. Returns the output, and whether the installer succeeded.
    /// It continues if its client disconnects.
    pub(crate) async fn run(&self, runtime: &Runtime, id: &str, boot: u64) -> (String, bool) {
        let ticket = runtime.ledger.begin(
            Plane::Node,
            id,
            "install",
            json!({ "image": self.reference }),
        );
        let fault = ticket.fault().await;
        // About as long as a boot.
        tokio::time::sleep(runtime.timing.boot).await;
        let result = match fault {
            Some(Fault::Refuse { message, .. }) => Err(message),
            Some(_) => Err("no space left on device".to_owned()),
            None => self.install(runtime, id, boot),
        };
        match &result {
            Ok(()) => ticket.ok(),
            Err(_) => ticket.failed("1"),
        }
        ticket.answer().await;
        match result {
            Ok(()) => (
                format!("installation of {} complete\n", self.system.talos),
                true,
            ),
            Err(error) => (format!("Error: {error}\n"), false),
        }
    }

    fn install(&self, runtime: &Runtime, id: &str, boot: u64) -> Result<(), String> {
        runtime.state.update(|state| {
            let node = state.in_boot(id, boot).ok_or("the node has shut down")?;
            if node.stage != Stage::Installing {
                versions::check_upgrade(&node.system.talos, &self.system.talos)?;
            }
            node.disk.install(self.system.clone());
            let own = node.instance.platform.name();
            if let Some(platform) = self.platform.as_ref().filter(|it| *it != own) {
                let text =
                    format!("instance `{id}` got an installer for the platform `{platform}`");
                state.violations.push(text);
            }
            Ok(())
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const VANILLA: &str = "376567988ad370138ad8b2698212367b8edcb69b5fd68c80be1f2ec7d603b4ba";

    #[test]
    fn finds_installers_of_the_image_factory() {
        let schematics = Schematics::default();
        let installer = Installer::pull(
            &format!("factory.talos.dev/aws-installer/{VANILLA}:v1.14.1"),
            &schematics,
        );
        let installer = installer.expect("an installer");
        assert_eq!(
            (
                installer.platform.as_deref(),
                installer.system.talos.as_str()
            ),
            (Some("aws"), "v1.14.1")
        );
        for unknown in [
            "ghcr.io/siderolabs/installer:v1.13.9".to_owned(),
            "factory.talos.dev/aws-installer/0123:v1.13.9".to_owned(),
            format!("factory.talos.dev/aws-installer/{VANILLA}:v1.13.99"),
            format!("factory.talos.dev/aws-installer/{VANILLA}:1.13.9"),
            format!("factory.talos.dev/aws/{VANILLA}:v1.13.9"),
        ] {
            assert!(
                Installer::pull(&unknown, &schematics)
                    .is_err_and(|error| error.ends_with("not found")),
                "{unknown}"
            );
        }
    }
}
