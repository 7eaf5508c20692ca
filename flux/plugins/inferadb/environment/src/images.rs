//! The images of InferaDB's services. Their tags change with each release, so they are in the
//! environment's overlay.

use inferadb_fleet::error::{Error, Result};
use serde_json::Value as Json;

use crate::{Environment, EnvironmentError, GeneratedFile, Values, yaml_value};

/// The last part of each image's name.
pub const SERVICES: [&str; 3] = ["engine", "control", "dashboard"];

const GITHUB_ISSUER: &str = "https://token.actions.githubusercontent.com";
/// Matches no certificate, because it is neither a URL nor an email address. An empty subject could
/// match all.
const NO_SIGNER: &str = "nobody";

/// An image that the clusters pull.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Image {
    /// One of [`SERVICES`].
    pub service: &'static str,
    /// The name with its registry.
    pub name: String,
    /// The tag in Git.
    pub tag: String,
}

impl Environment {
    fn overlay(&self) -> String {
        format!("flux/apps/{}/kustomization.yaml", self.name)
    }

    /// Returns the JSON pointer of a service's `newTag`, and its value.
    fn new_tag(&self, service: &str) -> Result<(String, String)> {
        let path = self.overlay();
        let overlay = self.yaml(&path)?.to_json();
        let is_service = |image: &Json| {
            image["name"]
                .as_str()
                .is_some_and(|name| name.rsplit('/').next() == Some(service))
        };
        let mut images = overlay["images"]
            .as_array()
            .into_iter()
            .flatten()
            .enumerate();
        let entry = images.find(|(_, image)| is_service(image));
        let tag = entry.and_then(|(index, image)| {
            Some((
                format!("/images/{index}/newTag"),
                image["newTag"].as_str()?.to_owned(),
            ))
        });
        tag.ok_or_else(|| {
            Error::Usage(format!(
                "{path}: the image `{service}` has no tag. Add it to `images`, with `newTag`."
            ))
        })
    }

    /// Returns the images that a new cluster starts with.
    pub fn images(&self, values: &Values) -> Result<Vec<Image>, EnvironmentError> {
        let repository = values.text("image_repository").unwrap_or_default();
        let image = |service| {
            let tag = split_default(&self.new_tag(service)?.1).1.to_owned();
            Ok(Image {
                service,
                name: format!("{repository}/{service}"),
                tag,
            })
        };
        SERVICES.into_iter().map(image).collect()
    }

    /// Returns the settings that say how clusters pull and verify the images.
    pub(crate) fn image_settings(values: &Values) -> [(&'static str, String); 5] {
        // An outage of Kyverno must neither admit what it would refuse, nor stop what it would
        // only report.
        let (action, failure_policy) = if values.requires_signatures() {
            ("Deny", "Fail")
        } else {
            ("Audit", "Ignore")
        };
        let access = if values.has_private_registry() {
            "private"
        } else {
            "public"
        };
        [
            ("REGISTRY_ACCESS", access),
            (
                "SIGNATURE_SUBJECT",
                values.text("image_signer").unwrap_or(NO_SIGNER),
            ),
            (
                "SIGNATURE_ISSUER",
                values.text("image_signer_issuer").unwrap_or(GITHUB_ISSUER),
            ),
            ("SIGNATURE_ACTION", action),
            ("SIGNATURE_FAILURE_POLICY", failure_policy),
        ]
        .map(|(key, value)| (key, value.to_owned()))
    }

    /// Returns the overlay with other tags, by service.
    pub fn with_image_tags(
        &self,
        tags: &[(&str, String)],
    ) -> Result<GeneratedFile, EnvironmentError> {
        let path = self.overlay();
        let mut content = self.tree.text(&path)?;
        for (service, tag) in tags {
            let (pointer, old) = self.new_tag(service)?;
            let (start, _, end) = split_default(&old);
            content = yaml_value::set(&path, &content, &pointer, &format!("{start}{tag}{end}"))?;
        }
        Ok(self.file_with(path, content))
    }
}

/// Splits `${VARIABLE:=DEFAULT}` around the default. Other text is all default.
fn split_default(tag: &str) -> (&str, &str, &str) {
    match tag
        .strip_suffix('}')
        .and_then(|inner| Some((inner, inner.find(":=")? + 2)))
    {
        Some((inner, start)) => (&inner[..start], &inner[start..], "}"),
        None => ("", tag, ""),
    }
}
