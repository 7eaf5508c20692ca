//! The images of InferaDB's services, and that of the database's agent.

use crate::environment::Environment;
use crate::settings::{PinnedRelease, Region};

/// The last part of each image's name.
pub const SERVICES: [&str; 3] = ["engine", "control", "dashboard"];

/// The product's workflow pushes an image there for each release and each commit on `main`.
const AGENT_REPOSITORY: &str = "ghcr.io/inferadb/deploy/fdb-agent";

/// An image that the clusters pull.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Image {
    /// One of [`SERVICES`], or `fdb-agent`.
    pub service: &'static str,
    /// The name with its registry.
    pub name: String,
    /// The tag in Git.
    pub tag: String,
}

impl Environment {
    /// Returns the images that a new cluster starts with. Without InferaDB, there are none.
    pub fn images(&self) -> Vec<Image> {
        let settings = self.settings();
        let repository = settings.image_repository.as_deref().unwrap_or_default();
        let tags = settings
            .image_tags
            .iter()
            .flat_map(|tags| [&tags.engine, &tags.control, &tags.dashboard]);
        let image = |(service, tag): (&'static str, &String)| Image {
            service,
            name: format!("{repository}/{service}"),
            tag: tag.clone(),
        };
        SERVICES.into_iter().zip(tags).map(image).collect()
    }

    /// Returns the agent of a region's release, so that it always fits the plugin and the manifests.
    pub fn agent_image(&self, region: &Region) -> Image {
        let pin = self.release(region).pinned();
        let published = pin.and_then(PinnedRelease::artifact);
        let beside_tree = published.map(|(url, _)| url.replacen("oci://", "", 1) + "/fdb-agent");
        let name = self.settings().agent_repository.clone().or(beside_tree);
        Image {
            service: "fdb-agent",
            name: name.unwrap_or_else(|| AGENT_REPOSITORY.to_owned()),
            tag: pin.map_or("main", PinnedRelease::name).to_owned(),
        }
    }

    /// Returns the images that a region verifies while it is a standby. It starts them without
    /// another check, or a failover would need the registry and Sigstore
    /// (docs/architecture-decisions/security.md).
    pub(crate) fn verified_images(&self) -> Vec<String> {
        if !self.settings().requires_signatures() {
            return Vec::new();
        }
        self.images()
            .into_iter()
            .filter(|image| image.service != "dashboard")
            .map(|image| format!("{}:{}", image.name, image.tag))
            .collect()
    }
}
